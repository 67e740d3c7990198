//! What only a service says.

use super::*;

fn described(node: NodeId, incarnation: Incarnation) -> MemberCommand {
    let (resource, text) = (ResourceId(Guid([4; 16])), "it is registered".into());
    let description = Description { resource, attempt: Attempt(1), text, code: 0, facts: vec![] };
    MemberCommand::Described { node, incarnation, description }
}

fn ran_beside(node: NodeId, incarnation: Incarnation) -> MemberCommand {
    let resource = ResourceId(Guid([4; 16]));
    MemberCommand::RanBeside { node, incarnation, resource, service: "web.service".into() }
}

pub(super) fn memory_copied() -> impl Strategy<Value = MemberCommand> {
    let said = (node_id(), incarnation(), resource_id(), any::<u64>(), text());
    said.prop_map(|(node, incarnation, resource, attempt, problem)| {
        let attempt = Attempt(attempt);
        MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem }
    })
}

#[test]
fn clients_may_not_state_facts_of_the_cluster() {
    let (node, incarnation) = (NodeId(1), Incarnation(1));
    let facts = [
        LogCommand::Tick,
        LogCommand::Member(MemberCommand::Evict { node: "n".into() }),
        LogCommand::Member(MemberCommand::SwitchedOff { node, incarnation: Some(incarnation) }),
        LogCommand::Member(MemberCommand::SwitchedOff { node, incarnation: None }),
        LogCommand::Member(ran_beside(node, incarnation)),
        LogCommand::Member(described(node, incarnation)),
        LogCommand::Member(MemberCommand::Down { node, incarnation, cause: DownCause::Restarted, silent_ms: 0 }),
        LogCommand::Reports(Reports { node, incarnation, reports: vec![] }),
    ];
    for fact in facts {
        assert_eq!(proto::command_from_wire(command_to_wire(&fact)), Err(DecodeError::NotOfClients), "{fact:?}");
    }
    let asked = Command::Node(NodeCommand::Pause { node: "n".into() });
    assert_eq!(proto::command_from_wire(command_to_wire(&asked.clone().into())), Ok(asked));
}
