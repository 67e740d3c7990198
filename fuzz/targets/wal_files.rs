//! Fuzzes the names, timeline histories and records in `pg_wal`, the control file, fstab, and the items of Settings.

#![no_main]

use libfuzzer_sys::fuzz_target;
use postgresql::control::Control;
use postgresql::wal_files::{parse_history, parse_segment_name};
use postgresql::wal_reader::WalReader;
use resource_schema::types::postgresql::parse_setting;

const PAGE_BYTES: usize = 1024;

fuzz_target!(|bytes: &[u8]| {
    // Each page gets its own address, which random bytes would never have.
    let read_page = |lsn: u64, page: &mut [u8]| {
        let Some(chunk) = bytes.chunks(PAGE_BYTES).nth(lsn as usize / PAGE_BYTES) else { return Ok(false) };
        page[..chunk.len()].copy_from_slice(chunk);
        page[8..16].copy_from_slice(&lsn.to_ne_bytes());
        Ok(true)
    };
    assert!(WalReader::new(PAGE_BYTES as u32, 4096, read_page).find_end(0).unwrap().is_none_or(|end| end % 8 == 0));
    assert!(os::mounts::fstab_points(bytes).len() <= bytes.len());
    let text = &*String::from_utf8_lossy(bytes);
    assert!(Control::parse(text).is_none_or(|control| control.page_bytes.is_power_of_two()));
    assert!(parse_history(text).len() <= text.lines().count());
    assert!(parse_segment_name(text, 1 << 24).is_none_or(|start| start.lsn % (1 << 24) == 0));
    assert!(parse_setting(text).is_none_or(|(name, value)| !name.contains('\n') && !value.contains('\n')));
});
