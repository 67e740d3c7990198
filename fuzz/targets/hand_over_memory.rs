//! Fuzzes the memory image that a service passes to its successor in a hand-over, possibly written by another version.
//! Whatever decodes must round-trip. The target prepends the magic bytes and the checksum, which no fuzzer would guess.

#![no_main]

use host_proto::handover::{decode_memory, encode_memory};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    let _ = decode_memory(data);
    let mut bytes = b"quorateH".to_vec();
    bytes.extend_from_slice(&crc32fast::hash(data).to_be_bytes());
    bytes.extend_from_slice(data);
    if let Ok(memory) = decode_memory(&bytes) {
        assert_eq!(decode_memory(&encode_memory(&memory)), Ok(memory));
    }
});
