//! Checks what fencing relies on: the resource hosts, their watchdogs, and clocks that never stop.

use crate::finding::finding;
use cluster_state::State;
use cluster_state::command::HostInfo;
use cluster_state::config::NodeConfig;
use model::level::RESOURCE_HOST_CHECK;
use model::watchdog::{CHECK, HYPERVISOR_CHECK, WatchdogStatus};
use model::{NodeId, shell_word};
use proto::client::Finding;
use proto::client::Severity::{Error, Passed, Warning};

/// Returns the findings that every node can derive from the state.
pub fn of_cluster(state: &State) -> Vec<Finding> {
    let mut found = Vec::new();
    for node in state.config().nodes.values() {
        let Some(runtime) = state.node_runtime(node.id) else { continue };
        if let Some(host) = runtime.incarnation.and(runtime.host.as_ref()) {
            found.extend(of_host(node, host));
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
pub fn of_this_node(state: &State, me: NodeId) -> Option<Finding> {
    let node = state.config().nodes.get(&me).filter(|_| state.config().nodes.len() > 1 && is_virtual_machine())?;
    let text = "a hypervisor can pause this virtual machine with its clock and its watchdog; when it continues, its \
                groups briefly run beside their new owner";
    Some(finding(Warning, &node.name, HYPERVISOR_CHECK, text, "quorate cluster watchdog --help"))
}

fn of_host(node: &NodeConfig, host: &HostInfo) -> Vec<Finding> {
    let mut found = Vec::new();
    if node.versions.is_some_and(|service| host.version.level < service.highest.level) {
        let text = "the resource host is older than the service, and lacks its fixes; drain the node, run \
                    `systemctl restart quorate` there, and resume it";
        let drain = format!("quorate node drain {}", shell_word(&node.name));
        found.push(finding(Warning, &node.name, RESOURCE_HOST_CHECK, text, &drain));
    }
    found.extend(match &host.watchdog {
        WatchdogStatus::Armed(times) => {
            let text = format!("the watchdog is armed with a timeout of {} s", times.timeout_s);
            Some(finding(Passed, &node.name, CHECK, text, ""))
        }
        WatchdogStatus::Failed(why) => {
            Some(finding(Error, &node.name, CHECK, format!("the watchdog is not armed: {why}"), "wdctl"))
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
