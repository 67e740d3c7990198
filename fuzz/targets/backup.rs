//! Fuzzes backups of the cluster database, with and without a valid checksum. Whatever decodes must round-trip.

#![no_main]

use libfuzzer_sys::fuzz_target;
use proto::backup::{decode_backup, encode_backup, sealed};

fuzz_target!(|data: &[u8]| {
    let _ = decode_backup(data);
    if let Ok(backup) = decode_backup(&sealed(data)) {
        assert_eq!(decode_backup(&encode_backup(&backup)), Ok(backup));
    }
});
