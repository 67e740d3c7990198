//! A constant latency for `fsync`, as on a busy array.
//!
//! [`crate::DiskCondition::Slow`] cannot give that, because any number of syncs pass between two freezes. Many kernels
//! of test machines lack `dm-delay`, so a preloaded library adds the delay.

use crate::lab::Lab;
use crate::programs::{Skip, find, run};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

pub struct SyncLatency {
    library: PathBuf,
    setting: PathBuf,
}

impl SyncLatency {
    /// Builds the library for the files below `directory`. The latency is zero at first. Requires `cc`.
    pub fn build(lab: &Lab, directory: &str) -> Result<SyncLatency, Skip> {
        let setting = lab.dir().join("sync-latency");
        let source = setting.with_extension("c");
        let library = setting.with_extension("so");
        std::fs::write(&source, include_str!("sync_latency.c"))?;
        let macros = [format!("-DDIRECTORY={directory:?}"), format!("-DSETTING={setting:?}")];
        run(Command::new(find("cc")?).args(macros).args(["-shared", "-fPIC", "-o"]).arg(&library).arg(source))?;
        Ok(SyncLatency { library, setting })
    }

    /// Returns the environment variable, as `NAME=value`, that subjects a program to the latency.
    pub fn variable(&self) -> String {
        format!("LD_PRELOAD={}", self.library.display())
    }

    pub fn set(&self, latency: Duration) -> Result<(), Skip> {
        Ok(std::fs::write(&self.setting, latency.as_millis().to_string())?)
    }
}
