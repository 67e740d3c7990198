//! `quorate resource-volume`: processes of their own start, end and freeze the server of a volume, because the disk below it may not answer.

use crate::place::Place;
use crate::{freeze, server};
use std::ffi::OsString;
use std::io::{ErrorKind, Result, Write};
use std::process::ExitCode;

/// What the process prints when it has done what others wait for.
pub const READY: &str = "ready";

/// What the process can be asked.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Order {
    /// Serves what is mounted in the place, until the process ends. `members`: the names of the nodes that may go on with what they had.
    Serve { place: String, name: String, members: Vec<String> },
    /// Ends the server, also that of a process that was killed.
    End { place: String },
    /// Has everything on the disk, and whoever writes wait for so long.
    Freeze { place: String, seconds: u32 },
    /// Lets them go on, also after a process that was killed.
    Thaw { place: String },
}

impl Order {
    pub fn to_words(&self) -> Vec<String> {
        match self {
            Order::Serve { place, name, members } => {
                ["serve", place, name].into_iter().map(str::to_owned).chain(members.iter().cloned()).collect()
            }
            Order::End { place } => vec!["end".to_owned(), place.clone()],
            Order::Freeze { place, seconds } => vec!["freeze".to_owned(), place.clone(), seconds.to_string()],
            Order::Thaw { place } => vec!["thaw".to_owned(), place.clone()],
        }
    }

    fn of_words(words: &[String]) -> Option<Order> {
        match words {
            [word, place, name, members @ ..] if word == "serve" => {
                Some(Order::Serve { place: place.clone(), name: name.clone(), members: members.to_vec() })
            }
            [word, place] if word == "end" => Some(Order::End { place: place.clone() }),
            [word, place, seconds] if word == "freeze" => {
                Some(Order::Freeze { place: place.clone(), seconds: seconds.parse().ok()? })
            }
            [word, place] if word == "thaw" => Some(Order::Thaw { place: place.clone() }),
            _ => None,
        }
    }
}

/// The subcommand; `arguments` come behind its name.
pub fn run(arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let words: Vec<String> = arguments.map(|word| word.to_string_lossy().into_owned()).collect();
    let done = match Order::of_words(&words) {
        Some(order) => perform(order),
        None => Err(ErrorKind::InvalidInput.into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // For the process that started this one; it may be gone.
            let _ = writeln!(std::io::stderr(), "{error}");
            ExitCode::FAILURE
        }
    }
}

fn perform(order: Order) -> Result<()> {
    let ready = || {
        let mut output = std::io::stdout().lock();
        let _ = writeln!(output, "{READY}").and_then(|()| output.flush());
    };
    match order {
        Order::Serve { place, name, members } => server::serve(&Place::new(place), &name, members, ready),
        Order::End { place } => server::end(&Place::new(place)),
        Order::Freeze { place, seconds } => freeze::freeze(&Place::new(place), seconds, ready),
        Order::Thaw { place } => freeze::thaw(&Place::new(place)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_is_read_as_it_was_written() {
        let place = "/var/lib/a b".to_owned();
        for order in [
            Order::Serve { place: place.clone(), name: "v".into(), members: vec!["a".into(), "b".into()] },
            Order::Serve { place: place.clone(), name: "v".into(), members: Vec::new() },
            Order::End { place: place.clone() },
            Order::Freeze { place: place.clone(), seconds: 60 },
            Order::Thaw { place },
        ] {
            assert_eq!(Order::of_words(&order.to_words()), Some(order));
        }
        assert_eq!(Order::of_words(&["serve".into()]), None);
    }
}
