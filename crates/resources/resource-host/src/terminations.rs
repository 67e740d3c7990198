//! What only a resource's own `terminate` ends. A Generic Script may have others run its service, as `systemctl start`, `docker start` and
//! `mount` do: that goes on when every process of the host is killed.
//!
//! Each such resource is noted on disk before its `online` is called, with all that a call of `terminate` needs, and until nothing of it
//! is left. When the host lets go it calls `terminate` for what is noted (leases 8); when it could not, the next host does, before its
//! node joins (leases 10).

use crate::children::Owner;
use crate::equipment::Outfitter;
use crate::outbox::Outbox;
use crate::process::{AttemptProcesses, Permit};
use crate::reporter::AttemptReporter;
use host_proto::{start_from_wire, start_to_wire};
use model::{GroupId, ResourceId};
use prost::Message;
use resource_types::Start;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinSet;

/// In the node's directory: a file for each resource, named after its id.
const DIRECTORY: &str = "resource-host.terminate";
/// Between two calls of a `terminate` that fails.
pub(crate) const PAUSE_MIN: Duration = Duration::from_secs(1);
pub(crate) const PAUSE_MAX: Duration = Duration::from_secs(30);

/// A resource of which something may run elsewhere.
#[derive(Clone)]
struct Note {
    /// Counts the starts: what was started last is ended first.
    order: u64,
    start: Start,
}

pub(crate) struct Terminations {
    directory: PathBuf,
    noted: RefCell<BTreeMap<ResourceId, Note>>,
    outfitter: Outfitter,
    outbox: Rc<Outbox>,
}

impl Terminations {
    /// With what an earlier host has left.
    pub(crate) fn load(outfitter: Outfitter, outbox: Rc<Outbox>) -> io::Result<Terminations> {
        let directory = outfitter.starter.node.state_dir.join(DIRECTORY);
        let noted = RefCell::new(read_notes(&directory)?);
        Ok(Terminations { directory, noted, outfitter, outbox })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.noted.borrow().is_empty()
    }

    pub(crate) fn is_noted(&self, resource: ResourceId) -> bool {
        self.noted.borrow().contains_key(&resource)
    }

    /// The note is on the disk when this returns.
    pub(crate) async fn note(&self, order: u64, start: &Start) -> io::Result<()> {
        let path = self.path(start.resource);
        let mut bytes = order.to_be_bytes().to_vec();
        bytes.extend(start_to_wire(start).encode_to_vec());
        // A disk that hangs must not keep the host from its work.
        tokio::task::spawn_blocking(move || write_durably(&path, &bytes)).await.map_err(io::Error::other)??;
        self.noted.borrow_mut().insert(start.resource, Note { order, start: start.clone() });
        Ok(())
    }

    pub(crate) fn change_group(&self, resource: ResourceId, group: GroupId) {
        if let Some(note) = self.noted.borrow_mut().get_mut(&resource) {
            note.start.group = group;
        }
    }

    /// Nothing is left of the resource.
    pub(crate) fn forget(&self, resource: ResourceId) {
        if self.noted.borrow_mut().remove(&resource).is_some() {
            // One that stays leads to a `terminate` too many.
            let _ = fs::remove_file(self.path(resource));
        }
    }

    fn path(&self, resource: ResourceId) -> PathBuf {
        self.directory.join(resource.to_string())
    }

