//! Accepts every registration in a server's network namespace. The kernel serves NFS 3 only if it can register with a
//! port mapper (RFC 1833), although clients ask that of the machine.

use std::io::{Read, Result, Write, copy, sink};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::thread;

const PORT: u16 = 111;
const LAST_FRAGMENT: u32 = 1 << 31;
/// What follows the xid: a reply, accepted, with an empty verifier, executed, and the result TRUE.
const SUCCESS: [u32; 6] = [1, 0, 0, 0, 0, 1];

pub(super) fn start() -> Result<()> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, PORT))?;
    thread::spawn(move || {
        for caller in listener.incoming().flatten() {
            thread::spawn(move || while answer(&caller).is_ok() {});
        }
    });
    Ok(())
}

/// Answers one call. Those of the kernel and of `rpc.mountd` have one fragment.
fn answer(mut caller: &TcpStream) -> Result<()> {
    let (mut mark, mut xid) = ([0; 4], [0; 4]);
    caller.read_exact(&mut mark)?;
    caller.read_exact(&mut xid)?;
    let rest = (u32::from_be_bytes(mark) & !LAST_FRAGMENT).saturating_sub(4);
    copy(&mut caller.take(rest.into()), &mut sink())?;
    let start = [LAST_FRAGMENT | (4 + size_of_val(&SUCCESS) as u32), u32::from_be_bytes(xid)];
    caller.write_all(&start.iter().chain(&SUCCESS).flat_map(|field| field.to_be_bytes()).collect::<Vec<u8>>())
}
