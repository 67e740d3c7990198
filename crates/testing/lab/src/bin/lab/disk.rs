//! The keeper of a disk: a file with a file system, which it freezes, thaws and fills as it is told.

use rustix::fs::{FallocateFlags, fallocate};
use std::fs::{self, File};
use std::io::{self, BufRead, Write};
use std::path::Path;
use std::process::Command;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

/// The file has holes: only what is written takes room.
const IMAGE_BYTES: u64 = 256 * 1024 * 1024;
/// The longest that a disk hangs, also if the caller forgets to thaw it.
const HANG_MAX: Duration = Duration::from_secs(60);
const SLOW_CYCLE: [(Freeze, Duration); 2] =
    [(Freeze::Freeze, Duration::from_millis(300)), (Freeze::Thaw, Duration::from_millis(50))];

#[derive(Clone, Copy)]
enum Freeze {
    Freeze,
    Thaw,
}

/// Serves one word a line (`well`, `full`, `slow`, `hangs`) until standard input ends; answers each with `done`, or with what is wrong.
pub fn supervise(image: &str, mount_point: &str) -> io::Result<()> {
    let mount_point = Path::new(mount_point);
    reply(create(Path::new(image), mount_point))?;
    let (sender, commands) = channel();
    std::thread::spawn(move || {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            if sender.send(line).is_err() {
                break;
            }
        }
    });
    let mut next = commands.recv().ok();
    while let Some(command) = next {
        next = serve(&command, mount_point, &commands);
    }
    restore(mount_point)?;
    run("umount", &[mount_point.as_os_str()])
}

/// Returns with the next word; without one when there will be none.
fn serve(command: &str, mount_point: &Path, commands: &Receiver<String>) -> Option<String> {
    // A disk that hangs cannot be filled.
    let result = restore(mount_point).and_then(|()| match command {
        "well" => Ok(()),
        "full" => fill(mount_point),
        "slow" | "hangs" => freeze(Freeze::Freeze, mount_point),
        _ => Err(io::Error::other(format!("{command} is no state of a disk"))),
    });
    reply(result).ok()?;
    match command {
        "slow" => loop {
            for (freeze_or_thaw, duration) in SLOW_CYCLE {
                // It may be so already.
                let _ = freeze(freeze_or_thaw, mount_point);
                match commands.recv_timeout(duration) {
                    Err(RecvTimeoutError::Timeout) => {}
                    next => return next.ok(),
                }
            }
        },
        "hangs" => match commands.recv_timeout(HANG_MAX) {
            Err(RecvTimeoutError::Timeout) => {
                let _ = freeze(Freeze::Thaw, mount_point);
                commands.recv().ok()
            }
            next => next.ok(),
        },
        _ => commands.recv().ok(),
    }
}

fn reply(result: io::Result<()>) -> io::Result<()> {
    let mut output = io::stdout().lock();
    match &result {
        Ok(()) => writeln!(output, "done")?,
        Err(error) => writeln!(output, "{}", error.to_string().replace('\n', " "))?,
    }
    output.flush()?;
    result
}

fn create(image: &Path, mount_point: &Path) -> io::Result<()> {
    File::create(image)?.set_len(IMAGE_BYTES)?;
    // No room is kept for root, who is the one to fill it.
    run("mkfs.ext4", &["-q".as_ref(), "-m".as_ref(), "0".as_ref(), image.as_os_str()])?;
    run("mount", &["-o".as_ref(), "loop".as_ref(), image.as_os_str(), mount_point.as_os_str()])
}

fn restore(mount_point: &Path) -> io::Result<()> {
    // It need not be frozen.
    let _ = freeze(Freeze::Thaw, mount_point);
    match fs::remove_file(mount_point.join("filler")) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Takes all the room there is, in smaller and smaller pieces.
fn fill(mount_point: &Path) -> io::Result<()> {
    let filler = File::create(mount_point.join("filler"))?;
    let (mut allocated, mut chunk) = (0, IMAGE_BYTES);
    while chunk >= 4096 {
        match fallocate(&filler, FallocateFlags::empty(), allocated, chunk) {
            Ok(()) => allocated += chunk,
            Err(rustix::io::Errno::NOSPC) => chunk /= 2,
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

fn freeze(freeze: Freeze, mount_point: &Path) -> io::Result<()> {
    let option = if matches!(freeze, Freeze::Freeze) { "--freeze" } else { "--unfreeze" };
    run("fsfreeze", &[option.as_ref(), mount_point.as_os_str()])
}

fn run(program: &str, arguments: &[&std::ffi::OsStr]) -> io::Result<()> {
    let failed = |reason: String| io::Error::other(format!("{program}: {reason}"));
    let output = Command::new(program).args(arguments).output().map_err(|error| failed(error.to_string()))?;
    if output.status.success() {
        Ok(())
    } else {
        Err(failed(String::from_utf8_lossy(&output.stderr).trim().to_owned()))
    }
}
