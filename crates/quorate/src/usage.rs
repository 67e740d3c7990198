//! Reports usage errors in the same format as all other errors, suggests equivalents for the commands of other cluster
//! tools, and prints help and version.

use crate::args::{Cli, Format};
use crate::commands;
use crate::exit_status::{Exit, Failure};
use crate::output::Output;
use crate::shell;
use clap::error::ErrorKind;
use clap::{CommandFactory, Parser};
use std::process::ExitCode;

/// Prints clap's output and returns the exit status: 0 for help and version, 2 for an error.
pub(crate) fn report(error: &clap::Error) -> ExitCode {
    let was_requested = matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion);
    if was_requested || error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        // A closed pipe (`| head`) is not an error.
        let _ = error.print();
        return if was_requested { Exit::Success.code() } else { Exit::Usage.code() };
    }
    let args: Vec<String> = std::env::args().skip(1).collect();
    let failure = to_failure(error, &args);
    if is_check(std::env::args()) {
        let output = Output::from_environment(requested_format(std::env::args()));
        return commands::answer_usage_of_check(&failure, &output).code();
    }
    Output::from_environment(requested_format(std::env::args())).print_failure(&failure);
    failure.exit.code()
}

/// Converts a parse error to a [`Failure`]. `args` are the arguments after `quorate`.
pub(crate) fn to_failure(error: &clap::Error, args: &[String]) -> Failure {
    suggest_equivalent(args).unwrap_or_else(|| from_clap_report(&error.render().to_string(), args))
}

/// Returns true for `quorate check`. A monitoring system needs its line and exit status even if an argument is
/// mistyped.
fn is_check(arguments: impl Iterator<Item = String>) -> bool {
    let lenient = Cli::command().ignore_errors(true).try_get_matches_from(arguments);
    lenient.is_ok_and(|matches| matches.subcommand_name() == Some("check"))
}

/// Commands that users of pcs, crmsh, PowerShell, Nomad or systemctl try first, and their equivalents. Remaining
/// arguments are appended to the suggestion.
const FOREIGN_COMMANDS: &[(&str, &str)] = &[
    ("drain", "node drain"),
    ("node standby", "node drain"),
    ("standby", "node drain"),
    ("node reboot", "node drain"),
    ("node restart", "node drain"),
    ("node shutdown", "node drain"),
    ("cluster reboot", "cluster update"),
    ("cluster restart", "cluster update"),
    ("invoke-caurun", "cluster update"),
    ("resource reload", "resource signal"),
    ("get-clusterlog", "report"),
    ("node maintenance", "node drain"),
    ("suspend-clusternode", "node drain"),
    ("node unstandby", "node resume"),
    ("unstandby", "node resume"),
    ("node undrain", "node resume"),
    ("node online", "node resume"),
    ("resume-clusternode", "node resume"),
    ("logs", "resource log"),
    ("log", "resource log"),
    ("alloc logs", "resource log"),
    ("pin", "group pin"),
    ("unpin", "group unpin"),
    ("group lock", "group pin"),
    ("group unlock", "group unpin"),
    ("move", "group move"),
    ("migrate", "group move"),
    ("resource move", "group move"),
    ("resource migrate", "group move"),
    ("move-clustergroup", "group move"),
    ("start", "group online"),
    ("group start", "group online"),
    ("resource start", "resource online"),
    ("resource enable", "resource online"),
    ("start-clustergroup", "group online"),
    ("stop", "group offline"),
    ("group stop", "group offline"),
    ("resource stop", "resource offline"),
    ("resource disable", "resource offline"),
    ("stop-clustergroup", "group offline"),
    ("resource cleanup", "resource online"),
    ("resource unmanage", "resource maintenance"),
    ("resource update", "resource set"),
    ("resource config", "resource properties"),
    ("group ban", "group forbid"),
    ("resource ban", "group forbid"),
    ("constraint", "affinity"),
    ("constraint colocation", "affinity create"),
    ("constraint order", "group depend"),
    ("constraint location", "group owners"),
    ("get-cluster", "cluster show"),
    ("get-clusternode", "node list"),
    ("get-clustergroup", "group list"),
    ("get-clusterresource", "resource list"),
    ("get-clusteravailabledisk", "disk list"),
    ("add-clusterdisk", "disk add"),
    ("nodes", "node list"),
    ("groups", "group list"),
    ("resources", "resource list"),
    ("job status", "group show"),
    ("job run", "group create"),
    ("undo", "revert"),
    ("rollback", "revert"),
    ("configure show", "export"),
    ("configure load", "apply"),
    ("event", "events"),
    ("config backup", "cluster backup"),
    ("property set", "cluster set"),
    ("show", "group show"),
    ("list", "group list"),
    ("restart", "resource restart"),
    ("failover", "group move"),
    ("switchover", "group move"),
    ("maintenance", "group maintenance"),
    ("forbid", "group forbid"),
    ("ban", "group forbid"),
    ("why", "explain"),
    ("backup", "cluster backup"),
    ("restore", "cluster restore"),
    ("cluster status", "status"),
    ("cluster health", "status"),
    ("cluster export", "export"),
    ("cluster apply", "apply"),
    ("cluster events", "events"),
    ("cluster log", "events"),
    ("cluster validate", "validate"),
    ("group export", "export"),
    ("group copy", "export"),
    ("group clone", "export"),
    ("group explain", "explain"),
    ("node explain", "explain"),
    ("resource explain", "explain"),
    ("simulate", "plan node-loss"),
    ("plan loss", "plan node-loss"),
    ("plan node-down", "plan node-loss"),
    ("plan node-failure", "plan node-loss"),
    ("test-cluster", "validate"),
    ("alerts", "alert list"),
    ("alert config", "alert list"),
    ("alert remove", "alert delete"),
];

