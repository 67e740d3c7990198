//! The properties of a replica that are fixed while it runs, and the switch to its user.

use crate::error::{Error, Result, WithPath};
use crate::mounts::check_mounted;
use nix::unistd::{User, geteuid, getgrouplist};
use os::PinnedPath;
use replication::request::Context;
use rustix::thread::{Gid, Uid, set_thread_groups, set_thread_res_gid, set_thread_res_uid};
use std::ffi::CString;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, chown};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub struct Config {
    pub node: replication::Node,
    pub data_directory: PathBuf,
    pub bin_directory: Option<PathBuf>,
    pub config_file: Option<PathBuf>,
    pub port: u16,
    pub user: String,
    pub replication_password: String,
    pub superuser_password: String,
    pub response_timeout: Duration,
    /// Also listen on the socket that `psql` uses by default.
    pub has_default_socket: bool,
}

impl Config {
    /// Returns the directory for what belongs to this node alone, and so must not be in a base backup.
    pub(crate) fn local_directory(&self) -> PathBuf {
        let mut path = self.data_directory.components().as_path().as_os_str().to_owned();
        path.push(".quorate");
        path.into()
    }

    /// Keeps other replicas out of the directories for as long as the result lives.
    pub(crate) fn lock(&self) -> Result<File> {
        let path = self.local_directory().join("lock");
        let file = File::create(&path).with_path(&path)?;
        match file.try_lock() {
            Err(TryLockError::WouldBlock) => Err(Error::Shared),
            result => result.map(|()| file).map_err(io::Error::from).with_path(&path),
        }
    }

    /// Creates the directories, and gives the calling thread the rights of the server's user. Root must not follow the
    /// links in that user's files, but the other threads need root's rights to reach the service.
    pub fn enter_user(&self, context: &Context) -> Result<()> {
        check_mounted(&self.data_directory, context)?;
        let user = User::from_name(&self.user).ok().flatten().ok_or_else(|| Error::NoUser(self.user.clone()))?;
        for path in [&self.data_directory, &self.local_directory()] {
            create_for(&user, path).with_path(path)?;
        }
        if geteuid() == user.uid {
            return Ok(());
        }
        switch_thread_to(&user).map_err(|source| Error::SwitchUser { user: self.user.clone(), source })
    }
}

fn create_for(user: &User, path: &Path) -> io::Result<()> {
    // What exists is left to the user, who may also have linked it elsewhere.
    let is_prepared = |found: &fs::Metadata| found.is_dir() && found.uid() != user.uid.as_raw();
    if fs::symlink_metadata(path).is_ok_and(|found| !is_prepared(&found)) {
        return Ok(());
    }
    let pinned = PinnedPath::create_parents(path)?;
    let path = &pinned.in_directory();
    // This succeeds only for an empty directory, such as one that root has prepared.
    let _ = fs::remove_dir(path);
    match DirBuilder::new().mode(0o700).create(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
        created => {
            let directory = created.and_then(|()| pinned.create_directory(0o700))?;
            // Whoever can change its parent may have put another directory there.
            match fs::read_dir(directory.path())?.next() {
                None => chown(directory.path(), Some(user.uid.as_raw()), Some(user.gid.as_raw())),
                Some(_) => Err(ErrorKind::DirectoryNotEmpty.into()),
            }
        }
    }
}

fn switch_thread_to(user: &User) -> io::Result<()> {
    let groups = getgrouplist(&CString::new(user.name.as_str())?, user.gid)?;
    let (uid, gid) = (Uid::from_raw(user.uid.as_raw()), Gid::from_raw(user.gid.as_raw()));
    set_thread_groups(&Vec::from_iter(groups.iter().map(|group| Gid::from_raw(group.as_raw()))))?;
    set_thread_res_gid(gid, gid, gid)?;
    Ok(set_thread_res_uid(uid, uid, uid)?)
}
