use super::*;
use cluster_state::State;
use cluster_state::command::{Adapter, PropertyScope};
use cluster_state::dedup::Period;
use cluster_state::outcome::{Event, Level, ObjectKind, Reply, Subject};
use cluster_state::runtime::{
    Arrival, Drain, DrainStatus, Durations, Failback, GroupRuntime, GroupSetRuntime, HandOverLease, Hold, LastMove,
    LeftoverCause, LeftoverWait, Migration, MigrationStage, MoveCause, Moving, NodeRuntime, Phase, Preemption,
    Provider, ProviderWait, Quarantine, QueuedMove, Readiness, Recovery, ResourceRuntime, Runtime, StartStage,
    Starting, Startup,
};
use model::flags::{DrainFlags, MoveFlags};
use model::message::{CountUnit, MessageKind, NamedObject, ObjectId};
use model::{
    Attempt, Epoch, GroupId, GroupSetId, GroupState, Guid, Hive, Incarnation, Message, MessageArg, NetInterfaceId,
    NodeId, NodeState, Reason, Refused, RequestId, Requester, ResourceId, ResourceState, Value, Win32Code, message,
};
use proto::history::{Change, ChangedObject, ChangedValue, Fate};

fn id(number: u8) -> Guid {
    Guid([number; 16])
}

fn resource(state: ResourceState, recovery: Recovery, hold: Option<Hold>) -> Arc<ResourceRuntime> {
    Arc::new(ResourceRuntime {
        replication: Some(Arc::new(replication::Record::Streaming(Default::default()))),
        rolling_restart: Some(cluster_state::runtime::RestartStage::InProgress),
        restart_gate: Some(Box::new(health_gate())),
        state,
        state_sequence: 7,
        state_changed: WallTime(1_700_000_000_003),
        attempt: Attempt(3),
        epoch: Epoch(2),
        may_be_running: true,
        terminating: true,
        report_sequence: 9,
        checkpoint: 4,
        pending_until: Some(ClusterTime(77)),
        restarts: [ClusterTime(1), ClusterTime(2)].into_iter().collect(),
        recovery,
        hold,
        requested_online: Some(false),
        locked: true,
        force_stop: true,
        status_code: 5,
        status_text: Some(Message::from_text("exit status 5")),
        stop_failure: Some("it is busy".into()),
        needs_restart: true,
        awaited_terminate_ms: 10_000,
        memory_at_start_mb: 2_048,
        retries: Some(0),
        is_unhealthy: true,
        durations: Durations { pending_since: ClusterTime(70), start_ms: Some(0), stop_ms: None },
    })
}

/// Builds an image with one of everything. Its parts are inconsistent, which does not matter to the encoding.
fn image(values_of_one_key: u32) -> StateImage {
    let mut image = StateImage { hive: hive(values_of_one_key), ..State::empty().to_image() };
    add_runtime(&mut image.runtime);
    add_events(&mut image);
    // Large images get several records of outcomes. Small ones stay small, because one test truncates them at every
    // byte.
    add_replies(&mut image, u128::from(values_of_one_key) * 10);
    add_changes(&mut image);
    (image.index, image.time, image.wall) = (42, ClusterTime(43), WallTime(44));
    image
}

/// Builds a hive with every value type, a non-ASCII name and a security descriptor.
fn hive(values_of_one_key: u32) -> Hive {
    let mut hive = Hive::new(WallTime(1));
    hive.create_key("App\\Größe", WallTime(2)).unwrap();
    let values = [
        Value::Sz("text".into()),
        Value::ExpandSz("%x%".into()),
        Value::Binary(Bytes::from_static(&[0, 255])),
        Value::Dword(u32::MAX),
        Value::MultiSz(vec!["a".into(), String::new(), "b".into()]),
        Value::Qword(u64::MAX),
    ];
    for (number, value) in values.into_iter().enumerate() {
        hive.set_value("App", &format!("Value {number}"), value, WallTime(3)).unwrap();
    }
    for number in 0..values_of_one_key {
        hive.set_value("App\\Größe", &format!("{number}"), Value::Dword(number), WallTime(4)).unwrap();
    }
    hive.set_security("App", Some(Bytes::from_static(b"")), WallTime(5)).unwrap();
    hive
}

fn adapter() -> Adapter {
    Adapter {
        name: "eth0".into(),
        id: "52:54:00:12:34:56".into(),
        ready: true,
        dhcp: true,
        addresses: ["10.77.0.1/24", "fd77::1/64"].map(|text| text.parse().unwrap()).into(),
    }
}

