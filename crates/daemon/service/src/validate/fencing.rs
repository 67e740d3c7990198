//! Checks what fencing relies on: the resource hosts, their watchdogs, and clocks that never stop.

use crate::finding::finding;
use crate::runtime::published_state::PublishedState;
use cluster_state::State;
use cluster_state::command::HostInfo;
use cluster_state::config::NodeConfig;
use model::level::RESOURCE_HOST_CHECK;
use model::watchdog::{CHECK, HYPERVISOR_CHECK, WatchdogStatus};
use model::{Feature, NodeId, shell_word};
use proto::client::Finding;
use proto::client::Severity::{Error, Passed, Warning};

/// Returns the findings that every node can derive from the state.
pub fn of_cluster(state: &State) -> Vec<Finding> {
    let mut found = Vec::new();
    for node in state.config().nodes.values() {
        let Some(runtime) = state.node_runtime(node.id) else { continue };
        if let Some(host) = runtime.incarnation.and(runtime.host.as_ref()) {
            found.extend(of_host(state, node, host));
        }
        if runtime.incarnation.is_some() && runtime.quarantine.is_some() {
            let text = "it is quarantined, and gets only groups that no other node can run";
            let next = format!("quorate node clear-quarantine {}", shell_word(&node.name));
            found.push(finding(Warning, &node.name, "quarantine", text, &next));
        }
        for resource in runtime.unterminated.iter().filter_map(|id| state.config().resources.get(id)) {
            let text = format!("resource {} may still be running there, because its `terminate` fails", resource.name);
            found.push(finding(
                Error,
                &node.name,
                "terminate",
                text,
                &format!("quorate explain {}", shell_word(&node.name)),
            ));
        }
    }
    found
}

/// Returns the findings that only the node itself knows.
pub fn of_this_node(published: &PublishedState, me: NodeId) -> Vec<Finding> {
    let state = &published.state;
    let Some(node) = state.config().nodes.get(&me) else { return Vec::new() };
    let unreported = published.host.as_ref().filter(|_| !state.supports(Feature::HostReports));
    let mut found = unreported.map(|host| of_host(state, node, host)).unwrap_or_default();
    if state.config().nodes.len() > 1 && is_virtual_machine() {
        let text = "a hypervisor can pause this virtual machine with its clock and its watchdog; when it continues, its \
                    groups briefly run beside their new owner";
        found.push(finding(Warning, &node.name, HYPERVISOR_CHECK, text, "quorate cluster watchdog --help"));
    }
    found
}

fn of_host(state: &State, node: &NodeConfig, host: &HostInfo) -> Vec<Finding> {
    let mut found = Vec::new();
    let drain = format!("quorate node drain {}", shell_word(&node.name));
    let is_older = host.version.level < state.version().level;
    if is_older || node.versions.is_some_and(|service| host.version.level < service.highest.level) {
        let text = format!(
            "the resource host supports only functional level {}, and refuses newer settings; drain the node, run \
             `systemctl restart quorate` there, and resume it",
            host.version
        );
        found.push(finding(Warning, &node.name, RESOURCE_HOST_CHECK, text, &drain));
    }
    found.extend(match &host.watchdog {
        WatchdogStatus::Armed(times) => {
            let text = format!("the watchdog is armed with a timeout of {} s", times.timeout_s);
            Some(finding(Passed, &node.name, CHECK, text, ""))
        }
        // The guard of an older host feeds the device that QUORATE_WATCHDOG names, and nothing relies on that yet.
        WatchdogStatus::Failed(_) if !host.version.supports(Feature::WatchdogFencing) && !is_older => None,
        WatchdogStatus::Failed(why) => {
            let next = if is_older { &drain } else { "wdctl" };
            Some(finding(Error, &node.name, CHECK, format!("the watchdog is not armed: {why}"), next))
        }
        _ => None,
    });
    found
}

/// Looks for the traces that x86, Xen, POWER, IBM Z and ARM guests have. A file that is missing is no such trace.
fn is_virtual_machine() -> bool {
    const TRACES: [(&str, &[&str]); 6] = [
        ("/proc/cpuinfo", &[" hypervisor", "emulated by qemu"]),
        ("/sys/hypervisor/type", &["xen"]),
        ("/proc/sysinfo", &["VM00 Control Program"]),
        ("/proc/device-tree/compatible", &["dummy-virt"]),
        ("/sys/class/dmi/id/sys_vendor", &["QEMU", "VMware", "Parallels"]),
        ("/sys/class/dmi/id/product_name", &["Virtual", "KVM", "OpenStack", "Google Compute Engine"]),
    ];
    TRACES.iter().any(|(path, words)| {
        matches!(os::file::read_text_if_present(path), Ok(Some(text)) if words.iter().any(|word| text.contains(word)))
    })
}
