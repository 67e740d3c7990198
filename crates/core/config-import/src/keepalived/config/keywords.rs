//! The verdicts on keywords that contribute nothing to the output, and on unknown ones.

use crate::Verdict::{self, Approximated, Exact, Refused};
use crate::keepalived::syntax::{Statement, is_among};
use crate::{Report, placeholder};

/// Keywords that are converted: those with a block, and those without.
const BLOCKS: &str = "global_defs group track_file track_interface track_process track_script virtual_ipaddress \
    virtual_ipaddress_excluded virtual_routes vrrp_instance vrrp_script vrrp_sync_group vrrp_track_file \
    vrrp_track_process";
const SETTINGS: &str = "delay fall file fork_delay full_command global_tracking interface interval nopreempt notify \
    notify_backup notify_fault notify_master notify_stop param_match preempt priority process quorum quorum_max rise \
    script script_user state sync_group_tracking_weight terminate_delay timeout user weight";

/// Blocks with keys or passwords, of which no line is ever quoted.
const SECRET: &str = "authentication auth_hmac SSL";

/// Verdict, reason and keywords; `*` stands for any ending. The first match counts. A keyword also matches after
/// `vrrp_`, which is how global_defs spells the defaults for instances.
const LEFT_OUT: &[(Verdict, &str, &str)] = &[
    (
        Refused,
        "Quorate does no load balancing (IPVS); run a proxy such as HAProxy on every node, or keep keepalived for this \
         block alone",
        "virtual_server virtual_server_group real_server",
    ),
    (
        Refused,
        "Quorate has no virtual MAC addresses or interfaces: an address uses the MAC address of its owner, and each \
         move is announced",
        "use_vmac use_vmac_addr use_ipvlan",
    ),
    (
        Refused,
        "it does not move with a group; put it into the network configuration of the node",
        "static_ipaddress static_routes static_rules",
    ),
    (Refused, "no resource type has routing rules; set them in OnActiveCommand and OnStandbyCommand", "virtual_rules"),
    (Refused, "Quorate has no BFD; a node check with `ping` can watch the neighbour", "bfd_instance track_bfd"),
    (Refused, "addresses are in the network namespace of the cluster service", "net_namespace"),
    (Refused, "the owner always accepts packets for its addresses; use a firewall rule", "no_accept"),
    (
        Refused,
        "there is no FIFO of state changes; use OnActiveCommand and OnStandbyCommand, or an alert",
        "notify_fifo*",
    ),
    (Refused, "run it from a systemd unit instead", "startup_script shutdown_script"),
    (
        Approximated,
        "not run, since the cluster has no such event",
        "notify_deleted notify_master_rx_lower_pri notify_priority_changes",
    ),
    (
        Approximated,
        "no mail is sent until you create an alert (quorate alert --help)",
        "notification_email* smtp_* no_email_faults",
    ),
    (
        Approximated,
        "the cluster has metrics and events instead of SNMP and D-Bus",
        "enable_snmp* enable_traps snmp_* enable_dbus dbus_*",
    ),
    (
        Approximated,
        "the heartbeats of the cluster detect a lost node (SameSubnetDelay, SameSubnetThreshold)",
        "advert_int down_timer_adverts",
    ),
    (Approximated, "the cluster announces addresses on its own schedule", "garp_* gna_interval min_garp"),
    (
        Approximated,
        "the cluster does not wait for this time",
        "preempt_delay startup_delay delay_after_boot interface_up_down_delays",
    ),
    (
        Approximated,
        "the owner accepts packets for its addresses, and VRRP's restrictions do not apply",
        "strict strict_mode",
    ),
    (Approximated, "root never runs a script that other users can change", "enable_script_security"),
    (
        Approximated,
        "scripts get their groups and umask as all commands of the cluster do",
        "set_supplementary_groups umask",
    ),
    (
        Approximated,
        "an address watches its own interface, and nothing else",
        "dont_track_primary track_src_ip track_group",
    ),
    (Approximated, "a node check has no setting for its initial state", "init_fail"),
    (Approximated, "the file is not written; a missing one counts as 0", "init_file"),
    (Approximated, "the connections of IPVS are not synchronized", "lvs_sync_daemon*"),
    (
        Exact,
        "not needed: nodes authenticate each other with certificates",
        "authentication auth_hmac auth_type auth_pass",
    ),
    (Exact, "the owner accepts packets for its addresses", "accept"),
    (
        Exact,
        "not needed without VRRP",
        "virtual_router_id unicast_* mcast_* version native_ipv6 vrf vmac_* check_unicast_src old_unicast_checksum \
         v3_checksum_as_v2 skip_check_adv_addr lower_prio_no_advert higher_prio_send_advert owner_ignore_adverts \
         timer_expired_backup thread_timer_expired kernel_rx_buf_size rx_bufs_* log_unknown_vrids disable_local_igmp \
         no_virtual_ipaddress",
    ),
    (
        Exact,
        "not needed: it concerns only keepalived itself",
        "router_id instance debug SSL lvs_* checker_* bfd_* linkbeat_* net_namespace_ipvs namespace_with_ipsets \
         use_pid_dir child_wait_time process_name* process_monitor_* use_symlink_paths startup_script_timeout \
         shutdown_script_timeout max_auto_priority min_auto_priority_delay dynamic_interfaces default_interface \
         promote_secondaries iptables ipsets nftables* vrrp_priority no_swap rt_priority cpu_affinity rlimit_* \
         netlink_* fifo_write_vrrp_states_on_reload rs_init_notifies no_checker_emails random_seed reload_* \
         include_check config_save_dir tmp_config_directory data_use_instance json_* iproute_* state_dump_file \
         stats_dump_file",
    ),
];

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Scope {
    File,
    Block,
}

