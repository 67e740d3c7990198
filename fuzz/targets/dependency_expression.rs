//! Fuzzes dependency expressions, which users type. Whatever parses must parse the same after it is formatted.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::dependency::parse;

fuzz_target!(|text: &str| {
    if let Ok(expression) = parse(text) {
        assert_eq!(parse(&expression.to_string()).as_ref(), Ok(&expression));
    }
});
