//! Tests DestroyCluster.

use crate::fixture::*;
use crate::services::wait_until;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, w};

/// Brings an application online that holds a lock on a file while it runs. Returns the path of the file.
fn start_application(machines: &Machines, cluster: HCLUSTER) -> std::path::PathBuf {
    let file = machines.services.dir.join("runs");
    let _ = std::fs::remove_file(&file);
    // SAFETY: names are NUL-terminated, and the list length is correct.
    unsafe {
        let group = CreateClusterGroup(cluster, w!("Front"));
        let resource = CreateClusterResource(group, w!("Runner"), w!("Generic Application"), 0);
        assert!(!resource.is_invalid(), "{:?}", last_error());
        let line = format!("flock {} sleep 10000", file.display());
        let list = string_property_list("CommandLine", &line);
        let set = CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES.0.cast_unsigned();
        let code =
            ClusterResourceControl(resource, None, set, Some(list.as_ptr().cast()), list.len() as u32, None, 0, None);
        assert_eq!(code, 0);
        assert!([0, ERROR_IO_PENDING.0].contains(&OnlineClusterGroup(group, None)));
        wait_until("the group is online", || {
            (GetClusterGroupState(group, None, None) == ClusterGroupOnline).then_some(())
        });
    }
    wait_until("the application runs", || is_running(&file).then_some(()));
    file
}

/// Returns true if a process holds the lock on `file`.
fn is_running(file: &std::path::Path) -> bool {
    std::fs::File::open(file).is_ok_and(|file| file.try_lock().is_err())
}

fn string_property_list(name: &str, value: &str) -> Vec<u8> {
    let utf16 = |text: &str| text.encode_utf16().chain([0]).flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
    let mut list = 1_u32.to_le_bytes().to_vec();
    for (syntax, data) in [(0x0004_0003_u32, utf16(name)), (0x0001_0003, utf16(value))] {
        list.extend(syntax.to_le_bytes());
        list.extend((data.len() as u32).to_le_bytes());
        list.extend(data);
        list.resize(list.len().next_multiple_of(4), 0);
    }
    list.extend([0; 4]);
    list
}

#[test]
fn destroy_stops_applications_and_resets_machines() {
    let machines = Machines::new("ended", 2);
    let cluster = machines.create(2, &mut Progress::default());
    assert!(!cluster.is_invalid(), "{:?}", last_error());
    let file = start_application(&machines, cluster);
    // SAFETY: the library validates handles, and the callback's argument has the type that it expects.
    unsafe {
        // Read-only handles and invalid handles are refused.
        let socket = HSTRING::from(machines.services.socket(1).to_str().expect("text"));
        assert_eq!(
            DestroyCluster(OpenClusterEx(&socket, GENERIC_READ.0, None), None, None, false),
            ERROR_ACCESS_DENIED.0
        );
        for bad in [0, -1, 1] {
            assert_eq!(DestroyCluster(HCLUSTER(bad), None, None, false), ERROR_INVALID_HANDLE.0);
        }
        // The cluster keeps running if the call is cancelled before the point of no return.
        for (phase, object) in [(ClusterSetupPhaseInitialize, "ended"), (ClusterSetupPhaseOfflineGroup, "Front")] {
            let mut progress = Progress::cancel_at(phase, object);
            assert_eq!(
                DestroyCluster(cluster, Some(on_progress), Some(progress.argument()), false),
                1223,
                "{:?}",
                progress.steps
            );
            assert_eq!(cluster_state("ended1"), Ok(19));
            let group = OpenClusterGroup(cluster, w!("Front"));
            assert!(!group.is_invalid());
        }
        assert!(is_running(&file));
        let mut progress = Progress::default();
        assert_eq!(
            DestroyCluster(cluster, Some(on_progress), Some(progress.argument()), false),
            0,
            "{:?}",
            progress.steps
        );
        assert!(progress.completed(ClusterSetupPhaseOfflineGroup, "Front"));
        assert!(progress.completed(ClusterSetupPhaseDeleteGroup, "Front"));
        assert!(!is_running(&file));
        // The handle now refers to a machine that is not a node.
        assert_eq!(DestroyCluster(cluster, None, None, false), 5932);
    }
    machines.assert_unconfigured();
    machines.write_codes();

    // The machines can form a new cluster, which has nothing of the old one.
    let again = machines.create(2, &mut Progress::default());
    assert!(!again.is_invalid(), "{:?}", last_error());
    // SAFETY: the name is NUL-terminated.
    unsafe { assert!(OpenClusterGroup(again, w!("Front")).is_invalid()) };
}

#[test]
fn destroy_warns_about_a_down_node() {
    let machines = Machines::new("down", 3);
    let cluster = machines.create(3, &mut Progress::default());
    assert!(!cluster.is_invalid(), "{:?}", last_error());
    machines.services.kill(3);
    // SAFETY: as above.
    unsafe {
        let node = OpenClusterNode(cluster, w!("down3"));
        wait_until("the node is down", || (GetClusterNodeState(node) == ClusterNodeDown).then_some(()));
        let mut progress = Progress::default();
        let code = DestroyCluster(cluster, Some(on_progress), Some(progress.argument()), false);
        assert_eq!(code, ERROR_CLUSTER_NODE_DOWN.0, "{:?}", progress.steps);
        let warning = progress.steps.iter().find(|step| step.2 == ClusterSetupPhaseWarning.0).expect("a warning");
        assert_eq!((warning.0, &*warning.4, warning.5), (ClusterSetupPhaseEvictNode.0, "down3", 5050));
    }
    for id in 1..=2 {
        wait_until("the machine waits to be configured", || machines.join_code(id));
    }
    assert!(machines.services.files(3).join("node.toml").exists());
    assert_eq!(cluster_state("down2"), Ok(1));
}
