//! `quorate`: the one binary. Administration of a cluster from the command line, the service itself (`serve`), a whole
//! cluster on this machine (`dev`), and the internal processes that a service starts.
//!
//! Here are only arguments and output. Never here: a decision about the cluster, or a second way to reach it: every
//! command goes through the `client` crate.
//!
//! Start reading at [`args`] (what can be typed), then [`commands`] (what each word does), [`view`] (the JSON), [`render`]
//! (the tables), [`web`] (the page) and [`dev`].

mod args;
mod cloud;
mod commands;
mod complete;
mod connection;
mod demo_web;
mod dev;
mod dns_key;
mod failure;
mod generated;
mod output;
mod range_text;
mod render;
mod role;
mod serve;
mod shell;
mod stop_signals;
mod text_file;
mod time_text;
mod type_test;
mod usage;
mod value_text;
mod view;
mod wait;
mod web;

use crate::args::{Cli, Command};
use crate::failure::{Exit, Failure};
use crate::output::Output;
use clap::Parser;
use std::process::ExitCode;

/// A service under load spends a sixth of its time in the system's allocator, and a third of that in this one.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    // The processes below a service must come before anything that a command needs: threads, signals, open files.
    if let Some(status) = resource_host::dispatch() {
        return status;
    }
    complete::answer_shell();
    let mut cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => return usage::answer(&error),
    };
    cli.global.typed = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let output = Output::from_environment(cli.global.format());
    let done = match cli.command {
        // The service's answer is its log and its exit status.
        Command::Serve(serve) => return serve::run(&serve),
        Command::DemoWeb(demo) => demo_web::run(&demo),
        Command::Dev(dev) => dev::run(&dev, &output),
        Command::Completions { shell } => generated::completions(shell),
        Command::Man { dir } => generated::man_pages(&dir),
        command => commands::run(command, &cli.global, &output),
    };
    match done {
        Ok(()) => Exit::Done.code(),
        Err(failure) => report(&failure, &output),
    }
}

fn report(failure: &Failure, output: &Output) -> ExitCode {
    if !matches!(failure.exit, Exit::NotAsWanted | Exit::Found(_)) {
        output.failure(failure);
    }
    failure.exit.code()
}
