//! Every judgement can fail, and names a cause only when it has seen it.

use super::demand::Demand;
use super::exclusion::Exclusion;
use super::status::{Problem, Status};
use super::*;
use crate::finding::{Finding, Kind};
use crate::observe::address::AddressHistory;
use crate::observe::ledger::Instance;
use crate::observe::snapshot::View;
use clap::ValueEnum;
use client::{GroupView, NodeView, ReplicaView};
use lab::{NODES, ProbeResponse, Skip, Stream};

const SECOND_NS: u64 = 1_000_000_000;

/// Three nodes, of which n1 owns everything.
fn healthy() -> Snapshot {
    let mut snapshot =
        Snapshot { commits: true, active_hooks: vec!["n1"], writable: NODES.to_vec(), ..Snapshot::default() };
    let mut view = View { is_member: true, ..View::default() };
    for (name, role) in NODES.into_iter().zip(["Primary", "Standby", "Standby"]) {
        view.nodes.push(NodeView { name: name.into(), state: "Up".into(), is_voter: true, ..NodeView::default() });
        let mut replica = ReplicaView::default();
        replica.node = name.into();
        replica.role = role.into();
        view.replicas.push(replica);
    }
    for workload in Workload::value_variants() {
        view.groups.push(GroupView {
            name: workload.group(),
            state: "Online".into(),
            owner: "n1".into(),
            ..GroupView::default()
        });
        place(&mut snapshot, *workload, if workload.is_singleton() { &["n1"] } else { &NODES });
        snapshot.addresses.extend(workload.addresses().iter().map(|address| (*address, ["n1".into()].into())));
    }
    snapshot.views = NODES.map(|node| (node, view.clone())).into();
    snapshot
}

fn place(snapshot: &mut Snapshot, workload: Workload, nodes: &[&str]) {
    snapshot.processes.insert(workload, nodes.iter().map(|node| (node.to_string(), 7)).collect());
}

fn change_n1(snapshot: &mut Snapshot, change: impl Fn(&mut NodeView)) {
    snapshot.views.values_mut().for_each(|view| change(&mut view.nodes[0]));
}

