//! Plans PostgreSQL as a Generic Application. All of its processes then stop with the lease, so another node can take
//! over without the wait that an OCF agent would require.
//!
//! Each node picks the server binaries by the version of the data directory, since both Debian and PostgreSQL's Red Hat
//! packages install several versions side by side.

use super::{Database, RoleSpec, assignment, invalid};
use model::Refusal;
use model::property::input::Assignment;
use model::shell_word;

const FIND_BINARIES: &str =
    "v=$(cat PG_VERSION) && PATH=/usr/lib/postgresql/$v/bin:/usr/pgsql-$v/bin:/usr/lib/postgresql$v/bin:$PATH";
/// On Debian, the configuration is not in the data directory.
const FIND_CONFIG: &str = "c=postgresql.conf && { [ -e $c ] || c=/etc/postgresql/$v/main/postgresql.conf; }";
/// PostgreSQL refuses to start if any process of its user has the pid in postmaster.pid, although another machine may
/// have written that file. Unless the process is a server in this directory, the pid is replaced with the new server's
/// own, which PostgreSQL treats as stale. The rest of the file stays, so that it still finds surviving backends. A loss
/// of power can also leave the file empty.
const DISOWN_LOCK_FILE: &str = concat!(
    r#"f=postmaster.pid && if [ -s $f ]; then p=/proc/$(sed -n "1s/^-*//p" $f); "#,
    r#"grep -qsxE "postgres|postmaster" "$p/comm" && { [ "$p/cwd" -ef . ] || [ ! -e "$p/cwd" ]; } || "#,
    r#"sed -i "1s/.*/$$/" $f; else rm -f $f; fi"#,
);
/// Health check. postmaster.pid holds the server's pid on line 1, its port on line 4 and its socket directory on
/// line 5. The check first verifies that the server belongs to this resource, because another resource may be using the
/// data directory, and its server would respond.
const HEALTH_CHECK: &str = concat!(
    r#"grep -qzxF "QUORATE_RESOURCE_ID=$QUORATE_RESOURCE_ID" "/proc/$(sed -n 1p postmaster.pid)/environ" && "#,
    r#"pg_isready --quiet --host="$(sed -n 5p postmaster.pid)" --port="$(sed -n 4p postmaster.pid)""#,
);

pub(super) fn properties(spec: &RoleSpec, database: &Database) -> Result<Vec<Assignment>, Refusal> {
    let data = database.data.as_ref().or(spec.disk.as_ref().map(|disk| &disk.mount));
    let data = data.ok_or_else(|| invalid("A database needs a data directory, a disk or replicas"))?;
    let settings = database.config.as_ref().map_or(FIND_CONFIG.to_owned(), |file| format!("c={}", shell_word(file)));
    let addresses: Vec<String> = spec.addresses.iter().map(|own| own.address.to_string()).collect();
    let listen = match addresses.is_empty() {
        true => String::new(),
        false => format!(" -c listen_addresses=localhost,{}", addresses.join(",")),
    };
    let start = format!(
        "{FIND_BINARIES} && {settings} && {DISOWN_LOCK_FILE} && \
         exec postgres -D \"$PWD\" -c data_directory=\"$PWD\" -c config_file=\"$c\"{listen}"
    );
    Ok(vec![
        assignment("CommandLine", &start),
        assignment("CurrentDirectory", data),
        assignment("DataDirectory", data),
        assignment("Shell", "/bin/sh"),
        assignment("User", "postgres"),
        assignment("HealthCheck", &format!("{FIND_BINARIES} && {HEALTH_CHECK}")),
        // SIGTERM would wait for the last client to disconnect.
        assignment("StopSignal", "SIGINT"),
        assignment("TerminateDelay", "60000"),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::path::Path;
    use std::process::Command;

    /// Returns whether the lock file still names a process of this name that works in `directory`.
    fn keeps_lock(name: &str, directory: &str) -> bool {
        let data = tempfile::tempdir().unwrap();
        let (program, lock) = (data.path().join(name), data.path().join("postmaster.pid"));
        std::os::unix::fs::symlink("/bin/sleep", &program).unwrap();
        let mut other = Command::new(program).arg("1000").current_dir(data.path().join(directory)).spawn().unwrap();
        fs::write(&lock, format!("{}\nrest\n", other.id())).unwrap();
        let own = run(data.path());
        other.kill().and_then(|()| other.wait()).unwrap();
        let pid: u32 = fs::read_to_string(lock).unwrap().strip_suffix("\nrest\n").unwrap().parse().unwrap();
        assert!([own, other.id()].contains(&pid));
        pid == other.id()
    }

    fn run(data: &Path) -> u32 {
        let mut shell = Command::new("sh").args(["-c", DISOWN_LOCK_FILE]).current_dir(data).spawn().unwrap();
        assert!(shell.wait().unwrap().success());
        shell.id()
    }

    #[test]
    fn only_a_server_in_the_data_directory_keeps_its_lock() {
        assert!(keeps_lock("postgres", "."));
        assert!(!keeps_lock("postgres", "/"));
        assert!(!keeps_lock("backup", "."));
    }

    #[test]
    fn empty_lock_file_is_removed() {
        let data = tempfile::tempdir().unwrap();
        fs::write(data.path().join("postmaster.pid"), "").unwrap();
        run(data.path());
        assert!(!data.path().join("postmaster.pid").exists());
    }
}
