//! A program's output pipes, while its subreaper holds them. Most health checks and many applications write nothing, so
//! the host gets the pipes only when there is, or may still be, something to read.

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::pipe::{PipeFlags, pipe_with};
use std::io;
use std::os::fd::OwnedFd;

pub(crate) struct OutputPipes {
    reading: [OwnedFd; 2],
    /// Kept open, because otherwise the program's exit would wake the subreaper once for each pipe.
    writing: [OwnedFd; 2],
}

impl OutputPipes {
    pub(crate) fn new() -> io::Result<OutputPipes> {
        let ((stdout, to_stdout), (stderr, to_stderr)) =
            (pipe_with(PipeFlags::CLOEXEC)?, pipe_with(PipeFlags::CLOEXEC)?);
        Ok(OutputPipes { reading: [stdout, stderr], writing: [to_stdout, to_stderr] })
    }

    /// Returns the read ends. One becomes readable when the program writes.
    pub(crate) fn reading_ends(&self) -> &[OwnedFd; 2] {
        &self.reading
    }

    pub(crate) fn writing_ends(&self) -> &[OwnedFd; 2] {
        &self.writing
    }

    /// Returns the read ends, or `None` if both are empty and have no writers left.
    pub(crate) fn into_reading_ends(self) -> Option<[OwnedFd; 2]> {
        drop(self.writing);
        let mut pipes = self.reading.each_ref().map(|pipe| PollFd::new(pipe, PollFlags::IN));
        let is_eof = poll(&mut pipes, Some(&Timespec::default())).is_ok()
            && pipes.iter().all(|pipe| pipe.revents() == PollFlags::HUP);
        (!is_eof).then_some(self.reading)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pipes_are_handed_off_unless_empty_and_closed() {
        assert!(OutputPipes::new().unwrap().into_reading_ends().is_none());
        for stream in 0..2 {
            let written = OutputPipes::new().unwrap();
            rustix::io::write(&written.writing_ends()[stream], b"x").unwrap();
            assert!(written.into_reading_ends().is_some());
            let held = OutputPipes::new().unwrap();
            let _daemon_end = held.writing_ends()[stream].try_clone().unwrap();
            assert!(held.into_reading_ends().is_some());
        }
    }
}
