//! What causes are made of: names, lengths of time, and why something happened.

use crate::apply::Apply;
use crate::command::DownCause;
use crate::outcome::Level;
use crate::state::State;
use api::keys::Object;
use model::message::{Counted, Named};
use model::{Fact, GroupId, Message, NodeId, ReleaseCause, ResourceId, say};

pub(super) fn name_of_node(state: &State, node: NodeId) -> Named {
    state.named(&Object::Node(node))
}

pub(super) fn name_of_group(state: &State, group: GroupId) -> Named {
    state.named(&Object::Group(group))
}

pub(super) fn name_of_resource(state: &State, resource: ResourceId) -> Named {
    state.named(&Object::Resource(resource))
}

pub(super) fn in_words(ms: u64) -> Fact {
    Fact::Milliseconds(ms)
}

pub(super) fn counted(number: usize, of: Counted) -> Fact {
    Fact::Count(number as u64, of)
}

/// Why nothing of a node's incarnation can be running any more, told of the node and of its groups.
pub(super) struct Ending {
    pub level: Level,
    pub rule: &'static str,
    /// A sentence about the node.
    pub of_node: Message,
    /// The half of a sentence after "because", about its groups.
    pub of_groups: Message,
}

pub(super) fn down_in_words(node: &Named, cause: DownCause) -> Ending {
    let (of_node, of_groups) = match cause {
        DownCause::LeaseExpired => (say!(ItWasSilent), say!(NodeWasSilent { node })),
        DownCause::Restarted => (say!(ItsServiceStartedAnew), say!(ServiceStartedAnew { node })),
    };
    Ending { level: Level::Error, rule: "leases 6", of_node: say!(NodeIsDownBecause { node, of_node }), of_groups }
}

pub(super) fn off_in_words(node: &Named) -> Ending {
    let (of_node, of_groups) = (say!(ItsMachineIsOff), say!(MachineIsOff { node }));
    Ending { level: Level::Error, rule: "policies 22.4", of_node: say!(NodeIsDownBecause { node, of_node }), of_groups }
}

pub(super) fn release_in_words(node: &Named, cause: ReleaseCause) -> Ending {
    let (level, of_node, of_groups) = match cause {
        ReleaseCause::ServiceDied => (Level::Error, say!(ItsServiceDied), say!(ServiceDied { node })),
        ReleaseCause::LeaseEnded => (Level::Error, say!(ItLostItsLease), say!(NodeLostLease { node })),
        ReleaseCause::Stopped => (Level::Information, say!(ItsServiceWasStopped), say!(ServiceWasStopped { node })),
    };
    Ending { level, rule: "leases 9", of_node: say!(NodeIsDownReleased { node, of_node }), of_groups }
}

impl Apply<'_> {
    pub(super) fn record_node(
        &mut self,
        level: Level,
        node: NodeId,
        rule: &str,
        text: Message,
        refused: Vec<(NodeId, Message)>,
    ) {
        self.record(level, self.state.subject(&Object::Node(node)), rule, text, refused);
    }

    pub(super) fn record_group(
        &mut self,
        level: Level,
        group: GroupId,
        rule: &str,
        text: Message,
        refused: Vec<(NodeId, Message)>,
    ) {
        self.record(level, self.state.subject(&Object::Group(group)), rule, text, refused);
    }

    pub(super) fn record_resource(
        &mut self,
        level: Level,
        resource: ResourceId,
        rule: &str,
        text: Message,
        refused: Vec<(NodeId, Message)>,
    ) {
        self.record(level, self.state.subject(&Object::Resource(resource)), rule, text, refused);
    }
}
