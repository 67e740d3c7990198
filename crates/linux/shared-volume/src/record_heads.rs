//! Finds the start of each RPC message in a stream of record fragments (RFC 5531 11), without copying the rest.

const LAST_FRAGMENT: u32 = 1 << 31;

/// Incremental scanner for one direction of a connection. It keeps the first `BYTES` of each record.
#[derive(Default)]
pub(crate) struct RecordHeads<const BYTES: usize> {
    /// The bytes read so far of the next fragment's record mark, which holds its length.
    mark: Vec<u8>,
    /// The start of the current record.
    head: Vec<u8>,
    remaining: usize,
    is_last: bool,
}

impl<const BYTES: usize> RecordHeads<BYTES> {
    /// Scans the next bytes of the stream. Calls `found` once for each record, as soon as its head or all of it is there.
    pub(crate) fn scan(&mut self, mut bytes: &[u8], mut found: impl FnMut(&[u8])) {
        while let Some((first, rest)) = bytes.split_first() {
            if self.remaining == 0 {
                self.mark.push(*first);
                bytes = rest;
                let Ok(mark) = self.mark.as_slice().try_into().map(u32::from_be_bytes) else { continue };
                self.mark.clear();
                (self.remaining, self.is_last) = ((mark & !LAST_FRAGMENT) as usize, mark & LAST_FRAGMENT != 0);
            } else {
                let (part, rest) = bytes.split_at(bytes.len().min(self.remaining));
                let missing = BYTES - self.head.len();
                self.head.extend_from_slice(&part[..part.len().min(missing)]);
                if missing > 0 && self.head.len() == BYTES {
                    found(&self.head);
                }
                self.remaining -= part.len();
                bytes = rest;
            }
            if self.remaining == 0 && self.is_last {
                if self.head.len() < BYTES {
                    found(&self.head);
                }
                self.head.clear();
            }
        }
    }
}
