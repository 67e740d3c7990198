//! A daemon that runs a service on request, as docker and libvirt do, and the Generic Script that controls it.
//!
//! The cluster can neither freeze nor kill that service. Only the script can stop it.

use crate::observe::ledger;
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

/// Each node has its own `/run`.
const SOCKET: &str = "/run/chaos-engine.sock";
/// Time that `terminate` needs for a running service. It is within the default TerminateTimeout of 10 s.
const TERMINATE_TIME: Duration = Duration::from_secs(8);

/// Executes the requests `start NODE EPOCH`, `stop` and `status`. Each response says whether the service runs.
pub fn serve(ledger: &Path) -> io::Result<()> {
    let mut service: Option<Child> = None;
    for client in UnixListener::bind(SOCKET)?.incoming() {
        let mut client = client?;
        let mut request = String::new();
        BufReader::new(&client).read_line(&mut request)?;
        if let Some(child) = &mut service
            && child.try_wait()?.is_some()
        {
            service = None;
        }
        match (&request.split_whitespace().collect::<Vec<_>>()[..], &mut service) {
            (["start", node, epoch], None) => {
                let mut command = Command::new(std::env::current_exe()?);
                command.env(ledger::NODE, node).env(ledger::EPOCH, epoch);
                service = Some(command.arg("application").arg(ledger).spawn()?);
            }
            (["stop"], Some(child)) => {
                child.kill()?;
                child.wait()?;
                service = None;
            }
            _ => {}
        }
        // The script may have been killed meanwhile.
        let _ = write!(client, "{}", service.is_some());
    }
    Ok(())
}

/// Executes one call of the script. `terminate` has a ledger too, which shows when it began and whether it finished.
pub fn script(terminate_ledger: &Path, call: &str) -> io::Result<()> {
    match call {
        "online" => request(&format!("start {} {}", ledger::variable(ledger::NODE)?, ledger::variable(ledger::EPOCH)?))
            .map(drop),
        "looks-alive" | "is-alive" if !request("status")? => Err(io::Error::other("the service does not run")),
        "offline" => request("stop").map(drop),
        "terminate" if request("status")? => {
            let started_at = Instant::now();
            ledger::write_until(terminate_ledger, || started_at.elapsed() >= TERMINATE_TIME)?;
            request("stop").map(drop)
        }
        _ => Ok(()),
    }
}

fn request(line: &str) -> io::Result<bool> {
    let mut engine = UnixStream::connect(SOCKET)?;
    engine.write_all(format!("{line}\n").as_bytes())?;
    io::read_to_string(engine)?.parse().map_err(io::Error::other)
}
