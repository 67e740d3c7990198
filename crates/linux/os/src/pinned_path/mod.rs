//! Reads and replaces files whose path other users may control, without lending them the rights of this process.
//!
//! The path is walked with `openat`, one name at a time, and everything after that goes through descriptors. So nobody
//! can exchange a part of it between a check and its use. From the first directory on that somebody else can change, no
//! symbolic link is followed, not even one of root's: whoever controls a directory can move what is in it.

mod check;

pub use check::PathCheck;

use crate::file::{self, Durability};
use rustix::fs::{AtFlags, CWD, Mode, OFlags, StatxAttributes, StatxFlags, mkdirat, openat, readlinkat, statx, syncfs};
use rustix::io::Errno;
use std::ffi::{OsStr, OsString};
use std::fs::{File, Metadata};
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

/// The kernel's limit for one path.
const LINKS_MAX: usize = 40;
const ROOT: u32 = 0;

/// A name in a directory that is held open. The file need not exist.
#[derive(Debug)]
pub struct PinnedPath {
    directory: File,
    name: OsString,
    /// The directories on the way that other users can change.
    untrusted: Vec<(PathBuf, Access)>,
    /// The directory of each link that was followed.
    link_directories: Vec<File>,
}

/// A file or a directory that stays the same, whatever becomes of its name.
#[derive(Debug)]
pub struct Held(File);

impl Held {
    /// Returns a path that leads to it for as long as this lives.
    pub fn path(&self) -> PathBuf {
        descriptor_path(&self.0)
    }

    /// Like [`Held::path`], for a child process of the same user.
    pub fn path_for_child(&self) -> io::Result<String> {
        // The process id as `/proc` knows it, which may belong to another namespace.
        Ok(format!("/proc/{}/fd/{}", std::fs::read_link("/proc/self")?.display(), self.0.as_raw_fd()))
    }
}

/// Why a path is not used. It is the payload of an [`io::Error`] of the kind `PermissionDenied`.
#[derive(Debug, thiserror::Error)]
enum Refusal {
    #[error("{link} is a symbolic link, and users other than root can change {directory}")]
    Link { link: PathBuf, directory: PathBuf },
    #[error("the path leads through `..`, and users other than root can change {0}")]
    Parent(PathBuf),
    #[error("it has several hard links, and users other than root can change {0}")]
    HardLink(PathBuf),
    #[error("it is closed to the users who can change {0}; give it the owner or the group of that directory")]
    Private(PathBuf),
    #[error("users other than root can change {0}")]
    Untrusted(PathBuf),
    #[error("users other than root can change it")]
    Writable,
    #[error("it is not a regular file")]
    NotRegular,
    #[error("it is not a socket")]
    NotSocket,
}

impl From<Refusal> for io::Error {
    fn from(refusal: Refusal) -> io::Error {
        io::Error::new(ErrorKind::PermissionDenied, refusal)
    }
}

impl PinnedPath {
    /// Opens the directory of a file. Follows only links that no other user can have made or moved.
    pub fn resolve(path: &Path) -> io::Result<PinnedPath> {
        PinnedPath::walk(path, false)
    }

    /// Like [`PinnedPath::resolve`], and creates the directories on the way that are missing.
    pub fn create_parents(path: &Path) -> io::Result<PinnedPath> {
        PinnedPath::walk(path, true)
    }

