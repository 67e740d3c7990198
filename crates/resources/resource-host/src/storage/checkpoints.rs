//! Checkpoints: files that move with a resource. They are restored before it starts, and changes are reported to the
//! cluster while it is online.
//!
//! If this node was the last to save a file, the local copy is kept, because it may have been edited while the resource
//! was offline. So a file is synced when it is saved, and one that a crash has damaged is not kept.
//!
//! The application's user may control the path of a file, so every access goes through [`PinnedPath`].

use super::crash_damage::{DirtyMarker, looks_damaged};
use super::replaced_files::ReplacedFiles;
use crate::monitor::reporter::AttemptReporter;
use model::checkpoint::{Checkpoint, FILE_BYTES_MAX, FILES_BYTES_MAX, FileImage, SavedFile, total_size_error};
use nix::unistd::{Gid, Group, Uid, User};
use os::PinnedPath;
use resource_types::{Context, Reporter, Stream};
use rustix::fs::{XattrFlags, fgetxattr, fsetxattr};
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fs::{File, Metadata, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

/// Interval for polling the files of an online resource.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Minimum time between two saves of a file, so that one that changes constantly does not flood the log.
const SAVE_INTERVAL_MIN: Duration = Duration::from_secs(10);
/// Timeout for the final save, so that a hung file system cannot keep a resource from stopping.
const FINAL_SAVE_TIMEOUT: Duration = Duration::from_secs(5);
const PERMISSIONS: u32 = 0o7777;
/// Extended attribute that holds a file's SELinux label.
const SELINUX_XATTR: &str = "security.selinux";
/// Exists if SELinux is enabled.
const SELINUX_STATE: &str = "/sys/fs/selinux/enforce";

/// The checkpointed files of one attempt, by path.
#[derive(Default)]
pub(crate) struct Checkpoints {
    files: RefCell<BTreeMap<String, TrackedFile>>,
    /// Set once the resource has been online. Only then is the current content of the files worth saving.
    was_online: Cell<bool>,
    /// Known once the files have been restored.
    marker: OnceCell<DirtyMarker>,
    is_marked: Cell<bool>,
    changed: Notify,
}

/// The state of a file as last reported to the cluster or received from it.
#[derive(Clone, Default)]
struct TrackedFile {
    image: Option<FileImage>,
    is_own: bool,
    problem: String,
    fingerprint: Option<Fingerprint>,
    saved: Option<Instant>,
    /// A full database may have refused the larger version.
    has_grown: bool,
}

/// Metadata that is compared to detect that a file may have changed.
#[derive(Clone, PartialEq, Eq)]
struct Fingerprint {
    device_and_inode: (u64, u64),
    size: u64,
    changed: (i64, i64),
}

impl Fingerprint {
    fn of(metadata: &Metadata) -> Fingerprint {
        Fingerprint {
            device_and_inode: (metadata.dev(), metadata.ino()),
            size: metadata.size(),
            changed: (metadata.ctime(), metadata.ctime_nsec()),
        }
    }
}

/// Error from restoring the files of a resource.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RestoreError {
    #[error("the file {file}, which moves with the resource, cannot be written: {source}")]
    Write { file: String, source: io::Error },
    #[error("timed out writing the files that move with the resource")]
    TimedOut,
}

#[derive(PartialEq, Eq, Debug)]
enum RestoreOutcome {
    Kept,
    Written,
    /// The local copy had another content, which is now at this path.
    Replaced(PathBuf),
    /// The local copy was damaged. Its content is now at this path.
    Repaired(PathBuf),
}

enum ReadOutcome {
    Unchanged,
    /// Without a fingerprint, the next poll tries again: the obstacle may lie outside the file.
    Read(Option<Fingerprint>, Result<FileImage, String>),
}

impl Checkpoints {
    pub(crate) fn new(files: &[Checkpoint]) -> Checkpoints {
        let checkpoints = Checkpoints::default();
        checkpoints.set_files(files);
        checkpoints
    }

