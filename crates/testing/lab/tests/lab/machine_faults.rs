//! Tests partitions by traffic type, full and hung disks, and boot clock offsets.

use crate::{DEADLINE, PORT, echo, is_unanswered, on_client_network, on_heartbeat_network, reaches};
use lab::{Cut, DiskCondition, Lab, SyncLatency, Traffic, or_skip, wait};

fn root_lab() -> Option<Lab> {
    lab::root_or_skip("mount disks and make time namespaces")?;
    Lab::new_or_skip()
}

/// Returns whether TCP from n1 reaches n2. Nothing listens there, so a refused connection counts as success.
fn tcp_passes(lab: &Lab) -> bool {
    let connect = format!("timeout 1 bash -c 'exec 3<>/dev/tcp/10.78.0.2/{PORT}'; [ $? != 124 ]");
    lab.node("n1").run("bash", &["-c", &connect]).is_ok()
}

#[test]
fn cut_affects_only_its_nodes_and_traffic_type() {
    let Some(lab) = Lab::new_or_skip() else { return };
    for number in 1..=3 {
        let at = [on_client_network(number), on_heartbeat_network(number)];
        let node = &lab.nodes()[usize::from(number) - 1];
        echo(node, &at);
        wait::until("it answers", DEADLINE, || reaches(&lab, "n1", on_heartbeat_network(number)).then_some(()));
    }
    let cut = |traffic| [Cut { from: "n1", to: "n2", traffic }];
    if or_skip(lab.cut(&cut(Traffic::Tcp))).is_none() {
        return;
    }
    assert!(reaches(&lab, "n1", on_heartbeat_network(2)) && !tcp_passes(&lab));
    lab.cut(&cut(Traffic::All)).unwrap();
    assert!(is_unanswered(&lab, "n1", on_heartbeat_network(2)) && is_unanswered(&lab, "n1", on_client_network(2)));
    assert!(reaches(&lab, "n1", on_heartbeat_network(3)) && reaches(&lab, "n3", on_heartbeat_network(2)));
    lab.cut(&[]).unwrap();
    assert!(reaches(&lab, "n1", on_heartbeat_network(2)) && tcp_passes(&lab));
}

/// A link that stayed would lead into whichever process gets the node's pid next.
#[test]
fn link_into_a_node_is_removed_at_power_loss() {
    let Some(lab) = Lab::new_or_skip() else { return };
    let node = lab.node("n1");
    let link = node.files().join("link");
    node.write("/run/private", "inside").unwrap();
    node.expose("/run/private", &link).unwrap();
    assert_eq!(std::fs::read_to_string(&link).unwrap(), "inside");
    lab.power_off("n1");
    assert!(!link.is_symlink());
}

#[test]
fn disk_can_fill_and_hang_and_survives_power_loss() {
    let Some(lab) = root_lab() else { return };
    let node = lab.node("n1");
    if or_skip(node.add_disk("/var/lib/small")).is_none() {
        return;
    }
    let write = |name: &str| node.run("sh", &["-c", &format!("head -c 100000 /dev/zero > /var/lib/small/{name}")]);
    write("before").unwrap();
    node.set_disk(DiskCondition::Full).unwrap();
    assert!(write("more").is_err(), "a full disk takes nothing");
    node.set_disk(DiskCondition::Hung).unwrap();
    // Do not wait for it: a process that is blocked on this disk cannot be killed.
    node.spawn("touch", &["touch", "/var/lib/small/late"]);
    let exists = |name: &str| node.run("test", &["-e", &format!("/var/lib/small/{name}")]).is_ok();
    assert!(wait::within(std::time::Duration::from_millis(300), || exists("late").then_some(())).is_none());
    node.set_disk(DiskCondition::Healthy).unwrap();
    wait::until("the disk goes on", DEADLINE, || exists("late").then_some(()));
    lab.power_off("n1");
    lab.power_on("n1");
    assert!(exists("before") && exists("late"));
}

#[test]
fn sync_latency_applies_only_below_its_directory() {
    let Some(lab) = Lab::new_or_skip() else { return };
    let Some(latency) = or_skip(SyncLatency::build(&lab, "/run/lock")) else { return };
    let sync = |seconds: u64, path: &str| {
        let line = format!("{} timeout {seconds} sync {path}; echo $?", latency.variable());
        lab.node("n1").run("sh", &["-c", &line]).unwrap()
    };
    assert_eq!(sync(DEADLINE.as_secs(), "/run/lock"), "0\n");
    latency.set(2 * DEADLINE).unwrap();
    assert_eq!(sync(DEADLINE.as_secs(), "/run"), "0\n");
    assert_eq!(sync(1, "/run/lock"), "124\n", "it times out");
}

#[test]
fn node_boots_with_clock_offset() {
    const DAY_S: u64 = 86_400;
    let Some(lab) = root_lab() else { return };
    let uptime = |name: &str| {
        let text = lab.node(name).run("cat", &["/proc/uptime"]).unwrap();
        text.split('.').next().unwrap().parse::<u64>().unwrap()
    };
    let before = uptime("n1");
    lab.node("n1").set_clock_ahead(DAY_S as i64);
    lab.power_off("n1");
    lab.power_on("n1");
    assert!((before + DAY_S..before + DAY_S + 60).contains(&uptime("n1")), "{} after {before}", uptime("n1"));
    assert!(uptime("n2") < before + 60, "the others have theirs");
}
