//! Building blocks for the events that policies record: object names, durations, counts and the causes of a node going
//! down.

use crate::apply::Apply;
use crate::command::DownCause;
use crate::outcome::Level;
use crate::state::State;
use api::keys::Object;
use model::message::{CountUnit, NamedObject};
use model::{GroupId, Message, MessageArg, NodeId, ReleaseCause, ResourceId, message};

pub(super) fn name_of_node(state: &State, node: NodeId) -> NamedObject {
    state.named(&Object::Node(node))
}

pub(super) fn name_of_group(state: &State, group: GroupId) -> NamedObject {
    state.named(&Object::Group(group))
}

pub(super) fn name_of_resource(state: &State, resource: ResourceId) -> NamedObject {
    state.named(&Object::Resource(resource))
}

pub(super) fn duration(ms: u64) -> MessageArg {
    MessageArg::Milliseconds(ms)
}

pub(super) fn counted(number: usize, of: CountUnit) -> MessageArg {
    MessageArg::Count(number as u64, of)
}

/// Why nothing of a node's incarnation can be running any more, worded for the node and for its groups.
pub(crate) struct IncarnationEnd {
    pub level: Level,
    pub rule: &'static str,
    /// A full sentence about the node.
    pub node_message: Message,
    /// The clause after "because" in the events of its groups.
    pub group_reason: Message,
}

pub(super) fn describe_down(node: &NamedObject, cause: DownCause) -> IncarnationEnd {
    let (node_message, group_reason) = match cause {
        DownCause::LeaseExpired | DownCause::GatesClosed => (message!(ItWasSilent), message!(NodeWasSilent { node })),
        DownCause::Restarted => (message!(ItsServiceStartedAnew), message!(ServiceStartedAnew { node })),
    };
    IncarnationEnd {
        level: Level::Error,
        rule: "leases 6",
        node_message: message!(NodeIsDownBecause { node, of_node: node_message }),
        group_reason,
    }
}

pub(super) fn describe_power_off(node: &NamedObject) -> IncarnationEnd {
    let (node_message, group_reason) = (message!(ItsMachineIsOff), message!(MachineIsOff { node }));
    IncarnationEnd {
        level: Level::Error,
        rule: "policies 22.4",
        node_message: message!(NodeIsDownBecause { node, of_node: node_message }),
        group_reason,
    }
}

pub(super) fn describe_release(node: &NamedObject, cause: ReleaseCause, has_leftovers: bool) -> IncarnationEnd {
    let (level, node_message, group_reason) = match cause {
        ReleaseCause::ServiceDied => (Level::Error, message!(ItsServiceDied), message!(ServiceDied { node })),
        ReleaseCause::LeaseEnded => (Level::Error, message!(ItLostItsLease), message!(NodeLostLease { node })),
        ReleaseCause::Stopped => {
            (Level::Information, message!(ItsServiceWasStopped), message!(ServiceWasStopped { node }))
        }
    };
    IncarnationEnd {
        level,
        rule: "leases 9",
        node_message: if has_leftovers {
            message!(NodeIsDownBecause { node, of_node: node_message })
        } else {
            message!(NodeIsDownReleased { node, of_node: node_message })
        },
        group_reason,
    }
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
