//! Case syntax for the copies of replicated resources.

use super::tokenizer::Tokens;
use crate::case_error::CaseError;
use crate::world::World;
use cluster_state::command::{MemberCommand, ReplicaCommand};
use model::NodeId;
use replication::promotable::{self, SCORE, Scope};
use replication::streaming::{Position, Report, Status, Wal};
use replication::{Change, Record};

/// The README of the cases has the verbs.
pub(crate) fn command(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let original = world.state.replicated_resources().next().ok_or("no resource is replicated")?;
    let (record, copy) = (world.state.replication(original).unwrap(), world.state.replica_on(original, node).unwrap());
    let verb = tokens.next("what the replica does")?;
    let change = match (verb.as_str(), &*record) {
        ("force", _) => Change::Force { node: None },
        ("accept", _) => Change::Force { node: Some(node.0) },
        ("rebuild", _) => Change::Rebuild { node: node.0 },
        ("done", _) => record.expected_change(node.0).ok_or("it has nothing to do")?,
        ("score", _) => {
            Change::SetAttribute { scope: Scope::Transient(node.0), name: SCORE.into(), value: tokens.try_next() }
        }
        ("at" | "stuck-at" | "cannot-say", Record::Promotable(record)) => {
            let word = tokens.next("a position or a reason")?;
            let position = word.parse().map(|number| promotable::Position([(0, number)].into())).map_err(|_| word);
            Change::Answer {
                step: record.step_for(node.0).ok_or("it has no step")?.id,
                position,
                is_stuck: verb == "stuck-at",
            }
        }
        ("link", Record::Promotable(record)) => {
            Change::Link { term: record.positions.term, problem: tokens.try_next() }
        }
        (_, Record::Promotable(record)) => {
            Change::StepDone { step: record.step_for(node.0).ok_or("it has no step")?.id, error: tokens.try_next() }
        }
        (verb, Record::Streaming(record)) => Change::Report(report(world, record, node, verb, tokens)?.into()),
    };
    let resource = if matches!(change, Change::Force { .. } | Change::Rebuild { .. }) { original } else { copy };
    Ok(MemberCommand::Replica(ReplicaCommand {
        resource,
        attempt: world.state.resource_runtime(copy).unwrap().attempt,
        change,
    }))
}

fn report(
    world: &World,
    record: &replication::streaming::Record,
    node: NodeId,
    verb: &str,
    tokens: &mut Tokens,
) -> Result<Report, CaseError> {
    let mut report = record.replicas[&node.0].report.clone();
    report.sequence += 1;
    match (verb, &mut report.status) {
        ("detached", status) => {
            let [timeline, lsn] =
                [(); 2].map(|()| tokens.try_next().and_then(|it| it.parse::<u32>().ok()).ok_or("a number"));
            let end = Position { timeline: timeline?, lsn: lsn?.into() };
            *status = Status::Detached { term: record.term, wal: Wal { end, ..Wal::default() } };
            (report.started_at, report.data_id) = (Some(end), tokens.accept("restored").then_some(1));
            report.details.is_cleanly_stopped = tokens.accept("adopted");
            report.details.is_closed = report.details.is_cleanly_stopped || tokens.accept("closed");
        }
        ("streams-to", Status::Primary(status)) => {
            let nodes = tokens.take_until(&["confirmed"]);
            status.standbys = nodes.iter().map(|name| world.node(name).map(|id| id.0)).collect::<Result<_, _>>()?;
            status.replayed = status.standbys.iter().map(|node| (*node, 50)).collect();
            status.confirmed_quorum =
                record.quorums.last().map(|quorum| quorum.id).filter(|_| tokens.accept("confirmed"));
        }
        ("sees-lag-of", _) => {
            let nodes = tokens.take_until(&[]);
            report.details.lagging =
                nodes.iter().map(|name| world.node(name).map(|id| id.0)).collect::<Result<_, _>>()?;
        }
        ("resigns", status) => {
            *status = Status::Demoted { term: record.term };
            report.details.health.fault = Some(replication::streaming::Fault::Unreachable);
        }
        ("stalls", _) => report.details.stalled_in = Some(record.term),
        ("hangs", _) => report.details.health.fault = Some(replication::streaming::Fault::DiskHangs),
        ("rewinds", status) => *status = Status::Rewinding { percent: 0 },
        ("copies", status) => *status = Status::Copying { percent: 0 },
        _ => return Err(CaseError(format!("the replica cannot do that: {verb}"))),
    }
    Ok(report)
}

/// Returns what each running copy has been told to do.
pub(crate) fn show_instructions(world: &World) -> Vec<String> {
    let record = world.state.replicated_resources().next().and_then(|id| world.state.replication(id)).unwrap();
    let line = |node: &NodeId| match &*record {
        Record::Promotable(record) => {
            let step = record.step_for(node.0)?;
            Some(format!(
                "n{node}: {:?} {:?}, demote {:?}, promote {:?}",
                step.phase, step.operation, step.lists.demote, step.lists.promote
            ))
        }
        Record::Streaming(record) => {
            let instruction = record.replicas[&node.0].attempt.map(|_| record.instruction(node.0))?;
            let action = format!("{:?}", instruction.action);
            Some(format!("n{node}: {}, admits clients: {}", action.split('(').next()?, instruction.admits_clients))
        }
    };
    world.state.config().nodes.keys().filter_map(line).collect()
}