    fn walk(path: &Path, creates: bool) -> io::Result<PinnedPath> {
        let mut pending = names_in_reverse(&absolute(path)?);
        let (mut directory, mut walked) = (pin(CWD, "/".as_ref(), OFlags::DIRECTORY)?, PathBuf::new());
        let (mut untrusted, mut link_directories) = (Vec::<(PathBuf, Access)>::new(), Vec::new());
        let trusted = trusted_users()?;
        while let Some(name) = pending.pop() {
            let is_last = pending.is_empty();
            let next = match (!is_last).then(|| pin(&directory, &name, OFlags::DIRECTORY)) {
                Some(Err(Errno::NOTDIR)) | None => None,
                Some(Err(Errno::NOENT)) if creates => Some(create_directory(&directory, &name, 0o755)?),
                Some(next) => Some(next?),
            };
            let access = Access::of(&directory.metadata()?);
            if name != "/" && access.lets_others_replace(&trusted, next.is_some()) {
                untrusted.push((walked.clone(), access));
            }
            let first_untrusted = untrusted.first().map(|(path, _)| path.clone());
            if let Some(directory) = first_untrusted.clone().filter(|_| name == "..") {
                return Err(Refusal::Parent(directory).into());
            }
            if let Some(next) = next {
                directory = next;
                walked.push(name);
                continue;
            }
            let target = match readlinkat(&directory, &name, Vec::new()) {
                Err(Errno::INVAL | Errno::NOENT) if is_last => {
                    return Ok(PinnedPath { directory, name, untrusted, link_directories });
                }
                Err(Errno::INVAL) => return Err(Errno::NOTDIR.into()),
                target => target?,
            };
            if let Some(directory) = first_untrusted {
                return Err(Refusal::Link { link: walked.join(name), directory }.into());
            }
            if link_directories.len() == LINKS_MAX {
                return Err(Errno::LOOP.into());
            }
            link_directories.push(directory.try_clone()?);
            pending.extend(names_in_reverse(Path::new(OsStr::from_bytes(target.as_bytes()))));
        }
        Err(ErrorKind::IsADirectory.into())
    }

    /// Returns the metadata of whatever has the name now, without opening or following it.
    pub fn metadata(&self) -> io::Result<Metadata> {
        pin(&self.directory, &self.name, OFlags::empty())?.metadata()
    }

    /// Fails if other users can put something else at the path. That matters where another program opens it by name.
    pub fn require_trusted(&self) -> io::Result<()> {
        self.untrusted.first().map_or(Ok(()), |(directory, _)| Err(Refusal::Untrusted(directory.clone()).into()))
    }

    /// Fails if other users can change the file, or put another one in its place.
    pub fn require_trusted_file(&self) -> io::Result<()> {
        let trusted = trusted_users()?;
        // In /tmp, nobody else can replace a file that is root's.
        let is_open =
            |path: &Path, access: Access| access.without_group_of_root(path).lets_others_replace(&trusted, true);
        if let Some((directory, _)) = self.untrusted.iter().find(|(path, access)| is_open(path, *access)) {
            return Err(Refusal::Untrusted(directory.clone()).into());
        }
        let file = Access::of(&self.metadata()?);
        let file = Access { mode: file.mode - Mode::SVTX, ..file };
        if is_open(&self.in_directory(), file) { Err(Refusal::Writable.into()) } else { Ok(()) }
    }

    /// Holds a socket, so that a connection reaches no other.
    pub fn hold_socket(&self) -> io::Result<Held> {
        let pinned = pin(&self.directory, &self.name, OFlags::empty())?;
        match (pinned.metadata()?, self.untrusted.first()) {
            (found, _) if !found.file_type().is_socket() => Err(Refusal::NotSocket.into()),
            (found, Some((directory, _))) if found.nlink() > 1 => Err(Refusal::HardLink(directory.clone()).into()),
            _ => Ok(Held(pinned)),
        }
    }

    /// Returns a path whose parent cannot be exchanged, for calls that follow no link in the last name.
    pub fn in_directory(&self) -> PathBuf {
        descriptor_path(&self.directory).join(&self.name)
    }

    /// Holds the directory that has the name.
    pub fn into_directory(self) -> Held {
        Held(self.directory)
    }

    /// Holds the directory of this name open, and creates it with `mode` if it is missing.
    pub fn create_directory(&self, mode: u32) -> io::Result<Held> {
        Ok(Held(create_directory(&self.directory, &self.name, mode)?))
    }

