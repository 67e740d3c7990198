//! Pacemaker, as `crm_simulate` plays it.

use super::{Fault, Instance, Observation};
use std::fs;
use std::process::Command;

/// Some configurations never come to rest.
const TRANSITIONS_MAX: usize = 8;

#[derive(Clone)]
pub struct Original {
    cib: String,
    pub observed: Observation,
}

impl Original {
    pub fn start(cib: String) -> Original {
        let mut original = Original { cib, observed: Observation::default() };
        original.settle(None, None);
        original
    }

    pub fn inject(&mut self, fault: &Fault) {
        self.observed.started.clear();
        let crash = |resource, node| Some(format!("--op-inject={resource}_monitor_10000@n{node}=7"));
        match fault {
            Fault::NodeLoss(node) => {
                self.observed.running.retain(|it| it.1 != *node);
                self.settle(Some(format!("--node-down=n{node}")), None);
            }
            Fault::NodeReturn(node) => self.settle(Some(format!("--node-up=n{node}")), None),
            Fault::Crash((resource, node)) => self.settle(crash(resource, node), None),
            Fault::Breakage((resource, node)) => {
                self.settle(crash(resource, node), Some(format!("--op-fail={resource}_start_0@n{node}=1")));
            }
        }
    }

    /// Runs transitions until one succeeds and moves nothing. The argument `once` is for the first, and `always` for all.
    fn settle(&mut self, mut once: Option<String>, always: Option<String>) {
        let dir = tempfile::tempdir_in("/dev/shm").unwrap();
        for _ in 0..TRANSITIONS_MAX {
            fs::write(dir.path().join("in"), &self.cib).unwrap();
            let mut command = Command::new("crm_simulate");
            command.args(["--simulate", "--xml-file=in", "--save-output=out"]).args(once.take()).args(&always);
            // Loading the schemas would take half of the time.
            command.env("PCMK_schema_directory", dir.path());
            let output = command
                .current_dir(&dir)
                .env("CIB_shadow_dir", dir.path())
                .output()
                .expect("crm_simulate is installed");
            let saved =
                fs::read_to_string(dir.path().join("out")).unwrap_or_else(|_| panic!("{output:?}\n{}", self.cib));
            // The controller counts a failed start as INFINITY, but the simulation has no controller.
            self.cib = saved.replace("#start_0\" value=\"1\"", "#start_0\" value=\"INFINITY\"");
            let (before, output) = (self.observed.running.clone(), str::from_utf8(&output.stdout).unwrap());
            // One instance of a clone may start on a node before another has stopped there.
            actions(output, "stop").for_each(|instance| _ = self.observed.running.remove(&instance));
            self.observed.running.extend(actions(output, "start"));
            self.observed.started.extend(actions(output, "start"));
            if self.observed.running == before && !output.contains("Pretending action") {
                return;
            }
        }
    }
}

fn actions(output: &str, name: &str) -> impl Iterator<Item = Instance> {
    output.lines().filter_map(move |line| {
        let words = Vec::from_iter(line.split_whitespace());
        let [_, "Resource", "action:", id, action, "on", node] = words[..] else { return None };
        (action == name).then(|| (id.split(':').next().unwrap().to_owned(), node[1..].parse().unwrap()))
    })
}
