//! Tests of the agent against a real state machine, driven by the same commands as in a cluster.

use super::*;
use bytes::Bytes;
use cluster_state::command::{Command, DownCause, GroupCommand, LogCommand, MemberCommand, Reports, ResourceCommand};
use model::checkpoint::{FileImage, SavedFile};
use model::{Attempt, ClusterTime, GroupId, Guid};
use state_fixture::{entry, joined};
use std::sync::Arc;

const ME: NodeId = NodeId(1);
const INCARNATION: Incarnation = Incarnation(1);
/// Defaults of PendingTimeout and RestartDelay.
const PENDING_TIMEOUT_MS: u64 = 180_000;
const RESTART_DELAY_MS: u64 = 500;
const RESOURCE: ResourceId = ResourceId(Guid([7; 16]));

/// The agent of node 1 in a two-node cluster. Node 1 owns one group with one resource.
struct Fixture {
    state: State,
    agent: Agent,
    now: BootTime,
    time: ClusterTime,
}

impl Fixture {
    fn new() -> Fixture {
        let state = joined(2);
        let time = ClusterTime(state.index());
        let mut fixture = Fixture { state, agent: Agent::new(ME, INCARNATION), now: BootTime(0).plus_ms(1_000), time };
        // Bring the core resource online, so that it does not interfere with the tests.
        for resource in fixture.state.assignments(ME) {
            fixture.report(resource.resource, 1, ReportStatus::Online);
        }
        fixture.apply(Command::Group(GroupCommand::Create {
            id: GroupId(Guid([6; 16])),
            name: "g".into(),
            group_type: 9_999,
            owner: ME,
        }));
        fixture.create_resource("Generic Application");
        fixture
    }

    fn create_resource(&mut self, type_name: &str) {
        self.apply(Command::Resource(ResourceCommand::Create {
            id: RESOURCE,
            group: "g".into(),
            name: "r".into(),
            type_name: type_name.into(),
            separate_monitor: false,
        }));
    }

    /// Creates a fixture with a ready host and a one-second lease.
    fn ready() -> Fixture {
        let mut fixture = Fixture::new();
        fixture.agent.handle_host(HostEvent::Ready);
        fixture.agent.set_lease(fixture.now.plus_ms(1_000), 0);
        fixture
    }

    /// Applies a command and reconciles the resources that it touched.
    fn apply(&mut self, command: impl Into<LogCommand>) -> Vec<HostCommand> {
        let outcome = self.state.apply(self.state.index() + 1, &entry(self.time.0, command));
        if let Some(Err(refusal)) = outcome.reply {
            panic!("refused: {refusal}");
        }
        self.reconcile(&outcome.touched).into_iter().filter(is_for_test_resource).collect()
    }

    fn reconcile(&mut self, touched: &[ResourceId]) -> Vec<HostCommand> {
        let mut commands = Vec::new();
        self.agent.reconcile(&self.state, self.now, touched, &mut commands);
        commands.retain(is_for_test_resource);
        commands
    }

    fn online(&mut self) -> Vec<HostCommand> {
        self.apply(Command::Group(GroupCommand::Online { group: "g".into(), node: None, flags: 0 }))
    }

    fn offline(&mut self) -> Vec<HostCommand> {
        self.apply(Command::Group(GroupCommand::Offline { group: "g".into(), flags: 0 }))
    }

    /// Advances cluster time, but not the boot clock of the lease.
    fn advance(&mut self, ms: u64) -> Vec<HostCommand> {
        self.time = self.time.plus_ms(ms);
        self.apply(LogCommand::Tick)
    }

    /// Applies reports to the state.
    fn apply_reports(&mut self, reports: Vec<ResourceReport>) -> Vec<HostCommand> {
        self.apply(LogCommand::Reports(Reports { node: ME, incarnation: INCARNATION, reports }))
    }

    fn report(&mut self, resource: ResourceId, sequence: u64, status: ReportStatus) {
        let wanted = self.state.assignment_for(resource).expect("it may be running").1;
        let (epoch, attempt) = (wanted.epoch, wanted.attempt);
        self.apply_reports(vec![ResourceReport {
            resource,
            epoch,
            attempt,
            sequence,
            status,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: None,
        }]);
    }