fn check_result(failure: Option<&str>) -> cluster_state::runtime::CheckResult {
    let evidence = failure.map(|_| cluster_state::runtime::Evidence { changed_at: 1, reported_at: 3, probed_after: 2 });
    cluster_state::runtime::CheckResult { evidence, failure: failure.map(Into::into), since: WallTime(5) }
}

fn add_nodes(runtime: &mut Runtime) {
    let node = NodeRuntime {
        check_results: [("proxy", None), ("uplink", Some("it is down"))]
            .into_iter()
            .map(|(name, failure)| (model::fold::fold(name), check_result(failure)))
            .collect(),
        state: NodeState::Paused,
        incarnation: Some(Incarnation(u64::MAX)),
        release_key: Bytes::from_static(b"key"),
        version: "0.1.0".into(),
        pid: 12,
        hand_over_lease: Some(HandOverLease {
            number: 2,
            current_ms: Some(0),
            longest_ms: 10_000,
            until: ClusterTime(77),
        }),
        drain: Some(Drain {
            status: DrainStatus::Failed,
            target: Some(NodeId(2)),
            flags: DrainFlags::AVOID_PLACEMENT,
            error: Some(Win32Code::ERROR_CLUSTER_NODE_DOWN),
        }),
        avoid_placement: true,
        stopping: true,
        shut_down: true,
        removed: Some(cluster_state::runtime::RemovedIncarnation {
            incarnation: Incarnation(8),
            release_key: vec![3; 32].into(),
            waiting: [(GroupId(Guid([4; 16])), ClusterTime(12_000))].into(),
        }),
        generation: 2,
        survived_pauses: 5,
        host: Some(cluster_state::command::HostInfo {
            can_be_paused: true,
            version: model::level::SUPPORTED_VERSIONS.lowest,
            watchdog: model::watchdog::WatchdogStatus::Armed(model::watchdog::WatchdogTimes::new(5, 10_000)),
        }),
        host_reports: 3,
        unterminated: [ResourceId(Guid([9; 16]))].into(),
        removed_at_index: 17,
        unclean_exits: [ClusterTime(1), ClusterTime(2)].into_iter().collect(),
        quarantine: Some(Quarantine::Until(ClusterTime(3))),
        adapters: Some(vec![adapter()]),
        unreachable_interfaces: [NetInterfaceId(id(5))].into(),
        memory_mb: 4096,
        missing_volumes: [(ResourceId(id(6)), "no NFS".to_owned())].into(),
    };
    runtime.nodes.insert(NodeId(1), Arc::new(node.clone()));
    let hand_over_lease =
        Some(HandOverLease { number: 1, current_ms: None, longest_ms: u64::MAX, until: ClusterTime(0) });
    runtime.nodes.insert(
        NodeId(2),
        Arc::new(NodeRuntime {
            state: NodeState::Unknown,
            incarnation: None,
            drain: None,
            hand_over_lease,
            quarantine: Some(Quarantine::UntilCleared),
            ..node.clone()
        }),
    );
    runtime.nodes.insert(NodeId(3), Arc::new(NodeRuntime { hand_over_lease: None, ..node }));
}

/// Adds every variant of the runtime state of nodes, groups and resources.
fn add_runtime(runtime: &mut Runtime) {
    add_nodes(runtime);
    add_groups(runtime);
    for (number, readiness) in (1..).zip([Readiness::No, Readiness::At(ClusterTime(12)), Readiness::Yes]) {
        runtime.group_sets.insert(GroupSetId(id(number)), GroupSetRuntime { readiness });
    }
    runtime.last_eviction = Some(ClusterTime(13));
    runtime.update = Some(cluster_state::runtime::UpdateProgress { revision: 3, gate: health_gate() });
    runtime.used_storage = (7..40).map(|node| (NodeId(node), 3_u32)).collect();
    let resources = [
        resource(ResourceState::Online, Recovery::Free, None),
        resource(ResourceState::Failed, Recovery::RestartAt(ClusterTime(1)), Some(Hold::Restarting)),
        resource(ResourceState::OnlinePending, Recovery::RetryAt(ClusterTime(2)), Some(Hold::NoAutomaticStart)),
        resource(ResourceState::Unknown, Recovery::StayFailed, Some(Hold::PersistentStateIgnored)),
        resource(ResourceState::Offline, Recovery::Free, Some(Hold::ColdStart)),
        resource(ResourceState::Failed, Recovery::AfterMaintenance, None),
    ];
    for (number, resource) in resources.into_iter().enumerate() {
        runtime.resources.insert(ResourceId(id(number as u8)), resource);
    }
    for (number, stage) in (1..).zip([MigrationStage::Copying, MigrationStage::Copied, MigrationStage::HandedOver]) {
        let migration = Migration { to: NodeId(2), attempt: Attempt(u64::MAX), stage };
        runtime.migrations.insert(ResourceId(id(number)), migration);
    }
    let earlier = Some(EarlierLease { length_ms: 2_000, until: ClusterTime(9_000) });
    runtime.local = LocalTime { wall: WallTime(5), zone_offset_s: -3_600 };
    runtime.next_hour = Some(ClusterTime(3_600_000));
    runtime.balance_at = Some(ClusterTime(1_800_000));
    let (preferred_until, level_until) = (Some(ClusterTime(120_000)), Some(ClusterTime(180_000)));
    runtime.startup = Startup { preferred_until, is_recovery: true, level: Some(1_000), level_until };
    runtime.lease = LeaseLengths { current_ms: 1_000, earlier };
}