    /// Replaces the list of files. Files that stay on the list keep their state.
    pub(crate) fn set_files(&self, files: &[Checkpoint]) {
        let mut known = self.files.borrow_mut();
        known.retain(|path, _| files.iter().any(|file| file.path == *path));
        for Checkpoint { path, image, is_own } in files {
            let new = || TrackedFile { image: image.clone(), is_own: *is_own, ..TrackedFile::default() };
            known.entry(path.clone()).or_insert_with(new);
        }
        // Retry the files that could not be saved: they may fit within the size limit now.
        known.values_mut().filter(|file| !file.problem.is_empty()).for_each(|file| file.fingerprint = None);
        self.changed.notify_one();
    }

    /// Restores the files that other nodes have saved. Stops at the first file that cannot be written.
    pub(crate) async fn restore(&self, context: &Context, reporter: &AttemptReporter) -> Result<(), RestoreError> {
        let marker = self.marker.get_or_init(|| DirtyMarker::new(&context.node.state_dir, context.start.resource));
        let files = self.files.borrow().clone();
        for (path, TrackedFile { image, is_own, .. }) in files {
            let Some(image) = image else { continue };
            let (file, target) = (path.clone(), PathBuf::from(&path));
            let (marker, replaced) = (marker.clone(), ReplacedFiles::new(&context.node.state_dir));
            let written = spawn_blocking(move || match is_own {
                true => restore_own(&target, &image, &marker),
                false => restore_foreign(&target, &image, &replaced),
            })
            .await;
            match written.unwrap_or_else(|error| Err(io::Error::other(error))) {
                Ok(RestoreOutcome::Written) => {
                    reporter.log(Stream::Host, &format!("{file} was restored from its last node"))
                }
                Ok(RestoreOutcome::Replaced(copy)) => {
                    let copy = copy.display();
                    let line = format!("{file} was restored from its last node; what this node had is in {copy}");
                    reporter.log(Stream::Host, &line);
                }
                Ok(RestoreOutcome::Repaired(copy)) => {
                    let copy = copy.display();
                    let line = format!("{file} looked damaged by a crash and was restored; its content is in {copy}");
                    reporter.log(Stream::Host, &line);
                }
                Ok(RestoreOutcome::Kept) => {}
                Err(source) => return Err(RestoreError::Write { file, source }),
            }
        }
        self.set_marker().await;
        Ok(())
    }

    async fn set_marker(&self) {
        if let Some(marker) = self.marker.get().filter(|_| !self.files.borrow().is_empty()).cloned()
            && !self.is_marked.replace(true)
        {
            // Without the marker, the time of the boot still reveals a power loss.
            drop(spawn_blocking(move || marker.set()).await);
        }
    }

    async fn clear_marker(&self) {
        if let Some(marker) = self.marker.get().filter(|_| self.is_marked.take()).cloned() {
            drop(spawn_blocking(move || marker.clear()).await);
        }
    }