    fn host_reports(&mut self, attempt: u64, sequence: u64, status: ReportStatus) {
        let epoch = self.state.assignment_for(RESOURCE).map_or(Epoch(0), |(_, wanted)| wanted.epoch);
        self.agent.handle_host(HostEvent::Report(ResourceReport {
            resource: RESOURCE,
            epoch,
            attempt: Attempt(attempt),
            sequence,
            status,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: None,
        }));
    }

    fn due(&mut self) -> Vec<(u64, ReportStatus)> {
        let due = self.agent.due_reports(&self.state, self.now);
        due.into_iter().map(|report| (report.sequence, report.status)).collect()
    }
}

fn is_for_test_resource(command: &HostCommand) -> bool {
    let resource = match command {
        HostCommand::Start(spec) => spec.resource,
        HostCommand::Stop { resource, .. }
        | HostCommand::Terminate { resource, .. }
        | HostCommand::Maintain { resource, .. }
        | HostCommand::ChangeGroup { resource, .. } => *resource,
        _ => return false,
    };
    resource == RESOURCE
}

/// Returns the attempt numbers of the start commands.
fn started_attempts(commands: &[HostCommand]) -> Vec<u64> {
    let starts = commands.iter().filter_map(|command| match command {
        HostCommand::Start(spec) => Some(spec.attempt.0),
        _ => None,
    });
    starts.collect()
}

#[test]
fn attempt_starts_only_once() {
    let mut fixture = Fixture::ready();
    assert_eq!(started_attempts(&fixture.online()), [1]);
    assert_eq!(fixture.reconcile(&[RESOURCE, RESOURCE]), []);
    let mut commands = Vec::new();
    fixture.agent.reconcile_all(&fixture.state, fixture.now, &mut commands);
    commands.retain(is_for_test_resource);
    assert_eq!(commands, []);
}

#[test]
fn start_requires_host_lease_and_grant_index() {
    let mut fixture = Fixture::new();
    assert_eq!(fixture.online(), []);
    fixture.agent.handle_host(HostEvent::Ready);
    assert_eq!(fixture.reconcile(&[]), [], "no lease");
    let (until, index) = (fixture.now.plus_ms(1_000), fixture.state.index() + 1);
    fixture.agent.set_lease(until, index);
    assert_eq!(fixture.reconcile(&[]), [], "the state is older than the grant");
    fixture.state.skip(index);
    let in_time = std::mem::replace(&mut fixture.now, until);
    assert_eq!(fixture.reconcile(&[]), [], "the lease has ended at that very moment");
    fixture.now = in_time;
    assert_eq!(started_attempts(&fixture.reconcile(&[])), [1], "what was put off is started as soon as it may be");
    assert_eq!(fixture.reconcile(&[]), []);
}

#[test]
fn attempt_stopped_before_start_never_starts() {
    let mut fixture = Fixture::new();
    fixture.apply(Command::Resource(ResourceCommand::RemovePossibleOwner { resource: "r".into(), node: "n2".into() }));
    assert_eq!(fixture.online(), []);
    assert_eq!(fixture.advance(PENDING_TIMEOUT_MS), [], "it has been pending for too long and is to be ended");
    assert_eq!(fixture.due(), [(1, ReportStatus::Gone)]);
    fixture.agent.handle_host(HostEvent::Ready);
    fixture.agent.set_lease(fixture.now.plus_ms(1_000), 0);
    assert_eq!(fixture.reconcile(&[RESOURCE]), []);
    let reports = vec![fixture.agent.attempts[&RESOURCE].reports[0].clone()];
    fixture.apply_reports(reports);
    assert_eq!(fixture.state.assignment_for(RESOURCE), None);
    assert_eq!(started_attempts(&fixture.advance(RESTART_DELAY_MS)), [2], "the next attempt is another matter");
}

