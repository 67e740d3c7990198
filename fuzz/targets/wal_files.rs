//! Fuzzes the names and timeline histories in `pg_wal`, and the items of the property Settings.

#![no_main]

use libfuzzer_sys::fuzz_target;
use postgresql::wal_files::{parse_history, parse_segment_name};
use resource_schema::types::postgresql::parse_setting;

fuzz_target!(|text: &str| {
    assert!(parse_history(text).len() <= text.lines().count());
    assert!(parse_segment_name(text, 1 << 24).is_none_or(|start| start.lsn % (1 << 24) == 0));
    assert!(parse_setting(text).is_none_or(|(name, value)| !name.contains('\n') && !value.contains('\n')));
});