/// Commands that are never suggested merely because they are spelled like what was typed.
const DESTRUCTIVE_COMMANDS: [&str; 7] =
    ["reset", "destroy", "evict", "force", "restore", "confirm-off", "confirm-stopped"];

/// Suggests the equivalent of another tool's command.
fn suggest_equivalent(args: &[String]) -> Option<Failure> {
    let words: Vec<&str> = args.iter().map(String::as_str).take_while(|word| !word.starts_with('-')).collect();
    let guess = |length: usize| {
        let tried = words.get(..length)?.join(" ").to_lowercase();
        FOREIGN_COMMANDS.iter().find(|(guess, _)| *guess == tried).map(|(_, equivalent)| (tried, *equivalent, length))
    };
    let (tried, equivalent, length) = guess(2).or_else(|| guess(1))?;
    let rest: Vec<&str> = equivalent.split(' ').chain(args[length..].iter().map(String::as_str)).collect();
    let next = shell::quorate(&rest);
    // If the remaining arguments are incomplete or invalid, suggest the help instead.
    let next = if Cli::try_parse_from(std::iter::once("quorate").chain(rest)).is_ok() {
        next
    } else {
        format!("quorate {equivalent} --help")
    };
    Some(Failure::usage(format!("There is no command {tried:?}; use quorate {equivalent} instead")).next(next))
}

/// Reduces clap's report to one sentence, and suggests the help of the command.
fn from_clap_report(clap_report: &str, args: &[String]) -> Failure {
    let (complaint, rest) = clap_report.split_once("\n\nUsage:").unwrap_or((clap_report, ""));
    let complaint = complaint.strip_prefix("error: ").unwrap_or(complaint);
    let complaint = complaint.split("\n\nFor more information").next().unwrap_or_default();
    let is_harmful = |tip: &&str| {
        tip.contains("similar") && DESTRUCTIVE_COMMANDS.iter().any(|name| tip.contains(&format!("'{name}'")))
    };
    let sentence = complaint
        .lines()
        .filter(|line| !is_harmful(line))
        .flat_map(str::split_whitespace)
        .collect::<Vec<_>>()
        .join(" ");
    let usage = rest.lines().next().unwrap_or_default();
    let command: Vec<&str> =
        usage.split_whitespace().take_while(|word| !word.starts_with(['<', '[', '-', '.'])).collect();
    // The report for an invalid value has no usage line.
    let command = if command.is_empty() { command_of(args) } else { command.join(" ") };
    Failure::usage(sentence).next(format!("{command} --help"))
}

