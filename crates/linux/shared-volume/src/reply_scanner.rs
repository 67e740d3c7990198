//! Scans the replies of an NFS server for disk errors. A server that has lost its disk returns errors that the next
//! server would not.
//!
//! The stream consists of RPC record fragments (RFC 5531 11). Each record holds the result of one request (RFC 8881
//! 16.2).

use crate::record_heads::RecordHeads;
use std::ops::Range;

/// Length of the relevant part of a record. It has seven 4-byte fields: xid, message type, reply status, two verifier
/// fields, accept status, and the status of the last operation.
const HEADER_BYTES: usize = 28;
const REPLY: [u8; 4] = [0, 0, 0, 1];
const STATUS: Range<usize> = 24..28;
/// NFS4ERR_IO, _NXIO, _ROFS and _STALE (RFC 8881 15.1), and the kernel's error for a device that is gone.
const DISK_ERRORS: [u32; 5] = [5, 6, 30, 70, 19];

/// Incremental scanner for the replies on one connection.
#[derive(Default)]
pub struct ReplyScanner(RecordHeads<HEADER_BYTES>);

impl ReplyScanner {
    /// Scans the next bytes of the stream. Returns true if they contain an error that the disk may have caused.
    pub fn scan(&mut self, bytes: &[u8]) -> bool {
        let mut has_disk_error = false;
        self.0.scan(bytes, |header| has_disk_error |= is_disk_error(header));
        has_disk_error
    }
}

/// Returns true if the request was executed and failed with a disk error.
fn is_disk_error(header: &[u8]) -> bool {
    let is_executed =
        header.get(4..8) == Some(&REPLY) && header.get(8..STATUS.start).is_some_and(|rest| rest == [0; 16]);
    let status = header.get(STATUS).and_then(|status| status.try_into().ok()).map(u32::from_be_bytes);
    is_executed && status.is_some_and(|status| DISK_ERRORS.contains(&status))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LAST_FRAGMENT: u32 = 1 << 31;

    /// Builds a record with `more` bytes after its status.
    fn record(fields: [u32; 7], more: usize) -> Vec<u8> {
        let mark = LAST_FRAGMENT | (HEADER_BYTES + more) as u32;
        let header = fields.iter().flat_map(|field| field.to_be_bytes());
        mark.to_be_bytes().into_iter().chain(header).chain(std::iter::repeat_n(5, more)).collect()
    }

    fn reply(status: u32, more: usize) -> Vec<u8> {
        record([7, 1, 0, 0, 0, 0, status], more)
    }

    #[test]
    fn disk_error_is_found_with_any_chunk_size() {
        let good = [reply(0, 0), reply(0, 100), record([7, 0, 2, 0, 0, 0, 5], 40), reply(28, 4)].concat();
        let bad = [good.clone(), reply(5, 12), good.clone()].concat();
        for size in [1, 3, 4, 29, 64, bad.len()] {
            let find = |bytes: &[u8]| {
                let mut scanner = ReplyScanner::default();
                bytes.chunks(size).filter(|part| scanner.scan(part)).count()
            };
            assert_eq!((find(&good), find(&bad)), (0, 1), "in parts of {size}");
        }
        for status in DISK_ERRORS {
            assert!(ReplyScanner::default().scan(&reply(status, 0)), "{status}");
        }
    }

    #[test]
    fn record_may_span_fragments() {
        let whole = reply(5, 8);
        let (first, second) = whole[4..].split_at(10);
        let mark = |length: usize, last: u32| (last | length as u32).to_be_bytes();
        let bytes = [&mark(10, 0)[..], first, &mark(0, 0), &mark(second.len(), LAST_FRAGMENT), second].concat();
        let mut scanner = ReplyScanner::default();
        assert!(scanner.scan(&bytes));
        assert!(!scanner.scan(&reply(0, 0)) && scanner.scan(&reply(30, 0)));
    }
}
