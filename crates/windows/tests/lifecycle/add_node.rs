//! Tests AddClusterNode and AddClusterNodeEx.

use crate::fixture::*;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, PWSTR, w};

#[test]
fn machines_are_added_by_name() {
    let machines = Machines::new("added", 3);
    let cluster = machines.create(1, &mut Progress::default());
    let mut progress = Progress::default();
    // SAFETY: names are NUL-terminated, the buffer length is correct.
    unsafe {
        let node = AddClusterNode(cluster, w!("added2"), Some(on_progress), Some(progress.argument()));
        assert!(!node.is_invalid(), "{:?} {:?}", last_error(), progress.steps);
        assert_eq!(GetClusterNodeState(node), ClusterNodeUp);
        let (mut id, mut length) = ([0; 8], 8);
        assert_eq!(GetClusterNodeId(Some(node), PWSTR(id.as_mut_ptr()), &mut length), 0);
        assert_eq!(String::from_utf16_lossy(&id[..length as usize]), "2");
        for phase in [
            ClusterSetupPhaseGettingCurrentMembership,
            ClusterSetupPhaseValidateNodeState,
            ClusterSetupPhaseAddNodeToCluster,
            ClusterSetupPhaseConfigureClusSvc,
            ClusterSetupPhaseNodeUp,
        ] {
            assert!(progress.completed(phase, "added2"), "{phase:?} {:?}", progress.steps);
        }
        // The callback is optional.
        let node = AddClusterNodeEx(cluster, w!("ADDED3"), 0, None, None);
        assert!(!node.is_invalid(), "{:?}", last_error());
        assert!(CloseClusterNode(node).is_ok());
    }
}

#[test]
fn failed_add_changes_nothing() {
    let machines = Machines::new("kept", 2);
    let cluster = machines.create(1, &mut Progress::default());
    // SAFETY: names are NUL-terminated, the library validates handles.
    unsafe {
        let refused = |name: PCWSTR, flags| {
            let mut progress = Progress::default();
            assert!(AddClusterNodeEx(cluster, name, flags, Some(on_progress), Some(progress.argument())).is_invalid());
            let code = last_error();
            // AddClusterNode takes no flags, so it can only be compared when there are none.
            if flags == 0 {
                assert!(AddClusterNode(cluster, name, Some(on_progress), Some(progress.argument())).is_invalid());
                assert_eq!(last_error(), code);
            }
            code
        };
        assert_eq!(refused(w!("kept1"), 0), ERROR_CLUSTER_NODE_EXISTS);
        assert_eq!(refused(w!("kept2"), 1), ERROR_INVALID_PARAMETER);
        assert_eq!(refused(PCWSTR::null(), 0), ERROR_INVALID_PARAMETER);
        assert_eq!(refused(w!(""), 0), ERROR_INVALID_PARAMETER);
        assert_eq!(refused(w!("a b"), 0), ERROR_INVALID_NAME);
        assert_eq!(refused(w!("unknown"), 0), ERROR_ACCESS_DENIED);
        // The machine is already a node, under another name.
        machines.write(&format!("other {}\n", machines.services.socket(1).display()), 0o600);
        assert_eq!(refused(w!("other"), 0), ERROR_NODE_CANNOT_BE_CLUSTERED);
        let (code, address) = machines.join_code(2).expect("it waits");
        machines.write(&format!("kept2 AAAA-AAAA-AAAA-AAAA {address}\n"), 0o600);
        assert_eq!(refused(w!("kept2"), 0), ERROR_ACCESS_DENIED);
        machines.write(&format!("kept2 {code} 127.0.0.1:1\n"), 0o600);
        assert_eq!(refused(w!("kept2"), 0), ERROR_CLUSTER_NODE_UNREACHABLE);
        machines.write_codes();

        for bad in [0, -1, 1] {
            assert!(AddClusterNode(HCLUSTER(bad), w!("kept2"), None, None).is_invalid());
            assert_eq!(last_error(), ERROR_INVALID_HANDLE);
            assert!(AddClusterNodeEx(HCLUSTER(bad), w!("kept2"), 0, None, None).is_invalid());
            assert_eq!(last_error(), ERROR_INVALID_HANDLE);
        }
        let socket = HSTRING::from(machines.services.socket(1).to_str().expect("text"));
        let reader = OpenClusterEx(&socket, GENERIC_READ.0, None);
        assert!(AddClusterNode(reader, w!("kept2"), None, None).is_invalid());
        assert_eq!(last_error(), ERROR_ACCESS_DENIED);

        // Cancel at every phase that can be cancelled.
        for phase in [
            ClusterSetupPhaseGettingCurrentMembership,
            ClusterSetupPhaseValidateNodeState,
            ClusterSetupPhaseAddNodeToCluster,
            ClusterSetupPhaseConfigureClusSvc,
        ] {
            let mut progress = Progress::cancel_at(phase, "kept2");
            assert!(
                AddClusterNode(cluster, w!("kept2"), Some(on_progress), Some(progress.argument())).is_invalid(),
                "{phase:?}"
            );
            assert_eq!(last_error().0, 1223, "{:?}", progress.steps);
            assert!(OpenClusterNode(cluster, w!("kept2")).is_invalid(), "{phase:?}");
            assert_eq!(cluster_state("kept2"), Ok(1));
        }
        let node = AddClusterNode(cluster, w!("kept2"), None, None);
        assert!(!node.is_invalid(), "{:?}", last_error());
    }
}

/// Nodes that have never joined count towards the limit, but have no vote.
#[test]
fn node_count_is_limited() {
    let machines = Machines::new("many", 2);
    let cluster = machines.create(1, &mut Progress::default());
    for id in 2..=64 {
        let (name, address) = (format!("seat{id}"), format!("127.0.0.1:{}", id + 1000));
        machines.services.text(1, &["node", "add", &name, "--address", &address, "--settings", "-"]);
    }
    // SAFETY: the name is NUL-terminated.
    unsafe {
        for node in
            [AddClusterNode(cluster, w!("many2"), None, None), AddClusterNodeEx(cluster, w!("many2"), 0, None, None)]
        {
            assert!(node.is_invalid());
        }
        assert_eq!(last_error(), ERROR_CLUSTER_MAX_NODES_IN_CLUSTER);
    }
    assert_eq!(cluster_state("many2"), Ok(1));
}
