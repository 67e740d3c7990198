//! Fuzzes the files that `quorate import keepalived` reads. Every import ends, with an error or with a report.

#![no_main]

use config_import::keepalived::import;
use libfuzzer_sys::fuzz_target;
use std::collections::BTreeMap;
use std::path::PathBuf;

fuzz_target!(|data: &[u8]| {
    // Form feeds separate the main files of two nodes, and a file that they can include.
    let paths = ["a", "b", "d/c"].map(PathBuf::from);
    let contents = data.split(|byte| *byte == 0x0c).map(<[u8]>::to_vec);
    let files: BTreeMap<PathBuf, Vec<u8>> = paths.iter().cloned().zip(contents).collect();
    for nodes in [Vec::new(), vec!["a".to_owned(), "b".to_owned()]] {
        let Ok(imported) = import(&files, &paths[..files.len().min(2)], &nodes) else { continue };
        assert!(imported.report.findings().next().is_some());
        assert!(!imported.configuration.to_yaml().contains('\0'));
    }
});
