//! `lab disk`: owns a loop-mounted file system, and freezes, thaws or fills it on command.

use rustix::fs::{FallocateFlags, fallocate};
use std::fs::{self, File};
use std::io::{self, BufRead, Write};
use std::path::Path;
use std::process::Command;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

/// Size of the image. The file is sparse, so only written data takes up space.
const IMAGE_BYTES: u64 = 256 * 1024 * 1024;
/// Maximum time that a disk hangs, even if the caller forgets to thaw it.
const HANG_MAX: Duration = Duration::from_secs(180);
const SLOW_CYCLE: [(Freeze, Duration); 2] =
    [(Freeze::Freeze, Duration::from_millis(300)), (Freeze::Thaw, Duration::from_millis(50))];

#[derive(Clone, Copy)]
enum Freeze {
    Freeze,
    Thaw,
}

/// Executes one command per line (`well`, `full`, `read-only`, `slow`, `hangs`) until EOF on stdin. Replies to each with `done` or
/// an error message.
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

/// Executes a command and holds that state until the next one arrives. Returns the next command, or `None` at EOF.
fn serve(command: &str, mount_point: &Path, commands: &Receiver<String>) -> Option<String> {
    // Restore the disk first: a frozen file system cannot be filled.
    let result = restore(mount_point).and_then(|()| match command {
        "well" => Ok(()),
        "full" => fill(mount_point),
        // A plain remount fails while files are open. Only a new mount undoes this.
        "read-only" => run("mount", &["-o".as_ref(), "remount,abort".as_ref(), mount_point.as_os_str()]),
        "slow" | "hangs" => freeze(Freeze::Freeze, mount_point),
        _ => Err(io::Error::other(format!("{command} is no state of a disk"))),
    });
    reply(result).ok()?;
    match command {
        "slow" => loop {
            for (freeze_or_thaw, duration) in SLOW_CYCLE {
                // Fails if the file system is already in that state.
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
    // Reserve no blocks for root, since root is the user that fills the disk.
    run("mkfs.ext4", &["-q".as_ref(), "-m".as_ref(), "0".as_ref(), image.as_os_str()])?;
    run("mount", &["-o".as_ref(), "loop".as_ref(), image.as_os_str(), mount_point.as_os_str()])
}

fn restore(mount_point: &Path) -> io::Result<()> {
    // Fails if the file system is not frozen.
    let _ = freeze(Freeze::Thaw, mount_point);
    match fs::remove_file(mount_point.join("filler")) {
        Err(error) if !matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::ReadOnlyFilesystem) => {
            Err(error)
        }
        _ => Ok(()),
    }
}

/// Allocates all free space, in ever smaller chunks.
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
