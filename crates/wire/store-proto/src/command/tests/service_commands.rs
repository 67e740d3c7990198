//! Commands that only services may issue.

use super::*;

fn described(node: NodeId, incarnation: Incarnation) -> MemberCommand {
    let (resource, text) = (ResourceId(Guid([4; 16])), "it is registered".into());
    let description = Description { resource, attempt: Attempt(1), text, code: 0, properties: vec![] };
    MemberCommand::Described { node, incarnation, description }
}

fn ran_beside(node: NodeId, incarnation: Incarnation) -> MemberCommand {
    let resource = ResourceId(Guid([4; 16]));
    MemberCommand::RanOutsideCluster { node, incarnation, resource, service: "web.service".into() }
}

pub(super) fn memory_copied() -> impl Strategy<Value = MemberCommand> {
    let fields = (node_id(), incarnation(), resource_id(), any::<u64>(), text());
    fields.prop_map(|(node, incarnation, resource, attempt, problem)| {
        let attempt = Attempt(attempt);
        match attempt.0 % 2 {
            0 => MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem },
            _ => MemberCommand::SwitchingOver { node, incarnation, resource, attempt },
        }
    })
}

#[test]
fn service_commands_are_rejected_from_clients() {
    let (node, incarnation) = (NodeId(1), Incarnation(1));
    let facts = [
        LogCommand::Tick,
        LogCommand::Migrate(model::level::SUPPORTED_VERSIONS.highest),
        LogCommand::Member(MemberCommand::Evict { node: "n".into() }),
        LogCommand::Member(MemberCommand::PoweredOff { node, incarnation: Some(incarnation) }),
        LogCommand::Member(MemberCommand::PoweredOff { node, incarnation: None }),
        LogCommand::Member(ran_beside(node, incarnation)),
        LogCommand::Member(described(node, incarnation)),
        LogCommand::Member(MemberCommand::Down {
            node,
            incarnation,
            generation: 0,
            cause: DownCause::Restarted,
            silent_ms: 0,
        }),
        LogCommand::Reports(Reports { node, incarnation, reports: vec![] }),
    ];
    for fact in facts {
        assert_eq!(proto::command_from_wire(command_to_wire(&fact)), Err(DecodeError::NotOfClients), "{fact:?}");
    }
    let request = Command::Node(NodeCommand::Pause { node: "n".into() });
    assert_eq!(proto::command_from_wire(command_to_wire(&request.clone().into())), Ok(request));
}
