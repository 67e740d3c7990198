//! Formats commands that can be pasted into a shell.

pub(crate) use model::shell_word;

/// Returns a `quorate` command line with these arguments, quoted where the shell needs it.
pub(crate) fn quorate(args: &[&str]) -> String {
    args.iter().fold("quorate".to_owned(), |line, word| line + " " + &shell_word(word))
}
