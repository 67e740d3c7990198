//! Encoding of the memory image that a service passes to its successor in a hand-over. The whole image is validated
//! before any of it is used.

use crate::handover::v1::{Attempt, Descriptor, Memory, Told};
use bytes::Bytes;
use prost::Message;
use proto::DecodeError;
use proto::error::required;

/// Format version that this program writes and reads. Since version 2 the client socket may be open to every user, so
/// the successor must enforce the access list.
pub const FORMAT_VERSION: u32 = 2;

/// Magic bytes at the start of the image.
const MAGIC: [u8; 8] = *b"quorateH";
const HEADER_BYTES: usize = MAGIC.len() + 4;
/// Length of the release key's seed.
const SEED_BYTES: usize = 32;

/// The wire types.
pub mod v1 {
    pub use crate::generated::quorate::handover::v1::*;
}

pub fn encode_memory(memory: &Memory) -> Vec<u8> {
    let body = memory.encode_to_vec();
    let mut bytes = Vec::with_capacity(HEADER_BYTES + body.len());
    bytes.extend_from_slice(&MAGIC);
    bytes.extend_from_slice(&crc32fast::hash(&body).to_be_bytes());
    bytes.extend_from_slice(&body);
    bytes
}

/// Decodes an image. Fails if it is corrupt, has another format version, or lacks something that the successor needs.
pub fn decode_memory(bytes: &[u8]) -> Result<Memory, DecodeError> {
    let (header, body) = bytes.split_at_checked(HEADER_BYTES).ok_or(DecodeError::Missing("memory.head"))?;
    let (magic, checksum) = header.split_at(MAGIC.len());
    if magic != MAGIC {
        return Err(DecodeError::Invalid("memory.mark"));
    }
    if checksum != crc32fast::hash(body).to_be_bytes() {
        return Err(DecodeError::Invalid("memory.checksum"));
    }
    let memory = Memory::decode(body)?;
    check(&memory)?;
    Ok(memory)
}

fn check(memory: &Memory) -> Result<(), DecodeError> {
    let ensure = |condition: bool, field| if condition { Ok(()) } else { Err(DecodeError::Invalid(field)) };
    ensure(memory.form == FORMAT_VERSION, "memory.form")?;
    ensure(memory.release_seed.len() == SEED_BYTES, "memory.release_seed")?;
    ensure(memory.cluster_instance.len() == 16, "memory.cluster_instance")?;
    ensure(memory.number > 0, "memory.number")?;
    ensure(memory.until_ns > 0, "memory.until")?;
    required(memory.host.as_ref(), "memory.host")?;
    memory.attempts.iter().try_for_each(check_attempt)?;
    let ordered = memory.attempts.windows(2).all(|pair| pair[0].resource < pair[1].resource);
    ensure(ordered, "memory.attempts")?;
    let mut descriptors = Vec::new();
    for descriptor in memory.descriptors() {
        ensure(descriptor != Descriptor::Unspecified && !descriptors.contains(&descriptor), "memory.descriptors")?;
        descriptors.push(descriptor);
    }
    ensure(descriptors.len() == memory.descriptors.len(), "memory.descriptors")?;
    for needed in [Descriptor::Lock, Descriptor::HostSocket, Descriptor::LeasePipe, Descriptor::StandardInput] {
        ensure(descriptors.contains(&needed), "memory.descriptors")?;
    }
    Ok(())
}

fn check_attempt(attempt: &Attempt) -> Result<(), DecodeError> {
    let is_own = |report: &proto::log::ResourceReport| report.resource == attempt.resource;
    let known = Told::try_from(attempt.told).is_ok();
    if attempt.resource.len() != 16 || !known || !attempt.reports.iter().all(is_own) {
        return Err(DecodeError::Invalid("memory.attempt"));
    }
    Ok(())
}

/// Returns the seed of the release key, from which the signer is built.
pub fn seed(memory: &Memory) -> Result<[u8; SEED_BYTES], DecodeError> {
    let bytes: &Bytes = &memory.release_seed;
    bytes[..].try_into().map_err(|_| DecodeError::Invalid("memory.release_seed"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::handover::v1::Host;
    use proptest::prelude::*;

    fn memory() -> Memory {
        let attempt = |id: u8| Attempt {
            resource: Bytes::copy_from_slice(&[id; 16]),
            attempt: 7,
            epoch: 3,
            told: Told::Run.into(),
            in_maintenance: true,
            gone: false,
            seen_ns: 1,
            started_ns: 2,
            sequence: 4,
            reports: Vec::new(),
        };
        Memory {
            form: FORMAT_VERSION,
            pid: 77,
            node: 1,
            storage: 1,
            cluster_instance: Bytes::copy_from_slice(&[9; 16]),
            incarnation: u64::MAX,
            release_seed: Bytes::copy_from_slice(&[5; 32]),
            last_heartbeat: 1_000,
            applied: 20,
            number: 1,
            until_ns: 3,
            attempts: vec![attempt(1), attempt(2)],
            host: Some(Host { pid: 78, peers: vec!["10.0.0.2:3343".into()], unread: Bytes::new(), protocol: 1 }),
            descriptors: (1..=8).collect(),
            version: "0.1.0".into(),
        }
    }

    #[test]
    fn memory_round_trips() {
        assert_eq!(decode_memory(&encode_memory(&memory())), Ok(memory()));
    }

    #[test]
    fn bit_flips_and_truncation_are_detected() {
        let bytes = encode_memory(&memory());
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(decode_memory(&damaged).is_err(), "bit {bit}");
        }
        for length in 0..bytes.len() {
            assert!(decode_memory(&bytes[..length]).is_err(), "cut to {length}");
        }
    }

    #[test]
    fn wrong_version_and_incomplete_images_are_rejected() {
        let refused = |change: &dyn Fn(&mut Memory), field: &'static str| {
            let mut memory = memory();
            change(&mut memory);
            assert_eq!(decode_memory(&encode_memory(&memory)), Err(DecodeError::Invalid(field)));
        };
        refused(&|memory| memory.form = FORMAT_VERSION + 1, "memory.form");
        refused(&|memory| memory.release_seed = Bytes::new(), "memory.release_seed");
        refused(&|memory| memory.cluster_instance = Bytes::new(), "memory.cluster_instance");
        refused(&|memory| memory.number = 0, "memory.number");
        refused(&|memory| memory.until_ns = 0, "memory.until");
        refused(&|memory| memory.attempts.swap(0, 1), "memory.attempts");
        refused(&|memory| memory.attempts[1] = memory.attempts[0].clone(), "memory.attempts");
        refused(&|memory| memory.attempts[1].resource = Bytes::new(), "memory.attempt");
        refused(&|memory| memory.attempts[1].told = 9, "memory.attempt");
        refused(&|memory| memory.descriptors.retain(|descriptor| *descriptor != 1), "memory.descriptors");
        refused(&|memory| memory.descriptors.push(1), "memory.descriptors");
        refused(&|memory| memory.descriptors.push(90), "memory.descriptors");
        let without_host = Memory { host: None, ..memory() };
        assert_eq!(decode_memory(&encode_memory(&without_host)), Err(DecodeError::Missing("memory.host")));
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_do_not_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            let _ = decode_memory(&bytes);
            let mut framed = MAGIC.to_vec();
            framed.extend_from_slice(&crc32fast::hash(&bytes).to_be_bytes());
            framed.extend_from_slice(&bytes);
            let _ = decode_memory(&framed);
        }
    }
}
