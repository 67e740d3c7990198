//! `lab http-probe`: like `lab probe`, for an HTTP server whose response body is `<node> <epoch>`.
//!
//! Each request has its own connection, so that the gap is that of the server and not of TCP's retransmissions.

use crate::wait_for_stdin_eof;
use lab::monotonic_ns;
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::thread::{sleep, spawn};
use std::time::Duration;

/// Shorter than the first retransmission.
const TIMEOUT: Duration = Duration::from_millis(150);

pub fn run(file: &str, interval_us: &str, target: &str) -> io::Result<()> {
    let interval = Duration::from_micros(interval_us.parse().map_err(io::Error::other)?);
    let target: SocketAddr = target.parse().map_err(io::Error::other)?;
    let record = Arc::new(File::options().create(true).append(true).open(file)?);
    spawn(move || {
        for sequence in 0..u64::MAX {
            let record = Arc::clone(&record);
            // A failed request is a missing line.
            spawn(move || request(target, sequence, &record));
            sleep(interval);
        }
    });
    wait_for_stdin_eof();
    Ok(())
}

fn request(target: SocketAddr, sequence: u64, mut record: &File) -> io::Result<()> {
    let sent = monotonic_ns();
    let mut stream = TcpStream::connect_timeout(&target, TIMEOUT)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    let (_, body) = response.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
    // A single write, so that the lines of different threads do not mix.
    record.write_all(format!("{} 0 {sequence} {sent} {body}\n", monotonic_ns()).as_bytes())
}
