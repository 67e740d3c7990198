//! The administrator's actions on the quorum witness: setting it up, removing it and replacing it.

use crate::actors::administrator::dword;
use crate::event::{Event, WitnessEvent};
use crate::machine::clock::MS;
use crate::world::World;
use cluster_state::State;
use cluster_state::command::{ClusterCommand, Command, PropertyChange, PropertyScope, ResourceCommand};
use cluster_state::view::WitnessLocation;
use model::{ResourceId, Value};

/// The shares that the administrator chooses from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Share {
    First,
    /// No node reaches it, like a bucket with a wrong name or endpoint.
    Mistyped,
    /// Replaces the first one when that hangs.
    Second,
}

impl Share {
    fn resource_name(self) -> &'static str {
        match self {
            Share::First => "Witness",
            Share::Mistyped => "Mistyped witness",
            Share::Second => "Second witness",
        }
    }

    fn path(self) -> &'static str {
        match self {
            Share::First => "/witness",
            Share::Mistyped => "/wintess",
            Share::Second => "/second",
        }
    }

    /// Returns true if the witness with this place number is on this share.
    pub(crate) fn holds(self, state: &State, place: u16) -> bool {
        matches!(state.witness_location(place), Some(WitnessLocation::Directory(path)) if path == self.path())
    }
}

impl World {
    pub(crate) fn set_up_witness(&mut self) {
        let state = self.oracle.state().clone();
        let share = self.desired_share();
        let is_set = state.config().cluster.witness.is_some_and(|witness| share.holds(&state, witness.place));
        let next_at = self.now + if is_set { self.random.between(300, 9_000) } else { 100 } * MS;
        if !self.chaos {
            return;
        }
        self.schedule(next_at, Event::Witness(WitnessEvent::SetUp));
        let group = state.config().cluster.cluster_group.map(|group| group.to_string());
        let name = share.resource_name();
        let client = self.clients.iter().position(crate::actors::client::Client::is_idle);
        let (Some(group), Some(client), true) = (group, client, state.is_formed()) else { return };
        let lowers_threshold =
            self.profile.quarantine_after_one_crash && state.config().cluster.quarantine_threshold != 1;
        let command = if is_set && lowers_threshold {
            let changes = vec![dword("QuarantineThreshold", 1)];
            Command::Cluster(ClusterCommand::SetProperties { scope: PropertyScope::Common, changes })
        } else if is_set {
            if self.profile.steady_witness || !self.random.chance(15) {
                return;
            }
            Command::Cluster(ClusterCommand::SetWitness { resource: String::new() })
        } else if state.resolve_resource(name).is_ok() {
            Command::Cluster(ClusterCommand::SetWitness { resource: name.into() })
        } else {
            let path = PropertyChange { name: "SharePath".into(), value: Some(Value::Sz(share.path().into())) };
            let (resource, scope) = (name.into(), PropertyScope::Private);
            let set = Command::Resource(ResourceCommand::SetProperties { resource, scope, changes: vec![path] });
            self.clients[client].plan.push_front(set);
            Command::Resource(ResourceCommand::Create {
                id: ResourceId(self.random.guid()),
                group,
                name: name.into(),
                type_name: "File Share Witness".into(),
                separate_monitor: false,
            })
        };
        self.start_command(client, command.into());
    }

    /// Returns the share to configure. The real service refuses a mistyped share; here it reaches the log, like a share
    /// that fails right after that check.
    fn desired_share(&self) -> Share {
        let has_witness = self.votes.iter().any(|voter| voter.witness_place().is_some());
        if self.quorum_witness.has_hung() {
            Share::Second
        } else if self.profile.hung_share && (has_witness || self.has_mistyped_witness()) {
            Share::Mistyped
        } else {
            Share::First
        }
    }

    fn has_mistyped_witness(&self) -> bool {
        self.oracle.state().resolve_resource(Share::Mistyped.resource_name()).is_ok()
    }
}
