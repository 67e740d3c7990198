//! Works around Debian installing programs in other places than its agents expect.

use resource_schema::ocf::AgentName;
use std::path::{Path, PathBuf};

const PROGRAMS: &str = "/usr/lib/postgresql";
/// The default path of `pg_ctl` in the `pgsql` agent.
const PG_CTL: &str = "/usr/bin/pg_ctl";
const PG_DATA: &str = "/var/lib/pgsql/data";

/// Returns the file that determines which programs the agent needs, if it cannot find them by itself. Debian installs
/// each PostgreSQL version in its own directory, and a database records its version in `PG_VERSION`.
pub fn version_file(agent: &AgentName, parameters: &[(String, String)]) -> Option<PathBuf> {
    let find = |name: &str| parameters.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str());
    let is_needed = agent.provider == "heartbeat" && agent.name == "pgsql" && find("pgctl").is_none();
    (is_needed && !Path::new(PG_CTL).exists()).then(|| Path::new(find("pgdata").unwrap_or(PG_DATA)).join("PG_VERSION"))
}

/// Returns the parameter that points the agent to the programs of this version.
pub(super) fn parameter_for(version: &str) -> Option<(String, String)> {
    pg_ctl(version, Path::new(PROGRAMS)).map(|path| ("pgctl".to_owned(), path))
}

fn pg_ctl(version: &str, programs: &Path) -> Option<String> {
    // The database's user has written the version.
    let is_version =
        version.trim().bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') && !version.contains("..");
    let path = programs.join(is_version.then_some(version.trim())?).join("bin/pg_ctl");
    path.exists().then(|| path.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pg_ctl_is_found_by_database_version() {
        let directory = tempfile::tempdir().expect("a folder");
        let programs = directory.path();
        std::fs::create_dir_all(programs.join("15/bin")).expect("a folder");
        assert_eq!(pg_ctl("15\n", programs), None);
        std::fs::write(programs.join("15/bin/pg_ctl"), "").expect("a file");
        assert!(pg_ctl("15\n", programs).is_some_and(|path| path.ends_with("/15/bin/pg_ctl")));
    }
}
