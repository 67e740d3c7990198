//! Converts between the core's types and the serialized memory image ([`host_proto::handover`]).

use bytes::Bytes;
use cluster_state::outcome::Demand;
use host_proto::handover::v1 as wire;
use model::{Attempt, BootTime, Epoch, Guid, ResourceId};
use node::{InheritedAttempt, InheritedState};
use proto::DecodeError;
use store_proto::command::{report_from_wire, report_to_wire};

pub(super) fn attempts_to_wire(attempts: Vec<InheritedAttempt>) -> Vec<wire::Attempt> {
    let mut attempts: Vec<wire::Attempt> = attempts.into_iter().map(attempt_to_wire).collect();
    attempts.sort_by(|a, b| a.resource.cmp(&b.resource));
    attempts
}

fn attempt_to_wire(memory: InheritedAttempt) -> wire::Attempt {
    let told = match memory.last_demand {
        None => wire::Told::Nothing,
        // `Wait` is never sent to a host.
        Some(Demand::Run | Demand::Wait) => wire::Told::Run,
        Some(Demand::Stop) => wire::Told::Stop,
        Some(Demand::Terminate) => wire::Told::Terminate,
    };
    wire::Attempt {
        resource: Bytes::copy_from_slice(&memory.resource.0.0),
        attempt: memory.attempt.0,
        epoch: memory.epoch.0,
        told: told.into(),
        in_maintenance: memory.in_maintenance,
        gone: memory.gone,
        seen_ns: memory.seen_at.0,
        started_ns: memory.started_at.0,
        sequence: memory.sequence,
        reports: memory.reports.iter().map(report_to_wire).collect(),
    }
}

pub(super) fn inheritance_from_wire(memory: &wire::Memory) -> Result<InheritedState, DecodeError> {
    let attempts = memory.attempts.iter().map(attempt_from_wire).collect::<Result<_, _>>()?;
    let until = BootTime(memory.until_ns);
    Ok(InheritedState { applied: memory.applied, number: memory.number, until, attempts })
}

fn attempt_from_wire(attempt: &wire::Attempt) -> Result<InheritedAttempt, DecodeError> {
    let resource = attempt.resource[..].try_into().map_err(|_| DecodeError::Invalid("memory.attempt"))?;
    Ok(InheritedAttempt {
        resource: ResourceId(Guid(resource)),
        attempt: Attempt(attempt.attempt),
        epoch: Epoch(attempt.epoch),
        last_demand: match attempt.told() {
            wire::Told::Nothing => None,
            wire::Told::Run => Some(Demand::Run),
            wire::Told::Stop => Some(Demand::Stop),
            wire::Told::Terminate => Some(Demand::Terminate),
        },
        in_maintenance: attempt.in_maintenance,
        gone: attempt.gone,
        seen_at: BootTime(attempt.seen_ns),
        started_at: BootTime(attempt.started_ns),
        sequence: attempt.sequence,
        reports: attempt.reports.iter().cloned().map(report_from_wire).collect::<Result<_, _>>()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use cluster_state::command::{ReportAges, ReportStatus, ResourceReport};

    #[test]
    fn attempts_round_trip() {
        let last_demand = [None, Some(Demand::Run), Some(Demand::Stop), Some(Demand::Terminate)];
        let attempts: Vec<InheritedAttempt> = (0u8..)
            .zip(last_demand)
            .map(|(number, last_demand)| {
                let resource = ResourceId(Guid([number; 16]));
                let report = |sequence| ResourceReport {
                    resource,
                    epoch: Epoch(2),
                    attempt: Attempt(9),
                    sequence,
                    status: ReportStatus::Failed { gone: true },
                    code: 5,
                    message: "it broke".into(),
                    ages: ReportAges::default(),
                    file: None,
                };
                InheritedAttempt {
                    resource,
                    attempt: Attempt(9),
                    epoch: Epoch(2),
                    last_demand,
                    in_maintenance: number == 1,
                    gone: number == 2,
                    seen_at: BootTime(1),
                    started_at: BootTime(2),
                    sequence: 4,
                    reports: (3..3 + u64::from(number)).map(report).collect(),
                }
            })
            .collect();
        let mut mixed = attempts.clone();
        mixed.reverse();
        let memory = wire::Memory {
            applied: 8,
            number: 3,
            until_ns: 5,
            attempts: attempts_to_wire(mixed),
            ..wire::Memory::default()
        };
        assert_eq!(
            inheritance_from_wire(&memory),
            Ok(InheritedState { applied: 8, number: 3, until: BootTime(5), attempts })
        );
    }
}
