//! Builds command lines for `/bin/sh`.

pub(crate) use model::shell_word as quote;

/// Returns `command` as one simple command, which cannot end or swallow those around it.
pub(crate) fn isolate(command: &str) -> String {
    let is_compound = command.contains([';', '&', '|', '#', '<', '>', '(', '`']) || command.starts_with("exit");
    if is_compound { format!("sh -c {}", quote(command)) } else { command.to_owned() }
}

/// Returns a command that chooses among `arms`, each a value and a command, by an environment variable.
pub(crate) fn case(variable: &str, arms: &[(&str, &str)], default: &str) -> String {
    let special = arms.iter().filter(|(_, command)| *command != default);
    let special: String = special.map(|(value, command)| format!("{}) {command};; ", quote(value))).collect();
    if special.is_empty() { default.to_owned() } else { format!("case ${variable} in {special}*) {default};; esac") }
}
