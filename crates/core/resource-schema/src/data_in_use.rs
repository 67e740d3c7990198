//! The record of the directory or file on which a resource has last run. A resource starts on no other, and on no older
//! state of it (docs/application-data.md#data-in-a-directory).

use crate::declarations::Data;
use crate::start::Start;
use crate::storage_in_use::{SETTING, values};
use model::property::row::{dword, list, text};
use model::property::{Property, Range};
use model::{Value, Win32Code};
use std::path::Path;

pub const DATA_IN_USE: Property =
    list("DataInUse", "the directory or file on which it has last run, and the number of that start").read_only();
pub const DATA_DIRECTORY: Property =
    text("DataDirectory", "the directory with its data; it starts on no other data than it has last used");
pub const GIVE_UP_DATA: Property = dword(
    "GiveUpData",
    0,
    Range::Any,
    "it may start on other data than that of the starts up to this number; with 4294967295, always",
);

/// The status codes of an online resource whose data directory takes no writes.
pub const DATA_IS_FULL: Win32Code = Win32Code::ERROR_DISK_FULL;
pub const DATA_IS_UNUSABLE: Win32Code = Win32Code::ERROR_NOT_READY;

/// The command line of a database role begins like this, and its data is in its working directory.
const DATABASE_ROLE: &str = "v=$(cat PG_VERSION) && ";

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DataInUse {
    pub path: String,
    /// What tells this directory or file from any other, and from a copy.
    pub id: String,
    /// Counts the starts.
    pub generation: u32,
    /// The data carries the generation too, so an older state of its disk shows.
    pub is_stamped: bool,
    pub node: String,
    /// It is on the system disk of `node`, and not on one that may move.
    pub is_local: bool,
}

/// Returns the path whose data is recorded, if the resource has one.
pub fn path_of(start: &Start) -> Option<&str> {
    let known =
        crate::find(&start.type_name).filter(|known| known.private.iter().any(|it| it.name == DATA_IN_USE.name))?;
    let (Data::Directory(property) | Data::Image(property)) = known.safeguards.data else { return None };
    let is_database = start.text(property).is_empty() && start.text("CommandLine").starts_with(DATABASE_ROLE);
    let path = start.text(if is_database { "CurrentDirectory" } else { property });
    Some(path.trim().trim_end_matches('/')).filter(|path| path.starts_with('/'))
}

impl DataInUse {
    pub fn stored(start: &Start) -> Option<DataInUse> {
        let item = |key| values(start.list(DATA_IN_USE.name), key).next();
        Some(DataInUse {
            path: item(SETTING)?.into(),
            id: item("id")?.into(),
            generation: item("generation")?.parse().ok()?,
            is_stamped: item("stamped")?.parse().ok()?,
            node: item("node")?.into(),
            is_local: item("local")?.parse().ok()?,
        })
    }

    /// Returns the record that the next start has to match. Whoever names another path asks for other data.
    pub fn required(start: &Start) -> Option<DataInUse> {
        let is_given_up = |record: &DataInUse| record.generation <= start.dword(GIVE_UP_DATA.name, 0);
        let is_named = |record: &DataInUse| path_of(start).map(Path::new) == Some(Path::new(&record.path));
        DataInUse::stored(start).filter(|record| is_named(record) && !is_given_up(record))
    }

    pub fn to_value(&self) -> Value {
        let DataInUse { path, id, generation, is_stamped, node, is_local } = self;
        Value::MultiSz(vec![
            format!("{SETTING}={path}"),
            format!("id={id}"),
            format!("generation={generation}"),
            format!("stamped={is_stamped}"),
            format!("node={node}"),
            format!("local={is_local}"),
        ])
    }

    /// Returns the command with which an administrator accepts the loss of this data.
    pub fn give_up_command(&self, resource: &str) -> String {
        format!("quorate resource set {} {}={}", model::shell_word(resource), GIVE_UP_DATA.name, self.generation)
    }
}
