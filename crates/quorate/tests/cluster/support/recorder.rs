//! An application that continuously records timestamps, so that tests can detect afterwards whether two copies ever ran
//! at once.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// One run of the application.
#[derive(Clone, PartialEq, Debug)]
pub struct AppIncarnation {
    pub node: String,
    pub epoch: u64,
    pub pid: u32,
    /// First and last recorded timestamp, in microseconds since 1970.
    pub first_us: u64,
    pub last_us: u64,
}

/// Records a timestamp about every 5 ms. The loop never forks.
const PROGRAM: &str = r#"#!/bin/bash
exec 3<> <(:)
while :; do
    now=$EPOCHREALTIME
    echo "$QUORATE_NODE $QUORATE_GROUP_EPOCH $$ ${now/[.,]/}" >> "$1"
    read -r -t 0.005 -u 3
done
"#;

/// Writes the program into `dir`. Returns its command line and the path of its record.
pub fn write_program(dir: &Path) -> (String, PathBuf) {
    let program = dir.join("recorder.sh");
    let record = dir.join("record");
    std::fs::write(&program, PROGRAM).expect("the folder can be written");
    (format!("/bin/bash '{}' '{}'", program.display(), record.display()), record)
}

/// Returns the incarnations recorded so far, ordered by start. Ignores an incomplete last line.
pub fn read_incarnations(record: &Path) -> Vec<AppIncarnation> {
    let text = std::fs::read_to_string(record).unwrap_or_default();
    let complete = text.rfind('\n').map_or("", |end| &text[..end]);
    let mut incarnations: BTreeMap<(u64, u32), AppIncarnation> = BTreeMap::new();
    for line in complete.lines() {
        let fields: Vec<&str> = line.split(' ').collect();
        let [node, epoch, pid, at] = fields[..] else { panic!("not a sign of life: {line}") };
        let epoch = epoch.parse().expect("an epoch");
        let (pid, at_us) = (pid.parse().expect("a pid"), at.parse().expect("a time"));
        let incarnation = incarnations.entry((epoch, pid)).or_insert(AppIncarnation {
            node: node.to_owned(),
            epoch,
            pid,
            first_us: at_us,
            last_us: at_us,
        });
        incarnation.first_us = incarnation.first_us.min(at_us);
        incarnation.last_us = incarnation.last_us.max(at_us);
    }
    let mut incarnations: Vec<AppIncarnation> = incarnations.into_values().collect();
    incarnations.sort_by_key(|incarnation| incarnation.first_us);
    incarnations
}

/// Asserts that incarnations do not overlap and that epochs never decrease.
pub fn assert_no_overlap(incarnations: &[AppIncarnation]) {
    for pair in incarnations.windows(2) {
        assert!(pair[0].last_us < pair[1].first_us, "two copies at one moment: {pair:?}");
        assert!(pair[0].epoch <= pair[1].epoch, "an epoch went back: {pair:?}");
    }
}
