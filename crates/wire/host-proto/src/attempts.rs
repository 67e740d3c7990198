//! Wire conversion of the lists of attempts that a host aborts.

use crate::host as wire;
use model::{Attempt, ResourceId};
use proto::DecodeError;
use proto::error::{decode_all, decode_guid, encode_guid};

pub fn attempts_to_wire(attempts: impl IntoIterator<Item = (ResourceId, Attempt)>) -> wire::Attempts {
    let ids = attempts
        .into_iter()
        .map(|(resource, attempt)| wire::AttemptId { resource: encode_guid(resource.0), attempt: attempt.0 });
    wire::Attempts { attempts: ids.collect() }
}

pub fn attempts_from_wire(list: wire::Attempts) -> Result<Vec<(ResourceId, Attempt)>, DecodeError> {
    decode_all(list.attempts, |id| {
        Ok((ResourceId(decode_guid(&id.resource, "attempt.resource")?), Attempt(id.attempt)))
    })
}