    /// Holds a regular file whose owner or access list is to change.
    pub fn hold_file(&self) -> io::Result<Held> {
        match (self.pin_regular_file()?, self.untrusted.first()) {
            ((_, file), Some((directory, _))) if file.nlink() > 1 => Err(Refusal::HardLink(directory.clone()).into()),
            ((pinned, _), _) => Ok(Held(pinned)),
        }
    }

    /// Opens a regular file for reading.
    ///
    /// Users who control the path can put a file there that they cannot read, by a hard link or by renaming. The count
    /// of links does not show that reliably, since they can change it at any time. So the file must be open to them.
    pub fn open(&self) -> io::Result<File> {
        let (pinned, metadata) = self.pin_regular_file()?;
        let access = Access::of(&metadata);
        for (path, directory) in self.untrusted.iter().filter(|(_, directory)| !access.has_owner_of(directory)) {
            if metadata.nlink() > 1 {
                return Err(Refusal::HardLink(path.clone()).into());
            }
            if !access.is_shared_with(directory) {
                return Err(Refusal::Private(path.clone()).into());
            }
        }
        File::open(descriptor_path(&pinned))
    }

    /// Reads a regular file whoever it belongs to. The content must stay where only root can read it.
    pub fn read_for_root(&self, bytes_max: u64) -> io::Result<Vec<u8>> {
        let mut content = Vec::new();
        File::open(descriptor_path(&self.pin_regular_file()?.0))?.take(bytes_max + 1).read_to_end(&mut content)?;
        match content.len() as u64 > bytes_max {
            true => Err(io::Error::new(ErrorKind::FileTooLarge, format!("it has more than {bytes_max} bytes"))),
            false => Ok(content),
        }
    }

    /// Creates or replaces the file, atomically and durably. `prepare` can set the owner or other metadata before the
    /// file appears.
    ///
    /// A file that is itself a mount point, as is common in containers, is overwritten in place and keeps its metadata.
    pub fn replace(&self, bytes: &[u8], mode: u32, prepare: impl FnOnce(&File) -> io::Result<()>) -> io::Result<()> {
        let path = self.in_directory();
        let mut written = None;
        // Flushed here, through descriptors: `Durable` may open the file by its name.
        let replaced = file::replace_shared(&path, bytes, mode, Durability::Volatile, |new| {
            prepare(new)?;
            written.insert(new.try_clone()?).sync_all()
        });
        match replaced {
            Err(busy) if busy.kind() == ErrorKind::ResourceBusy => self.overwrite_mount_point(bytes, busy),
            replaced => replaced.and_then(|()| written.iter().try_for_each(|new| self.sync_directories(new))),
        }
    }

    /// Flushes the file, and the names that lead to it: an editor may have renamed it into place, or changed a link.
    pub fn sync(&self) -> io::Result<()> {
        let opened = self.open()?;
        file::sync(&opened)?;
        self.sync_directories(&opened)
    }

    fn sync_directories(&self, opened: &File) -> io::Result<()> {
        for directory in self.link_directories.iter().chain([&self.directory]) {
            match File::open(descriptor_path(directory)) {
                // A directory may be writable without being readable.
                Err(error) if error.kind() == ErrorKind::PermissionDenied => syncfs(opened)?,
                directory => file::sync(&directory?)?,
            }
        }
        Ok(())
    }

    fn overwrite_mount_point(&self, bytes: &[u8], busy: io::Error) -> io::Result<()> {
        let (pinned, _) = self.pin_regular_file()?;
        // Only root mounts. Any other busy file may be a hard link.
        let attributes = statx(&pinned, "", AtFlags::EMPTY_PATH, StatxFlags::empty())?.stx_attributes;
        if !attributes.contains(StatxAttributes::MOUNT_ROOT) {
            return Err(busy);
        }
        let mut opened = File::options().write(true).truncate(true).open(descriptor_path(&pinned))?;
        opened.write_all(bytes)?;
        file::sync(&opened)
    }