#[test]
fn stop_is_sent_once_then_terminate() {
    let mut fixture = Fixture::ready();
    fixture.online();
    fixture.report(RESOURCE, 1, ReportStatus::Online);
    let attempt = Attempt(1);
    assert_eq!(fixture.offline(), [HostCommand::Stop { resource: RESOURCE, attempt }]);
    assert_eq!(fixture.reconcile(&[RESOURCE]), []);
    // The resource fails while going offline, so its leftovers must be terminated.
    fixture.report(RESOURCE, 2, ReportStatus::Failed { gone: false });
    assert_eq!(fixture.agent.attempts[&RESOURCE].last_demand, Some(Demand::Terminate));
    assert_eq!(fixture.reconcile(&[RESOURCE]), []);
}

#[test]
fn reports_are_resent_until_applied() {
    let mut fixture = Fixture::ready();
    fixture.online();
    fixture.host_reports(1, 1, ReportStatus::Progress { checkpoint: 1 });
    assert_eq!(fixture.due().len(), 1);
    assert_eq!(fixture.due(), []);
    fixture.now = fixture.now.plus_ms(RESEND_MS - 1);
    fixture.host_reports(1, 2, ReportStatus::Online);
    fixture.host_reports(1, 2, ReportStatus::Offline); // Duplicate sequence number: the first report wins.
    let both = [(1, ReportStatus::Progress { checkpoint: 1 }), (2, ReportStatus::Online)];
    assert_eq!(fixture.due(), both, "a new report brings the older ones of its resource, which come first");
    assert_eq!(fixture.due(), []);
    fixture.now = fixture.now.plus_ms(1);
    assert_eq!(fixture.due(), both, "and the time for the others is not put off by it");
    fixture.report(RESOURCE, 1, ReportStatus::Progress { checkpoint: 1 });
    fixture.now = fixture.now.plus_ms(RESEND_MS);
    assert_eq!(fixture.due(), [(2, ReportStatus::Online)]);
    fixture.report(RESOURCE, 2, ReportStatus::Online);
    fixture.now = fixture.now.plus_ms(RESEND_MS);
    assert_eq!(fixture.due(), []);
    assert_eq!(fixture.agent.resend_at, None);
}

#[test]
fn new_report_does_not_resend_other_resources() {
    let mut fixture = Fixture::ready();
    fixture.online();
    let other =
        fixture.state.assignments(ME).into_iter().find(|wanted| wanted.resource != RESOURCE).expect("the core's");
    fixture.agent.track_attempt(&other, Some(Demand::Run), [BootTime(0); 2]);
    fixture.agent.synthesize_report(other.resource, ReportStatus::Progress { checkpoint: 9 }, "");
    fixture.agent.attempts.get_mut(&other.resource).unwrap().reports[0].sequence = 100; // Above the sequence number in the state.
    assert_eq!(fixture.due().len(), 1);
    fixture.host_reports(1, 1, ReportStatus::Online);
    assert_eq!(fixture.due(), [(1, ReportStatus::Online)]);
    fixture.now = fixture.now.plus_ms(RESEND_MS);
    assert_eq!(fixture.due().len(), 2);
}

#[test]
fn host_death_fails_attempts_and_drops_late_reports() {
    let mut fixture = Fixture::ready();
    fixture.online();
    fixture.host_reports(1, 1, ReportStatus::Online);
    fixture.due();
    fixture.agent.handle_host(HostEvent::Died);
    fixture.host_reports(1, 3, ReportStatus::Progress { checkpoint: 5 });
    let expected = [(1, ReportStatus::Online), (2, ReportStatus::Failed { gone: true })];
    assert_eq!(fixture.due(), expected);
    let reports = fixture.agent.attempts[&RESOURCE].reports.clone();
    fixture.apply_reports(reports);
    assert_eq!(fixture.advance(RESTART_DELAY_MS), [], "the next attempt waits for the next host");
    fixture.agent.handle_host(HostEvent::Ready);
    assert_eq!(started_attempts(&fixture.reconcile(&[])), [2]);
}

#[test]
fn stopping_agent_neither_starts_nor_reports() {
    let mut fixture = Fixture::ready();
    fixture.online();
    fixture.host_reports(1, 1, ReportStatus::Online);
    fixture.agent.stop();
    fixture.host_reports(1, 2, ReportStatus::Offline);
    assert_eq!(fixture.due(), []);
    fixture.agent.handle_host(HostEvent::Died);
    assert_eq!(fixture.due(), []);
    fixture.now = fixture.now.plus_ms(RESEND_MS);
    assert_eq!(fixture.due(), []);
    fixture.report(RESOURCE, 1, ReportStatus::Failed { gone: true });
    assert!(started_attempts(&fixture.reconcile(&[RESOURCE])).is_empty());
}

