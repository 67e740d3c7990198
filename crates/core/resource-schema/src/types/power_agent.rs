//! `Power Agent`: a program from the package `fence-agents` that powers off one node.

use crate::NameError;
use crate::built_in::BuiltInType;
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::row::text;

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text("Agent", "the program: fence_ipmilan, fence_redfish, fence_vmware_rest ...").required(),
        text("Node", "the name of the node that it powers off").required(),
        text(
            "Options",
            "the program's options as NAME=VALUE, one per line; `quorate node power-agent` stores them encrypted",
        ),
        text(SEEN_ON, "a digest of the settings with which the agent has said that its running node is on").read_only(),
        text(TESTED_AGENT, "the same as Agent, if a test has shown that this program switches the machine off"),
    ],
    ..BuiltInType::new(POWER_AGENT, "power-agent", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Nothing,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("nothing", Proof::None("it runs nothing"))],
    },
    data: Data::None("its properties are all that it has"),
    secrets: SecretRule {
        place: SecretPlace::Encrypted(&["Options"]),
        command_lines: &[],
        harmless: &["Agent", "Node", "SeenOn", "TestedAgent"],
    },
    serving: Serving::None("it has no clients"),
};

pub const POWER_AGENT: &str = "Power Agent";

pub const SEEN_ON: &str = "SeenOn";
pub const TESTED_AGENT: &str = "TestedAgent";

/// Agents of `fence-agents` 4.12 whose `off` and `status` go to a power switch or a hypervisor, without `fence_`.
const KNOWN_AGENTS: &str = "\
    aliyun alom amt apc apc_snmp aws azure_arm bladecenter cdu cisco_ucs cyberpower_ssh docker drac drac5 \
    eaton_snmp ecloud emerson eps gce hds_cb hpblade ibm_powervs ibm_vpc ibmblade ibmz idrac ilo ilo2 ilo3 \
    ilo3_ssh ilo4 ilo4_ssh ilo5 ilo5_ssh ilo_moonshot ilo_mp ilo_ssh imm intelmodular ipdu ipmilan ipmilanplus \
    ironic kubevirt ldom lindypdu lpar netio openstack powerman pve raritan raritan_px3 redfish rhevm rsa rsb \
    skalar tripplite_snmp vbox virsh vmware vmware_rest vmware_soap vmware_vcloud wti xenapi zvmip";

/// With these options, a known agent reports a running machine as off: it only cuts its network, or does not find it.
const MISLEADING_OPTIONS: [&str; 2] = ["network_fencing", "missing_as_off"];

/// Agents of `fence-agents` 4.12 that do not power a machine off.
const NON_POWER_AGENTS: &[&str] = &[
    // Marked `fabric_fencing` in their source: they cut off a port, a disk or a service while the machine keeps
    // running.
    "fence_brocade",
    "fence_cisco_mds",
    "fence_compute",
    "fence_ifmib",
    "fence_mpath",
    "fence_sanbox2",
    "fence_scsi",
    // These ask a person, treat silence as success, or only notify another program.
    "fence_ack_manual",
    "fence_crosslink",
    "fence_dummy",
    "fence_evacuate",
    "fence_heuristics_ping",
    "fence_kdump",
    // These rely on the daemon sbd, which cannot run beside the cluster.
    "fence_sbd",
    "fence_watchdog",
];

/// Returns whether the agent counts without a test.
pub fn is_known_agent(agent: &str) -> bool {
    agent.strip_prefix("fence_").is_some_and(|name| KNOWN_AGENTS.split(' ').any(|known| known == name))
}

/// Checks the options of an agent, which are `NAME=VALUE` on one line each.
pub fn check_agent_options(options: &str) -> Result<(), NameError> {
    let is_off = |value: &str| ["0", "no", "off", "false"].iter().any(|word| value.trim().eq_ignore_ascii_case(word));
    let set =
        options.lines().map(|line| line.split_once('=').unwrap_or((line, ""))).filter(|(_, value)| !is_off(value));
    let mut names = set.map(|(name, _)| name.trim().replace('-', "_"));
    match names.find(|name| MISLEADING_OPTIONS.contains(&name.as_str())) {
        Some(name) => Err(NameError::NotPowerAgent(format!("an agent with the option {name}"))),
        None => Ok(()),
    }
}

/// Refuses what is no agent, or one that is known not to switch a machine off.
pub fn check_power_agent(agent: &str) -> Result<(), NameError> {
    let is_name = |rest: &str| !rest.is_empty() && rest.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_');
    if !agent.strip_prefix("fence_").is_some_and(is_name) {
        return Err(NameError::NotFenceAgent(agent.to_owned()));
    }
    match NON_POWER_AGENTS.contains(&agent) {
        true => Err(NameError::NotPowerAgent(agent.to_owned())),
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_agents_count_without_a_test() {
        assert!(["fence_aliyun", "fence_ipmilan", "fence_zvmip"].into_iter().all(is_known_agent));
        assert!(!["fence_", "fence_mine", "fence_legacy"].iter().chain(NON_POWER_AGENTS).any(|it| is_known_agent(it)));
    }

    #[test]
    fn options_that_spare_the_machine_are_refused() {
        assert_eq!(check_agent_options("plug=n1\nmissing_as_off=0"), Ok(()));
        for options in ["network-fencing=on", "plug=n1\n missing_as_off=1", "network_fencing="] {
            assert!(check_agent_options(options).is_err(), "{options}");
        }
    }

    #[test]
    fn only_power_fencing_agents_are_accepted() {
        for good in ["fence_ipmilan", "fence_vmware_rest", "fence_pve", "fence_virt"] {
            assert_eq!(check_power_agent(good), Ok(()));
        }
        for bad in
            ["", "ipmilan", "fence_", "fence_a/../b", "/sbin/fence_ipmilan", "fence_scsi", "fence_ifmib", "fence_a b"]
        {
            assert!(check_power_agent(bad).is_err(), "{bad}");
        }
    }
}
