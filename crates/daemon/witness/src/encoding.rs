//! Text encoding of a record: a header line with a checksum of the rest, followed by human-readable JSON.

use crate::WitnessStoreError;
use consensus::io::{LogEnd, Record, WitnessVote};
use model::{Guid, NodeId, VoterId};
use serde::{Deserialize, Serialize};

const HEADER_PREFIX: &str = "quorate-witness-1 ";

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RecordJson {
    cluster: String,
    witness: u32,
    version: u64,
    /// Random number that lets two writers of the same record tell which of them succeeded.
    draft: u64,
    term: u64,
    #[serde(flatten)]
    vote: Vote,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Vote {
    HeldBy { node: u32, storage: u32 },
    FreeAfter { term: u64, index: u64 },
}

/// The cluster and witness that a record belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Owner {
    pub(crate) cluster: Guid,
    /// The witness's number.
    pub(crate) number: u32,
}

pub(crate) fn encode(owner: Owner, version: u64, record: Record) -> String {
    let vote = match record.vote {
        WitnessVote::Held(VoterId { node, storage }) => Vote::HeldBy { node: node.0, storage },
        WitnessVote::Free((term, index)) => Vote::FreeAfter { term, index },
    };
    let (cluster, draft) = (owner.cluster.to_string(), fastrand::u64(..));
    let json = RecordJson { cluster, witness: owner.number, version, draft, term: record.term, vote };
    let body = serde_json::to_string_pretty(&json).expect("numbers and texts are JSON") + "\n";
    format!("{HEADER_PREFIX}{:08x}\n{body}", crc32fast::hash(body.as_bytes()))
}

pub(crate) fn decode(owner: Owner, version: u64, text: &[u8]) -> Result<Record, WitnessStoreError> {
    let damaged =
        |detail: String| WitnessStoreError::new(format!("version {version} of the witness's record {detail}"));
    let text = std::str::from_utf8(text).map_err(|_| damaged("is not valid text".into()))?;
    match parse(text).map_err(|error| damaged(error.to_string()))? {
        (found_owner, found_version, record) if (found_owner, found_version) == (owner, version) => Ok(record),
        _ => Err(damaged("belongs to another witness".into())),
    }
}

/// Name of the file or object, next to the versions, that records how far the log is committed. Unlike the versions, it
/// is overwritten.
pub(crate) const COMMITTED: &str = "committed";

/// Encodes the contents of [`COMMITTED`]: a free record with version 0, which no real record has.
pub(crate) fn encode_committed(owner: Owner, committed: LogEnd) -> String {
    encode(owner, 0, Record::default().advanced_to(committed))
}

/// Advances `record` by `committed`, the contents of [`COMMITTED`]. Damaged contents count as missing: the record alone
/// is safe, and the leader will write them again.
pub(crate) fn apply_committed(owner: Owner, record: Record, committed: Option<&[u8]>) -> Record {
    match committed.map(|text| decode(owner, 0, text)) {
        Some(Ok(Record { vote: WitnessVote::Free(end), .. })) => record.advanced_to(end),
        _ => record,
    }
}

/// Why a record cannot be parsed. The text completes a sentence whose subject is the record.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ParseError {
    #[error("is incomplete")]
    Incomplete,
    #[error("has an invalid header")]
    Header,
    #[error("is damaged")]
    Checksum,
    #[error("cannot be read: {0}")]
    Json(#[from] serde_json::Error),
    #[error("has an invalid cluster ID")]
    ClusterId,
}

/// Parses a record with its owner and version.
pub(crate) fn parse(text: &str) -> Result<(Owner, u64, Record), ParseError> {
    let (header, body) = text.split_once('\n').ok_or(ParseError::Incomplete)?;
    let checksum = header.strip_prefix(HEADER_PREFIX).ok_or(ParseError::Header)?;
    if u32::from_str_radix(checksum, 16) != Ok(crc32fast::hash(body.as_bytes())) {
        return Err(ParseError::Checksum);
    }
    let json: RecordJson = serde_json::from_str(body)?;
    let cluster = json.cluster.parse().map_err(|_| ParseError::ClusterId)?;
    let vote = match json.vote {
        Vote::HeldBy { node, storage } => WitnessVote::Held(VoterId { node: NodeId(node), storage }),
        Vote::FreeAfter { term, index } => WitnessVote::Free((term, index)),
    };
    Ok((Owner { cluster, number: json.witness }, json.version, Record { term: json.term, vote }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const OWNER: Owner = Owner { cluster: Guid([7; 16]), number: 3 };

    fn record() -> impl Strategy<Value = Record> {
        let voter = (1u32.., 1u32..).prop_map(|(node, storage)| VoterId { node: NodeId(node), storage });
        let free = any::<(u64, u64)>().prop_map(WitnessVote::Free);
        let vote = prop_oneof![voter.prop_map(WitnessVote::Held), free];
        (any::<u64>(), vote).prop_map(|(term, vote)| Record { term, vote })
    }

    proptest! {
        #[test]
        fn record_round_trips(version: u64, record in record()) {
            let text = encode(OWNER, version, record);
            prop_assert_eq!(decode(OWNER, version, text.as_bytes()).unwrap(), record);
            prop_assert!(decode(OWNER, version.wrapping_add(1), text.as_bytes()).is_err());
            let other = Owner { number: 4, ..OWNER };
            prop_assert!(decode(other, version, text.as_bytes()).is_err());
        }

        #[test]
        fn damaged_record_is_refused(version: u64, record in record(), at: prop::sample::Index, flip in 1u8..) {
            let mut text = encode(OWNER, version, record).into_bytes();
            let at = at.index(text.len());
            text[at] ^= flip;
            // The letter case of the checksum's hex digits is insignificant.
            let is_case = flip == 0x20 && at < text.iter().position(|byte| *byte == b'\n').unwrap_or(0);
            prop_assert!(is_case || decode(OWNER, version, &text).is_err());
            text.truncate(at);
            prop_assert!(decode(OWNER, version, &text).is_err());
        }

        /// 512 bytes is the smallest block size of any disk.
        #[test]
        fn record_fits_in_a_block(version in u64::MAX - 9.., record in record()) {
            prop_assert!(encode(OWNER, version, record).len() <= 512);
        }

        #[test]
        fn arbitrary_bytes_are_refused(text: Vec<u8>) {
            prop_assert!(decode(OWNER, 1, &text).is_err());
        }
    }
}
