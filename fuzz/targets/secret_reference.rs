//! Fuzzes references to secrets. Expansion must find those that are checked, and keep all other text. Masking
//! must leave a text without passwords as it is.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::secret::{MASK, expand, mask_embedded, reference, references};

fuzz_target!(|text: &str| {
    let mut listed = references(text);
    let expanded = expand(text, |name| (listed.next() == Some(name)).then(|| reference(name)).ok_or(()));
    assert_eq!((expanded.as_deref(), listed.next()), (Ok(text), None));
    let masked = mask_embedded(text);
    assert!(masked == text || masked.contains(MASK));
});