fn add_groups(runtime: &mut Runtime) {
    let group = GroupRuntime {
        standby: true,
        tolerated_weight: 10,
        failed_on: [NodeId(2)].into(),
        left_after_fault: [NodeId(3)].into(),
        has_deferred_steps: true,
        grace_steps_left: 3,
        frozen_on: Some((NodeId(2), ClusterTime(7))),
        leave_at: Some(ClusterTime(8)),
        shutting_down: true,
        owner: NodeId(1),
        epoch: Epoch(8),
        moving: Some(Moving {
            to: NodeId(2),
            why: MoveCause::ResourceFailed(ResourceId(id(3))),
            flags: MoveFlags::FAILBACK,
        }),
        arrival: Some(Arrival { from: NodeId(1), flags: MoveFlags::HIGH_PRIORITY_START }),
        queued: Some(QueuedMove { to: Some(NodeId(2)), flags: MoveFlags::QUEUE_ENABLED }),
        drained_from: Some(NodeId(2)),
        drain_error: Some(5005),
        parked: true,
        leftover_wait: Some(LeftoverWait {
            node: NodeId(2),
            until: Some(ClusterTime(10_000)),
            cause: LeftoverCause::Reset,
        }),
        started: true,
        provider_wait: Some(ProviderWait {
            since: ClusterTime(6),
            provider: Provider::Set(GroupSetId(id(7))),
            until: Some(ClusterTime(600_006)),
            timed_out: false,
        }),
        starting: Some(Starting { level: 3_000, stage: StartStage::Delayed(ClusterTime(9)) }),
        failback: Some(Failback::AtWindow { since: 7 }),
        preempted_by: Some(GroupId(id(9))),
        preemption: Some(Preemption { node: NodeId(1), victims: vec![GroupId(id(7)), GroupId(id(8))] }),
        settled: true,
        failovers: [ClusterTime(5)].into_iter().collect(),
        state: GroupState::PartialOnline,
        state_sequence: 2,
        state_changed: WallTime(1_700_000_000_007),
        last_move: Some(LastMove { at: ClusterTime(77), wall: WallTime(1_700_000_000_001) }),
        phase_times: vec![(Phase::LastContact, ClusterTime(3)), (Phase::Decided, ClusterTime(4))],
    };
    let causes = [
        MoveCause::Requested,
        MoveCause::Drained,
        MoveCause::Parked,
        MoveCause::Resumed,
        MoveCause::Returning(ResourceId(id(3))),
        MoveCause::Cancelled,
        MoveCause::Failback,
        MoveCause::Balancing,
    ];
    let provider = Provider::Group(GroupId(id(1)));
    let provider_wait = Some(ProviderWait { since: ClusterTime(1), provider, until: None, timed_out: true });
    let stages = [StartStage::ForNode, StartStage::ForTurn, StartStage::InProgress].into_iter().cycle();
    for ((number, why), stage) in causes.into_iter().enumerate().zip(stages) {
        let moving = Some(Moving { to: NodeId(1), why, flags: MoveFlags::NONE });
        let queued = Some(QueuedMove { to: None, flags: MoveFlags::NONE });
        let (starting, failback) = (Some(Starting { level: 1, stage }), Some(Failback::Due));
        let group =
            GroupRuntime { moving, queued, starting, failback, provider_wait, leftover_wait: None, ..group.clone() };
        runtime.groups.insert(GroupId(id(number as u8 + 2)), Arc::new(group));
    }
    runtime.groups.insert(GroupId(id(1)), Arc::new(group));
}

