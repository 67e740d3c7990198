//! Scalability tests: a node's death moves all its groups in one entry, and the cost of a command does not grow with
//! the cluster.

use cluster_state::State;
use cluster_state::command::{
    Command, DownCause, GroupCommand, LogCommand, MemberCommand, PropertyChange, PropertyScope, ReportAges,
    ReportStatus, Reports, ResourceCommand, ResourceReport,
};
use model::{GroupId, Guid, Incarnation, NodeId, ResourceId, Value};
use rustix::time::{ClockId, clock_gettime};
use state_fixture::{apply, joined};
use std::time::Duration;

const NODES: u32 = 8;

/// The CPU time that this thread has used. Unlike elapsed time, it does not grow while other programs have the core.
fn cpu_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().expect("CPU time is not negative")
}

fn guid(kind: u8, number: u32) -> Guid {
    let mut bytes = [0; 16];
    bytes[0] = kind;
    bytes[12..].copy_from_slice(&number.to_be_bytes());
    Guid(bytes)
}

/// Creates `groups` groups of one resource each, all online on node 1.
fn cluster(groups: u32) -> State {
    let mut state = joined(NODES);
    for number in 0..groups {
        let (id, name, group_type) = (GroupId(guid(1, number)), format!("g{number}"), 9_999);
        apply(
            &mut state,
            Command::Group(GroupCommand::Create { id, name: name.clone(), group_type, owner: NodeId(1) }),
        );
        let (id, resource) = (ResourceId(guid(2, number)), format!("r{number}"));
        let type_name = "Generic Application".to_owned();
        let create =
            ResourceCommand::Create { id, group: name.clone(), name: resource, type_name, separate_monitor: false };
        apply(&mut state, Command::Resource(create));
        apply(&mut state, Command::Group(GroupCommand::Online { group: name, node: None, flags: 0 }));
    }
    let reports = state.assignments(NodeId(1)).into_iter().map(|wanted| ResourceReport {
        resource: wanted.resource,
        epoch: wanted.epoch,
        attempt: wanted.attempt,
        sequence: 1,
        status: ReportStatus::Online,
        code: 0,
        message: String::new(),
        ages: ReportAges::default(),
        file: None,
    });
    let reports = reports.collect();
    apply(&mut state, LogCommand::Reports(Reports { node: NodeId(1), incarnation: Incarnation(1), reports }));
    state
}

#[test]
fn node_death_moves_1_000_groups_in_one_entry() {
    let mut state = cluster(1_000);
    assert_eq!(state.assignments(NodeId(1)).len(), 1_001);
    let started_at = cpu_time();
    let (node, incarnation, cause) = (NodeId(1), Incarnation(1), DownCause::LeaseExpired);
    let outcome = apply(
        &mut state,
        LogCommand::Member(MemberCommand::Down { node, incarnation, generation: 0, cause, silent_ms: 0 }),
    );
    let elapsed = cpu_time() - started_at;
    println!("1000 groups moved in {elapsed:?}");
    assert_eq!(outcome.touched.len(), 1_001);
    assert!(state.assignments(NodeId(1)).is_empty());
    let per_node: Vec<usize> = (2..=NODES).map(|node| state.assignments(NodeId(node)).len()).collect();
    assert_eq!(per_node.iter().sum::<usize>(), 1_001);
    assert!(per_node.iter().all(|count| (100..190).contains(count)), "spread over the survivors: {per_node:?}");
}

#[test]
fn command_cost_is_independent_of_cluster_size() {
    let time = |groups: u32| {
        let mut state = cluster(groups);
        let mut best = Duration::MAX;
        for number in 0..30 {
            let started_at = cpu_time();
            let target = Some(format!("n{}", 2 + number % (NODES - 1)));
            apply(
                &mut state,
                Command::Group(GroupCommand::Move {
                    group: format!("g{number}"),
                    node: target,
                    flags: 0,
                    parameters: Vec::new(),
                }),
            );
            best = best.min(cpu_time() - started_at);
        }
        best
    };
    let (small, large) = (time(50), time(1_500));
    println!("a move: {small:?} among 50 groups, {large:?} among 1500");
    assert!(large < small * 10, "{small:?} among 50 groups, {large:?} among 1500");
}

#[test]
fn large_anti_affinity_class_adds_little_cost() {
    let time = |class: Option<&str>| {
        let mut state = cluster(1_000);
        for number in 0..1_000 {
            let value = class.map(|class| Value::MultiSz(vec![class.into()]));
            let changes = vec![PropertyChange { name: "AntiAffinityClassNames".into(), value }];
            let (group, scope) = (format!("g{number}"), PropertyScope::Common);
            apply(&mut state, Command::Group(GroupCommand::SetProperties { group, scope, changes }));
        }
        let mut best = Duration::MAX;
        for _ in 0..3 {
            let mut state = state.clone();
            let (node, incarnation, cause) = (NodeId(1), Incarnation(1), DownCause::LeaseExpired);
            let started_at = cpu_time();
            apply(
                &mut state,
                LogCommand::Member(MemberCommand::Down { node, incarnation, generation: 0, cause, silent_ms: 0 }),
            );
            best = best.min(cpu_time() - started_at);
            assert!(state.assignments(NodeId(1)).is_empty());
        }
        best
    };
    let (none, one) = (time(None), time(Some("all")));
    println!("a death of a thousand groups: {none:?} without a class, {one:?} with one that all have");
    assert!(one < none * 5, "{none:?} without a class, {one:?} with one that all have");
}
