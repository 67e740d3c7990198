//! The programs that run inside the lab, as hidden subcommands of this binary.

mod application;
pub mod engine;

use clap::Subcommand;
use lab::Process;
use std::io;
use std::path::PathBuf;

#[derive(Subcommand)]
pub enum Program {
    #[command(hide = true)]
    Application(application::Application),
    #[command(hide = true)]
    Engine { ledger: PathBuf },
    #[command(hide = true)]
    Script { terminate_ledger: PathBuf, call: String },
    #[command(hide = true)]
    Bucket,
}

impl Program {
    pub fn run(&self) -> io::Result<()> {
        match self {
            Program::Application(application) => application.run(),
            Program::Engine { ledger } => engine::serve(ledger),
            Program::Script { terminate_ledger, call } => engine::script(terminate_ledger, call),
            Program::Bucket => crate::witness::serve_bucket(),
        }
    }
}

pub fn has_subcommand(process: &Process, subcommand: &str) -> bool {
    process.arguments.get(1).is_some_and(|argument| argument == subcommand)
}