    /// Reports file changes for as long as the resource is online.
    pub(crate) async fn watch(&self, reporter: &AttemptReporter) -> Infallible {
        self.was_online.set(true);
        loop {
            while self.files.borrow().is_empty() {
                self.changed.notified().await;
            }
            self.set_marker().await;
            self.save_changed(reporter, false).await;
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Saves the changes since the last poll, before another node starts the resource.
    pub(crate) async fn save_final(&self, reporter: &AttemptReporter) {
        let save = async {
            for file in self.files.borrow_mut().values_mut().filter(|file| file.has_grown) {
                (file.fingerprint, file.is_own) = (None, false);
            }
            self.save_changed(reporter, true).await;
            self.clear_marker().await;
        };
        if self.was_online.replace(false) && timeout(FINAL_SAVE_TIMEOUT, save).await.is_err() {
            reporter.log(Stream::Host, "timed out saving the latest changes to the files that move with the resource");
        }
    }

    /// Syncs each changed file and then reports it, so that a power loss cannot bring back a version that is older than
    /// the checkpoint. The final save syncs last, or a slow disk would keep the changes from the next node.
    async fn save_changed(&self, reporter: &AttemptReporter, is_final: bool) {
        let mut unsynced = Vec::new();
        let files = self.files.borrow().clone();
        for (path, known) in files {
            if !is_final && known.saved.is_some_and(|saved| saved.elapsed() < SAVE_INTERVAL_MIN) {
                continue;
            }
            let (file, fingerprint) = (PathBuf::from(&path), known.fingerprint.clone());
            let Ok(ReadOutcome::Read(fingerprint, image)) =
                spawn_blocking(move || read(&file, fingerprint.as_ref())).await
            else {
                continue;
            };
            match image {
                Ok(_) if is_final => unsynced.push(path.clone()),
                Ok(_) => sync_or_log(&path, reporter).await,
                Err(_) => {}
            }
            if let Some(saved) = self.record(&path, fingerprint, image) {
                reporter.report_file(&saved);
            }
        }
        for path in unsynced {
            sync_or_log(&path, reporter).await;
        }
    }

    /// Records the result of reading a file. Returns the report to send, or `None` if nothing has changed.
    fn record(
        &self,
        path: &str,
        fingerprint: Option<Fingerprint>,
        image: Result<FileImage, String>,
    ) -> Option<SavedFile> {
        let mut files = self.files.borrow_mut();
        let others = files.iter().filter(|(other, _)| *other != path);
        let other_bytes: usize = others.filter_map(|(_, known)| Some(known.image.as_ref()?.content.len())).sum();
        let image = image.and_then(|image| match other_bytes + image.content.len() > FILES_BYTES_MAX {
            true => Err(total_size_error()),
            false => Ok(image),
        });
        let known = files.get_mut(path)?;
        known.fingerprint = fingerprint;
        match &image {
            // An unchanged file is skipped only if this node saved it. The node that runs the resource must become the
            // last to have saved it, so that edits made here while the resource is offline are kept.
            Ok(image) if known.is_own && known.image.as_ref() == Some(image) && known.problem.is_empty() => {
                return None;
            }
            Ok(image) => {
                known.has_grown |= image.content.len() > known.image.as_ref().map_or(0, |old| old.content.len());
                (known.image, known.problem) = (Some(image.clone()), String::new());
            }
            Err(reason) if known.problem == *reason => return None,
            Err(reason) => known.problem.clone_from(reason),
        }
        (known.saved, known.is_own) = (Some(Instant::now()), image.is_ok());
        Some(SavedFile { path: path.to_owned(), image })
    }
}

/// Reads a file if it has changed. A file that is being written is left for the next poll, and a deleted file keeps its
/// saved content.
fn read(path: &Path, before: Option<&Fingerprint>) -> ReadOutcome {
    match PinnedPath::resolve(path).and_then(|pinned| read_pinned(&pinned, before)) {
        Ok(outcome) => outcome,
        Err(error) if error.kind() == io::ErrorKind::NotFound => ReadOutcome::Unchanged,
        Err(error) => ReadOutcome::Read(None, Err(format!("it cannot be read: {error}"))),
    }
}

fn read_pinned(pinned: &PinnedPath, before: Option<&Fingerprint>) -> io::Result<ReadOutcome> {
    let metadata = pinned.metadata()?;
    let fingerprint = Fingerprint::of(&metadata);
    if before == Some(&fingerprint) {
        return Ok(ReadOutcome::Unchanged);
    }
    let file = pinned.open()?;
    let image = if metadata.len() > FILE_BYTES_MAX as u64 {
        Err(format!("it has {} bytes, and at most {FILE_BYTES_MAX} are kept", metadata.len()))
    } else {
        let mut content = Vec::new();
        (&file).take(FILE_BYTES_MAX as u64).read_to_end(&mut content)?;
        Ok(image_of(&metadata, content))
    };
    // This also shows that the metadata is that of the file which was opened.
    let is_stable = Fingerprint::of(&file.metadata()?) == fingerprint;
    Ok(if is_stable { ReadOutcome::Read(Some(fingerprint), image) } else { ReadOutcome::Unchanged })
}

fn image_of(metadata: &Metadata, content: Vec<u8>) -> FileImage {
    let (user, group) = (metadata.uid(), metadata.gid());
    let owner = User::from_uid(Uid::from_raw(user)).ok().flatten().map(|user| user.name);
    let group_name = Group::from_gid(Gid::from_raw(group)).ok().flatten().map(|group| group.name);
    FileImage {
        content: content.into(),
        mode: metadata.mode() & PERMISSIONS,
        owner: owner.unwrap_or_else(|| user.to_string()),
        group: group_name.unwrap_or_else(|| group.to_string()),
    }
}

/// A file that cannot be synced is saved all the same: the checkpoint is then its only safe copy.
async fn sync_or_log(path: &str, reporter: &AttemptReporter) {
    let file = PathBuf::from(path);
    if let Ok(Err(error)) = spawn_blocking(move || PinnedPath::resolve(&file)?.sync()).await {
        reporter.log(Stream::Host, &format!("{path} cannot be synced to its disk: {error}"));
    }
}

/// Restores a file that this node was the last to save, if it is missing or damaged.
fn restore_own(path: &Path, image: &FileImage, marker: &DirtyMarker) -> io::Result<RestoreOutcome> {
    let metadata = match PinnedPath::resolve(path).and_then(|pinned| pinned.metadata()) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return restore(path, image),
        // No other node has a newer version, so the resource can start. The next save reports the path.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => return Ok(RestoreOutcome::Kept),
        metadata => metadata?,
    };
    match marker.may_have_crashed(&metadata).then(|| read(path, None)) {
        Some(ReadOutcome::Read(_, Ok(present))) if looks_damaged(&present.content, &image.content) => {
            // The content may have been an edit after all.
            let copy =
                path.with_file_name(format!(".{}.quorate-damaged", path.file_name().unwrap_or_default().display()));
            PinnedPath::resolve(&copy)?.replace(&present.content, 0o600, |_| Ok(()))?;
            restore(path, image).map(|_| RestoreOutcome::Repaired(copy))
        }
        // This includes a file that cannot be read, which cannot replace its checkpoint either.
        _ => Ok(RestoreOutcome::Kept),
    }
}

/// Restores a file that another node was the last to save.
fn restore_foreign(path: &Path, image: &FileImage, replaced: &ReplacedFiles) -> io::Result<RestoreOutcome> {
    let copy = replaced.keep(path, &PinnedPath::resolve(path)?, &image.content).map_err(|error| {
        io::Error::new(error.kind(), format!("no copy of the present file can be kept ({error}); move it away"))
    })?;
    let outcome = restore(path, image)?;
    Ok(copy.map_or(outcome, RestoreOutcome::Replaced))
}

fn restore(path: &Path, image: &FileImage) -> io::Result<RestoreOutcome> {
    let pinned = PinnedPath::resolve(path)?;
    if matches!(read_pinned(&pinned, None), Ok(ReadOutcome::Read(_, Ok(present))) if present == *image) {
        return Ok(RestoreOutcome::Kept);
    }
    pinned.replace(&image.content, 0o600, |new| set_metadata(new, path, &pinned, image))?;
    Ok(RestoreOutcome::Written)
}

fn set_metadata(file: &File, path: &Path, old: &PinnedPath, image: &FileImage) -> io::Result<()> {
    fchown(file, Some(user_id(&image.owner)?), Some(group_id(&image.group)?))?;
    file.set_permissions(Permissions::from_mode(image.mode))?;
    if let Some(label) = selinux_label(path, old) {
        // If the label cannot be set, the one inherited from the directory has to do.
        let _ = fsetxattr(file, SELINUX_XATTR, &label, XattrFlags::empty());
    }
    Ok(())
}

/// Returns the label of the file that is replaced, or for a new file that of this node's policy.
fn selinux_label(path: &Path, old: &PinnedPath) -> Option<Vec<u8>> {
    if let Ok(old) = old.open() {
        let mut label = [0; 256];
        let length = fgetxattr(old, SELINUX_XATTR, &mut label[..]).ok()?;
        return Some(label[..length].to_vec());
    }
    Path::new(SELINUX_STATE).exists().then_some(())?;
    let found = os::Program::new("matchpathcon").args(["-n", "-m", "file"]).args([path]).blocking_output().ok()?;
    Some(found.stdout.trim().into())
}

fn user_id(name: &str) -> io::Result<u32> {
    match name.parse() {
        Ok(number) => Ok(number),
        Err(_) => User::from_name(name)?.map(|user| user.uid.as_raw()).ok_or_else(|| unknown("user", name)),
    }
}

fn group_id(name: &str) -> io::Result<u32> {
    match name.parse() {
        Ok(number) => Ok(number),
        Err(_) => Group::from_name(name)?.map(|group| group.gid.as_raw()).ok_or_else(|| unknown("group", name)),
    }
}

fn unknown(kind: &str, name: &str) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, format!("this node has no {kind} `{name}`"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn marker(state_dir: &Path) -> DirtyMarker {
        DirtyMarker::new(state_dir, model::ResourceId(model::Guid([1; 16])))
    }

    fn image(content: &str, mode: u32) -> FileImage {
        let own = image_of(&fs::metadata("/proc/self").unwrap(), content.as_bytes().to_vec());
        FileImage { mode, ..own }
    }

    #[test]
    fn restore_reproduces_the_saved_file() {
        let directory = tempfile::tempdir().unwrap();
        fs::set_permissions(&directory, Permissions::from_mode(0o755)).unwrap();
        let path = directory.path().join("web.conf");
        let saved = image("port=80\n", 0o640);
        assert_eq!(restore(&path, &saved).unwrap(), RestoreOutcome::Written);
        assert!(matches!(read(&path, None), ReadOutcome::Read(_, Ok(now)) if now == saved));
        assert_eq!(restore(&path, &saved).unwrap(), RestoreOutcome::Kept, "nothing is written that is there");
        let link = directory.path().join("link");
        std::os::unix::fs::symlink(&path, &link).unwrap();
        assert_eq!(restore(&link, &image("port=81\n", 0o600)).unwrap(), RestoreOutcome::Written);
        assert!(link.is_symlink() && fs::read_to_string(&path).unwrap() == "port=81\n");
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 2, "nothing else is left");
    }

