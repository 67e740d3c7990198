//! Snapshot encoding of events, stored replies to requests, and configuration changes.

use super::message::{message_from_wire, message_to_wire};
use super::wire;
use cluster_state::dedup::Period;
use cluster_state::outcome::{Event, Level, Reply, Subject};
use cluster_state::runtime::Phase;
use model::{ClusterTime, Guid, Message, NodeId, Reason, Refused, RequestId, Requester, WallTime, Win32Code};
use proto::DecodeError;
use proto::answer::object_kind_from_wire;
use proto::command::{reason_to_wire, request_id_from_wire, request_id_to_wire};
use proto::error::required;
use proto::history::Change;
use std::collections::BTreeMap;
use std::sync::Arc;
use wire::answer::Answer as WireAnswer;

const OUTCOMES_PER_RECORD: usize = 4_096;

/// History records that have been decoded so far.
#[derive(Default)]
pub(super) struct History {
    pub(super) events: Vec<Event>,
    pub(super) answers: BTreeMap<RequestId, Result<Reply, Refused>>,
    pub(super) answered: Vec<RequestId>,
    pub(super) periods: Vec<Period>,
    pub(super) changes: Vec<Arc<Change>>,
}

impl History {
    pub(super) fn add_outcomes(&mut self, wire: wire::Outcomes) -> Result<(), DecodeError> {
        if let Some(since) = wire.since_ms {
            self.periods.push(Period { since: ClusterTime(since), outcomes: Default::default() });
        }
        let period = self.periods.last_mut().ok_or(DecodeError::Invalid("outcomes before their period"))?;
        let (ids, rest) = wire.request_ids.as_chunks::<16>();
        if !rest.is_empty() || ids.len() != wire.codes.len() {
            return Err(DecodeError::Invalid("outcomes"));
        }
        period.outcomes.extend(ids.iter().zip(wire.codes).map(|(id, code)| (Guid(*id), Win32Code(code))));
        Ok(())
    }
}

/// Writes the outcomes of a period in records of at most [`OUTCOMES_PER_RECORD`].
pub(super) fn outcomes_to_wire(period: &Period, mut write: impl FnMut(wire::Outcomes)) {
    let mut since_ms = Some(period.since.0);
    let mut outcomes = period.outcomes.iter().peekable();
    while outcomes.peek().is_some() {
        let (mut request_ids, mut codes) = (Vec::new(), Vec::new());
        for (id, code) in outcomes.by_ref().take(OUTCOMES_PER_RECORD) {
            request_ids.extend_from_slice(&id.0);
            codes.push(code.number());
        }
        write(wire::Outcomes { since_ms: since_ms.take(), request_ids: request_ids.into(), codes });
    }
}

pub(super) fn event_to_wire(event: &Event) -> wire::Event {
    let level = match event.level {
        Level::Information => wire::Level::Information,
        Level::Warning => wire::Level::Warning,
        Level::Error => wire::Level::Error,
    };
    let refused = event.refused.iter().map(|(node, reason)| {
        let (reason, said) = message_to_wire(reason);
        wire::RefusedNode { node: node.0, reason, said }
    });
    let (text, said) = message_to_wire(&event.text);
    let (account, machine) = Requester::parts(event.requester.as_ref());
    wire::Event {
        sequence: event.sequence,
        wall_ms: event.wall.0,
        level: level.into(),
        subject_kind: event.subject.kind as u32,
        subject_id: event.subject.id.clone(),
        subject_name: event.subject.name.clone(),
        rule: event.rule.clone(),
        text,
        said,
        refused: refused.collect(),
        phases: event.phases.iter().map(|(phase, ms)| phase_to_wire(*phase, u64::from(*ms))).collect(),
        reason: reason_to_wire(event.reason.as_ref()),
        account,
        machine,
    }
}

