//! `quorate resource-volume`: starts, stops and freezes the server of a volume or of a group's shares. It runs as a subprocess because the
//! underlying disk may hang.

use crate::client_records::{self, OpenRecords};
use crate::client_tracker::ClientTracker;
use crate::directory::VolumeDir;
use crate::{freeze, server, share_server};
use std::ffi::OsString;
use std::io::{ErrorKind, Result, Write};
use std::path::Path;
use std::process::ExitCode;

/// The line that the subprocess prints once the volume is being served or is frozen.
pub const READY: &str = "ready";

/// An operation of the subprocess.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum VolumeOperation {
    /// Serves the file system mounted in the volume's directory until the process exits. `members` names the nodes that
    /// may reclaim their open files and locks. The clients are recorded through the service at `socket`.
    Serve { volume_dir: String, name: String, socket: String, group: String, members: Vec<String> },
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
            VolumeOperation::Serve { volume_dir, name, socket, group, members } => {
                let fixed = ["serve-recorded", volume_dir, name, socket, group];
                fixed.into_iter().map(str::to_owned).chain(members.iter().cloned()).collect()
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
            [arg, volume_dir, name, socket, group, members @ ..] if arg == "serve-recorded" => {
                let [volume_dir, name, socket, group] = [volume_dir, name, socket, group].map(String::clone);
                Some(VolumeOperation::Serve { volume_dir, name, socket, group, members: members.to_vec() })
            }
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
pub fn run(arguments: impl Iterator<Item = OsString>, open_records: OpenRecords) -> ExitCode {
    let args: Vec<String> = arguments.map(|arg| arg.to_string_lossy().into_owned()).collect();
    let result = match VolumeOperation::from_args(&args) {
        Some(operation) => execute(operation, open_records),
        None => execute_for_shares(&args, open_records),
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

/// Executes an operation of the resource type File Share.
fn execute_for_shares(args: &[String], open_records: OpenRecords) -> Result<()> {
    let name_of = |group: &str| format!("quorate-nfs-{group}");
    match args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["serve-shares", directory, group, socket, ref addresses @ ..] => {
            let addresses: Option<Vec<_>> = addresses.iter().map(|address| address.parse().ok()).collect();
            let (addresses, records) =
                (addresses.ok_or(ErrorKind::InvalidInput)?, open_records(Path::new(socket), group)?);
            share_server::serve(Path::new(directory), &name_of(group), &addresses, records)
        }
        ["end-shares", directory, group] => share_server::clean_up(Path::new(directory), &name_of(group)),
        ["reload-shares", directory] => share_server::flush_all(Path::new(directory)),
        _ => Err(ErrorKind::InvalidInput.into()),
    }
}

fn execute(operation: VolumeOperation, open_records: OpenRecords) -> Result<()> {
    let ready = || {
        let mut output = std::io::stdout().lock();
        let _ = writeln!(output, "{READY}").and_then(|()| output.flush());
    };
    match operation {
        VolumeOperation::Serve { volume_dir, name, socket, group, members } => {
            let (volume_dir, mut records) = (VolumeDir::new(volume_dir), open_records(Path::new(&socket), &group)?);
            client_records::move_files(&volume_dir.client_records(), records.as_mut())?;
            server::serve(&volume_dir, &name, ClientTracker::new(records, Some(members))?, ready)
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
                socket: "/run/s".into(),
                group: "g".into(),
                members: vec!["a".into()],
            },
            VolumeOperation::Stop { volume_dir: volume_dir.clone() },
            VolumeOperation::Freeze { volume_dir: volume_dir.clone(), seconds: 60 },
            VolumeOperation::Thaw { volume_dir },
        ] {
            assert_eq!(VolumeOperation::from_args(&operation.to_args()), Some(operation));
        }
        assert_eq!(VolumeOperation::from_args(&["serve".into()]), None);
    }
}
