//! Fuzzes the CIB that `quorate import pacemaker` reads. Every import ends, with an error or with a file.

#![no_main]

use config_import::pacemaker::{AgentStatus, import};
use libfuzzer_sys::fuzz_target;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

fuzz_target!(|data: &[u8]| {
    // The frame saves the fuzzer from having to guess the root element and the nodes.
    let start: &[u8] = b"<cib><nodes><node uname='a'/><node uname='b'/></nodes>";
    for content in [data.to_vec(), [start, data, b"</cib>".as_slice()].concat()] {
        let files = BTreeMap::from([(PathBuf::from("cib"), content)]);
        let Ok(imported) = import(&files, Path::new("cib"), &|_| AgentStatus::Missing, &|_| None) else { continue };
        assert!(!imported.configuration.to_yaml().contains('\0'));
    }
});
