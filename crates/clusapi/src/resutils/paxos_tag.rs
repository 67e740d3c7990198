//! Comparison of Paxos tags, the version stamps of a WSFC cluster configuration.

use crate::boundary::{INVALID, Win32Result};
use crate::sys::*;

exported! {
    /// Returns whether two tags are equal.
    fn ResUtilPaxosComparer(left: *const PaxosTagCStruct, right: *const PaxosTagCStruct) -> boolean BOOL {
        Ok(Tag::read(left)? == Tag::read(right)?)
    }

    /// Returns whether the first tag is older than the second.
    fn ResUtilLeftPaxosIsLessThanRight(left: *const PaxosTagCStruct, right: *const PaxosTagCStruct) -> boolean BOOL {
        Ok(Tag::read(left)? < Tag::read(right)?)
    }
}

/// The significant fields of a tag, in comparison order. WSFC documents only the epoch and the sequence within it; the
/// other fields break ties.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Tag {
    epoch: i32,
    epoch_ticks: u64,
    sequence: i32,
    next_epoch: i32,
    next_epoch_ticks: u64,
}

impl Tag {
    /// # Safety
    /// `tag` is null or valid.
    unsafe fn read(tag: *const PaxosTagCStruct) -> Win32Result<Tag> {
        // SAFETY: as above.
        let tag = unsafe { tag.as_ref() }.ok_or(INVALID)?;
        Ok(Tag {
            epoch: tag.Epoch_Value,
            epoch_ticks: tag.Epoch_DateTime_ticks,
            sequence: tag.Sequence,
            next_epoch: tag.NextEpoch_Value,
            next_epoch_ticks: tag.NextEpoch_DateTime_ticks,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compare(left: &PaxosTagCStruct, right: &PaxosTagCStruct) -> [bool; 3] {
        // SAFETY: both references are valid tags.
        unsafe {
            [
                ResUtilLeftPaxosIsLessThanRight(left, right) != 0,
                ResUtilPaxosComparer(left, right) != 0,
                ResUtilLeftPaxosIsLessThanRight(right, left) != 0,
            ]
        }
    }

    #[test]
    fn epoch_outranks_sequence_and_padding_is_ignored() {
        let tag = PaxosTagCStruct { Epoch_Value: 2, Sequence: 5, ..PaxosTagCStruct::default() };
        let later = PaxosTagCStruct { Epoch_Value: 3, Sequence: 1, ..tag };
        assert_eq!(compare(&tag, &later), [true, false, false]);
        assert_eq!(compare(&tag, &PaxosTagCStruct { Sequence: 4, ..tag }), [false, false, true]);
        let padded = PaxosTagCStruct { __padding__EpochVtable: 9, __padding__BoundrySequence: 9, ..tag };
        assert_eq!(compare(&tag, &padded), [false, true, false]);
    }

    #[test]
    fn tags_are_totally_ordered() {
        let tag = PaxosTagCStruct::default();
        for other in [
            PaxosTagCStruct { Epoch_Value: 1, ..tag },
            PaxosTagCStruct { Epoch_DateTime_ticks: 1, ..tag },
            PaxosTagCStruct { Sequence: 1, ..tag },
            PaxosTagCStruct { NextEpoch_Value: 1, ..tag },
            PaxosTagCStruct { NextEpoch_DateTime_ticks: 1, ..tag },
        ] {
            assert_eq!(compare(&tag, &other), [true, false, false]);
        }
        // SAFETY: each pointer is null or a valid tag.
        unsafe {
            assert_eq!(ResUtilPaxosComparer(std::ptr::null(), std::ptr::null()), 0);
            assert_eq!(ResUtilLeftPaxosIsLessThanRight(std::ptr::null(), &raw const tag), 0);
        }
    }
}
