//! Builds command lines for `/bin/sh`.

pub(crate) use model::shell_word as quote;

/// Returns `command` in a form that cannot end or swallow those around it. A subshell has no arguments for `pgrep` to find.
pub(crate) fn isolate(command: &str) -> String {
    if is_compound(command) { format!("(eval {})", quote(command)) } else { command.to_owned() }
}

pub(crate) fn as_user(user: &str, command: &str) -> String {
    let command = if is_compound(command) { &format!("sh -c {}", quote(command)) } else { command };
    format!("runuser -u {} -- {command}", quote(user))
}

fn is_compound(command: &str) -> bool {
    command.contains([';', '&', '|', '#', '<', '>', '(', '`']) || command.starts_with("exit")
}

/// Returns a command that chooses among `arms`, each a value and a command, by an environment variable.
pub(crate) fn case(variable: &str, arms: &[(&str, &str)], default: &str) -> String {
    let special = arms.iter().filter(|(_, command)| *command != default);
    let special: String = special.map(|(value, command)| format!("{}) {command};; ", quote(value))).collect();
    if special.is_empty() { default.to_owned() } else { format!("case ${variable} in {special}*) {default};; esac") }
}
