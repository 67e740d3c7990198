//! The standard output and the standard error of a program, while its [subreaper](crate::subreaper) has them. Most health checks write nothing, and many
//! applications: the host gets the pipes only when there is something to read, or may be.

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::pipe::{PipeFlags, pipe_with};
use std::io;
use std::os::fd::OwnedFd;

pub(crate) struct OutputPipes {
    reading: [OwnedFd; 2],
    /// Kept open, or the end of the program would wake its subreaper once for each pipe.
    writing: [OwnedFd; 2],
}

impl OutputPipes {
    pub(crate) fn new() -> io::Result<OutputPipes> {
        let ((stdout, to_stdout), (stderr, to_stderr)) =
            (pipe_with(PipeFlags::CLOEXEC)?, pipe_with(PipeFlags::CLOEXEC)?);
        Ok(OutputPipes { reading: [stdout, stderr], writing: [to_stdout, to_stderr] })
    }

    /// One of them is readable once the program has written.
    pub(crate) fn reading_ends(&self) -> &[OwnedFd; 2] {
        &self.reading
    }

    pub(crate) fn writing_ends(&self) -> &[OwnedFd; 2] {
        &self.writing
    }

    /// The reading ends, unless both are empty and no process can write to them any more.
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
