//! `quorate`: the one binary. Administration of a cluster from the command line, the service itself (`serve`), a whole
//! cluster on this machine (`dev`), and the internal processes that a service starts.
//!
//! Here are only arguments and output. Never here: a decision about the cluster, or a second way to reach it: every
//! command goes through the `client` crate.
//!
//! Start reading at [`args`] (what can be typed), then [`commands`] (what each word does), [`view`] (the JSON), [`render`]
//! (the tables), [`web`] (the page) and [`dev`].

mod args;
mod commands;
mod completion;
mod connection;
mod demo_web;
mod dev;
mod exit_status;
mod input;
mod man_pages;
mod output;
mod render;
mod role;
mod serve;
mod shell;
mod stop_signals;
mod type_test;
mod usage;
mod view;
mod wait;
mod web;

use crate::args::{Cli, Command};
use crate::exit_status::{Exit, Failure};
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
    completion::complete_if_requested();
    let mut cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => return usage::report(&error),
    };
    cli.global.typed = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let output = Output::from_environment(cli.global.format());
    let result = match cli.command {
        // The service's answer is its log and its exit status.
        Command::Serve(serve) => return serve::run(&serve),
        Command::DemoWeb(demo) => demo_web::run(&demo),
        Command::Dev(dev) => dev::run(&dev, &output),
        Command::Completions { shell } => man_pages::print_completions(shell),
        Command::Man { dir } => man_pages::write_man_pages(&dir),
        command => commands::run(command, &cli.global, &output),
    };
    match result {
        Ok(()) => Exit::Success.code(),
        Err(failure) => report(&failure, &output),
    }
}

fn report(failure: &Failure, output: &Output) -> ExitCode {
    if !matches!(failure.exit, Exit::CheckFailed | Exit::Custom(_)) {
        output.print_failure(failure);
    }
    failure.exit.code()
}