/// Returns the subcommand path of the arguments, without options and values.
fn command_of(args: &[String]) -> String {
    let (mut command, mut words) = (Cli::command(), vec!["quorate"]);
    for word in args {
        if let Some(found) = command.find_subcommand(word).cloned() {
            command = found;
            words.push(word);
        }
    }
    words.join(" ")
}

/// Detects `-o json` on a command line that could not be parsed.
fn requested_format(arguments: impl Iterator<Item = String>) -> Format {
    let arguments: Vec<String> = arguments.collect();
    let together = ["-ojson", "-o=json", "--output=json", "--json"];
    let apart = arguments.windows(2).any(|pair| matches!(pair[0].as_str(), "-o" | "--output") && pair[1] == "json");
    let json = apart || arguments.iter().any(|argument| together.contains(&argument.as_str()));
    if json { Format::Json } else { Format::Human }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn complaint(line: &[&str]) -> Failure {
        let args: Vec<String> = line.iter().skip(1).map(|word| (*word).to_owned()).collect();
        from_clap_report(&Cli::try_parse_from(line).unwrap_err().render().to_string(), &args)
    }

    #[test]
    fn missing_argument_suggests_the_help() {
        let failure = complaint(&["quorate", "group", "show"]);
        assert_eq!(failure.exit, Exit::Usage);
        assert_eq!(failure.refusal.message, "the following required arguments were not provided: <GROUP>");
        assert_eq!(failure.refusal.next, "quorate group show --help");
    }

    #[test]
    fn invalid_value_suggests_the_help() {
        let next = |line: &[&str]| complaint(line).refusal.next;
        assert_eq!(next(&["quorate", "revert", "foo"]), "quorate revert --help");
        assert_eq!(
            next(&["quorate", "-o", "json", "alert", "create", "x", "--on", "y"]),
            "quorate alert create --help"
        );
    }

    #[test]
    fn unknown_subcommand_keeps_claps_tip() {
        let failure = complaint(&["quorate", "group", "mov", "Web"]);
        assert!(failure.refusal.message.contains("'move'"), "{}", failure.refusal.message);
        assert_eq!(failure.refusal.next, "quorate group --help");
    }

    #[test]
    fn foreign_commands_suggest_their_equivalent() {
        let next = |line: &str| {
            let args: Vec<String> = line.split(' ').map(str::to_owned).collect();
            suggest_equivalent(&args).map(|failure| failure.refusal.next)
        };
        assert_eq!(next("drain n1").as_deref(), Some("quorate node drain n1"));
        assert_eq!(next("resource move Web n2").as_deref(), Some("quorate group move Web n2"));
        assert_eq!(next("Get-ClusterNode").as_deref(), Some("quorate node list"));
        assert_eq!(next("drain").as_deref(), Some("quorate node drain --help"));
        assert_eq!(next("group list"), None);
    }

    #[test]
    fn foreign_commands_are_unknown_and_their_equivalents_exist() {
        for (guess, equivalent) in FOREIGN_COMMANDS {
            let help = |words: &str| {
                let line = std::iter::once("quorate").chain(words.split(' ')).chain(["--help"]);
                Cli::try_parse_from(line).expect_err("help is no command").kind()
            };
            assert_eq!(help(equivalent), ErrorKind::DisplayHelp, "{equivalent}");
            assert_ne!(help(guess), ErrorKind::DisplayHelp, "{guess}");
        }
    }

    #[test]
    fn mistyped_check_is_detected_as_check() {
        let is_check = |line: &str| is_check(line.split(' ').map(str::to_owned));
        assert!(is_check("quorate --cluster /x check --warning nodes"));
        assert!(is_check("quorate check --grup Web"));
        assert!(!is_check("quorate status --chek"));
        assert!(!is_check("quorate group show"));
    }

    #[test]
    fn format_is_detected_on_an_invalid_command_line() {
        let line = |words: &[&str]| requested_format(words.iter().map(|word| (*word).to_owned()));
        assert_eq!(line(&["quorate", "x", "-o", "json"]), Format::Json);
        assert_eq!(line(&["quorate", "--output=json", "x"]), Format::Json);
        assert_eq!(line(&["quorate", "x", "json"]), Format::Human);
    }
}
