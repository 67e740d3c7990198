//! Parses and formats signal names.

use std::fmt;

/// A signal number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Signal(i32);

impl Signal {
    pub const TERMINATE: Signal = Signal(15);
    pub const KILL: Signal = Signal(9);
    pub const STOP: Signal = Signal(19);

    pub fn number(self) -> i32 {
        self.0
    }

    /// Parses `SIGINT`, `int` or `2`. Returns `None` for anything that is not a standard signal.
    pub fn parse(text: &str) -> Option<Signal> {
        let text = text.trim();
        let is_match = |(number, name): &&(i32, &str)| {
            name.eq_ignore_ascii_case(text) || name[3..].eq_ignore_ascii_case(text) || text.parse() == Ok(*number)
        };
        NAMES.iter().find(is_match).map(|(number, _)| Signal(*number))
    }
}

impl From<i32> for Signal {
    fn from(number: i32) -> Signal {
        Signal(number)
    }
}

impl fmt::Display for Signal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match NAMES.iter().find(|(known, _)| *known == self.0) {
            Some((_, name)) => f.write_str(name),
            None => write!(f, "signal {}", self.0),
        }
    }
}

/// The standard signals of `signal(7)`. The numbers are the same on all supported architectures. Real-time signals are
/// left out, because their numbers depend on the C library of the program that receives them.
const NAMES: &[(i32, &str)] = &[
    (1, "SIGHUP"),
    (2, "SIGINT"),
    (3, "SIGQUIT"),
    (4, "SIGILL"),
    (5, "SIGTRAP"),
    (6, "SIGABRT"),
    (7, "SIGBUS"),
    (8, "SIGFPE"),
    (9, "SIGKILL"),
    (10, "SIGUSR1"),
    (11, "SIGSEGV"),
    (12, "SIGUSR2"),
    (13, "SIGPIPE"),
    (14, "SIGALRM"),
    (15, "SIGTERM"),
    (16, "SIGSTKFLT"),
    (17, "SIGCHLD"),
    (18, "SIGCONT"),
    (19, "SIGSTOP"),
    (20, "SIGTSTP"),
    (21, "SIGTTIN"),
    (22, "SIGTTOU"),
    (23, "SIGURG"),
    (24, "SIGXCPU"),
    (25, "SIGXFSZ"),
    (26, "SIGVTALRM"),
    (27, "SIGPROF"),
    (28, "SIGWINCH"),
    (29, "SIGIO"),
    (30, "SIGPWR"),
    (31, "SIGSYS"),
    // Synonyms come last, so that they are parsed but never printed.
    (6, "SIGIOT"),
    (17, "SIGCLD"),
    (29, "SIGPOLL"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_signal_by_name_or_number() {
        for text in ["SIGINT", "sigint", "INT", "int", " 2 "] {
            assert_eq!(Signal::parse(text), Some(Signal(2)), "{text}");
        }
        for text in ["", "SIG", "SIGFOO", "0", "99", "-2", "32", "SIGRTMIN"] {
            assert_eq!(Signal::parse(text), None, "{text}");
        }
        assert_eq!((Signal::KILL.to_string(), Signal(40).to_string()), ("SIGKILL".into(), "signal 40".into()));
    }
}
