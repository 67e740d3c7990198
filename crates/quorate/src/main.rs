//! The `quorate` binary: the administration CLI, the cluster service (`serve`), a local development cluster (`dev`),
//! and the internal processes that a service spawns.
//!
//! This crate only parses arguments and formats output. Out of scope: decisions about the cluster, and any way to reach
//! it other than the `client` crate.
//!
//! Start reading at [`args`] (syntax and help), then [`commands`] (implementations), [`view`] (JSON output), [`render`]
//! (tables), [`web`] (the web console) and [`dev`].

mod args;
mod commands;
mod completion;
mod connection;
mod demo_web;
mod detach;
mod dev;
mod exit_status;
mod input;
mod man_pages;
mod nfs_clients;
mod outcome;
mod output;
mod probation;
mod render;
mod routes;
mod serve;
mod shell;
mod stop_signals;
mod type_test;
mod usage;
mod view;
mod wait;

use crate::args::{Cli, Command};
use crate::exit_status::{Exit, Failure};
use crate::output::Output;
use clap::Parser;
use std::process::ExitCode;

/// Under load, a service spends a sixth of its time in the system allocator. mimalloc needs a third of that.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The processes that run all the time, and start no application by themselves.
const WITHOUT_HUGE_PAGES: [&str; 3] = ["serve", "resource-host", "resource-guard"];

fn main() -> ExitCode {
    // The allocator has turned them off, which databases and virtual machines would inherit.
    if !std::env::args_os().nth(1).is_some_and(|command| WITHOUT_HUGE_PAGES.iter().any(|it| command == *it)) {
        let _ = rustix::thread::disable_transparent_huge_pages(false);
    }
    // Dispatch the service's internal processes first, before a command creates threads, handles signals or opens
    // files.
    if let Some(status) = resource_host::dispatch(nfs_clients::open).or_else(replica::dispatch) {
        return status;
    }
    completion::complete_if_requested();
    let mut cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => return usage::report(&args::help::with_grouped_commands(error)),
    };
    cli.global.typed = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    cli.global.plan |= cli.global.dry_run && !cli.command.has_own_dry_run();
    let output = Output::from_environment(cli.global.format());
    if let Command::Request(request) = &cli.command {
        (cli.command, cli.global) = match request.read(&cli.global) {
            Ok(call) => call,
            Err(failure) => return report(&failure, &output),
        };
    }
    let result = match cli.command {
        // The service reports through its log and exit status only.
        Command::Serve(serve) => return serve::run(&serve),
        Command::DemoWeb(demo) => demo_web::run(&demo),
        Command::Dev(dev) => dev::run(&dev, &output),
        Command::Completions { shell } => man_pages::print_completions(shell),
        Command::Man { dir } => man_pages::write_man_pages(&dir),
        command if command.has_several_changes() && !cli.global.plan && !cli.global.dry_run => {
            match detach::fork_worker() {
                Ok(Some(status)) => return status,
                Ok(None) => commands::run(command, &cli.global, &output.ignoring_closed_stdout())
                    .and_then(|outcome| output.print_outcome(outcome)),
                Err(failure) => Err(failure),
            }
        }
        command => commands::run(command, &cli.global, &output).and_then(|outcome| output.print_outcome(outcome)),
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
