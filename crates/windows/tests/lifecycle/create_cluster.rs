//! Tests CreateCluster: its progress reports, cancellation and errors.

use crate::fixture::*;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, w};

#[test]
fn cluster_is_created_and_destroyed() {
    let machines = Machines::new("made", 3);
    let mut progress = Progress::default();
    // SAFETY: names are NUL-terminated.
    unsafe {
        let cluster = create("lab", &machines.names(), &[("192.0.2.9", 24), ("2001:db8::9", 64)], &mut progress);
        assert!(!cluster.is_invalid(), "{:?} {:?}", last_error(), progress.steps);
        for machine in machines.names() {
            assert!(progress.completed(ClusterSetupPhaseValidateNodeState, &machine), "{:?}", progress.steps);
            assert_eq!(GetClusterNodeState(OpenClusterNode(cluster, &HSTRING::from(&machine))), ClusterNodeUp);
            assert_eq!(cluster_state(&machine), Ok(19));
        }
        assert!(progress.completed(ClusterSetupPhaseFormingCluster, "made1"));
        for machine in ["made2", "made3"] {
            assert!(progress.completed(ClusterSetupPhaseAddNodeToCluster, machine));
            assert!(progress.completed(ClusterSetupPhaseNodeUp, machine));
        }
        // Neither address can come online here. That is only a warning, and the resources are still created.
        assert!(progress.completed(ClusterSetupPhaseCreateIPAddressResources, "192.0.2.9"));
        let is_warning = |step: &&(i32, i32, i32, u32, String, u32)| step.2 == ClusterSetupPhaseWarning.0;
        let warning = progress.steps.iter().find(is_warning).expect("a warning");
        assert_eq!((warning.0, &*warning.4), (ClusterSetupPhaseClusterGroupOnline.0, "Cluster Group"), "{warning:?}");
        assert_ne!(warning.5, 0);
        progress.assert_monotonic();
        for name in ["Cluster IP Address", "Cluster IP Address 2001:db8::9"] {
            assert!(!OpenClusterResource(cluster, &HSTRING::from(name)).is_invalid(), "{name}: {:?}", last_error());
        }

        let mut progress = Progress::default();
        let code = DestroyCluster(cluster, Some(on_progress), Some(progress.argument()), true);
        assert_eq!(code, 0, "{:?}", progress.steps);
        assert!(progress.completed(ClusterSetupPhaseCoreGroupCleanup, "Cluster Group"));
        for machine in machines.names() {
            assert!(progress.completed(ClusterSetupPhaseCleanupNode, &machine), "{:?}", progress.steps);
            assert_eq!(cluster_state(&machine), Ok(1));
        }
        progress.assert_monotonic();
        assert!(CloseCluster(cluster).as_bool());
        machines.assert_unconfigured();
    }
}

#[test]
fn cancelled_create_leaves_no_node() {
    let machines = Machines::new("stopped", 2);
    for (phase, object) in [
        (ClusterSetupPhaseInitialize, "lab"),
        (ClusterSetupPhaseValidateNodeState, "stopped2"),
        (ClusterSetupPhaseAddNodeToCluster, "stopped2"),
    ] {
        let mut progress = Progress::cancel_at(phase, object);
        let cluster = create("lab", &machines.names(), &[], &mut progress);
        assert!(cluster.is_invalid(), "{phase:?}");
        assert_eq!(last_error().0, 1223, "{:?}", progress.steps);
        let cleaned = progress.completed(ClusterSetupPhaseFailureCleanup, "lab");
        assert_eq!(cleaned, phase == ClusterSetupPhaseAddNodeToCluster, "{:?}", progress.steps);
        machines.assert_unconfigured();
        machines.write_codes();
    }
    // The machines can still form a cluster.
    let cluster = machines.create(2, &mut Progress::default());
    assert!(!cluster.is_invalid(), "{:?}", last_error());
}

/// Uses this machine's own address. The test does nothing if the machine has only loopback addresses.
#[test]
fn address_in_use_is_refused() {
    let Some(address) = own_address() else { return };
    let machines = Machines::new("taken", 1);
    let mut progress = Progress::default();
    let cluster = create("lab", &machines.names(), &[(&address, 24)], &mut progress);
    assert!(cluster.is_invalid(), "{:?}", progress.steps);
    assert_eq!(last_error(), ERROR_CLUSTER_IPADDR_IN_USE, "{:?}", progress.steps);
    machines.assert_unconfigured();
}