/// Returns plain text for `Level::Error`, otherwise a message with every kind of argument.
fn message(level: Level) -> Message {
    if level == Level::Error {
        return Message::from_text("moved");
    }
    let name = NamedObject { kind: ObjectKind::Group, id: ObjectId::Guid(id(1)), name: "Größe".into() };
    let node = NamedObject { kind: ObjectKind::Node, id: ObjectId::Number(2), name: "n2".into() };
    let rule = NamedObject { kind: ObjectKind::AffinityRule, id: ObjectId::Name, name: String::new() };
    let arguments = [
        MessageArg::Nothing,
        MessageArg::Text("text".into()),
        MessageArg::Number(u64::MAX),
        MessageArg::Milliseconds(15),
        MessageArg::Count(2, CountUnit::Restart),
        MessageArg::Object(Box::new(name)),
        MessageArg::Kind(ObjectKind::FaultDomain),
        MessageArg::Nested(message!(AnObject { object: node })),
        MessageArg::List(vec![MessageArg::Object(Box::new(rule)), MessageArg::Nothing]),
    ];
    MessageKind::from_args(u32::MAX, arguments.into()).into()
}

fn add_events(image: &mut StateImage) {
    for (kind, level) in [
        (ObjectKind::Cluster, Level::Information),
        (ObjectKind::Resource, Level::Warning),
        (ObjectKind::GroupSet, Level::Warning),
        (ObjectKind::AffinityRule, Level::Warning),
        (ObjectKind::FaultDomain, Level::Warning),
        (ObjectKind::Node, Level::Error),
    ] {
        image.events.push_back(Event {
            sequence: image.next_event,
            wall: WallTime(6),
            level,
            subject: Subject { kind, id: "1".into(), name: "n1".into() },
            rule: "policies 9.3".into(),
            text: message(level),
            refused: vec![(NodeId(2), message(level)), (NodeId(3), Message::from_text(""))],
            phases: vec![(Phase::Requested, 0), (Phase::Online, 75)],
            reason: Reason::new("kernel update").filter(|_| level != Level::Error),
            requester: Requester::from_parts("ada".into(), "n1".into()).filter(|_| level != Level::Warning),
        });
        image.next_event += 1;
    }
}

fn add_replies(image: &mut StateImage, many: u128) {
    let refusal = Refused::new(Win32Code::ERROR_GROUP_NOT_FOUND, message(Level::Warning)).next("quorate group list");
    for (number, answer) in
        [Ok(Reply::Done), Err(refusal), Ok(Reply::Pending), Ok(Reply::Stored)].into_iter().enumerate()
    {
        let request = RequestId(u128::MAX - number as u128);
        image.replies.insert(request, answer);
        image.reply_order.push_back(request);
    }
    for (since, requests) in [(5, 1), (6, many)] {
        let outcomes = (0..requests).map(|number| (Guid(number.to_be_bytes()), Win32Code(number as u32 % 3)));
        image.recent_outcomes.periods.push_back(Period { since: ClusterTime(since), outcomes: outcomes.collect() });
    }
    image.recent_outcomes.forgotten_until = ClusterTime(4);
}

fn add_changes(image: &mut StateImage) {
    let value = ChangedValue {
        scope: PropertyScope::Private,
        name: "Port".into(),
        before: None,
        after: Some(Value::Sz("80".into())),
    };
    let object = ChangedObject {
        path: "Resources\\1".into(),
        name: "page".into(),
        group: "Web".into(),
        fate: Fate::Made,
        values: vec![value],
    };
    let change = Change {
        number: 3,
        wall: WallTime(6),
        request: Some(RequestId(1)),
        reason: Reason::new("kernel update"),
        requester: None,
        objects: vec![object],
        is_cut: false,
        to_restart: vec!["page".into()],
    };
    image.changes.push_back(Arc::new(change));
}

#[test]
fn snapshot_round_trips_deterministically() {
    let image = image(1000);
    let bytes = encode_snapshot(&image);
    let decoded = decode_snapshot(&bytes).unwrap();
    assert_eq!(decoded, image);
    assert_eq!(encode_snapshot(&decoded), bytes);
}

