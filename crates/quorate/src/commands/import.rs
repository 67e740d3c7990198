//! Implements `quorate import`. The `config-import` crate does the conversion.

use crate::args::import::ImportCommand;
use crate::exit_status::{Exit, Failure};
use crate::output::Output;
use config_import::pacemaker::{self, AgentName, AgentStatus, VolumeGroup};
use config_import::{Files, Import, ImportError, Verdict, keepalived};
use model::Win32Code;
use ocf::{check_allowed, needs_promotion, read_metadata};
use std::cell::LazyCell;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

pub(super) fn run(command: &ImportCommand, output: &Output) -> Result<(), Failure> {
    let (result, help) = match command {
        ImportCommand::Keepalived { files, nodes } => {
            (keepalived::import(&LocalFiles, files, nodes), "quorate import keepalived --help")
        }
        ImportCommand::Pacemaker { file } => {
            let groups = LazyCell::new(|| block_device::volume_groups(&block_device::Machine::default()));
            let find = |name: &str| groups.get(name).cloned().map(|(disk, volumes)| VolumeGroup { disk, volumes });
            (pacemaker::import(&LocalFiles, file, &inspect_agent, &find), "quorate import pacemaker --help")
        }
    };
    let Import { configuration, report } = result.map_err(|error| to_failure(error).next(help))?;
    // The report and the exit status matter even if nobody reads the file to its end.
    output.ignoring_closed_stdout().print_result(&configuration.to_json(), |_| configuration.to_yaml());
    output.print_report(&report.to_json(), &report.to_string());
    if report.count(Verdict::Refused) == 0 {
        return Ok(());
    }
    let failure = Failure::refused(Win32Code::ERROR_NOT_SUPPORTED, "Some constructs were refused");
    Err(Failure { exit: Exit::CheckFailed, ..failure })
}

fn to_failure(error: ImportError) -> Failure {
    match &error {
        ImportError::Read { path, source } => Failure::io(format!("Cannot read {}", path.display()), source),
        ImportError::FileTooLarge(_)
        | ImportError::NotText(_)
        | ImportError::NotCib { .. }
        | ImportError::Limit { .. } => Failure::refused(Win32Code::ERROR_INVALID_DATA, error.to_string()),
        ImportError::NodeCount { .. } | ImportError::NodeName(_) | ImportError::DuplicateNode(_) => {
            Failure::usage(error.to_string())
        }
    }
}

fn inspect_agent(agent: &AgentName) -> AgentStatus {
    if let Err(refused) = check_allowed(agent) {
        return AgentStatus::Unsupported(refused.why);
    }
    match read_metadata(agent) {
        Ok(metadata) if metadata.has_action("promote") => {
            AgentStatus::Promotable { needs_promotion: needs_promotion(agent, &metadata) }
        }
        Ok(_) => AgentStatus::Plain,
        Err(_) => AgentStatus::Missing,
    }
}

struct LocalFiles;

impl Files for LocalFiles {
    fn open(&self, path: &Path) -> io::Result<Box<dyn Read + '_>> {
        if path == Path::new("-") {
            return Ok(Box::new(io::stdin()));
        }
        Ok(Box::new(std::fs::File::open(path)?))
    }

    fn has_user(&self, name: &str) -> bool {
        matches!(
            client::account_sid(name).ok().and_then(|sid| sid.account()),
            Some(model::security::sid::Account::User(_))
        )
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<String>> {
        let entries = std::fs::read_dir(Path::new(".").join(directory))?;
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn is_file(&self, path: &Path) -> bool {
        path.is_file()
    }

    fn is_executable(&self, path: &Path) -> bool {
        !path.metadata().is_ok_and(|it| it.mode() & 0o111 == 0)
    }
}
