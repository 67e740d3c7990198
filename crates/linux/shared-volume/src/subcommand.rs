//! `quorate resource-volume`: starts, stops and freezes a volume's server. It runs as a subprocess because the
//! underlying disk may hang.

use crate::directory::VolumeDir;
use crate::{freeze, server};
use std::ffi::OsString;
use std::io::{ErrorKind, Result, Write};
use std::process::ExitCode;

/// The line that the subprocess prints once the volume is being served or is frozen.
pub const READY: &str = "ready";

/// An operation of the subprocess.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum VolumeOperation {
    /// Serves the file system mounted in the volume's directory until the process exits. `members` names the nodes that
    /// may reclaim their open files and locks.
    Serve { volume_dir: String, name: String, members: Vec<String> },
    /// Stops the server, even if its process was killed.
    Stop { volume_dir: String },
    /// Flushes the file system and blocks writers for this long.
    Freeze { volume_dir: String, seconds: u32 },
    /// Unblocks writers, even if the freezing process was killed.
    Thaw { volume_dir: String },
}

impl VolumeOperation {
    pub fn to_args(&self) -> Vec<String> {
        match self {
            VolumeOperation::Serve { volume_dir, name, members } => {
                ["serve", volume_dir, name].into_iter().map(str::to_owned).chain(members.iter().cloned()).collect()
            }
            VolumeOperation::Stop { volume_dir } => vec!["end".to_owned(), volume_dir.clone()],
            VolumeOperation::Freeze { volume_dir, seconds } => {
                vec!["freeze".to_owned(), volume_dir.clone(), seconds.to_string()]
            }
            VolumeOperation::Thaw { volume_dir } => vec!["thaw".to_owned(), volume_dir.clone()],
        }
    }

    fn from_args(args: &[String]) -> Option<VolumeOperation> {
        match args {
            [arg, volume_dir, name, members @ ..] if arg == "serve" => Some(VolumeOperation::Serve {
                volume_dir: volume_dir.clone(),
                name: name.clone(),
                members: members.to_vec(),
            }),
            [arg, volume_dir] if arg == "end" => Some(VolumeOperation::Stop { volume_dir: volume_dir.clone() }),
            [arg, volume_dir, seconds] if arg == "freeze" => {
                Some(VolumeOperation::Freeze { volume_dir: volume_dir.clone(), seconds: seconds.parse().ok()? })
            }
            [arg, volume_dir] if arg == "thaw" => Some(VolumeOperation::Thaw { volume_dir: volume_dir.clone() }),
            _ => None,
        }
    }
}

/// Entry point of the subcommand. `arguments` are those after its name.
pub fn run(arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let args: Vec<String> = arguments.map(|arg| arg.to_string_lossy().into_owned()).collect();
    let result = match VolumeOperation::from_args(&args) {
        Some(operation) => execute(operation),
        None => Err(ErrorKind::InvalidInput.into()),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The parent reads this, but may already be gone.
            let _ = writeln!(std::io::stderr(), "{error}");
            ExitCode::FAILURE
        }
    }
}

fn execute(operation: VolumeOperation) -> Result<()> {
    let ready = || {
        let mut output = std::io::stdout().lock();
        let _ = writeln!(output, "{READY}").and_then(|()| output.flush());
    };
    match operation {
        VolumeOperation::Serve { volume_dir, name, members } => {
            server::serve(&VolumeDir::new(volume_dir), &name, members, ready)
        }
        VolumeOperation::Stop { volume_dir } => server::stop(&VolumeDir::new(volume_dir)),
        VolumeOperation::Freeze { volume_dir, seconds } => freeze::freeze(&VolumeDir::new(volume_dir), seconds, ready),
        VolumeOperation::Thaw { volume_dir } => freeze::thaw(&VolumeDir::new(volume_dir)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operations_round_trip_through_args() {
        let volume_dir = "/var/lib/a b".to_owned();
        for operation in [
            VolumeOperation::Serve {
                volume_dir: volume_dir.clone(),
                name: "v".into(),
                members: vec!["a".into(), "b".into()],
            },
            VolumeOperation::Serve { volume_dir: volume_dir.clone(), name: "v".into(), members: Vec::new() },
            VolumeOperation::Stop { volume_dir: volume_dir.clone() },
            VolumeOperation::Freeze { volume_dir: volume_dir.clone(), seconds: 60 },
            VolumeOperation::Thaw { volume_dir },
        ] {
            assert_eq!(VolumeOperation::from_args(&operation.to_args()), Some(operation));
        }
        assert_eq!(VolumeOperation::from_args(&["serve".into()]), None);
    }
}