pub(super) fn event_from_wire(event: wire::Event) -> Result<Event, DecodeError> {
    let level = match wire::Level::try_from(event.level) {
        Ok(wire::Level::Information) => Level::Information,
        Ok(wire::Level::Warning) => Level::Warning,
        Ok(wire::Level::Error) => Level::Error,
        Ok(wire::Level::Unspecified) | Err(_) => return Err(DecodeError::Invalid("event.level")),
    };
    // Snapshots use the same numbers for object kinds as the client API.
    let kind = i32::try_from(event.subject_kind).ok().and_then(|kind| object_kind_from_wire(kind).ok());
    let kind = kind.ok_or(DecodeError::Invalid("event.subject_kind"))?;
    Ok(Event {
        sequence: event.sequence,
        wall: WallTime(event.wall_ms),
        level,
        subject: Subject { kind, id: event.subject_id, name: event.subject_name },
        rule: event.rule,
        text: message_from_wire(event.text, event.said)?,
        refused: event.refused.into_iter().map(refused_from_wire).collect::<Result<_, _>>()?,
        phases: event.phases.into_iter().map(event_phase_from_wire).collect::<Result<_, _>>()?,
        reason: Reason::new(&event.reason),
        requester: Requester::from_parts(event.account, event.machine),
    })
}

fn refused_from_wire(refused: wire::RefusedNode) -> Result<(NodeId, Message), DecodeError> {
    Ok((NodeId(refused.node), message_from_wire(refused.reason, refused.said)?))
}

pub(super) fn phase_to_wire(phase: Phase, ms: u64) -> wire::PhaseTime {
    wire::PhaseTime { phase: phase.name().to_owned(), ms }
}

pub(super) fn phase_from_wire(time: wire::PhaseTime) -> Result<(Phase, u64), DecodeError> {
    let phase = Phase::ALL.into_iter().find(|phase| phase.name() == time.phase);
    Ok((phase.ok_or(DecodeError::Invalid("phase"))?, time.ms))
}

fn event_phase_from_wire(time: wire::PhaseTime) -> Result<(Phase, u32), DecodeError> {
    let (phase, ms) = phase_from_wire(time)?;
    Ok((phase, u32::try_from(ms).map_err(|_| DecodeError::Invalid("event.phases"))?))
}

pub(super) fn answer_to_wire(request: RequestId, answer: &Result<Reply, Refused>) -> wire::Answer {
    let answer = match answer {
        Ok(reply) => WireAnswer::Accepted(accepted_to_wire(reply).into()),
        Err(refused) => {
            let (message, said) = message_to_wire(&refused.message);
            let (code, next) = (refused.code.number(), refused.next.clone());
            WireAnswer::Refusal(wire::Refusal { code, message, next, said })
        }
    };
    wire::Answer { request_id: request_id_to_wire(request), answer: Some(answer) }
}

pub(super) fn answer_from_wire(answer: wire::Answer) -> Result<(RequestId, Result<Reply, Refused>), DecodeError> {
    let request = request_id_from_wire(&answer.request_id)?;
    let answer = match required(answer.answer, "answer")? {
        WireAnswer::Accepted(accepted) => Ok(accepted_from_wire(accepted)?),
        WireAnswer::Refusal(refusal) => {
            let message = message_from_wire(refusal.message, refusal.said)?;
            Err(Refused { code: Win32Code(refusal.code), message, next: refusal.next })
        }
    };
    Ok((request, answer))
}

fn accepted_to_wire(reply: &Reply) -> wire::Accepted {
    match reply {
        Reply::Done => wire::Accepted::Done,
        Reply::Pending => wire::Accepted::Pending,
        Reply::Stored => wire::Accepted::Stored,
    }
}

fn accepted_from_wire(accepted: i32) -> Result<Reply, DecodeError> {
    match wire::Accepted::try_from(accepted) {
        Ok(wire::Accepted::Done) => Ok(Reply::Done),
        Ok(wire::Accepted::Pending) => Ok(Reply::Pending),
        Ok(wire::Accepted::Stored) => Ok(Reply::Stored),
        Ok(wire::Accepted::Unspecified) | Err(_) => Err(DecodeError::Missing("accepted")),
    }
}
