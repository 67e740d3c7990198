//! Tests node eviction, and the operations that a single-node cluster refuses.

use crate::services::{Services, start_cluster, wait_until};
use lab::services::free_address;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HRESULT, HSTRING, PCWSTR, w};

/// An unconfigured service that waits to become a node. It exits when its stdin closes.
struct Machine(Child);

impl Machine {
    fn start(services: &Services, address: &str) -> Machine {
        let files = services.dir.join("machine");
        std::fs::create_dir_all(&files).expect("the folder can be made");
        let log = std::fs::File::create(files.join("service.log")).expect("the folder can be written");
        let mut command = Command::new(&services.program);
        command.arg("serve").arg("--settings").arg(files.join("node.toml"));
        command.arg("--state-dir").arg(files.join("state")).arg("--socket").arg(files.join("quorate.sock"));
        command.args(["--listen", address, "--stop-with-input"]).env_remove("NOTIFY_SOCKET");
        let child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log).spawn();
        let machine = Machine(child.expect("the program runs"));
        wait_until("the machine listens", || std::net::TcpStream::connect(address).ok());
        machine
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.0.stdin.take();
        let _ = self.0.wait();
    }
}

fn add(services: &Services, name: &str, address: &str) {
    let settings = services.dir.join("added.toml");
    let settings = settings.to_str().expect("text");
    services.text(1, &["node", "add", name, "--address", address, "--settings", settings]);
    std::fs::remove_file(Path::new(settings)).expect("it was written");
}

#[test]
fn eviction_reports_the_cleanup_result() {
    let services = start_cluster("clusapi-eviction", 3);
    let dir = HSTRING::from(services.dir.to_str().expect("text"));
    let (waiting, unreachable) = (free_address().to_string(), free_address().to_string());
    let _machine = Machine::start(&services, &waiting);
    // SAFETY: names are NUL-terminated, output pointers are valid or null.
    unsafe {
        let cluster = OpenCluster(&dir);
        assert!(!cluster.is_invalid(), "{:?}", GetLastError());
        let mut status = HRESULT(7);

        // The node's machine is reachable and has nothing to clean up.
        add(&services, "n4", &waiting);
        let node = OpenClusterNode(cluster, w!("n4"));
        assert_eq!(EvictClusterNodeEx(node, 10_000, &mut status), 0);
        assert_eq!(status, HRESULT(0));
        assert!(OpenClusterNode(cluster, w!("n4")).is_invalid());
        assert_eq!(GetLastError(), ERROR_CLUSTER_NODE_NOT_FOUND);
        assert_eq!(EvictClusterNodeEx(node, 0, &mut status), ERROR_CLUSTER_NODE_NOT_FOUND.0);

        add(&services, "n5", &waiting);
        let node = OpenClusterNode(cluster, w!("n5"));
        assert_eq!(EvictClusterNodeEx2(node, 10_000, &mut status, w!("scrapped")), 0);
        assert!(services.text(1, &["events"]).contains("scrapped"));

        // The node's machine is unreachable.
        add(&services, "n6", &unreachable);
        let node = OpenClusterNode(cluster, w!("n6"));
        assert_eq!(EvictClusterNodeEx(node, 0, &mut status), ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP.0);
        assert_eq!(status, HRESULT::from_win32(ERROR_CLUSTER_NODE_UNREACHABLE.0));
        assert!(OpenClusterNode(cluster, w!("n6")).is_invalid());

        add(&services, "n7", &unreachable);
        let node = OpenClusterNode(cluster, w!("n7"));
        let code = EvictClusterNodeEx2(node, 0, &mut status, w!("it never answered"));
        assert_eq!(code, ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP.0);

        let reader = OpenClusterNodeEx(cluster, w!("n2"), GENERIC_READ.0, None);
        assert_eq!(EvictClusterNodeEx(reader, 0, &mut status), ERROR_ACCESS_DENIED.0);
        assert_eq!(EvictClusterNodeEx(HNODE(0), 0, &mut status), ERROR_INVALID_HANDLE.0);

        // Evicting a node deletes its network interfaces.
        let interface = wait_until("n3 has told of its adapters", || {
            let opened = OpenClusterNetInterface(cluster, w!("n3 - lo"));
            (!opened.is_invalid()).then_some(opened)
        });
        let n3 = OpenClusterNode(cluster, w!("n3"));
        services.kill(3);
        wait_until("the node is down", || (GetClusterNodeState(n3) == ClusterNodeDown).then_some(()));
        assert_eq!(EvictClusterNode(n3), 0);
        let name = CLUSCTL_NETINTERFACE_GET_NAME.0.cast_unsigned();
        let codes = [
            ClusterNetInterfaceControl(interface, None, name, None, 0, None, 0, None),
            ClusterNetInterfaceControlEx(interface, None, name, None, 0, None, 0, None, w!("refused")),
        ];
        assert_eq!(codes, [ERROR_CLUSTER_NETINTERFACE_NOT_FOUND.0; 2]);
    }
}

