//! Tells the progress of a starting program from its chatter, such as a line for each health check that it fails.

use crate::context::Context;
use crate::context::process::LineReceiver;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;

/// Beyond this many different lines, a new one says nothing.
const SHAPES_MAX: usize = 10_000;
const SHAPE_CHARS_MAX: usize = 100;
/// In a line with such a word, a share counts attempts or what is in use, and not work that is done.
const NO_WORK: [&str; 13] =
    ["attempt", "cpu", "error", "fail", "heap", "refused", "retr", "timeout", "tries", "try", "usage", "used", "wait"];

/// What the output of a program counts for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Phase {
    /// Each line is a sign of life, as while an image is pulled.
    Preparing,
    Starting,
    Running,
}

#[derive(PartialEq, Eq, Debug)]
enum Line {
    Chatter,
    /// Nothing like it was printed before.
    New,
    /// It says that more of the work is done than any before.
    Progress,
}

#[derive(Default)]
struct Judge {
    shapes: BTreeSet<String>,
    /// The highest part of the work that a line has called done.
    done: f64,
}

impl Judge {
    fn judge(&mut self, line: &str) -> Line {
        if let Some(done) = part_done(line).filter(|done| *done > self.done) {
            self.done = done;
            return Line::Progress;
        }
        // Times, addresses, counters and IDs all have digits.
        let words = line.split_whitespace().filter(|word| !word.contains(|c: char| c.is_ascii_digit()));
        let shape = words.flat_map(str::chars).take(SHAPE_CHARS_MAX).collect();
        if self.shapes.len() < SHAPES_MAX && self.shapes.insert(shape) { Line::New } else { Line::Chatter }
    }
}

/// Finds `40%`, `40 %`, `4/10` or `4 of 10`.
fn part_done(line: &str) -> Option<f64> {
    let line = line.to_lowercase().replace('%', " of 100 ");
    if line.split(|c: char| !c.is_alphabetic()).any(|word| NO_WORK.iter().any(|start| word.starts_with(start))) {
        return None;
    }
    let words =
        Vec::from_iter(line.split_whitespace().map(|word| word.trim_matches(['(', ')', '[', ']', ',', '.', ':'])));
    let pairs = words.windows(3).filter(|three| three[1] == "of").map(|three| (three[0], three[2]));
    let mut pairs = pairs.chain(words.iter().filter_map(|word| word.split_once('/')));
    pairs.find_map(|(done, all)| Some(done.parse::<f64>().ok()? / all.parse::<f64>().ok()?).filter(|part| *part <= 1.0))
}

/// Returns a receiver that logs each line, and reports the progress that it shows in the present phase.
pub(crate) fn log_lines(context: &Context, phase: Rc<Cell<Phase>>) -> LineReceiver {
    let (log, progress, judge) = (context.log_lines(), context.start_progress(), RefCell::new(Judge::default()));
    Rc::new(move |stream, line| {
        match phase.get() {
            Phase::Preparing => progress.sign_of_life(),
            Phase::Starting => match judge.borrow_mut().judge(line) {
                Line::Progress => progress.real(),
                Line::New => progress.sign_of_life(),
                Line::Chatter => {}
            },
            Phase::Running => drop(judge.take()),
        }
        log(stream, line);
    })
}

#[cfg(test)]
mod tests {
    use super::Line::{Chatter, New, Progress};
    use super::*;

    #[test]
    fn repeated_lines_are_chatter_unless_their_work_grows() {
        let mut judge = Judge::default();
        for (line, expected) in [
            (r#"127.0.0.1 - - [09/Jan/2027 03:17:56] "GET /health HTTP/1.1" 503 -"#, New),
            (r#"127.0.0.1 - - [09/Jan/2027 03:17:57] "GET /health HTTP/1.1" 503 -"#, Chatter),
            ("2027/01/09 cannot connect to 10.0.0.1/24, attempt 1", New),
            ("2027/01/10 cannot connect to 10.0.0.1/24, attempt 2", Chatter),
            ("replayed 1 of 10 files", Progress),
            ("replayed [2/10]", Progress),
            ("recovery: 30.5% done", Progress),
            ("recovery: 30.5% done", New),
            ("recovery: 20.0% done", Chatter),
            ("recovery: 0/0 done", Chatter),
            ("Attempt 998 of 1000", New),
            ("Attempt 999 of 1000", Chatter),
            ("heap: 99% used", New),
        ] {
            assert_eq!(judge.judge(line), expected, "{line}");
        }
    }
}