/// Returns the source address of this machine's default route. No packet is sent.
fn own_address() -> Option<String> {
    let socket = std::net::UdpSocket::bind("0.0.0.0:0").ok()?;
    socket.connect("203.0.113.1:9").ok()?;
    let address = socket.local_addr().ok()?.ip();
    (!address.is_loopback()).then(|| address.to_string())
}

#[test]
fn invalid_configuration_is_refused() {
    let machines = Machines::new("refused", 2);
    let own = machines.names();
    let refused = |name: &str, machines: &[String], addresses: &[(&str, u32)]| {
        let mut progress = Progress::default();
        assert!(create(name, machines, addresses, &mut progress).is_invalid(), "{name} {machines:?}");
        let fatal = progress.steps.last().map(|step| (step.2, step.5));
        let code = last_error().0;
        assert!(fatal.is_none_or(|fatal| fatal == (ClusterSetupPhaseFatal.0, code)), "{:?}", progress.steps);
        code
    };
    assert_eq!(refused("", &own, &[]), ERROR_INVALID_PARAMETER.0);
    assert_eq!(refused("lab", &[], &[]), ERROR_INVALID_PARAMETER.0);
    assert_eq!(refused("lab", &own, &[("nonsense", 24)]), ERROR_INVALID_PARAMETER.0);
    assert_eq!(refused("lab", &own, &[("10.0.0.9", 33)]), ERROR_INVALID_PARAMETER.0);
    assert_eq!(refused("a b", &own, &[]), ERROR_INVALID_NAME.0);
    assert_eq!(refused("refused1", &own, &[]), ERROR_INVALID_NAME.0);
    let many: Vec<String> = (1..=65).map(|id| format!("m{id}")).collect();
    assert_eq!(refused("lab", &many, &[]), ERROR_CLUSTER_TOO_MANY_NODES.0);
    // First a machine without a join code, then a list that lacks the local machine.
    assert_eq!(refused("lab", &["unknown".into()], &[]), ERROR_ACCESS_DENIED.0);
    assert_eq!(refused("lab", &own[1..], &[]), ERROR_CLUSTER_LOCAL_NODE_NOT_FOUND.0);
    let (code, address) = machines.join_code(2).expect("it waits");
    machines.write(
        &format!("refused1 {}\nrefused2 AAAA-AAAA-AAAA-AAAA {address}\n", machines.services.socket(1).display()),
        0o600,
    );
    assert_eq!(refused("lab", &own, &[]), ERROR_ACCESS_DENIED.0);
    // A join code file that others can read is ignored.
    machines.write(&format!("refused2 {code} {address}\n"), 0o644);
    assert_eq!(refused("lab", &own, &[]), ERROR_ACCESS_DENIED.0);
    machines.write_codes();

    // SAFETY: null pointers and the unknown version are rejected before anything is dereferenced.
    unsafe {
        assert!(CreateCluster(std::ptr::null(), None, None).is_invalid());
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
        let config = CREATE_CLUSTER_CONFIG { dwVersion: 0x500, ..Default::default() };
        assert!(CreateCluster(&config, None, None).is_invalid());
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
        let name = [PCWSTR::null()];
        let config = CREATE_CLUSTER_CONFIG {
            dwVersion: CREATE_CLUSTER_VERSION,
            lpszClusterName: w!("lab"),
            cNodes: 1,
            ppszNodeNames: name.as_ptr(),
            ..Default::default()
        };
        assert!(CreateCluster(&config, None, None).is_invalid());
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
    }
    machines.assert_unconfigured();

    // One machine already belongs to a cluster, with the same name or a different one.
    let cluster = create("lab", &own[..1], &[], &mut Progress::default());
    assert!(!cluster.is_invalid(), "{:?}", last_error());
    assert_eq!(refused("lab", &own, &[]), ERROR_CLUSTER_CANT_CREATE_DUP_CLUSTER_NAME.0);
    assert_eq!(refused("other", &own, &[]), ERROR_NODE_CANNOT_BE_CLUSTERED.0);
}
