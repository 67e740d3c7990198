//! Fuzzes `BackupMode`. Whatever decodes must round-trip.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::BackupMode;

fuzz_target!(|data: &[u8]| {
    if let Some(mode) = BackupMode::read(data) {
        assert_eq!(BackupMode::read(&mode.to_bytes()), Some(mode));
    }
});
