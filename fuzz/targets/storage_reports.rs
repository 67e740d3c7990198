//! Fuzzes the parsers for what QEMU says about its guest, DRBD's tools about a resource, and the kernel about a thread.

#![no_main]

use libfuzzer_sys::fuzz_target;
use resource_types::types::virtual_machine::run_state::{RunState, member};

fuzz_target!(|text: &str| {
    for status in [member(text, "status").unwrap_or_default(), "postmigrate", "io-error"] {
        let state = RunState::parse(status, text);
        assert_eq!(state.reason().is_none(), status == "running");
    }
    assert!(!drbd::settings::is_own_handler(text, "data") || text.contains("/bin/sh -c "));
    drbd::settings::replica_count(text);
    drbd::settings::missing_setting(text);
    shared_volume::parse_status(text);
});
