//! Fuzzes the targets of node checks, and the references to checks that groups have.

#![no_main]

use api::node_check::{CheckReference, PROBES, Probe, WEIGHT_MAX, check_name};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    for probe in PROBES {
        drop(Probe::parse(probe.name, text, ""));
    }
    if let Some(reference) = CheckReference::parse(text) {
        assert!(check_name(&reference.name).is_ok());
        assert!(reference.weight.is_none_or(|weight| (1..=WEIGHT_MAX).contains(&weight)));
    }
});
