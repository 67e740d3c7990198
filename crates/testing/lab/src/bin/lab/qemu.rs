//! `lab qemu`: a fake QEMU whose guest increments a counter and can be live-migrated to another fake QEMU. Implements
//! the subset of QMP that Quorate uses.
//!
//! The guest appends a line with its count, pid and time to the file given by `-serial file:PATH`. Marker files next to
//! that file inject faults: `refuse` rejects incoming migrations, and `slow` stalls the memory copy. While stalled, the
//! source sends nothing, so it does not notice a lost connection. Every process that has received the memory appends
//! its pid to `receivers`. With `incompatible`, the target fails in the last step.

use serde_json::{Value as Json, json};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{process, thread};

const MEMORY_BYTES: usize = 1_000_000;
const TICK: Duration = Duration::from_millis(2);

struct Machine {
    serial: PathBuf,
    image: String,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Run state, as reported by `query-status`.
    status: &'static str,
    /// Migration state, as reported by `query-migrate`; `None` before the first migration.
    migration: Option<&'static str>,
    count: u64,
    outgoing: Option<Outgoing>,
}

/// An outgoing migration in progress.
#[derive(Default)]
struct Outgoing {
    connection: Option<UnixStream>,
    may_continue: bool,
    is_cancelled: bool,
}

pub fn run(options: &[&str]) -> io::Result<()> {
    // Returns the values of `option` that start with `prefix`, without the prefix and up to the first comma.
    let values = |option: &str, prefix: &str| -> Vec<&str> {
        let given = options.windows(2).filter(|pair| pair[0] == option);
        given.filter_map(|pair| pair[1].strip_prefix(prefix)?.split(',').next()).collect()
    };
    let missing = |option: &str| io::Error::other(format!("{option} is missing"));
    let serial = PathBuf::from(values("-serial", "file:").last().ok_or_else(|| missing("-serial file:PATH"))?);
    let image = values("-drive", "file=").first().ok_or_else(|| missing("-drive file=PATH"))?.to_string();
    let is_incoming = options.contains(&"-incoming");
    if is_incoming && serial.with_file_name("refuse").exists() {
        return Err(io::Error::other("it has no place here"));
    }
    let state = State { status: if is_incoming { "inmigrate" } else { "running" }, ..State::default() };
    let machine = Arc::new(Machine { serial, image, state: Mutex::new(state) });
    // Like QEMU, it answers on no socket before all of them exist.
    let listeners: io::Result<Vec<UnixListener>> = values("-qmp", "unix:").into_iter().map(bind).collect();
    for listener in listeners? {
        machine.serve(listener, |machine, connection| drop(machine.serve_qmp(connection)));
    }
    machine.run_guest()
}

fn bind(path: &str) -> io::Result<UnixListener> {
    let _ = std::fs::remove_file(path);
    UnixListener::bind(path)
}

fn append(path: &Path) -> io::Result<File> {
    File::options().create(true).append(true).open(path)
}

impl Machine {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn run_guest(&self) -> io::Result<()> {
        let mut serial = append(&self.serial)?;
        loop {
            let mut state = self.state();
            if state.status == "running" {
                state.count += 1;
                let line = format!("{} {} {:.4}\n", state.count, process::id(), lab::monotonic_ns() as f64 / 1e9);
                serial.write_all(line.as_bytes())?;
            }
            drop(state);
            thread::sleep(TICK);
        }
    }

