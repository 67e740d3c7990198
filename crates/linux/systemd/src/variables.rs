//! Gives environment variables to a service. They can be secrets, so they are in a file that only root reads: every user
//! can read a drop-in, and ask systemd for the `Environment=` of a unit.

use crate::drop_in::io_error;
use crate::{DropIn, Lifetime, Service, UnitError};
use os::Durability::Volatile;
use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;

impl Service {
    /// Sets variables for the next start. `name` is that of their drop-in, and of their directory below `/run`. Returns
    /// whether systemd has to reload.
    pub fn set_variables(&self, name: &str, variables: &[(String, String)]) -> Result<bool, UnitError> {
        let directory = self.systemd().directories.runtime().join(name);
        // systemd takes the path for a pattern. No name of a unit has a plus sign.
        let path = directory.join(self.name().replace('\\', "+"));
        if variables.is_empty() {
            drop(fs::remove_file(&path));
            return self.remove_drop_in(Lifetime::Boot, name);
        }
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&directory);
        let written = created.and_then(|()| os::file::replace(&path, file(variables).as_bytes(), 0o600, Volatile));
        written.map_err(|error| io_error(&path, &error))?;
        let text = format!("[Service]\nEnvironmentFile={}\n", path.to_string_lossy().replace('%', "%%"));
        self.write_drop_in(Lifetime::Boot, &DropIn { name: name.into(), text })
    }
}

/// Within double quotes, only four characters are special (systemd.exec(5), `EnvironmentFile=`).
fn file(variables: &[(String, String)]) -> String {
    let escaped = |c: char| "\"\\`$".contains(c).then_some('\\').into_iter().chain([c]);
    let line = |(name, value): &(String, String)| {
        format!("{name}=\"{}\"\n", String::from_iter(value.chars().flat_map(escaped)))
    };
    variables.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_stay_text() {
        let variables = [("A", "1"), ("B", "\"\\ 50%\nC=`$x")].map(|(name, value)| (name.into(), value.into()));
        assert_eq!(file(&variables), "A=\"1\"\nB=\"\\\"\\\\ 50%\nC=\\`\\$x\"\n");
    }
}
