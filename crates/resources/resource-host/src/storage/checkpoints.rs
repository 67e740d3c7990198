//! Checkpoints: files that move with a resource. They are restored before it starts, and changes are reported to the
//! cluster while it is online.
//!
//! If this node was the last to save a file, the local copy is kept, because it may have been edited while the resource
//! was offline.

use crate::monitor::reporter::AttemptReporter;
use model::checkpoint::{Checkpoint, FILE_BYTES_MAX, FILES_BYTES_MAX, FileImage, SavedFile, total_size_error};
use nix::unistd::{Gid, Group, Uid, User};
use resource_types::{Reporter, Stream};
use rustix::fs::{XattrFlags, fsetxattr, getxattr};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fs::{self, File, Metadata, OpenOptions, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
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

/// The checkpointed files of one attempt, by path.
#[derive(Default)]
pub(crate) struct Checkpoints {
    files: RefCell<BTreeMap<String, TrackedFile>>,
    /// Set once the resource has been online. Only then is the current content of the files worth saving.
    was_online: Cell<bool>,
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

enum ReadOutcome {
    Unchanged,
    Read(Fingerprint, Result<FileImage, String>),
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
    pub(crate) async fn restore(&self, reporter: &AttemptReporter) -> Result<(), RestoreError> {
        let files = self.files.borrow().clone();
        for (path, TrackedFile { image, is_own, .. }) in files {
            let Some(image) = image else { continue };
            let (file, target) = (path.clone(), PathBuf::from(&path));
            let written = spawn_blocking(move || restore(&target, &image, is_own)).await;
            match written.unwrap_or_else(|error| Err(io::Error::other(error))) {
                Ok(true) => reporter.log(Stream::Host, &format!("{file} was restored from its last node")),
                Ok(false) => {}
                Err(source) => return Err(RestoreError::Write { file, source }),
            }
        }
        Ok(())
    }

    /// Reports file changes for as long as the resource is online.
    pub(crate) async fn watch(&self, reporter: &AttemptReporter) -> Infallible {
        self.was_online.set(true);
        loop {
            if self.files.borrow().is_empty() {
                self.changed.notified().await;
            }
            self.save_changed(reporter, SAVE_INTERVAL_MIN).await;
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Saves the changes since the last poll, before another node starts the resource.
    pub(crate) async fn save_final(&self, reporter: &AttemptReporter) {
        if self.was_online.replace(false)
            && timeout(FINAL_SAVE_TIMEOUT, self.save_changed(reporter, Duration::ZERO)).await.is_err()
        {
            reporter.log(Stream::Host, "timed out reading the latest changes to the files that move with the resource");
        }
    }

    async fn save_changed(&self, reporter: &AttemptReporter, min_interval: Duration) {
        let files = self.files.borrow().clone();
        for (path, known) in files {
            if known.saved.is_some_and(|saved| saved.elapsed() < min_interval) {
                continue;
            }
            let (file, fingerprint) = (PathBuf::from(&path), known.fingerprint.clone());
            let Ok(ReadOutcome::Read(fingerprint, image)) =
                spawn_blocking(move || read(&file, fingerprint.as_ref())).await
            else {
                continue;
            };
            if let Some(saved) = self.record(&path, fingerprint, image) {
                reporter.report_file(&saved);
            }
        }
    }

    /// Records the result of reading a file. Returns the report to send, or `None` if nothing has changed.
    fn record(&self, path: &str, fingerprint: Fingerprint, image: Result<FileImage, String>) -> Option<SavedFile> {
        let mut files = self.files.borrow_mut();
        let others = files.iter().filter(|(other, _)| *other != path);
        let other_bytes: usize = others.filter_map(|(_, known)| Some(known.image.as_ref()?.content.len())).sum();
        let image = image.and_then(|image| match other_bytes + image.content.len() > FILES_BYTES_MAX {
            true => Err(total_size_error()),
            false => Ok(image),
        });
        let known = files.get_mut(path)?;
        known.fingerprint = Some(fingerprint);
        match &image {
            // An unchanged file is skipped only if this node saved it. The node that runs the resource must become the
            // last to have saved it, so that edits made here while the resource is offline are kept.
            Ok(image) if known.is_own && known.image.as_ref() == Some(image) && known.problem.is_empty() => {
                return None;
            }
            Ok(image) => (known.image, known.problem) = (Some(image.clone()), String::new()),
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
    let Ok(metadata) = fs::metadata(path) else { return ReadOutcome::Unchanged };
    let fingerprint = Fingerprint::of(&metadata);
    if before == Some(&fingerprint) {
        return ReadOutcome::Unchanged;
    }
    if !metadata.is_file() {
        return ReadOutcome::Read(fingerprint, Err("it is not a regular file".into()));
    }
    if metadata.len() > FILE_BYTES_MAX as u64 {
        let reason = format!("it has {} bytes, and at most {FILE_BYTES_MAX} are kept", metadata.len());
        return ReadOutcome::Read(fingerprint, Err(reason));
    }
    let mut content = Vec::new();
    let read = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX as u64).read_to_end(&mut content));
    let is_stable = fs::metadata(path).is_ok_and(|after| Fingerprint::of(&after) == fingerprint);
    match read {
        Ok(_) if !is_stable => ReadOutcome::Unchanged,
        Ok(_) => ReadOutcome::Read(fingerprint, Ok(image_of(&metadata, content))),
        Err(error) => ReadOutcome::Read(fingerprint, Err(format!("it cannot be read: {error}"))),
    }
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

/// Restores one file. Returns whether it had to be written.
fn restore(path: &Path, image: &FileImage, is_own: bool) -> io::Result<bool> {
    // Write through symbolic links instead of replacing them.
    let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    if path.exists() && (is_own || matches!(read(&path, None), ReadOutcome::Read(_, Ok(present)) if present == *image))
    {
        return Ok(false);
    }
    let name = path.file_name().ok_or(io::ErrorKind::InvalidFilename)?.to_string_lossy();
    let new = path.with_file_name(format!(".{name}.quorate-new"));
    let written = write(&new, &path, image).and_then(|()| fs::rename(&new, &path));
    if written.is_err() {
        let _ = fs::remove_file(&new);
    }
    match written {
        // The file is itself a mount point, as is common in containers, so overwrite it in place.
        Err(error) if error.kind() == io::ErrorKind::ResourceBusy => fs::write(&path, &image.content).map(|()| true),
        written => written.map(|()| true),
    }
}

fn write(new: &Path, old: &Path, image: &FileImage) -> io::Result<()> {
    let _ = fs::remove_file(new);
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(new)?;
    file.write_all(&image.content)?;
    fchown(&file, Some(user_id(&image.owner)?), Some(group_id(&image.group)?))?;
    file.set_permissions(Permissions::from_mode(image.mode))?;
    let mut label = [0; 256];
    if let Ok(length) = getxattr(old, SELINUX_XATTR, &mut label[..]) {
        // If the label cannot be set, the one inherited from the directory has to do.
        let _ = fsetxattr(&file, SELINUX_XATTR, &label[..length], XattrFlags::empty());
    }
    file.sync_all()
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

    fn image(content: &str, mode: u32) -> FileImage {
        let own = image_of(&fs::metadata("/proc/self").unwrap(), content.as_bytes().to_vec());
        FileImage { mode, ..own }
    }

    #[test]
    fn restore_reproduces_the_saved_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("web.conf");
        let saved = image("port=80\n", 0o640);
        assert!(restore(&path, &saved, false).unwrap());
        assert!(matches!(read(&path, None), ReadOutcome::Read(_, Ok(now)) if now == saved));
        assert!(!restore(&path, &saved, false).unwrap(), "nothing is written that is there");
        let link = directory.path().join("link");
        std::os::unix::fs::symlink(&path, &link).unwrap();
        assert!(restore(&link, &image("port=81\n", 0o600), false).unwrap());
        assert!(link.is_symlink() && fs::read_to_string(&path).unwrap() == "port=81\n");
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 2, "nothing else is left");
    }

    #[test]
    fn restore_keeps_a_file_that_this_node_saved() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("web.conf");
        fs::write(&path, "edited").unwrap();
        assert!(!restore(&path, &image("saved", 0o600), true).unwrap());
        assert_eq!(fs::read_to_string(&path).unwrap(), "edited");
        fs::remove_file(&path).unwrap();
        assert!(restore(&path, &image("saved", 0o600), true).unwrap());
        let unknown_owner = FileImage { owner: "no-such-user".into(), ..image("x", 0o600) };
        assert!(restore(&path, &unknown_owner, false).unwrap_err().to_string().contains("no-such-user"));
        assert_eq!(fs::read_to_string(&path).unwrap(), "saved");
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
}