    #[test]
    fn edit_on_another_node_survives_in_a_copy() {
        let directory = tempfile::tempdir().unwrap();
        let (path, replaced) = (directory.path().join("web.conf"), ReplacedFiles::new(directory.path()));
        let saved = image("saved", 0o600);
        assert_eq!(restore_foreign(&path, &saved, &replaced).unwrap(), RestoreOutcome::Written);
        fs::write(&path, "edited").unwrap();
        let RestoreOutcome::Replaced(copy) = restore_foreign(&path, &saved, &replaced).unwrap() else { panic!() };
        assert_eq!([&path, &copy].map(|file| fs::read_to_string(file).unwrap()), ["saved", "edited"]);
        fs::write(&path, "edited again").unwrap();
        restore_foreign(&path, &saved, &ReplacedFiles::new(&path)).unwrap_err();
        assert_eq!(fs::read_to_string(&path).unwrap(), "edited again", "without a copy, nothing is overwritten");
    }

    #[test]
    fn restore_keeps_a_file_that_this_node_saved() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("web.conf");
        fs::write(&path, "edited").unwrap();
        assert_eq!(
            restore_own(&path, &image("saved", 0o600), &marker(directory.path())).unwrap(),
            RestoreOutcome::Kept
        );
        assert_eq!(fs::read_to_string(&path).unwrap(), "edited");
        fs::remove_file(&path).unwrap();
        assert_eq!(
            restore_own(&path, &image("saved", 0o600), &marker(directory.path())).unwrap(),
            RestoreOutcome::Written
        );
        let unknown_owner = FileImage { owner: "no-such-user".into(), ..image("x", 0o600) };
        assert!(restore(&path, &unknown_owner).unwrap_err().to_string().contains("no-such-user"));
        assert_eq!(fs::read_to_string(&path).unwrap(), "saved");
    }

    #[test]
    fn links_that_others_control_are_neither_read_nor_written() {
        let directory = tempfile::tempdir().unwrap();
        let [key, open] = ["key", "open"].map(|name| directory.path().join(name));
        fs::write(&key, "private").unwrap();
        fs::create_dir(&open).unwrap();
        fs::set_permissions(&open, Permissions::from_mode(0o777)).unwrap();
        let link = |name: &str, target: &Path| std::os::unix::fs::symlink(target, open.join(name)).unwrap();
        link("file", &key);
        link("directory", directory.path());
        let (saved, marker) = (image("port=80\n", 0o644), marker(directory.path()));
        marker.set().unwrap();
        for path in ["file", "directory/key", "directory/missing"].map(|name| open.join(name)) {
            assert!(matches!(read(&path, None), ReadOutcome::Read(None, Err(why)) if why.contains("symbolic link")));
            assert!(restore(&path, &saved).unwrap_err().to_string().contains("symbolic link"));
            assert_eq!(restore_own(&path, &saved, &marker).unwrap(), RestoreOutcome::Kept);
        }
        let damaged = open.join("web.conf");
        restore(&damaged, &image("port=", 0o644)).unwrap();
        link(".web.conf.quorate-damaged", &key);
        assert!(restore_own(&damaged, &saved, &marker).unwrap_err().to_string().contains("symbolic link"));
        assert_eq!(fs::read_to_string(&key).unwrap(), "private");
        assert!(!directory.path().join("missing").exists());
    }

    #[test]
    fn only_changes_are_reported() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("big");
        let name = path.display().to_string();
        let checkpoints = Checkpoints::new(&[Checkpoint { path: name.clone(), image: None, is_own: false }]);
        let reported = |checkpoints: &Checkpoints| match read(&path, None) {
            ReadOutcome::Read(fingerprint, image) => {
                checkpoints.record(&name, fingerprint, image).map(|saved| saved.image.is_ok())
            }
            ReadOutcome::Unchanged => None,
        };
        assert_eq!(reported(&checkpoints), None, "there is no file yet");
        fs::write(&path, "small").unwrap();
        assert_eq!([reported(&checkpoints), reported(&checkpoints)], [Some(true), None]);
        fs::write(&path, vec![0; FILE_BYTES_MAX + 1]).unwrap();
        assert_eq!([reported(&checkpoints), reported(&checkpoints)], [Some(false), None]);
        fs::write(&path, "small").unwrap();
        assert_eq!(reported(&checkpoints), Some(true), "the problem is over");
    }

    #[test]
    fn file_that_a_crash_has_damaged_is_restored() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("web.conf");
        let marker = marker(directory.path());
        let start_with = |content: &str| {
            fs::write(&path, content).unwrap();
            restore_own(&path, &image("port=8080\n", 0o600), &marker).unwrap();
            fs::read_to_string(&path).unwrap()
        };
        marker.set().unwrap();
        assert_eq!(["", "\0\0\0", "port="].map(start_with), ["port=8080\n"; 3]);
        assert_eq!(fs::read_to_string(directory.path().join(".web.conf.quorate-damaged")).unwrap(), "port=");
        assert_eq!(start_with("port=81\n"), "port=81\n");
        marker.clear();
        assert_eq!(start_with(""), "", "after a clean stop, that is an edit");
    }
}