#[test]
fn agent_ignores_work_of_another_incarnation() {
    let mut fixture = Fixture::ready();
    let (node, incarnation) = (ME, INCARNATION);
    fixture.apply(LogCommand::Member(MemberCommand::Down {
        generation: 0,
        node,
        incarnation,
        cause: DownCause::LeaseExpired,
        silent_ms: 0,
    }));
    let (release_key, version) = (Bytes::from_static(b"key"), "1".to_owned());
    fixture.apply(LogCommand::Member(MemberCommand::Join {
        node,
        incarnation: Incarnation(12),
        release_key,
        version,
        pid: 2,
        versions: model::level::SUPPORTED_VERSIONS,
        ignore_persistent_state: false,
        lost_lease: false,
    }));
    fixture.apply(Command::Group(GroupCommand::Move {
        group: "g".into(),
        node: Some("n1".into()),
        flags: 0,
        parameters: Vec::new(),
    }));
    assert_eq!(fixture.online(), []);
    assert_eq!(fixture.state.assignment_for(RESOURCE).map(|(node, _)| node), Some(ME));
    assert!(fixture.agent.deferred.is_empty());
}

#[test]
fn deleted_resource_is_forgotten() {
    let mut fixture = Fixture::ready();
    fixture.online();
    fixture.host_reports(1, 1, ReportStatus::Failed { gone: false });
    fixture.host_reports(1, 2, ReportStatus::Gone);
    fixture.report(RESOURCE, 1, ReportStatus::Online);
    fixture.offline();
    fixture.report(RESOURCE, 2, ReportStatus::Offline);
    fixture.apply(Command::Resource(ResourceCommand::Delete { resource: "r".into() }));
    assert!(!fixture.agent.attempts.contains_key(&RESOURCE));
    fixture.now = fixture.now.plus_ms(RESEND_MS);
    assert_eq!(fixture.due(), []);
    assert!(fixture.agent.unconfirmed.is_empty());
}

#[test]
fn maintenance_mode_is_sent_once_per_attempt_and_change() {
    let maintain = |attempt, on| HostCommand::Maintain { resource: RESOURCE, attempt: Attempt(attempt), on };
    let set = |on| Command::Resource(ResourceCommand::SetMaintenance { resource: "r".into(), on });
    let mut fixture = Fixture::ready();
    assert_eq!(fixture.apply(set(true)), [], "nothing runs yet");
    let commands = fixture.online();
    assert_eq!(started_attempts(&commands), [1]);
    assert_eq!(commands[1..], [maintain(1, true)], "after the start, which the host has to know");
    assert_eq!(fixture.reconcile(&[RESOURCE]), []);
    fixture.report(RESOURCE, 1, ReportStatus::Online);
    assert_eq!(fixture.apply(set(false)), [maintain(1, false)]);
    assert_eq!(fixture.apply(set(true)), [maintain(1, true)]);

    // After a hand-over, the successor knows which commands the host has received.
    fixture.agent = Agent::from_inherited(ME, INCARNATION, fixture.agent.exported());
    fixture.agent.set_lease(fixture.now.plus_ms(1_000), 0);
    let sent = fixture.reconcile(&[RESOURCE]);
    assert!(matches!(sent[..], [HostCommand::ChangeGroup { .. }]), "its predecessor may not have said it: {sent:?}");
    assert_eq!(fixture.apply(set(false)), [maintain(1, false)]);
    fixture.apply(set(true));

    // Maintenance mode is irrelevant while the resource is stopping.
    assert_eq!(fixture.offline(), [HostCommand::Stop { resource: RESOURCE, attempt: Attempt(1) }]);
    assert_eq!(fixture.apply(set(false)), []);
    assert_eq!(fixture.apply(set(true)), []);
    fixture.host_reports(1, 2, ReportStatus::Offline);
    fixture.report(RESOURCE, 2, ReportStatus::Offline);
    let commands = fixture.online();
    assert_eq!(started_attempts(&commands), [2]);
    assert_eq!(commands[1..], [maintain(2, true)], "a new attempt is told again");
}