fn look_up(keyword: &str) -> Option<(Verdict, &'static str)> {
    let spellings = [keyword, keyword.strip_prefix("vrrp_").unwrap_or(keyword)];
    let matches = |pattern: &str| match pattern.strip_suffix('*') {
        Some(start) => spellings.iter().any(|spelling| spelling.starts_with(start)),
        None => spellings.contains(&pattern),
    };
    let row = LEFT_OUT.iter().find(|(_, _, keywords)| keywords.split(' ').any(matches));
    row.map(|(verdict, reason, _)| (*verdict, *reason))
}

pub(super) fn is_left_out(keyword: &str) -> bool {
    look_up(keyword).is_some()
}

pub(super) fn is_setting(keyword: &str) -> bool {
    is_among(SETTINGS, keyword)
}

fn is_converted(keyword: &str) -> bool {
    is_setting(keyword) || is_among(BLOCKS, keyword)
}

/// Reports a statement, with its block, that the reader of the surrounding block does not convert.
pub(super) fn report_other(scope: Scope, statement: &Statement, report: &mut Report) {
    let Some((verdict, reason)) = look_up(&statement.keyword) else { return report_unknown(scope, statement, report) };
    let is_secret = is_among(SECRET, &statement.keyword) || statement.keyword == "auth_type";
    report.add(&if is_secret { statement.keyword_only() } else { statement.construct.clone() }, verdict, reason);
    if verdict == Refused {
        return;
    }
    for part in [statement].into_iter().chain(statement.children()).filter(|_| !is_secret) {
        for found in placeholder::find(&part.construct.text) {
            report.approximate(
                &part.construct,
                format!("unexpanded template variable {found}, whose value is not needed"),
            );
        }
    }
    // A misplaced brace must not make statements vanish into a block that is left out.
    let has_own_keywords = is_among("garp_group track_group", &statement.keyword);
    for child in statement.children().iter().filter(|_| !has_own_keywords) {
        if is_converted(&child.keyword) || matches!(look_up(&child.keyword), Some((Refused, _))) {
            report.refuse(
                &child.keyword_only(),
                format!("it does not belong in {}; check the braces", statement.keyword),
            );
        }
    }
}

/// keepalived skips what it does not know, so leaving out a line changes nothing. A whole block is too much to lose.
fn report_unknown(scope: Scope, statement: &Statement, report: &mut Report) {
    let (keyword, construct) = (statement.keyword.as_str(), statement.keyword_only());
    let verdict = if statement.block.is_some() { Refused } else { Approximated };
    if is_converted(keyword) {
        let verdict = if scope == Scope::File { Refused } else { verdict };
        return report.add(
            &construct,
            verdict,
            "it does not belong here, so keepalived ignores it too; check the braces",
        );
    }
    let near = model::near_name(keyword, BLOCKS.split(' ').chain(SETTINGS.split(' ')));
    let hint = near.map(|near| format!("; did you mean {near}?")).unwrap_or_default();
    report.add(&construct, verdict, format!("unknown keyword, left out{hint}"));
}
