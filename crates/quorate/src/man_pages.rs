//! Generates the man pages and the shell completion script, for `quorate man` and `quorate completions`.

use crate::args::Cli;
use crate::completion;
use crate::exit_status::Failure;
use clap::CommandFactory;
use clap_complete::Shell;
use std::path::Path;

pub(crate) fn print_completions(shell: Shell) -> Result<(), Failure> {
    let mut text = Vec::new();
    completion::write_script(shell, &mut text)
        .and_then(|()| std::io::Write::write_all(&mut std::io::stdout(), &text))
        .map_err(|error| Failure::io("Cannot write the completion script", &error))
}

/// Writes one page for the program and one for each command that is not hidden.
pub(crate) fn write_man_pages(dir: &Path) -> Result<(), Failure> {
    std::fs::create_dir_all(dir)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), dir))
        .map_err(|error| Failure::io(format!("Cannot write the man pages to {}", dir.display()), &error))
}