    /// Ends what an earlier host has left, however long it takes.
    pub(crate) async fn end_remains(self: Rc<Self>) {
        // Other nodes may be waiting only as long as the earlier host had. What needs longer gets that afterwards.
        let (mut limit, mut pause): (fn(&Start) -> Duration, _) = (Start::release_limit, PAUSE_MIN);
        while !self.end_noted(limit, |_| false).await.is_empty() {
            limit = Start::call_limit;
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    /// Calls `terminate` once for all that is noted: for the groups at the same time, within a group in the opposite order of starting.
    /// Gives back the groups of which something may be left that is not `harmless`.
    pub(crate) async fn end_noted(
        self: &Rc<Self>,
        limit: fn(&Start) -> Duration,
        harmless: fn(&Start) -> bool,
    ) -> BTreeSet<GroupId> {
        let mut groups: BTreeMap<GroupId, Vec<Note>> = BTreeMap::new();
        for note in self.noted.borrow().values() {
            groups.entry(note.start.group).or_default().push(note.clone());
        }
        let mut calls = JoinSet::new();
        for (group, mut notes) in groups {
            notes.sort_by_key(|note| std::cmp::Reverse(note.order));
            let terminations = Rc::clone(self);
            calls.spawn_local(async move {
                for Note { start, .. } in notes {
                    let (limit, is_harmless) = (limit(&start), harmless(&start));
                    // What it stands on has to stay.
                    if !terminations.terminate(start, limit).await && !is_harmless {
                        return Some(group);
                    }
                }
                None
            });
        }
        calls.join_all().await.into_iter().flatten().collect()
    }

    /// Whether nothing is left of it.
    async fn terminate(&self, mut start: Start, limit: Duration) -> bool {
        // An OCF agent is told this time, and plans by it when it stops asking and kills.
        if let Ok(ms) = u32::try_from(limit.as_millis()) {
            start.deadlock_timeout_ms = ms;
        }
        let (resource, name) = (start.resource, start.resource_name.clone());
        let Some(mut resource_type) = resource_types::implementation(&start.type_name).map(|known| (known.create)())
        else {
            self.outbox.say(&format!("resource `{name}` cannot be terminated: there is no type `{}`", start.type_name));
            return false;
        };
        let owner = Owner { resource, attempt: start.attempt };
        let processes = Rc::new(AttemptProcesses::new(Rc::clone(&self.outfitter.starter), owner, Permit::Always));
        let reporter = Rc::new(AttemptReporter::new(Rc::clone(&self.outbox), &start));
        let context = self.outfitter.equip(start, Rc::clone(&processes), &reporter, Rc::default()).context;
        let outcome = tokio::time::timeout(limit, resource_type.terminate(&context)).await;
        processes.end().await;
        let why = match outcome {
            Ok(Ok(())) => {
                self.forget(resource);
                return true;
            }
            Ok(Err(failure)) => failure.message,
            Err(_) => format!("it did not return within {} ms", limit.as_millis()),
        };
        self.outbox.say(&format!("`terminate` of resource `{name}` failed, so something of it may still run: {why}"));
        false
    }
}

/// A crash leaves the whole file or none.
fn write_durably(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let directory = path.parent().expect("a note lies in its directory");
    fs::create_dir_all(directory)?;
    let new = path.with_extension("new");
    let mut file = File::create(&new)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(&new, path)?;
    File::open(directory)?.sync_all()?;
    // The directory itself may be new.
    directory.parent().map_or(Ok(()), |parent| File::open(parent)?.sync_all())
}

fn read_notes(directory: &Path) -> io::Result<BTreeMap<ResourceId, Note>> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        other => other?,
    };
    let mut notes = BTreeMap::new();
    for entry in entries {
        let path = entry?.path();
        // One that was never finished stands for an `online` that was never called.
        if path.extension().is_none() {
            let note = decode_note(&fs::read(&path)?).ok_or_else(|| {
                let message = format!("{} cannot be read: it says what has to be terminated first", path.display());
                io::Error::new(io::ErrorKind::InvalidData, message)
            })?;
            notes.insert(note.start.resource, note);
        }
    }
    Ok(notes)
}

fn decode_note(bytes: &[u8]) -> Option<Note> {
    let (order, start) = bytes.split_first_chunk()?;
    let start = start_from_wire(host_proto::host::Start::decode(start).ok()?).ok()?;
    Some(Note { order: u64::from_be_bytes(*order), start })
}
