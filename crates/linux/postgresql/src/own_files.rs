//! The certificate and the key of this node, where they are in the data directory. A rewind or a base backup would put
//! those of the primary in their place.

use crate::Config;
use crate::data_directory::{file_names_if_present, remove, sync_parent};
use crate::error::{Result, WithPath};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use os::Durability::Durable;
use std::ffi::OsStr;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

pub(crate) const SETTINGS: [&str; 2] = ["ssl_cert_file", "ssl_key_file"];
/// PostgreSQL's defaults for them.
pub(crate) const DEFAULTS: [&str; 2] = ["server.crt", "server.key"];

fn directory(config: &Config) -> PathBuf {
    config.local_directory().join("own-files")
}

/// Copies those of the files that are in the data directory to a place beside it.
pub(crate) fn keep(config: &Config, files: &[String]) -> Result<()> {
    for path in files.iter().map(|file| config.data_directory.join(file)) {
        if let Ok(relative) = path.strip_prefix(&config.data_directory) {
            let name = BASE64_URL_SAFE_NO_PAD.encode(relative.as_os_str().as_bytes());
            copy(&path, &directory(config).join(name)).with_path(&path)?;
        }
    }
    sync_parent(&directory(config))
}

/// Puts back what was kept. It can be repeated after a crash.
pub(crate) fn restore(config: &Config) -> Result<()> {
    for name in file_names_if_present(&directory(config))? {
        let kept = directory(config).join(&name);
        if let Ok(relative) = BASE64_URL_SAFE_NO_PAD.decode(name) {
            let path = config.data_directory.join(OsStr::from_bytes(&relative));
            copy(&kept, &path).with_path(&path)?;
        }
    }
    remove(&directory(config))
}

/// A link stays a link, so that whatever renews its target still reaches the server.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let found = match fs::symlink_metadata(from) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Ok(found) if found.is_dir() => return Ok(()),
        found => found?,
    };
    to.parent().map_or(Ok(()), fs::create_dir_all)?;
    if !found.is_symlink() {
        return os::file::replace(to, &fs::read(from)?, 0o600, Durable);
    }
    drop(fs::remove_file(to));
    symlink(fs::read_link(from)?, to).and_then(|()| os::file::sync_parent(to))
}
