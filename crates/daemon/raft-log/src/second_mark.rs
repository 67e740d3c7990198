//! The second mark, stored next to the node's settings. It records which log the node had and how far that log was
//! acknowledged.
//!
//! The mark in the log's own directory (`mark`) is lost or rolled back together with the log. This one survives, so the
//! node detects the loss at its next start. It is written at the same time and likewise left for the kernel to flush,
//! so it is never ahead of the log, and after a power loss it may be a few seconds behind.

use crate::directory::{Directory, RandomAccessFile};
use crate::error::StorageError;
use crate::identity::{self, Identity};

const NEW_SUFFIX: &str = ".new";
const FORMAT: u32 = 1;
/// Prefix of an empty file in the log's directory whose name ends with the log's random number. No two logs of a voter
/// have the same number.
const NUMBER_PREFIX: &str = "number-";

/// The second mark's information about the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum SecondMarkState {
    /// There is no mark for this voter: its settings predate marks, or the settings directory was restored.
    Missing,
    /// The settings were newly created, and there was no log yet.
    NoLogYet,
    Log {
        number: u64,
        acknowledged: u64,
    },
    /// A mark exists but cannot be read.
    Unreadable(String),
}

pub(crate) struct SecondMarkFile<D: Directory> {
    directory: D,
    name: String,
    identity: Identity,
    /// Number to assign to a log that has none yet.
    fresh_number: u64,
    open_file: Option<(D::File, u64)>,
}

impl<D: Directory> SecondMarkFile<D> {
    pub(crate) fn new(directory: D, name: &str, identity: Identity, fresh_number: u64) -> SecondMarkFile<D> {
        SecondMarkFile { directory, name: name.into(), identity, fresh_number, open_file: None }
    }

    pub(crate) fn read(&self) -> SecondMarkState {
        let read = || -> Result<Option<Vec<u8>>, StorageError> {
            if !self.directory.list()?.contains(&self.name) {
                return Ok(None);
            }
            self.directory.open(&self.name)?.read_all().map(Some)
        };
        match read() {
            Ok(None) => SecondMarkState::Missing,
            Ok(Some(contents)) => self.parse(&contents),
            Err(error) => SecondMarkState::Unreadable(error.to_string().trim_end_matches('.').to_owned()),
        }
    }

    fn parse(&self, contents: &[u8]) -> SecondMarkState {
        let parsed = std::str::from_utf8(contents).ok().and_then(|text| {
            let body = identity::without_checksum(text)?;
            let mut lines = body.lines().rev();
            let acknowledged = lines.next()?.strip_prefix("acknowledged ")?.parse().ok()?;
            let number = u64::from_str_radix(lines.next()?.strip_prefix("log ")?, 16).ok()?;
            Some((number, acknowledged))
        });
        match parsed {
            None => {
                SecondMarkState::Unreadable(format!("{} is not a valid mark file", self.directory.path_of(&self.name)))
            }
            // The mark belongs to the node that this machine was before its settings were replaced.
            Some((number, acknowledged)) if self.text(number, acknowledged).as_bytes() != contents => {
                SecondMarkState::Missing
            }
            Some((0, _)) => SecondMarkState::NoLogYet,
            Some((number, acknowledged)) => SecondMarkState::Log { number, acknowledged },
        }
    }

    /// Formats the mark. The text always has the same length and fits in one sector.
    fn text(&self, number: u64, acknowledged: u64) -> String {
        let owner = self.identity.owner_lines();
        identity::with_checksum(format!(
            "quorate mark\nformat {FORMAT}\n{owner}log {number:016x}\nacknowledged {acknowledged:020}\n"
        ))
    }

    /// Durably records that there is no log yet.
    pub(crate) fn init(&self) -> Result<(), StorageError> {
        self.replace(0, 0).map(drop)
    }

    /// Durably records that this log is acknowledged up to `acknowledged`. Assigns the log a number if it has none.
    pub(crate) fn start(&mut self, log: &D, acknowledged: u64) -> Result<(), StorageError> {
        let number = match find_log_number(&log.list()?) {
            Some(number) => number,
            None => {
                log.create(&format!("{NUMBER_PREFIX}{:016x}", self.fresh_number))?;
                log.sync()?;
                self.fresh_number
            }
        };
        self.open_file = Some((self.replace(number, acknowledged)?, number));
        Ok(())
    }

    fn replace(&self, number: u64, acknowledged: u64) -> Result<D::File, StorageError> {
        let temporary_name = format!("{}{NEW_SUFFIX}", self.name);
        let file = self.directory.create(&temporary_name)?;
        file.write_at(self.text(number, acknowledged).as_bytes(), 0)?;
        file.sync()?;
        self.directory.rename(&temporary_name, &self.name)?;
        self.directory.sync()?;
        Ok(file)
    }

    pub(crate) fn write(&self, acknowledged: u64) -> Result<(), StorageError> {
        match &self.open_file {
            Some((file, number)) => file.write_at(self.text(*number, acknowledged).as_bytes(), 0),
            None => Ok(()),
        }
    }
}

pub(crate) fn find_log_number(names: &[String]) -> Option<u64> {
    names.iter().find_map(|name| u64::from_str_radix(name.strip_prefix(NUMBER_PREFIX)?, 16).ok())
}

impl SecondMarkState {
    /// Checks whether a new log may be created where there is none.
    pub(crate) fn check_new(&self, path: &str) -> Result<(), StorageError> {
        match self {
            SecondMarkState::Missing | SecondMarkState::NoLogYet => Ok(()),
            SecondMarkState::Log { .. } => Err(StorageError::lost(path, "the log is gone")),
            SecondMarkState::Unreadable(reason) => {
                Err(StorageError::lost(path, format!("the log is gone, if there was one ({reason})")))
            }
        }
    }

    /// Checks that this log, whose next record would be `next`, is the one that the node had.
    pub(crate) fn check(&self, path: &str, number: Option<u64>, next: u64) -> Result<(), StorageError> {
        let SecondMarkState::Log { number: expected, acknowledged } = self else { return Ok(()) };
        if number != Some(*expected) {
            return Err(StorageError::lost(path, "it is another log than the node had"));
        }
        if *acknowledged >= next {
            let last = next - 1;
            let what = format!("it is an older copy, which ends at record {last} of {acknowledged}");
            return Err(StorageError::lost(path, what));
        }
        Ok(())
    }
}
