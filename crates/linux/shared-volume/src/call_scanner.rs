//! Scans the requests of an NFS client for the users on whose behalf it sends them (AUTH_SYS, RFC 5531 appendix A).

use crate::record_heads::RecordHeads;

/// Eight fields of 4 bytes precede a credential, which has at most 400 bytes.
const HEAD_BYTES: usize = 8 * 4 + 400;
const CALL: u32 = 0;
const AUTH_SYS: u32 = 1;
/// The number of supplementary groups for which a request has room. The kernel sends the lowest ones.
pub(crate) const GROUPS_MAX: usize = 16;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Credential {
    pub user: u32,
    pub group: u32,
    pub groups: Vec<u32>,
}

impl Credential {
    pub fn may_lack_groups(&self) -> bool {
        self.groups.len() == GROUPS_MAX
    }
}

/// Incremental scanner for the requests on one connection.
#[derive(Default)]
pub struct CallScanner(RecordHeads<HEAD_BYTES>);

impl CallScanner {
    /// Scans the next bytes of the stream. Returns each credential no later than with the last byte of its request.
    pub fn scan(&mut self, bytes: &[u8]) -> Vec<Credential> {
        let mut found = Vec::new();
        self.0.scan(bytes, |head| found.extend(credential(head)));
        found
    }
}

fn credential(head: &[u8]) -> Option<Credential> {
    let mut fields = head.as_chunks().0.iter().map(|field| u32::from_be_bytes(*field));
    // Before the type is the xid; before the flavor are RPC version, program, version and procedure.
    if fields.nth(1)? != CALL || fields.nth(4)? != AUTH_SYS {
        return None;
    }
    // The credential's length and a stamp precede the name of the machine.
    let name_bytes = fields.nth(2)? as usize;
    let (user, group) = (fields.nth(name_bytes.div_ceil(4))?, fields.next()?);
    let count = Some(fields.next()? as usize).filter(|count| *count <= GROUPS_MAX)?;
    let groups: Vec<u32> = fields.take(count).collect();
    (groups.len() == count).then_some(Credential { user, group, groups })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a record from a machine with a name of 5 bytes, with `more` fields after the credential.
    fn call(kind: u32, flavor: u32, groups: &[u32], more: usize) -> Vec<u8> {
        let start =
            [7, kind, 2, 100_003, 4, 1, flavor, 0, 9, 5, 0x6e6f_6465, 0x3100_0000, 1000, 100, groups.len() as u32];
        let fields = [&start, groups, &vec![3; more]].concat();
        let mark = 1 << 31 | (fields.len() * 4) as u32;
        [mark].iter().chain(&fields).flat_map(|field| field.to_be_bytes()).collect()
    }

    #[test]
    fn credentials_are_found_with_any_chunk_size() {
        let many: Vec<u32> = (1..=16).collect();
        let ignored = [call(1, 1, &[4], 2), call(0, 0, &[4], 2), call(0, 1, &[4; 17], 2)].concat();
        let stream = [call(0, 1, &[4, 27], 2), ignored, call(0, 1, &many, 5_000)].concat();
        for size in [1, 3, 64, stream.len()] {
            let mut scanner = CallScanner::default();
            let found: Vec<Credential> = stream.chunks(size).flat_map(|part| scanner.scan(part)).collect();
            let with = |groups: &[u32]| Credential { user: 1000, group: 100, groups: groups.to_vec() };
            assert_eq!(found, [with(&[4, 27]), with(&many)], "in parts of {size}");
            assert!(!found[0].may_lack_groups() && found[1].may_lack_groups());
        }
    }
}
