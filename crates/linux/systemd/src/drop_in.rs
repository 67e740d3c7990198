//! Writes and removes drop-ins: files that override part of a unit file (systemd.unit(5)).

use crate::UnitError;
use os::Durability::{Durable, Volatile};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The lifetime of a drop-in.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lifetime {
    /// Until the next reboot.
    Boot,
    /// Until it is removed.
    Persistent,
}

/// The name and content of a drop-in file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DropIn {
    /// File name without `.conf`. If several drop-ins set the same key, the last by name wins.
    pub name: String,
    pub text: String,
}

/// The directories in which systemd looks for drop-ins.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Directories {
    boot: PathBuf,
    persistent: PathBuf,
}

impl Directories {
    /// Picks the runtime and persistent directories from systemd's unit path. Returns `None` if either is missing.
    pub(crate) fn from_unit_path(paths: impl Iterator<Item = PathBuf> + Clone) -> Option<Directories> {
        let find = |end: &str| paths.clone().find(|path| path.ends_with(end));
        Some(Directories { boot: find("run/systemd/system")?, persistent: find("etc/systemd/system")? })
    }

    /// Returns the runtime directory, normally `/run`.
    pub(crate) fn runtime(&self) -> &Path {
        // `from_unit_path` matched `run/systemd/system`, two levels further down.
        self.boot.ancestors().nth(2).unwrap_or(&self.boot)
    }

    fn base(&self, lifetime: Lifetime) -> &Path {
        match lifetime {
            Lifetime::Boot => &self.boot,
            Lifetime::Persistent => &self.persistent,
        }
    }

    fn unit_directory(&self, lifetime: Lifetime, unit: &str) -> PathBuf {
        self.base(lifetime).join(format!("{unit}.d"))
    }

    pub(crate) fn write(&self, lifetime: Lifetime, unit: &str, drop_in: &DropIn) -> Result<bool, UnitError> {
        let directory = self.unit_directory(lifetime, unit);
        let path = directory.join(file_name(&drop_in.name));
        if fs::read_to_string(&path).is_ok_and(|text| text == drop_in.text) {
            return Ok(false);
        }
        fs::create_dir_all(&directory).map_err(|error| io_error(&path, &error))?;
        replace_file(&path, &drop_in.text, lifetime).map_err(|error| io_error(&path, &error))?;
        Ok(true)
    }

    pub(crate) fn remove(&self, lifetime: Lifetime, unit: &str, drop_in: &str) -> Result<bool, UnitError> {
        let directory = self.unit_directory(lifetime, unit);
        let path = directory.join(file_name(drop_in));
        match fs::remove_file(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            Err(error) => return Err(io_error(&path, &error)),
            Ok(()) => {}
        }
        // This succeeds only if no other drop-in is left.
        let _ = fs::remove_dir(&directory);
        Ok(true)
    }

    /// Returns the units that have a drop-in with this name.
    pub(crate) fn units_with(&self, lifetime: Lifetime, drop_in: &str) -> Vec<String> {
        let Ok(entries) = fs::read_dir(self.base(lifetime)) else { return Vec::new() };
        let directories = entries.flatten().filter(|entry| entry.path().join(file_name(drop_in)).is_file());
        directories
            .filter_map(|directory| Some(directory.file_name().to_str()?.strip_suffix(".d")?.to_owned()))
            .collect()
    }
}

/// Replaces a drop-in atomically. A persistent one survives a power loss, because it guards its unit at the next boot.
fn replace_file(path: &Path, text: &str, lifetime: Lifetime) -> io::Result<()> {
    // The service and its resource host may write at the same time.
    match lifetime {
        Lifetime::Boot => os::file::replace_shared(path, text.as_bytes(), 0o666, Volatile, |_| Ok(())),
        Lifetime::Persistent => {
            os::file::replace_shared(path, text.as_bytes(), 0o666, Durable, |_| Ok(()))?;
            // The unit's directory may be new too.
            path.parent().map_or(Ok(()), os::file::sync_parent)
        }
    }
}

fn file_name(drop_in: &str) -> String {
    format!("{drop_in}.conf")
}

pub(crate) fn io_error(path: &Path, error: &io::Error) -> UnitError {
    let text = format!("{}: {error}", path.display());
    match error.kind() {
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => UnitError::Denied(text),
        _ => UnitError::DropIn(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drop_in_write_and_remove_are_idempotent() {
        let root = tempfile::TempDir::new().unwrap();
        let paths =
            ["usr/lib/systemd/system", "run/systemd/system", "etc/systemd/system"].map(|path| root.path().join(path));
        let directories = Directories::from_unit_path(paths.into_iter()).unwrap();
        assert_eq!(directories.runtime(), root.path().join("run"));
        let drop_in = DropIn { name: "zz-test".into(), text: "[Service]\nRestart=no\n".into() };
        for lifetime in [Lifetime::Boot, Lifetime::Persistent] {
            assert_eq!(directories.units_with(lifetime, "zz-test"), Vec::<String>::new());
            assert_eq!(directories.write(lifetime, "web.service", &drop_in), Ok(true));
            assert_eq!(directories.write(lifetime, "web.service", &drop_in), Ok(false));
            assert_eq!(directories.units_with(lifetime, "zz-test"), ["web.service"]);
            assert_eq!(directories.remove(lifetime, "web.service", "zz-test"), Ok(true));
            assert_eq!(directories.remove(lifetime, "web.service", "zz-test"), Ok(false));
        }
        assert!(!root.path().join("run/systemd/system/web.service.d").exists());
        assert_eq!(Directories::from_unit_path([PathBuf::from("/usr/lib/systemd/system")].into_iter()), None);
    }
}
