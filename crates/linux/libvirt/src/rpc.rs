//! Recognizes one message of libvirt's RPC protocol: the request that makes the target of a migration keep the domain.
//!
//! A message starts with seven big-endian words: its length, program, version, procedure, type, serial number and
//! status (libvirt's `docs/kbase/internals/rpc.rst`).

pub const LENGTH_BYTES: usize = 4;
const HEADER_BYTES: usize = 28;
/// libvirt's limit for a message, and the word with its length.
const MESSAGE_BYTES_MAX: usize = (32 << 20) + LENGTH_BYTES;
const REMOTE_PROGRAM: u32 = 0x2000_8086;
const MIGRATE_FINISH3_PARAMS: u32 = 306;
const CALL: u32 = 0;

/// Returns the length of the whole message that starts with these bytes, or `None` if no message does.
pub fn message_length(start: [u8; LENGTH_BYTES]) -> Option<usize> {
    usize::try_from(u32::from_be_bytes(start)).ok().filter(|length| (HEADER_BYTES..=MESSAGE_BYTES_MAX).contains(length))
}

/// Returns true for the request to finish a migration whose memory has all been sent. Its last argument is set if the
/// migration was cancelled instead.
pub fn finishes_migration(message: &[u8]) -> bool {
    let word = |index: usize| message.get(index * 4..)?.first_chunk().map(|bytes| u32::from_be_bytes(*bytes));
    [word(1), word(3), word(4)] == [REMOTE_PROGRAM, MIGRATE_FINISH3_PARAMS, CALL].map(Some)
        && message.len() > HEADER_BYTES
        && message.ends_with(&[0; 4])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(procedure: u32, kind: u32, cancelled: u32) -> Vec<u8> {
        [32, REMOTE_PROGRAM, 1, procedure, kind, 9, 0, cancelled].into_iter().flat_map(u32::to_be_bytes).collect()
    }

    #[test]
    fn only_a_successful_finish_is_recognized() {
        assert!(finishes_migration(&message(306, 0, 0)));
        for other in [message(306, 0, 1), message(306, 3, 0), message(304, 0, 0)] {
            assert!(!finishes_migration(&other), "{other:?}");
        }
        assert!((0..=HEADER_BYTES).all(|length| !finishes_migration(&message(306, 0, 0)[..length])));
    }

    #[test]
    fn impossible_lengths_are_rejected() {
        assert_eq!([27, 28, u32::MAX].map(|length: u32| message_length(length.to_be_bytes())), [None, Some(28), None]);
    }
}
