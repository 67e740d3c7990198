//! Tests what a client program sees when nodes fail, including the one that it is connected to.

use crate::services::programs::{LANGUAGES, compile, library_dir};
use crate::services::{binary_path, start_cluster, wait_until};
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use windows::Win32::Foundation::{
    ERROR_CLUSTER_NO_QUORUM, ERROR_HOST_NODE_NOT_AVAILABLE, ERROR_IO_PENDING, GetLastError,
};
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, PWSTR, w};

#[test]
fn handles_survive_service_failure() {
    let services = start_cluster("clusapi-failures", 3);
    let dir = HSTRING::from(services.dir.to_str().expect("text"));
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    unsafe {
        let cluster = OpenCluster(&dir);
        assert!(!cluster.is_invalid(), "{:?}", GetLastError());
        let group = CreateClusterGroup(cluster, w!("Surviving"));
        let node = OpenClusterNode(cluster, w!("n1"));
        // The client connects to the first service that listens, that of n1. The group is on n1 too, and n1 will be
        // killed.
        assert_eq!(owner(group), "n1");
        let filter = (CLUSTER_CHANGE_CLUSTER_RECONNECT.0 | CLUSTER_CHANGE_NODE_STATE.0).cast_unsigned();
        let port = CreateClusterNotifyPort(HCHANGE(-1), cluster, filter, 5);
        assert!(!port.is_invalid(), "{:?}", GetLastError());
        assert_eq!(OnlineClusterGroup(group, None), 0, "an empty group has nothing to start");

        services.kill(1);
        wait_until("the group is elsewhere", || (owner(group) != "n1").then_some(()));
        wait_until("the node is down", || (GetClusterNodeState(node) == ClusterNodeDown).then_some(()));
        assert!(GetClusterGroupState(group, None, None).0 >= 0);
        check_down_node_is_refused(cluster, node, group);
        let again = OpenClusterGroup(cluster, w!("Surviving"));
        assert!(!again.is_invalid(), "{:?}", GetLastError());
        let n3 = OpenClusterNode(cluster, w!("n3"));
        let moved = MoveClusterGroup(group, Some(n3));
        assert!([0, ERROR_IO_PENDING.0].contains(&moved), "{moved}");
        wait_until("the group has moved", || (owner(group) == "n3").then_some(()));

        let reconnect = CLUSTER_CHANGE_CLUSTER_RECONNECT.0.cast_unsigned();
        let (mut key, mut change, mut length) = (0, 0, 0);
        while change != reconnect {
            let code = GetClusterNotify(port, &mut key, &mut change, PWSTR::null(), &mut length, 20_000);
            assert_eq!((code, key), (0, 5));
        }
        assert!(CloseClusterNotifyPort(port).as_bool() && CloseCluster(cluster).as_bool());
    }
}

#[test]
fn port_rides_out_an_orderly_restart_but_not_a_crash() {
    let mut services = start_cluster("clusapi-restart", 3);
    let socket = HSTRING::from(services.socket(3).to_str().expect("text"));
    let [lost, back] = [CLUSTER_CHANGE_CLUSTER_STATE, CLUSTER_CHANGE_CLUSTER_RECONNECT].map(|it| it.0.cast_unsigned());
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    unsafe {
        let port = CreateClusterNotifyPort(HCHANGE(-1), OpenCluster(&socket), lost | back, 0);
        let next = || {
            let (mut key, mut change, mut length) = (0, 0, 0);
            assert_eq!(GetClusterNotify(port, &mut key, &mut change, PWSTR::null(), &mut length, 20_000), 0);
            change
        };
        services.node(3).stop();
        services.node(3).start();
        assert_eq!(next(), back);
        services.json(3, &["node", "hand-over"]);
        assert_eq!(next(), back);
        services.kill(3);
        assert_eq!(next(), lost);
    }
}

