//! Fuzzes references to secrets. Expansion must find those that are checked, and keep all other text.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::secret::{expand, reference, references};

fuzz_target!(|text: &str| {
    let mut listed = references(text);
    let expanded = expand(text, |name| (listed.next() == Some(name)).then(|| reference(name)).ok_or(()));
    assert_eq!((expanded.as_deref(), listed.next()), (Ok(text), None));
});
