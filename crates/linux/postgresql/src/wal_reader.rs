//! Finds the end of the write-ahead log in its files, for a server that cannot be asked.
//!
//! It accepts what PostgreSQL's own reader does: pages at their own addresses, and records with the right link to their
//! predecessor and the right checksum. These headers are the same in all supported versions.

use std::io;

const PAGE_HEADER_BYTES: usize = 24;
const LONG_PAGE_HEADER_BYTES: usize = 40;
const CONTINUES_RECORD: u16 = 0x1;
const HAS_LONG_HEADER: u16 = 0x2;
/// After a crash, a primary has begun a new record here instead of completing the previous one.
const OVERWRITES_RECORD: u16 = 0x8;
const RECORD_HEADER_BYTES: usize = 24;
const RECORD_CRC_OFFSET: usize = 20;
const RECORD_ALIGNMENT: u64 = 8;
/// The operation and the resource manager of the record that ends a segment early.
const SWITCH: [u8; 2] = [0x40, 0];

pub struct WalReader<F> {
    /// Fills the buffer with the page at an LSN. Returns `false` if there is no file for it.
    read_page: F,
    segment_bytes: u64,
    page: Vec<u8>,
    page_lsn: Option<u64>,
}

enum Record {
    /// Has the LSNs of its beginning and its end.
    Valid(u64, u64),
    /// The next record is at this LSN.
    Abandoned(u64),
    Invalid,
}

fn u32_at(bytes: &[u8], offset: usize) -> u32 {
    u32::from_ne_bytes(*bytes[offset..].first_chunk().expect("it is within a header"))
}

fn u64_at(bytes: &[u8], offset: usize) -> u64 {
    u64::from_ne_bytes(*bytes[offset..].first_chunk().expect("it is within a header"))
}

impl<F: FnMut(u64, &mut [u8]) -> io::Result<bool>> WalReader<F> {
    pub fn new(page_bytes: u32, segment_bytes: u32, read_page: F) -> WalReader<F> {
        WalReader { read_page, segment_bytes: segment_bytes.into(), page: vec![0; page_bytes as usize], page_lsn: None }
    }

    /// Returns the end of the last complete record, or `None` if there is none at `first`.
    pub fn find_end(mut self, first: u64) -> io::Result<Option<u64>> {
        let (mut next, mut previous, mut end) = (first, None, None);
        loop {
            match self.read_record(next, previous)? {
                Record::Valid(start, after) => (next, previous, end) = (after, Some(start), Some(after)),
                Record::Abandoned(lsn) => next = lsn,
                Record::Invalid => return Ok(end),
            }
        }
    }

    /// Returns the flags of the page that has this LSN, and the offset of its first data at or after the LSN.
    fn load(&mut self, lsn: u64) -> io::Result<Option<(u16, usize)>> {
        let page_lsn = lsn - lsn % self.page.len() as u64;
        if self.page_lsn != Some(page_lsn) {
            let is_valid = (self.read_page)(page_lsn, &mut self.page)? && u64_at(&self.page, 8) == page_lsn;
            self.page_lsn = is_valid.then_some(page_lsn);
        }
        let flags = u16::from_ne_bytes([self.page[2], self.page[3]]);
        let header = if flags & HAS_LONG_HEADER == 0 { PAGE_HEADER_BYTES } else { LONG_PAGE_HEADER_BYTES };
        Ok(self.page_lsn.map(|_| (flags, header.max((lsn - page_lsn) as usize))))
    }

    fn read_record(&mut self, lsn: u64, previous: Option<u64>) -> io::Result<Record> {
        let Some((_, mut offset)) = self.load(lsn)?.filter(|_| lsn.is_multiple_of(RECORD_ALIGNMENT)) else {
            return Ok(Record::Invalid);
        };
        let page_bytes = self.page.len();
        let mut page_lsn = lsn - lsn % page_bytes as u64;
        let (start, mut remaining) = (page_lsn + offset as u64, u32_at(&self.page, offset) as usize);
        if remaining < RECORD_HEADER_BYTES {
            return Ok(Record::Invalid);
        }
        let (mut header, mut crc) = (Vec::with_capacity(RECORD_HEADER_BYTES), 0);
        loop {
            let part = &self.page[offset..page_bytes.min(offset + remaining)];
            let (of_header, data) = part.split_at(part.len().min(RECORD_HEADER_BYTES - header.len()));
            header.extend_from_slice(of_header);
            crc = crc32c::crc32c_append(crc, data);
            (offset, remaining) = (offset + part.len(), remaining - part.len());
            if remaining == 0 {
                break;
            }
            page_lsn += page_bytes as u64;
            offset = match self.load(page_lsn)? {
                Some((flags, _)) if flags & OVERWRITES_RECORD != 0 => return Ok(Record::Abandoned(page_lsn)),
                Some((flags, offset))
                    if flags & CONTINUES_RECORD != 0 && u32_at(&self.page, 16) as usize == remaining =>
                {
                    offset
                }
                _ => return Ok(Record::Invalid),
            };
        }
        let is_valid = crc32c::crc32c_append(crc, &header[..RECORD_CRC_OFFSET]) == u32_at(&header, RECORD_CRC_OFFSET)
            && previous.is_none_or(|previous| previous == u64_at(&header, 8));
        let unit = if [header[16] & 0xF0, header[17]] == SWITCH { self.segment_bytes } else { RECORD_ALIGNMENT };
        Ok(if is_valid {
            Record::Valid(start, (page_lsn + offset as u64).next_multiple_of(unit))
        } else {
            Record::Invalid
        })
    }
}