/// Checks that a node that is down is refused as the host of control calls, and that quorum now depends on each
/// remaining node.
unsafe fn check_down_node_is_refused(cluster: HCLUSTER, down: HNODE, group: HGROUP) {
    // SAFETY: the handles are open, buffer lengths are correct.
    unsafe {
        assert_eq!(ClusterRegSyncDatabase(cluster, 0), 0, "it is left out");
        let refused = ERROR_HOST_NODE_NOT_AVAILABLE.0;
        let name = CLUSCTL_GROUP_GET_NAME.0.cast_unsigned();
        assert_eq!(ClusterGroupControl(group, Some(down), name, None, 0, None, 0, None), refused);
        let name = CLUSCTL_NODE_GET_NAME.0.cast_unsigned();
        assert_eq!(ClusterNodeControl(down, Some(down), name, None, 0, None, 0, None), refused);
        assert_eq!(ClusterNodeControl(down, None, name, None, 0, None, 0, None), 0);
        let fqdn = CLUSCTL_CLUSTER_GET_FQDN.0.cast_unsigned();
        assert_eq!(ClusterControl(cluster, Some(down), fqdn, None, 0, None, 0, None), refused);
        let core = OpenClusterResource(cluster, w!("Cluster Name"));
        let class = CLUSCTL_RESOURCE_GET_CLASS_INFO.0.cast_unsigned();
        assert_eq!(ClusterResourceControl(core, Some(down), class, None, 0, None, 0, None), refused);
        assert_eq!(ClusterResourceControlAsUser(core, Some(down), class, None, 0, None, 0, None), refused);
        let reason = w!("refused");
        let name = CLUSCTL_NODE_GET_NAME.0.cast_unsigned();
        assert_eq!(ClusterNodeControlEx(down, Some(down), name, None, 0, None, 0, None, reason), refused);
        assert_eq!(ClusterControlEx(cluster, Some(down), fqdn, None, 0, None, 0, None, reason), refused);
        let class = CLUSCTL_RESOURCE_TYPE_GET_CLASS_INFO.0.cast_unsigned();
        let of_type = w!("Generic Application");
        let result = ClusterResourceTypeControlEx(cluster, of_type, Some(down), class, None, 0, None, 0, None, reason);
        assert_eq!(result, refused);
        assert_eq!(ClusterResourceTypeControl(cluster, of_type, Some(down), class, None, 0, None, 0, None), refused);
        for (voter, lost) in [([49_u16, 0], 0_u32), ([50, 0], 1)] {
            let check = CLUSCTL_CLUSTER_CHECK_VOTER_DOWN.0.cast_unsigned();
            let (mut result, mut size) = (9_u32, 0);
            let (input, output) = (Some(voter.as_ptr().cast()), Some((&raw mut result).cast()));
            let code = ClusterControl(cluster, None, check, input, 4, output, 4, Some(&raw mut size));
            assert_eq!((code, result, size), (0, lost, 4), "without the node that is down, and without another one");
        }
    }
}

fn owner(group: HGROUP) -> String {
    let (mut name, mut length) = ([0_u16; 16], 16);
    // SAFETY: the buffer length is correct.
    let state = unsafe { GetClusterGroupState(group, Some(PWSTR(name.as_mut_ptr())), Some(&mut length)) };
    if state.0 == -1 { String::new() } else { String::from_utf16_lossy(&name[..length as usize]) }
}

/// The surviving service still accepts connections, but refuses changes.
#[test]
fn minority_refuses_changes() {
    let services = start_cluster("clusapi-minority", 3);
    let socket = HSTRING::from(services.socket(1).to_str().expect("text"));
    // SAFETY: names are NUL-terminated.
    let node = unsafe { OpenClusterNode(OpenCluster(&socket), w!("n1")) };
    services.kill(2);
    services.kill(3);
    // SAFETY: names are NUL-terminated.
    unsafe {
        // A leader that has not noticed the loss yet accepts a change, whose outcome is then unknown.
        wait_until("there is no leader", || (GetClusterNodeState(node) == ClusterNodeStateUnknown).then_some(()));
        wait_until("the majority is missed", || {
            let cluster = OpenCluster(&socket);
            if cluster.is_invalid() {
                return None;
            }
            assert!(CreateClusterGroupSet(cluster, w!("Never")).is_invalid());
            let code = GetLastError();
            assert!(CloseCluster(cluster).as_bool());
            (code == ERROR_CLUSTER_NO_QUORUM).then_some(())
        });
        // Other queries wait for quorum, but a state query fails immediately.
        wait_until("a call ends sooner than one that waits for the majority can", || {
            let started_at = Instant::now();
            assert_eq!((GetClusterNodeState(node), GetLastError()), (ClusterNodeStateUnknown, ERROR_CLUSTER_NO_QUORUM));
            (started_at.elapsed() < Duration::from_secs(5)).then_some(())
        });
    }
}