    /// Serves each connection on its own thread.
    fn serve(self: &Arc<Self>, listener: UnixListener, serve: fn(&Arc<Machine>, &UnixStream)) {
        let machine = Arc::clone(self);
        thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let machine = Arc::clone(&machine);
                thread::spawn(move || serve(&machine, &connection));
            }
        });
    }

    fn serve_qmp(self: &Arc<Self>, mut connection: &UnixStream) -> io::Result<()> {
        connection.write_all(b"{\"QMP\": {}}\n")?;
        for line in BufReader::new(connection).lines() {
            let request: Json = serde_json::from_str(&line?)?;
            let command = request["execute"].as_str().unwrap_or_default();
            let uri = request["arguments"]["uri"].as_str().unwrap_or_default();
            let reply = match self.execute(command, uri.trim_start_matches("unix:")) {
                Ok(result) => json!({"return": result}),
                Err(error) => json!({"error": {"desc": error.to_string()}}),
            };
            let sent = connection.write_all(format!("{reply}\n").as_bytes());
            if matches!(command, "system_powerdown" | "quit") {
                process::exit(0);
            }
            sent?;
        }
        Ok(())
    }

    fn execute(self: &Arc<Self>, command: &str, socket: &str) -> io::Result<Json> {
        let state = &mut *self.state();
        match (command, &mut state.outgoing) {
            ("query-status", _) => return Ok(json!({"status": state.status})),
            ("query-migrate", _) => return Ok(state.migration.map_or(json!({}), |status| json!({"status": status}))),
            ("query-version", _) => return Ok(json!({"qemu": {"major": 7, "minor": 2, "micro": 0}})),
            ("query-kvm", _) => return Ok(json!({"enabled": false, "present": true})),
            ("query-block", _) => return Ok(json!([{"inserted": {"ro": false, "file": self.image}}])),
            ("migrate", Some(_)) => return Err(io::Error::other("another migration is under way")),
            ("migrate", None) => {
                (state.migration, state.outgoing) = (Some("active"), Some(Outgoing::default()));
                let (machine, socket) = (Arc::clone(self), socket.to_owned());
                thread::spawn(move || machine.migrate(&socket));
            }
            ("migrate-incoming", _) => self.serve(bind(socket)?, |machine, connection| {
                if machine.receive(connection).is_err() {
                    process::exit(1);
                }
            }),
            ("migrate-continue", Some(outgoing)) => outgoing.may_continue = true,
            ("migrate_cancel", Some(outgoing)) => {
                outgoing.is_cancelled = true;
                // Wakes the thread that waits for the target.
                drop(outgoing.connection.as_ref().map(|connection| connection.shutdown(Shutdown::Both)));
            }
            ("cont", _) => state.status = "running",
            _ => {}
        }
        Ok(json!({}))
    }

    fn migrate(&self, socket: &str) {
        let (status, migration) =
            if self.send(socket).is_ok() { ("postmigrate", "completed") } else { ("running", "failed") };
        let mut state = self.state();
        (state.status, state.migration, state.outgoing) = (status, Some(migration), None);
    }

    fn send(&self, socket: &str) -> io::Result<()> {
        let mut connection = UnixStream::connect(socket)?;
        let copy = connection.try_clone()?;
        self.state().outgoing.as_mut().expect("a migration is under way").connection = Some(copy);
        connection.write_all(&vec![0; MEMORY_BYTES])?;
        let mut state = self.wait_until(|_| !self.serial.with_file_name("slow").exists())?;
        (state.status, state.migration) = ("finish-migrate", Some("pre-switchover"));
        drop(state);
        let mut state = self.wait_until(|outgoing| outgoing.may_continue)?;
        state.migration = Some("device");
        let count = format!("{}\n", state.count);
        drop(state);
        connection.write_all(count.as_bytes())?;
        let mut reply = String::new();
        BufReader::new(connection).read_line(&mut reply)?;
        if reply == "complete\n" { Ok(()) } else { Err(io::ErrorKind::ConnectionAborted.into()) }
    }

    /// Blocks until `condition` holds. Fails if the migration is cancelled first.
    fn wait_until(&self, condition: impl Fn(&Outgoing) -> bool) -> io::Result<MutexGuard<'_, State>> {
        loop {
            let state = self.state();
            let outgoing = state.outgoing.as_ref().filter(|outgoing| !outgoing.is_cancelled);
            if condition(outgoing.ok_or(io::ErrorKind::Interrupted)?) {
                return Ok(state);
            }
            drop(state);
            thread::sleep(TICK);
        }
    }

    fn receive(&self, mut connection: &UnixStream) -> io::Result<()> {
        let mut source = BufReader::new(connection);
        source.read_exact(&mut vec![0; MEMORY_BYTES])?;
        append(&self.serial.with_file_name("receivers"))?.write_all(format!("{}\n", process::id()).as_bytes())?;
        let mut count = String::new();
        source.read_line(&mut count)?;
        if self.serial.with_file_name("incompatible").exists() {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let mut state = self.state();
        (state.count, state.status) = (count.trim().parse().map_err(io::Error::other)?, "paused");
        // The guest is complete here, so it survives even if the source is already gone.
        let _ = connection.write_all(b"complete\n");
        Ok(())
    }
}
