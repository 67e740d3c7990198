//! Parses the commands that scripts run in loops without building the definition of all other commands, which would take
//! longer than the request itself.

use super::workloads::{group::GroupCommand, resource::ResourceCommand};
use super::{Cli, Global, db::DbCommand};
use clap::{Args, Command, FromArgMatches, Subcommand};
use std::ffi::OsString;

/// Parses a valid `group`, `resource` or `db` command. Returns `None` for anything else, including errors and requests
/// for help, which need the full definition.
pub(crate) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Option<Cli> {
    let program = Global::augment_args(Command::new("quorate")).subcommands([
        Command::new("group").defer(GroupCommand::augment_subcommands),
        Command::new("resource").defer(ResourceCommand::augment_subcommands),
        Command::new("db").defer(DbCommand::augment_subcommands),
    ]);
    Cli::from_arg_matches_mut(&mut program.try_get_matches_from(arguments).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    #[test]
    fn result_equals_that_of_the_full_definition() {
        for (line, is_valid) in [
            ("quorate -o json group online Web --node n2 --no-wait", true),
            ("quorate resource --timeout 3s set web --private A=1", true),
            ("quorate db batch file --reason group", true),
            ("quorate group online Web --plan --if-unchanged 1-2", false),
            ("quorate group online", false),
            ("quorate group list --help", false),
            ("quorate group", false),
            ("quorate", false),
        ] {
            let fast = parse(line.split(' ').map(OsString::from));
            assert_eq!(fast.is_some(), is_valid, "{line}");
            assert_eq!(format!("{fast:?}"), format!("{:?}", Cli::try_parse_from(line.split(' ')).ok()));
        }
    }
}