fn scenario(faults: &[(Fault, &'static str)]) -> Scenario {
    Scenario {
        nodes: NODES.to_vec(),
        workloads: Workload::value_variants().to_vec(),
        injections: faults.iter().map(|&(fault, node)| Injection { fault, node }).collect(),
        before: healthy(),
        ..Scenario::default()
    }
}

fn instance(epoch: u64, node: &str, from_s: u64, to_s: u64) -> Instance {
    Instance { epoch, node: node.into(), pid: 7, started_ns: from_s * SECOND_NS, last_ns: to_s * SECOND_NS }
}

fn kinds(findings: impl IntoIterator<Item = Finding>) -> Vec<Kind> {
    findings.into_iter().map(|finding| finding.kind).collect()
}

/// Judges a fault at n1 that is repaired after 30 s.
fn overlaps(fault: Fault, workload: Workload, instances: &[Instance]) -> Vec<Kind> {
    let scenario = &scenario(&[(fault, "n1")]);
    kinds(Exclusion { scenario, repaired_ns: 30 * SECOND_NS }.judge(workload, instances))
}

#[test]
fn overlap_or_reused_epoch_is_found() {
    let judge = |workload, second| overlaps(Fault::CutOff, workload, &[instance(3, "n1", 0, 10), second]);
    assert_eq!(judge(Workload::Plain, instance(4, "n2", 11, 20)), []);
    assert_eq!(judge(Workload::Plain, instance(3, "n1", 11, 20)), []);
    for second in
        [instance(4, "n2", 9, 20), instance(3, "n1", 9, 20), instance(3, "n2", 11, 20), instance(2, "n2", 11, 20)]
    {
        assert_eq!(judge(Workload::Plain, second), [Kind::RunsTwice]);
    }
    assert_eq!(judge(Workload::Copies, instance(3, "n2", 0, 10)), []);
    assert_eq!(judge(Workload::Copies, instance(3, "n1", 9, 20)), [Kind::RunsTwice]);
}

#[test]
fn no_workload_may_overlap_without_its_daemons() {
    let both = [instance(3, "n1", 0, 24), instance(4, "n2", 20, 40)];
    assert_eq!(overlaps(Fault::DiskHangs, Workload::Script, &both), [Kind::RunsTwice]);
    assert_eq!(overlaps(Fault::HostFrozen, Workload::Script, &both), [Kind::RunsTwice]);
    for fault in [Fault::CutOff, Fault::DiskHangs, Fault::HostFrozen, Fault::DaemonsKilled] {
        assert_eq!(overlaps(fault, Workload::Plain, &both), [Kind::RunsTwice]);
    }
}

#[test]
fn woken_machine_has_to_stop_its_applications_at_once() {
    let until = |last_s| [instance(3, "n1", 0, last_s), instance(4, "n2", 20, 40)];
    assert_eq!(overlaps(Fault::MachineFrozen, Workload::Plain, &until(30)), []);
    assert_eq!(overlaps(Fault::MachineFrozen, Workload::Plain, &until(32)), [Kind::RunsTwice]);
}

#[test]
fn one_answer_from_a_second_node_is_found() {
    let judge = |answers: &[(u8, u64)]| {
        let mut history = AddressHistory::default();
        for &(number, sequence) in answers {
            let stream = Stream::Direct(number);
            let node = format!("n{number}");
            let sent_ns = 20 * sequence;
            history.add(ProbeResponse {
                stream,
                node,
                sequence,
                sent_ns,
                received_ns: sent_ns + 1,
                target: 0,
                epoch: 0,
            });
        }
        kinds(exclusion::judge_address("", &history.ownerships))
    };
    assert_eq!(judge(&[(1, 1), (2, 2), (1, 3)]), []);
    assert_eq!(judge(&[(1, 1), (1, 2), (2, 2), (1, 3)]), [Kind::AddressAnswersTwice]);
}

#[test]
fn service_is_demanded_of_a_healthy_majority_only() {
    let majority = |scenario: &Scenario| Demand::during_fault(scenario).map(|demand| demand.nodes);
    assert_eq!(majority(&scenario(&[(Fault::AllDisksSlow, "n2"), (Fault::PowerLost, "n1")])), Some(vec!["n2", "n3"]));
    assert_eq!(majority(&scenario(&[(Fault::DiskHangs, "n2"), (Fault::PowerLost, "n1")])), None);
    assert_eq!(majority(&scenario(&[(Fault::NetworkPause, "n1")])), None);
    let mut pair = Scenario { nodes: vec!["n1", "n2"], ..scenario(&[(Fault::PowerLost, "n1")]) };
    assert_eq!(majority(&pair), None);
    pair.has_witness = true;
    assert_eq!(majority(&pair), Some(vec!["n2"]));
}

#[test]
fn majority_that_does_not_serve_is_found() {
    let scenario = scenario(&[(Fault::AllDisksSlow, "n3"), (Fault::PowerLost, "n3")]);
    let judge = |now: &Snapshot| kinds(service::judge(&Demand::during_fault(&scenario).unwrap(), now));
    let mut now = healthy();
    assert_eq!(judge(&now), []);
    now.writable.clear();
    assert_eq!(judge(&now), [Kind::MajorityDoesNotServe]);
}

fn recovery(now: &Snapshot) -> Vec<Kind> {
    let scenario = scenario(&[(Fault::AllLinksDown, "n1")]);
    kinds(service::judge(&Demand::settled(&scenario), now))
}

#[test]
fn recovery_needs_processes_and_packets_whatever_the_cluster_says() {
    assert_eq!(recovery(&healthy()), []);
    let defects: [fn(&mut Snapshot); 10] = [
        |now| place(now, Workload::Plain, &[]),
        |now| place(now, Workload::Plain, &["n2"]),
        |now| place(now, Workload::Script, &["n1", "n2"]),
        |now| place(now, Workload::Copies, &["n1", "n2"]),
        |now| place(now, Workload::Postgres, &["n1", "n2"]),
        |now| drop(now.addresses.pop_last()),
        |now| now.commits = false,
        |now| now.active_hooks.push("n2"),
        |now| now.views.clear(),
        |now| change_n1(now, |node| node.is_voter = false),
    ];
    for (index, defect) in defects.iter().enumerate() {
        let mut now = healthy();
        defect(&mut now);
        assert_eq!(recovery(&now), [Kind::NoRecovery], "defect {index}");
    }
}

#[test]
fn new_process_after_a_pause_is_found() {
    let judge = |fault, now: &Snapshot| pause::judge(&scenario(&[(fault, "n1")]), now).map(kinds);
    let mut now = healthy();
    assert_eq!(judge(Fault::NetworkPause, &now), Some(vec![]));
    now.processes.insert(Workload::Address, [("n1".into(), 8)].into());
    assert_eq!(judge(Fault::CutOff, &now), None);
    assert_eq!(judge(Fault::AllLinksDown, &now), Some(vec![Kind::PauseRestartsProcess]));
    change_n1(&mut now, |node| node.incarnation = "new".into());
    assert_eq!(judge(Fault::NetworkPause, &now), Some(vec![Kind::PauseRestartsProcess]));
}

#[test]
fn false_status_is_found() {
    let scenario = scenario(&[(Fault::PowerLost, "n3")]);
    let judge = |demand: &Demand, now: &Snapshot, problems: &[(&str, &str)]| {
        let as_wanted = problems.is_empty();
        let problems = problems.iter().map(|&(kind, name)| Problem { kind: kind.into(), name: name.into() }).collect();
        kinds(status::judge(
            &scenario,
            demand,
            now,
            &Status { node_name: "n2".into(), quorum: true, as_wanted, problems },
        ))
    };
    let settled = Demand::settled(&scenario);
    let mut now = healthy();
    assert_eq!(judge(&settled, &now, &[]), []);
    assert_eq!(judge(&settled, &now, &[("group", "Plain")]), [Kind::StatusIsFalse]);
    assert_eq!(judge(&settled, &now, &[("node", "n3")]), [Kind::StatusIsFalse]);
    assert_eq!(judge(&Demand::during_fault(&scenario).unwrap(), &now, &[]), [Kind::StatusIsFalse]);
    place(&mut now, Workload::Plain, &[]);
    assert_eq!(judge(&settled, &now, &[]), [Kind::StatusIsFalse]);
    assert_eq!(judge(&settled, &now, &[("group", "Plain")]), []);
    now.writable.clear();
    assert_eq!(judge(&settled, &now, &[("group", "Plain")]), [Kind::StatusIsFalse]);
}

#[test]
fn start_in_maintenance_is_found_unless_the_node_was_lost() {
    let scenario = scenario(&[(Fault::NetworkPause, "n1")]);
    let judge = |now: &Snapshot, workload, started_s| {
        kinds(maintenance::judge(&scenario, now, workload, &[instance(3, "n1", started_s, 20)], 10 * SECOND_NS))
    };
    let mut now = healthy();
    assert_eq!(judge(&now, Workload::Script, 9), []);
    assert_eq!(judge(&now, Workload::Script, 11), [Kind::StartInMaintenance]);
    assert_eq!(judge(&now, Workload::Plain, 11), [Kind::StartInMaintenance]);
    change_n1(&mut now, |node| node.incarnation = "new".into());
    assert_eq!(judge(&now, Workload::Plain, 11), []);
}

#[test]
fn refused_or_ineffective_restore_is_found() {
    let refused = |error: &str| kinds(data::restore(Err(Skip(error.into())), false));
    assert_eq!(kinds(data::restore(Ok(()), true)), []);
    assert_eq!(kinds(data::restore(Ok(()), false)), [Kind::RestoreFails]);
    assert_eq!(refused("Name is read-only"), [Kind::RestoreFails]);
}

#[test]
fn lost_row_is_found() {
    let restores = [Ok(0), Ok(1), Err(Skip("a segment is missing".into()))];
    assert_eq!(kinds(restores.into_iter().filter_map(data::archive)), [Kind::ArchiveIsIncomplete; 2]);
    assert_eq!(kinds([[0, 0], [1, 0], [0, 1]].into_iter().filter_map(data::commits)), [Kind::CommitLost; 2]);
}

#[test]
fn panic_is_found() {
    assert_eq!(kinds(panic::judge("started\nthread 'main' panicked at src/apply.rs:1:1:\n")), [Kind::Panic]);
}