#[test]
fn decoding_in_place_copies_no_binary_value() {
    let image = image(1000);
    let bytes = encode_snapshot(&image);
    let (copied, shared) = (decode_snapshot(&bytes).unwrap(), decode_snapshot_in_place(bytes.clone()).unwrap());
    assert!(!bytes.is_unique());
    assert_eq!(shared, image);
    drop(shared);
    assert!(bytes.is_unique(), "a state that is loaded does not keep its snapshot");
    assert_eq!(copied, image);
}

#[test]
fn truncated_snapshot_is_rejected() {
    let bytes = encode_snapshot(&image(5));
    for length in 0..bytes.len() {
        assert!(decode_snapshot(&bytes[..length]).is_err(), "cut to {length}");
    }
}

#[test]
fn corrupt_snapshot_does_not_panic() {
    let bytes = encode_snapshot(&image(5)).to_vec();
    for position in 0..bytes.len() {
        for change in [0x01, 0x80, 0xff] {
            let mut damaged = bytes.clone();
            damaged[position] ^= change;
            if let Ok(image) = decode_snapshot(&damaged) {
                let _ = State::from_image(image);
            }
        }
    }
}

#[test]
fn trailing_data_and_huge_lengths_are_rejected() {
    let image = image(1000);
    let bytes = encode_snapshot(&image);
    let twice = [&bytes[..], &bytes[..]].concat();
    assert!(decode_snapshot(&twice).is_err(), "a second snapshot behind the first");
    let more = [&bytes[..], &[0]].concat();
    assert!(decode_snapshot(&more).is_err(), "an empty record behind the end");
    assert!(decode_snapshot(&[0xff, 0xff, 0xff, 0xff, 0x7f]).is_err(), "a length of many gigabytes");
    assert!(decode_snapshot(&[]).is_err());
}

/// A separate thread writes the snapshot while the state keeps changing.
#[test]
fn image_is_send() {
    fn assert_send<T: Send + 'static>(_: &T) {}
    assert_send(&image(1000));
}

/// Builds an image that stores `text` as plain text wherever a message can be stored so.
fn image_with_wording(text: &str) -> StateImage {
    let (mut image, plain) = (image(1), Message::from_text(text));
    let failed = resource(ResourceState::Failed, Recovery::Free, None);
    let failed = ResourceRuntime { status_text: Some(plain.clone()), ..Arc::unwrap_or_clone(failed) };
    image.runtime.resources.insert(ResourceId(id(99)), Arc::new(failed));
    image.events[0].text = plain.clone();
    image.events[0].refused = vec![(NodeId(2), plain.clone())];
    // An event after the upgrade quotes a failure from before it.
    image.events[1].text = message!(ResourceSays { resource: "app", node: "n1", text: plain.clone() });
    image.replies.insert(RequestId(u128::MAX), Err(Refused::new(Win32Code::ERROR_GROUP_NOT_FOUND, plain)));
    image
}

#[test]
fn digest_ignores_stored_wording() {
    let (old, new) = (image_with_wording("it was silent"), image_with_wording("it stopped responding"));
    assert_eq!(digest(&old), digest(&new));
    assert_ne!(encode_snapshot(&old), encode_snapshot(&new), "snapshots keep the wording");
}

#[test]
fn digest_covers_everything_around_the_wording() {
    let changes: [fn(&mut StateImage); 5] = [
        |image| image.events[0].subject.name = "n2".into(),
        |image| image.events[0].refused[0].0 = NodeId(3),
        |image| {
            let text = Message::from_text("failed");
            image.events[1].text = message!(ResourceSays { resource: "disk", node: "n1", text });
        },
        |image| Arc::make_mut(&mut image.runtime.resources[&ResourceId(id(99))]).status_code += 1,
        |image| {
            let refused = Refused::new(Win32Code::ERROR_ACCESS_DENIED, Message::from_text("failed"));
            image.replies.insert(RequestId(u128::MAX), Err(refused));
        },
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let mut changed = image_with_wording("failed");
        change(&mut changed);
        assert_ne!(digest(&changed), digest(&image_with_wording("failed")), "change {number}");
    }
}

/// The first release reports its program version, and its digest covers the wording.
#[test]
fn digest_version_differs_from_the_program_version() {
    assert_eq!(digest_version("0.1.0"), "0.1.0+digest.2");
}

fn health_gate() -> cluster_state::runtime::HealthGate {
    cluster_state::runtime::HealthGate {
        started: ClusterTime(1),
        checks: vec!["proxy".into()],
        stable_since: Some(ClusterTime(2)),
        due: Some(ClusterTime(3)),
    }
}
