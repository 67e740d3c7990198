//! What a server answers its clients, as far as it matters who answers: one that has lost its disk reports errors, and the next one would not.
//!
//! Fragments of records (RFC 5531 11), each record with the outcome of one request (RFC 8881 16.2).

use std::ops::Range;

/// The part of a record that counts, in fields of 4 bytes: a number, the kind of message, whether the request was accepted, two fields about the server,
/// whether the procedure is known, and how the last operation has ended.
const HEAD_BYTES: usize = 28;
const REPLY: [u8; 4] = [0, 0, 0, 1];
const STATUS: Range<usize> = 24..28;
/// NFS4ERR_IO, _NXIO, _ROFS and _STALE (RFC 8881 15.1), and what the kernel says of a device that is gone.
const OF_DISK: [u32; 5] = [5, 6, 30, 70, 19];
const LAST_FRAGMENT: u32 = 1 << 31;

/// Reads along on one connection.
#[derive(Default)]
pub struct Answers {
    /// Of the next fragment: its length.
    mark: Vec<u8>,
    /// Of the record that is being read.
    head: Vec<u8>,
    left: usize,
    is_last: bool,
}

impl Answers {
    /// Takes what was said next. True when the disk may be the reason why something in it was not done.
    pub fn take(&mut self, mut said: &[u8]) -> bool {
        let mut is_doubtful = false;
        while let Some((first, _)) = said.split_first() {
            if self.left == 0 {
                self.mark.push(*first);
                said = &said[1..];
                self.begin_fragment();
            } else {
                let (part, rest) = said.split_at(said.len().min(self.left));
                is_doubtful |= self.read_on(part);
                said = rest;
            }
        }
        is_doubtful
    }

    /// Once its mark is whole.
    fn begin_fragment(&mut self) {
        let Ok(mark) = <[u8; 4]>::try_from(self.mark.as_slice()) else { return };
        let mark = u32::from_be_bytes(mark);
        self.mark.clear();
        self.left = (mark & !LAST_FRAGMENT) as usize;
        self.is_last = mark & LAST_FRAGMENT != 0;
        self.end_record();
    }

    fn read_on(&mut self, part: &[u8]) -> bool {
        let missing = HEAD_BYTES - self.head.len();
        self.head.extend_from_slice(&part[..part.len().min(missing)]);
        let is_doubtful = missing > 0 && is_of_disk(&self.head);
        self.left -= part.len();
        self.end_record();
        is_doubtful
    }

    /// When all of it was read.
    fn end_record(&mut self) {
        if self.left == 0 && self.is_last {
            self.head.clear();
        }
    }
}

/// Whether a request was carried out, and ended in an error of the disk.
fn is_of_disk(head: &[u8]) -> bool {
    let is_done = head.get(4..8) == Some(&REPLY) && head.get(8..STATUS.start).is_some_and(|rest| rest == [0; 16]);
    let status = head.get(STATUS).and_then(|status| status.try_into().ok()).map(u32::from_be_bytes);
    is_done && status.is_some_and(|status| OF_DISK.contains(&status))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A record with so many bytes behind its status.
    fn record(fields: [u32; 7], more: usize) -> Vec<u8> {
        let mark = LAST_FRAGMENT | (HEAD_BYTES + more) as u32;
        let head = fields.iter().flat_map(|field| field.to_be_bytes());
        mark.to_be_bytes().into_iter().chain(head).chain(std::iter::repeat_n(5, more)).collect()
    }

    fn ended(status: u32, more: usize) -> Vec<u8> {
        record([7, 1, 0, 0, 0, 0, status], more)
    }

    #[test]
    fn an_error_of_the_disk_is_found_however_the_answers_come() {
        let good = [ended(0, 0), ended(0, 100), record([7, 0, 2, 0, 0, 0, 5], 40), ended(28, 4)].concat();
        let bad = [good.clone(), ended(5, 12), good.clone()].concat();
        for size in [1, 3, 4, 29, 64, bad.len()] {
            let find = |said: &[u8]| {
                let mut answers = Answers::default();
                said.chunks(size).filter(|part| answers.take(part)).count()
            };
            assert_eq!((find(&good), find(&bad)), (0, 1), "in parts of {size}");
        }
        for status in OF_DISK {
            assert!(Answers::default().take(&ended(status, 0)), "{status}");
        }
    }

    #[test]
    fn a_record_may_come_in_fragments() {
        let whole = ended(5, 8);
        let (first, second) = whole[4..].split_at(10);
        let mark = |length: usize, last: u32| (last | length as u32).to_be_bytes();
        let said = [&mark(10, 0)[..], first, &mark(0, 0), &mark(second.len(), LAST_FRAGMENT), second].concat();
        let mut answers = Answers::default();
        assert!(answers.take(&said));
        assert!(!answers.take(&ended(0, 0)) && answers.take(&ended(30, 0)));
    }
}
