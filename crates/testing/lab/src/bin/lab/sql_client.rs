//! `lab sql-client`: keeps writing to a PostgreSQL server that trusts it, and reading the latest rows.
//!
//! Each line of its record is `committed|read <ns> <id>`. It speaks the protocol itself, because libpq cannot give up a
//! connection in less than a second, which would hide the time of a failover.

use lab::monotonic_ns;
use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread::sleep;
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_millis(50);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
const INTERVAL: Duration = Duration::from_millis(20);

pub fn run(file: &str, hosts: &[&str]) -> io::Result<()> {
    let record = File::options().create(true).append(true).open(file)?;
    // The record goes away with the lab, even if the test is killed and cannot stop this client.
    for host in hosts.iter().cycle().take_while(|_| std::path::Path::new(file).exists()) {
        // An error is what the faults are meant to cause.
        let _ = use_server(
            (host.parse::<std::net::IpAddr>().map_err(io::Error::other)?, 5432).into(),
            hosts.len() > 1,
            &record,
        );
        sleep(INTERVAL);
    }
    Ok(())
}

fn use_server(address: SocketAddr, needs_primary: bool, mut record: &File) -> io::Result<()> {
    let mut server = BufReader::new(TcpStream::connect_timeout(&address, CONNECT_TIMEOUT)?);
    server.get_ref().set_read_timeout(Some(RESPONSE_TIMEOUT))?;
    exchange(&mut server, "", "\0\x03\0\0user\0postgres\0")?;
    let mut note = |kind: &str, ids: Vec<String>| {
        ids.iter().try_for_each(|id| record.write_all(format!("{kind} {} {id}\n", monotonic_ns()).as_bytes()))
    };
    loop {
        note("read", exchange(&mut server, "Q", "SELECT id FROM ledger ORDER BY id DESC LIMIT 4")?)?;
        if exchange(&mut server, "Q", "SELECT pg_is_in_recovery()")? == ["f"] {
            note(
                "committed",
                exchange(&mut server, "Q", &format!("INSERT INTO ledger VALUES ({}) RETURNING id", monotonic_ns()))?,
            )?;
        } else if needs_primary {
            return Ok(());
        }
        sleep(INTERVAL);
    }
}

/// Sends a message, and returns the only column of the rows once the server is ready again.
fn exchange(server: &mut BufReader<TcpStream>, tag: &str, body: &str) -> io::Result<Vec<String>> {
    server
        .get_mut()
        .write_all(&[tag.as_bytes(), &(body.len() as u32 + 5).to_be_bytes(), body.as_bytes(), &[0]].concat())?;
    let (mut rows, mut header) = (Vec::new(), [0; 5]);
    loop {
        server.read_exact(&mut header)?;
        let [tag, length @ ..] = header;
        let mut body = vec![0; u32::from_be_bytes(length) as usize - 4];
        server.read_exact(&mut body)?;
        match tag {
            b'D' => rows.push(String::from_utf8_lossy(&body[6..]).into_owned()),
            b'E' => return Err(io::Error::other(String::from_utf8_lossy(&body))),
            b'Z' => return Ok(rows),
            _ => {}
        }
    }
}
