//! Fuzzes log entries from a peer or from disk. Whatever decodes must round-trip.

#![no_main]

use libfuzzer_sys::fuzz_target;
use store_proto::{decode_entry, encode_entry};

fuzz_target!(|data: &[u8]| {
    if let Ok(entry) = decode_entry(data) {
        assert_eq!(decode_entry(&encode_entry(&entry)), Ok(entry));
    }
});