#[test]
fn resource_starts_again_after_every_kind_of_end() {
    use ReportStatus::{Aborted, Gone, HandedOver, Offline};
    for status in [Offline, HandedOver, Gone, Aborted] {
        let mut fixture = Fixture::ready();
        fixture.online();
        fixture.report(RESOURCE, 1, ReportStatus::Online);
        fixture.offline();
        fixture.host_reports(1, 2, status);
        fixture.report(RESOURCE, 2, status);
        assert_eq!(fixture.agent.lost_attempts(&fixture.state), [], "{status:?}");
        assert_eq!(started_attempts(&fixture.online()), [2], "{status:?}");
    }
}

/// A host's release message is only valid if it lists every group that the host runs.
#[test]
fn group_change_is_sent_to_the_host() {
    let mut fixture = Fixture::ready();
    fixture.online();
    fixture.host_reports(1, 1, ReportStatus::Online);
    let reports = fixture.agent.due_reports(&fixture.state, fixture.now);
    assert_eq!(fixture.apply_reports(reports), []);
    let group = GroupId(Guid([8; 16]));
    fixture.apply(Command::Group(GroupCommand::Create { id: group, name: "h".into(), group_type: 9_999, owner: ME }));
    let change = ResourceCommand::ChangeGroup { resource: "r".into(), group: "h".into() };
    let sent = fixture.apply(Command::Resource(change));
    let epoch = fixture.state.assignment_for(RESOURCE).unwrap().1.group_epoch;
    assert_eq!(sent, [HostCommand::ChangeGroup { resource: RESOURCE, attempt: Attempt(1), group, epoch }]);
    assert_eq!(fixture.reconcile(&[RESOURCE]), [], "it is said once");
}

/// A script may start processes outside the host, which survive when the host's processes are killed.
#[test]
fn script_of_dead_host_fails_once_next_host_is_ready() {
    let mut fixture = Fixture::ready();
    fixture.apply(Command::Resource(ResourceCommand::Delete { resource: "r".into() }));
    fixture.create_resource("Generic Script");
    fixture.online();
    fixture.host_reports(1, 1, ReportStatus::Online);
    fixture.due();
    fixture.agent.handle_host(HostEvent::Died);
    let commands = fixture.apply(Command::Resource(ResourceCommand::Fail { resource: "r".into() }));
    assert_eq!(commands, [], "the next host knows nothing of this attempt");
    assert_eq!(fixture.due(), []);
    fixture.agent.handle_host(HostEvent::Ready);
    assert_eq!(fixture.due(), [(1, ReportStatus::Online), (2, ReportStatus::Failed { gone: true })]);
}

/// Messages between nodes have a size limit.
#[test]
fn large_files_are_split_across_entries() {
    let mut fixture = Fixture::ready();
    let other = ResourceId(Guid([8; 16]));
    fixture.apply(Command::Resource(ResourceCommand::Create {
        id: other,
        group: "g".into(),
        name: "other".into(),
        type_name: "Generic Application".into(),
        separate_monitor: false,
    }));
    fixture.online();
    let content = Bytes::from(vec![0; ENTRY_FILE_BYTES_MAX]);
    let image = FileImage { content, mode: 0o600, owner: "root".into(), group: "root".into() };
    let file = Arc::new(SavedFile { path: "/etc/large".into(), image: Ok(image) });
    for resource in [RESOURCE, other] {
        let wanted = fixture.state.assignment_for(resource).expect("it is to run").1;
        fixture.agent.handle_host(HostEvent::Report(ResourceReport {
            resource,
            epoch: wanted.epoch,
            attempt: wanted.attempt,
            sequence: 1,
            status: ReportStatus::Saved,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: Some(file.clone()),
        }));
    }
    let mut sent =
        || Vec::from_iter(fixture.agent.due_reports(&fixture.state, fixture.now).iter().map(|sent| sent.resource));
    assert_eq!([sent(), sent(), sent()], [vec![RESOURCE], vec![other], vec![]]);
}
