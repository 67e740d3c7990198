//! Checks that the state does not grow under an endless stream of commands.

use cluster_state::State;
use cluster_state::command::{
    Command, Entry, GroupCommand, LogCommand, PropertyChange, PropertyScope, RegistryCommand, ReportAges, ReportStatus,
    Reports, ResourceCommand, ResourceReport,
};
use cluster_state::dedup::DedupLimits;
use cluster_state::outcome::Demand;
use model::{ClusterTime, GroupId, Guid, Incarnation, NodeId, RequestId, ResourceId, ResourceState, Value, WallTime};
use state_fixture::{form, join};

const GROUPS: u64 = 4;

struct Cluster {
    state: State,
}

impl Cluster {
    /// Creates three nodes that are up, and groups that are online.
    fn new() -> Cluster {
        let mut cluster = Cluster { state: State::empty() };
        cluster.state.set_dedup_limits(DedupLimits { full_replies: 100, outcomes_per_period: 100 });
        cluster.apply(LogCommand::Form(form(3)));
        (1..=3).for_each(|node| cluster.apply(join(node)));
        for number in 0..GROUPS {
            let (id, name, owner) = (GroupId(guid(10 + number)), format!("g{number}"), NodeId(1));
            cluster.apply(Command::Group(GroupCommand::Create { id, name: name.clone(), group_type: 9999, owner }));
            cluster.apply(Command::Resource(ResourceCommand::Create {
                id: ResourceId(guid(100 + number)),
                group: name.clone(),
                name: format!("r{number}"),
                type_name: "Generic Application".into(),
                separate_monitor: false,
            }));
            cluster.apply(Command::Group(GroupCommand::Online { group: name, node: None, flags: 0 }));
        }
        cluster
    }

    /// Applies the command as a new request, then the reports of healthy hosts until nothing is pending.
    fn apply(&mut self, command: impl Into<LogCommand>) {
        let command = command.into();
        self.apply_one(command);
        while let Some(report) = self.next_report() {
            self.apply_one(report);
        }
    }

    fn apply_one(&mut self, command: impl Into<LogCommand>) {
        let command = command.into();
        let index = self.state.index() + 1;
        let entry = Entry {
            time: ClusterTime(index * 15),
            wall: WallTime(1_767_225_600_000 + index * 15),
            zone_offset_s: 0,
            request: Some(RequestId(index.into())),
            request_age_ms: 0,
            reason: None,
            requester: None,
            command,
        };
        if let Some(Err(refusal)) = self.state.apply(index, &entry).reply {
            panic!("{refusal}");
        }
    }

    fn next_report(&self) -> Option<LogCommand> {
        self.state.config().resources.values().find_map(|config| {
            let (owner, wanted) = self.state.assignment_for(config.id)?;
            let runtime = self.state.resource_runtime(config.id)?;
            let status = match (wanted.demand, runtime.state) {
                (Demand::Run, ResourceState::OnlinePending) => ReportStatus::Online,
                (Demand::Run | Demand::Wait, _) => return None,
                (Demand::Stop, _) => ReportStatus::Offline,
                (Demand::Terminate, _) => ReportStatus::Gone,
            };
            let report = ResourceReport {
                resource: config.id,
                epoch: runtime.epoch,
                attempt: runtime.attempt,
                sequence: runtime.report_sequence + 1,
                status,
                code: 0,
                message: String::new(),
                ages: ReportAges::default(),
                file: None,
            };
            let incarnation = Incarnation(owner.0.into());
            Some(LogCommand::Reports(Reports { node: owner, incarnation, reports: vec![report] }))
        })
    }

    /// Applies one command of a rotation of moves, restarts, property changes and registry writes.
    fn apply_mixed(&mut self, number: u64) {
        let (group, resource) = (format!("g{}", number % GROUPS), format!("r{}", number % GROUPS));
        let text = Value::Sz(format!("words {:06}", number));
        self.apply(match number / GROUPS % 5 {
            0 => Command::Group(GroupCommand::Move { group, node: None, flags: 0, parameters: Vec::new() }),
            1 => Command::Resource(ResourceCommand::Restart { resource }),
            2 => Command::Group(GroupCommand::SetProperties {
                group,
                scope: PropertyScope::Common,
                changes: vec![PropertyChange { name: "Description".into(), value: Some(text) }],
            }),
            3 => Command::Resource(ResourceCommand::SetProperties {
                resource,
                scope: PropertyScope::Private,
                changes: vec![PropertyChange { name: "CurrentDirectory".into(), value: Some(text) }],
            }),
            _ => Command::Registry(RegistryCommand::SetValue { path: "App".into(), name: group, value: text }),
        });
    }

    /// Returns the size of a snapshot, as the length of its debug output. The archive of events fills too slowly for
    /// this test, and has its own.
    fn size(&self) -> usize {
        let archive = Vec::from_iter(self.state.archived_events());
        format!("{:?}", self.state.to_image()).len() - format!("{archive:?}").len()
    }
}

fn guid(number: u64) -> Guid {
    let mut bytes = [0; 16];
    bytes[8..].copy_from_slice(&number.to_be_bytes());
    Guid(bytes)
}

#[test]
fn state_size_is_bounded_under_mixed_commands() {
    let mut cluster = Cluster::new();
    cluster.apply(Command::Registry(RegistryCommand::CreateKey { path: "App".into() }));
    // Enough commands that the oldest events and replies have been dropped.
    (0..4_000).for_each(|number| cluster.apply_mixed(number));
    let before = cluster.size();
    (4_000..8_000).for_each(|number| cluster.apply_mixed(number));
    let after = cluster.size();
    assert!(after < before + before / 50, "the state grew from {before} to {after} characters");
}
