//! The keeper of a disk: a file with a file system, which it freezes, thaws and fills as it is told.

use rustix::fs::{FallocateFlags, fallocate};
use std::fs::{self, File};
use std::io::{self, BufRead, Write};
use std::path::Path;
use std::process::Command;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

/// The file has holes: only what is written takes room.
const BYTES: u64 = 256 * 1024 * 1024;
/// The longest that a disk hangs, also if the caller forgets to thaw it.
const HANGS_MAX: Duration = Duration::from_secs(60);
const SLOW: [(Freeze, Duration); 2] =
    [(Freeze::Freeze, Duration::from_millis(300)), (Freeze::Thaw, Duration::from_millis(50))];

#[derive(Clone, Copy)]
enum Freeze {
    Freeze,
    Thaw,
}

/// Serves one word a line (`well`, `full`, `slow`, `hangs`) until standard input ends; answers each with `done`, or with what is wrong.
pub fn keep(image: &str, place: &str) -> io::Result<()> {
    let place = Path::new(place);
    answer(make(Path::new(image), place))?;
    let (words, told) = channel();
    std::thread::spawn(move || {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            if words.send(line).is_err() {
                break;
            }
        }
    });
    let mut next = told.recv().ok();
    while let Some(word) = next {
        next = serve(&word, place, &told);
    }
    make_well(place)?;
    run("umount", &[place.as_os_str()])
}

/// Returns with the next word; without one when there will be none.
fn serve(word: &str, place: &Path, told: &Receiver<String>) -> Option<String> {
    // A disk that hangs cannot be filled.
    let done = make_well(place).and_then(|()| match word {
        "well" => Ok(()),
        "full" => fill(place),
        "slow" | "hangs" => freeze(Freeze::Freeze, place),
        _ => Err(io::Error::other(format!("{word} is no state of a disk"))),
    });
    answer(done).ok()?;
    match word {
        "slow" => loop {
            for (freeze_or_thaw, lasts) in SLOW {
                // It may be so already.
                let _ = freeze(freeze_or_thaw, place);
                match told.recv_timeout(lasts) {
                    Err(RecvTimeoutError::Timeout) => {}
                    next => return next.ok(),
                }
            }
        },
        "hangs" => match told.recv_timeout(HANGS_MAX) {
            Err(RecvTimeoutError::Timeout) => {
                let _ = freeze(Freeze::Thaw, place);
                told.recv().ok()
            }
            next => next.ok(),
        },
        _ => told.recv().ok(),
    }
}

fn answer(done: io::Result<()>) -> io::Result<()> {
    let mut output = io::stdout().lock();
    match &done {
        Ok(()) => writeln!(output, "done")?,
        Err(error) => writeln!(output, "{}", error.to_string().replace('\n', " "))?,
    }
    output.flush()?;
    done
}

fn make(image: &Path, place: &Path) -> io::Result<()> {
    File::create(image)?.set_len(BYTES)?;
    // No room is kept for root, who is the one to fill it.
    run("mkfs.ext4", &["-q".as_ref(), "-m".as_ref(), "0".as_ref(), image.as_os_str()])?;
    run("mount", &["-o".as_ref(), "loop".as_ref(), image.as_os_str(), place.as_os_str()])
}

fn make_well(place: &Path) -> io::Result<()> {
    // It need not be frozen.
    let _ = freeze(Freeze::Thaw, place);
    match fs::remove_file(place.join("filler")) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Takes all the room there is, in smaller and smaller pieces.
fn fill(place: &Path) -> io::Result<()> {
    let filler = File::create(place.join("filler"))?;
    let (mut taken, mut piece) = (0, BYTES);
    while piece >= 4096 {
        match fallocate(&filler, FallocateFlags::empty(), taken, piece) {
            Ok(()) => taken += piece,
            Err(rustix::io::Errno::NOSPC) => piece /= 2,
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

fn freeze(freeze: Freeze, place: &Path) -> io::Result<()> {
    let option = if matches!(freeze, Freeze::Freeze) { "--freeze" } else { "--unfreeze" };
    run("fsfreeze", &[option.as_ref(), place.as_os_str()])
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