    /// Checks the type before the file is opened: opening a FIFO blocks, and opening a device can have effects.
    fn pin_regular_file(&self) -> io::Result<(File, Metadata)> {
        let pinned = pin(&self.directory, &self.name, OFlags::empty())?;
        let metadata = pinned.metadata()?;
        if metadata.is_file() { Ok((pinned, metadata)) } else { Err(Refusal::NotRegular.into()) }
    }
}

/// The owner, group and mode of a file or a directory.
#[derive(Clone, Copy, Debug)]
struct Access {
    owner: u32,
    group: u32,
    mode: Mode,
}

impl Access {
    fn of(metadata: &Metadata) -> Access {
        Access { owner: metadata.uid(), group: metadata.gid(), mode: Mode::from_raw_mode(metadata.mode()) }
    }

    /// Returns whether other users can put an entry of their choice into this directory. An ACL that lets them write
    /// shows in the bits of the group.
    fn lets_others_replace(&self, trusted: &[u32], entry_is_directory: bool) -> bool {
        // They can move a file or a link of root's into /tmp, but only a directory that they can change themselves.
        let is_protected = entry_is_directory && self.mode.contains(Mode::SVTX);
        !trusted.contains(&self.owner) || self.mode.intersects(Mode::WGRP | Mode::WOTH) && !is_protected
    }

    /// A umask of 002 lets the group root write, which admits nobody unless the bits stand for an ACL.
    fn without_group_of_root(self, path: &Path) -> Access {
        let has_acl = || rustix::fs::getxattr(path, "system.posix_acl_access", &mut [0_u8; 0][..]).is_ok();
        let is_harmless = self.group == ROOT && self.mode.contains(Mode::WGRP) && !has_acl();
        if is_harmless { Access { mode: self.mode - Mode::WGRP, ..self } } else { self }
    }

    fn has_owner_of(&self, directory: &Access) -> bool {
        self.owner == directory.owner && self.owner != ROOT
    }

    /// Returns whether everybody may read this file, or it belongs to the group of the directory or to one of its users.
    fn is_shared_with(&self, directory: &Access) -> bool {
        let has_its_group = self.group == directory.group && self.group != ROOT;
        let is_of_a_writer = self.owner != ROOT && directory.mode.contains(Mode::WGRP);
        self.mode.contains(Mode::ROTH) || has_its_group && (self.mode.contains(Mode::RGRP) || is_of_a_writer)
    }
}

fn trusted_users() -> io::Result<[u32; 3]> {
    // In a user namespace, the files of the machine's root show with another id.
    Ok([ROOT, std::fs::metadata("/")?.uid(), rustix::process::geteuid().as_raw()])
}

/// The working directory has no link in its path, so a leading `..` stands for its parent.
fn absolute(path: &Path) -> io::Result<PathBuf> {
    let Ok(mut rest) = path.strip_prefix("..") else { return std::path::absolute(path) };
    let mut start = std::env::current_dir()?;
    start.pop();
    while let Ok(shorter) = rest.strip_prefix("..") {
        start.pop();
        rest = shorter;
    }
    Ok(start.join(rest))
}

/// Returns a descriptor that stands for what has this name, without opening it or following a link.
fn pin(directory: impl AsFd, name: &OsStr, flags: OFlags) -> Result<File, Errno> {
    openat(directory, name, flags | OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty()).map(File::from)
}

fn create_directory(parent: &File, name: &OsStr, mode: u32) -> Result<File, Errno> {
    match mkdirat(parent, name, Mode::from_raw_mode(mode)) {
        Ok(()) | Err(Errno::EXIST) => pin(parent, name, OFlags::DIRECTORY),
        Err(error) => Err(error),
    }
}

/// Returns a path that leads to this very file, whatever has become of its name.
fn descriptor_path(pinned: &File) -> PathBuf {
    format!("/proc/self/fd/{}", pinned.as_raw_fd()).into()
}

/// The first name of an absolute path is `/`, which `openat` looks up in no directory.
fn names_in_reverse(path: &Path) -> Vec<OsString> {
    path.iter().rev().map(OsStr::to_owned).collect()
}

#[cfg(test)]
mod tests;