/// Calls that need a service fail with RPC_S_SERVER_UNAVAILABLE, and the handle stays valid.
#[test]
fn enumeration_fails_when_all_services_are_down() {
    let services = start_cluster("clusapi-gone", 1);
    let dir = HSTRING::from(services.dir.to_str().expect("text"));
    // SAFETY: names are null or NUL-terminated.
    unsafe {
        let cluster = OpenCluster(&dir);
        assert!(!cluster.is_invalid(), "{:?}", GetLastError());
        services.kill(1);
        let sockets = HSTRING::from(services.socket(1).to_str().expect("text"));
        wait_until("the service has ended", || OpenCluster(&sockets).is_invalid().then_some(()));
        let none = PCWSTR::null();
        let opened: [&dyn Fn() -> bool; 3] = [
            &|| ClusterGroupOpenEnumEx(cluster, none, 0, none, 0, 0).is_invalid(),
            &|| ClusterResourceOpenEnumEx(cluster, none, 0, none, 0, 0).is_invalid(),
            &|| ClusterGroupSetOpenEnum(cluster).is_invalid(),
        ];
        for open in opened {
            assert!(open());
            assert_eq!(GetLastError().0, 1722);
        }
        assert!(CloseCluster(cluster).as_bool());
    }
}

/// Runs the API tour in Rust, C and C++, each against its own cluster, and kills n3 while the tour watches for it.
#[test]
fn tour_runs_while_a_node_fails() {
    let libraries = library_dir("tours");
    let mut programs = vec![("rust", binary_path("tour"))];
    programs.extend(LANGUAGES.map(|language| (language.1, compile("tour.c", &libraries, language))));
    for (language, program) in programs {
        let services = start_cluster(&format!("clusapi-tour-{language}"), 3);
        let backup = services.dir.join("backup");
        std::fs::create_dir(&backup).expect("the folder can be made");
        let mut tour = Command::new(program);
        tour.env("LD_LIBRARY_PATH", &libraries).arg(&services.dir).arg(&backup).stdout(Stdio::piped());
        let mut tour = tour.spawn().expect("it runs");
        let mut lines = Vec::new();
        for line in BufReader::new(tour.stdout.take().expect("it is piped")).lines() {
            let line = line.expect("text");
            if line == "watching" {
                services.kill(3);
            }
            lines.push(line);
        }
        assert!(tour.wait().expect("it ran").success(), "{language}: {lines:?}");
        let owner = lines[4].strip_prefix("online on ").expect("an owner").to_owned();
        let expected = [
            "cluster tested",
            "node n1",
            "node n2",
            "node n3",
            &format!("online on {owner}"),
            "online on n2",
            "the batch ended with 5986 at command 0",
            "the batch ended with 0",
            "version 2",
            "backed up",
            "watching",
            "n3 is down",
        ];
        assert_eq!(lines, expected, "{language}");
        assert!(std::fs::read_dir(&backup).expect("the backup's folder").next().is_some(), "{language}");
    }
}

/// No call may raise SIGPIPE, which would kill a C program that does not handle it.
#[test]
fn c_program_survives_service_failure() {
    let libraries = library_dir("calls-on");
    let program = compile("calls_on.c", &libraries, LANGUAGES[0]);
    let services = start_cluster("clusapi-calls-on", 3);
    services.text(1, &["access", "grant", "S-1-5-7", "full"]);
    // Connect first over TCP, then through the Unix socket of n1, which is killed.
    for (cluster, connected) in [(services.client_address.clone(), 3), (services.dir.display().to_string(), 1)] {
        let mut program = Command::new(&program);
        program.env("LD_LIBRARY_PATH", &libraries).arg(&cluster).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut program = program.spawn().expect("it runs");
        let mut input = program.stdin.take().expect("it is piped");
        let mut lines = BufReader::new(program.stdout.take().expect("it is piped")).lines();
        let mut made_progress = || {
            writeln!(input).expect("it runs");
            let line = lines.next().expect("it runs").expect("text");
            (line != "0").then_some(())
        };
        wait_until("calls", &mut made_progress);
        if connected == 1 {
            services.kill(1);
            let _ = made_progress();
            wait_until("calls to another service", &mut made_progress);
        }
        drop(input);
        let status = program.wait().expect("it ran");
        assert!(status.success(), "{cluster}: {status}");
    }
}
