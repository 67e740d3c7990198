//! Records logs with the rules of this program: one for each policy case and functional level, and one for each seed of
//! the random commands. `recorded-logs/README.md` has the procedure.

use super::format::{self, Answer, Record};
use crate::cases::{collect_case_files, script};
use crate::every_command;
use crate::world::World;
use cluster_state::State;
use cluster_state::command::Entry;
use cluster_state::outcome::Outcome;
use model::Version;
use model::level::SUPPORTED_VERSIONS;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

#[derive(Clone)]
pub(crate) struct Recorder {
    file: Vec<u8>,
    state: State,
}

impl Recorder {
    pub(crate) fn new() -> Recorder {
        Recorder { file: Vec::new(), state: State::empty() }
    }

    /// Applies the entry as the log would store it.
    pub(crate) fn apply(&mut self, state: &mut State, entry: &Entry) -> Outcome {
        if *state != self.state {
            format::write(&mut self.file, &Record::Snapshot(store_proto::snapshot::encode_snapshot(&state.to_image())));
        }
        let stored = store_proto::encode_entry(entry);
        let outcome = state.apply(state.index() + 1, &store_proto::decode_entry(&stored).unwrap());
        let answer = Answer { code: format::code(&outcome), digest: format::digest(state) };
        format::write(&mut self.file, &Record::Entry(stored, answer));
        self.state = state.clone();
        outcome
    }
}

#[test]
#[ignore = "writes files"]
fn record_logs() {
    let Some(folder) = std::env::var_os("RECORD").map(PathBuf::from) else { return };
    let save =
        |name: &str, world: World| format::save(&folder.join(format!("{name}.gz")), &world.recorder.unwrap().file);
    let mut cases = Vec::new();
    collect_case_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("cases"), &mut cases);
    for case in cases {
        let text = fs::read_to_string(&case).unwrap();
        let name = [case.parent().unwrap().file_name(), case.file_stem()].map(|it| it.unwrap().to_str().unwrap());
        let own_level = text.lines().find_map(|line| line.strip_prefix("level ")?.parse::<u16>().ok());
        for level in SUPPORTED_VERSIONS.lowest.level..=SUPPORTED_VERSIONS.highest.level {
            let mut world =
                World { version: Version { level, revision: 0 }, recorder: Some(Recorder::new()), ..World::new() };
            let steps = text.lines().map(str::trim).filter(|line| !line.starts_with(['#', '-']));
            for step in steps.filter(|step| own_level == Some(level) || !step.starts_with("level ")) {
                // At another level than its own, a step may make no sense.
                drop(catch_unwind(AssertUnwindSafe(|| script::run_step(&mut world, step))));
            }
            save(&format!("{level}-{}-{}", name[0], name[1]), world);
        }
    }
    for (seed, level, world) in every_command::record() {
        save(&format!("{level}-random-{seed}"), world);
    }
}