#[test]
fn single_node_cannot_be_drained_or_evicted() {
    let services = start_cluster("clusapi-alone", 1);
    let dir = HSTRING::from(services.dir.to_str().expect("text"));
    // SAFETY: as above.
    unsafe {
        let cluster = OpenCluster(&dir);
        let node = OpenClusterNode(cluster, w!("n1"));
        let drained = [
            PauseClusterNodeEx(node, true, 0, None),
            PauseClusterNodeEx2(node, true, 0, None, w!("no other node is there")),
        ];
        assert_eq!(drained, [ERROR_CLUSTER_NODE_DOWN.0; 2]);
        assert_eq!(GetClusterNodeState(node), ClusterNodeUp);
        assert_eq!(PauseClusterNodeEx(node, false, 0, None), 0);
        assert_eq!(GetClusterNodeState(node), ClusterNodePaused);
        assert_eq!(ResumeClusterNodeEx(node, DoNotFailbackGroups, 0), 0);
        let mut status = HRESULT(0);
        let evicted = [
            EvictClusterNode(node),
            EvictClusterNodeEx(node, 0, &mut status),
            EvictClusterNodeEx2(node, 0, &mut status, w!("the last node stays")),
        ];
        assert_eq!(evicted, [ERROR_CLUSTER_EVICT_INVALID_REQUEST.0; 3]);
        // The core group can be renamed, although not every program expects that.
        let core = OpenClusterGroup(cluster, w!("Cluster Group"));
        assert_eq!(SetClusterGroupName(core, w!("Core")), 0);
        assert_eq!(GetClusterNodeState(node), ClusterNodeUp);
    }
}

#[test]
fn running_nodes_are_drained_and_evicted_down_to_one() {
    let services = start_cluster("clusapi-evict-running", 3);
    let quorate = |arguments: &[&str]| services.text(3, arguments);
    quorate(&["group", "create", "Web"]);
    quorate(&["resource", "create", "app", "--group", "Web", "--type", "Generic Application", "CommandLine=sleep 999"]);
    quorate(&["group", "online", "Web", "--node", "n2"]);
    assert_eq!(services.refused(3, &["node", "evict", "n2"])["code"], ERROR_CANT_EVICT_ACTIVE_NODE.0);
    // SAFETY: as above.
    unsafe {
        let cluster = OpenCluster(&HSTRING::from(services.socket(1).to_str().expect("text")));
        let [n1, n2, n3] = [w!("n1"), w!("n2"), w!("n3")].map(|name| OpenClusterNode(cluster, name));
        let app = OpenClusterResource(cluster, w!("app"));
        assert_eq!([n1, n3].map(|node| RemoveClusterResourceNode(app, node)), [0; 2]);
        let pinned = [
            EvictClusterNode(n2),
            EvictClusterNodeEx(n2, 0, std::ptr::null_mut()),
            EvictClusterNodeEx2(n2, 0, std::ptr::null_mut(), PCWSTR::null()),
        ];
        assert_eq!((pinned, GetClusterNodeState(n2)), ([ERROR_CANT_EVICT_ACTIVE_NODE.0; 3], ClusterNodeUp));
        assert_eq!([n1, n3].map(|node| AddClusterResourceNode(app, node)), [0; 2]);
        // The second one is the node that the program is connected to.
        assert_eq!([n2, n1].map(|node| EvictClusterNode(node)), [0; 2]);
    }
    assert_eq!(services.json(3, &["node", "list"]).as_array().map(Vec::len), Some(1));
    wait_until("the group runs", || (services.json(3, &["group", "show", "Web"])["state"] == "Online").then_some(()));
    quorate(&["group", "offline", "Web"]);
}
