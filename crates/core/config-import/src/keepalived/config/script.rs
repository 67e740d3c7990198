//! Scripts. keepalived splits a command into arguments by rules of its own, whereas the cluster hands it to a shell.

use super::Mistake;
use crate::keepalived::syntax::{Statement, is_among};
use crate::{Construct, Report, shell};
use std::iter::Peekable;
use std::str::Chars;

/// Syntax that works only where /bin/sh is bash.
const BASHISMS: [&str; 6] = ["[[ ", "&>", "/dev/tcp/", "/dev/udp/", "<<<", " == "];

/// Words after a script that are surely meant as its argument, and not as its user.
const USUAL_ARGUMENTS: &str = "master backup fault primary slave start stop restart reload up down";

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum State {
    Master,
    Backup,
    Fault,
    Stop,
}

impl State {
    pub(crate) fn name(self) -> &'static str {
        match self {
            State::Master => "MASTER",
            State::Backup => "BACKUP",
            State::Fault => "FAULT",
            State::Stop => "STOP",
        }
    }
}

pub(crate) struct Notify {
    pub construct: Construct,
    /// `None` for the script that is called for every state, with arguments that name it.
    pub state: Option<State>,
    pub command: String,
    pub user: Option<String>,
}

impl Notify {
    pub(super) fn read(state: Option<State>, statement: &Statement, report: &mut Report) -> Result<Notify, Mistake> {
        let (script, account) = statement.arguments.split_first().ok_or(Mistake::Missing("the script"))?;
        let is_quoted = statement.construct.text.contains(['"', '\'']);
        let user = match account.first() {
            None => None,
            Some(word) if !is_user_name(word) || !is_quoted && is_among(USUAL_ARGUMENTS, &word.to_lowercase()) => {
                return Err(Mistake::UnquotedArguments(word.clone()));
            }
            Some(name) => {
                report.exact(&statement.construct, format!("run as the user {name}"));
                Some(user(statement, account, report)?)
            }
        };
        Ok(Notify { construct: statement.construct.clone(), state, command: command(statement, script, report)?, user })
    }
}

/// Reads `USER [GROUP]`.
pub(super) fn user(statement: &Statement, words: &[String], report: &mut Report) -> Result<String, Mistake> {
    let (user, group) = words.split_first().ok_or(Mistake::Missing("the user"))?;
    if !is_user_name(user) {
        return Err(Mistake::invalid(user, "the name of a user"));
    }
    if group.iter().any(|group| group != user) {
        report.approximate(&statement.construct, format!("scripts run as the user {user}, in that user's own group"));
    }
    Ok(user.clone())
}

fn is_user_name(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && word.chars().all(|c| c.is_ascii_alphanumeric() || "_-.".contains(c))
}

/// Returns the shell command that does what `script` does.
pub(super) fn command(statement: &Statement, script: &str, report: &mut Report) -> Result<String, Mistake> {
    if script.starts_with(['“', '”', '‘', '„']) {
        return Err(Mistake::invalid(script, "in straight quotes"));
    }
    let Split { arguments, unquoted } = split(script)?;
    let has_operator = ["|", "&&", " &", ";", "<", ">", "`", "$(", "[[ ", "! "].iter().any(|it| unquoted.contains(it));
    if !has_operator {
        return Ok(arguments.iter().map(|argument| shell::quote(argument)).collect::<Vec<_>>().join(" "));
    }
    if !script.starts_with(['<', '>']) {
        let reason = "a shell interprets the operators, as with early versions of keepalived; version 2 passes them to \
            the program as arguments";
        report.approximate(&statement.construct, reason);
    }
    let script = script.trim().replace("\\\"", "\"");
    let needs_bash = BASHISMS.iter().any(|bashism| unquoted.contains(bashism));
    Ok(if needs_bash { format!("bash -c {}", shell::quote(&script)) } else { script })
}

#[derive(Default)]
struct Split {
    arguments: Vec<String>,
    /// The characters that are neither quoted nor escaped.
    unquoted: String,
}

fn split(script: &str) -> Result<Split, Mistake> {
    let (mut split, mut word, mut quote) = (Split::default(), None::<String>, None);
    let mut characters = script.chars().peekable();
    while let Some(c) = characters.next() {
        match (c, quote) {
            ('\\', _) => {
                let escaped =
                    unescape(&mut characters).ok_or(Mistake::Missing("an ASCII character after the backslash"))?;
                word.get_or_insert_default().push(escaped);
            }
            (_, Some(open)) if c == open => quote = None,
            (_, Some(_)) => word.get_or_insert_default().push(c),
            ('"' | '\'', None) => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            _ if c.is_whitespace() => {
                split.unquoted.push(' ');
                split.arguments.extend(word.take());
            }
            _ => {
                split.unquoted.push(c);
                word.get_or_insert_default().push(c);
            }
        }
    }
    split.arguments.extend(word);
    match quote {
        Some(_) => Err(Mistake::Missing("a closing quote")),
        None if split.arguments.is_empty() => Err(Mistake::Missing("the script")),
        None => Ok(split),
    }
}

/// Reads what follows a backslash.
fn unescape(characters: &mut Peekable<Chars>) -> Option<char> {
    let two_more_digits = |characters: &mut Peekable<Chars>, radix: u32, start: u32| {
        let digits = std::iter::from_fn(|| characters.next_if(|c| c.is_digit(radix))?.to_digit(radix));
        digits.take(2).fold(start, |code, digit| code * radix + digit)
    };
    let code = match characters.next()? {
        'x' if characters.peek().is_some_and(char::is_ascii_hexdigit) => two_more_digits(characters, 16, 0),
        digit @ '0'..='7' => two_more_digits(characters, 8, digit.to_digit(8)?),
        'c' => u32::from(characters.next()?) & 0x1f,
        'E' => 0x1b,
        // These are the escapes of the codes from 7 on.
        other => "abtnvfr".find(other).map_or(other.into(), |index| 7 + index as u32),
    };
    char::from_u32(code).filter(|c| c.is_ascii() && *c != '\0')
}
