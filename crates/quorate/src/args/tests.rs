//! Tests of the command-line definition, and of the commands quoted in refusals and in the manual.

use super::*;
use clap::error::ErrorKind;
use clap::{ArgAction, CommandFactory};
use std::fmt::Write;
use std::path::Path;

#[test]
fn clap_definition_is_consistent() {
    Cli::command().debug_assert();
}

#[test]
fn duration_defaults_to_seconds() {
    assert_eq!(parse_duration("500ms"), Ok(Duration::from_millis(500)));
    assert_eq!(parse_duration("7"), Ok(Duration::from_secs(7)));
    assert_eq!(parse_duration("2m"), Ok(Duration::from_secs(120)));
    for bad in ["", "s", "-1", "3w", "1.5s"] {
        assert!(parse_duration(bad).is_err(), "{bad}");
    }
}

#[test]
fn assignment_splits_at_the_first_equals_sign() {
    let cli = Cli::try_parse_from(["quorate", "group", "set", "My Web", "--private", "Url=http://h/?a=b"]).unwrap();
    let Command::Group(workloads::group::GroupCommand::Set { group, set }) = cli.command else {
        panic!("not group set")
    };
    assert_eq!(group, "My Web");
    assert!(set.private);
    assert_eq!(set.assignments[0].name, "Url");
    assert_eq!(set.assignments[0].input.to_text().as_deref(), Some("http://h/?a=b"));
}

#[test]
fn global_options_are_accepted_anywhere() {
    for line in [["quorate", "-o", "json", "node", "list"], ["quorate", "node", "list", "-o", "json"]] {
        assert_eq!(Cli::try_parse_from(line).unwrap().global.format(), Format::Json);
    }
}

/// Splits a command line into arguments, honouring shell quoting.
fn shell_words(line: &str) -> Vec<String> {
    let (mut words, mut word, mut quoted) = (Vec::new(), None::<String>, None);
    let mut characters = line.chars();
    while let Some(c) = characters.next() {
        match c {
            '\'' | '"' if quoted.is_none_or(|mark| mark == c) => {
                quoted = if quoted.is_none() { Some(c) } else { None };
                word.get_or_insert_default();
            }
            '\\' if quoted.is_none() => word.get_or_insert_default().extend(characters.next()),
            ' ' if quoted.is_none() => words.extend(word.take()),
            c => word.get_or_insert_default().push(c),
        }
    }
    words.into_iter().chain(word).collect()
}

fn recorded_next_commands() -> Vec<String> {
    let cases = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../core/cluster-state/cases");
    let folders = std::fs::read_dir(cases).unwrap().map(|entry| entry.unwrap().path()).filter(|path| path.is_dir());
    let files = folders.flat_map(|folder| std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()));
    let texts = files.map(|file| std::fs::read_to_string(file).unwrap()).collect::<Vec<_>>();
    let refusals = texts.iter().flat_map(|text| text.lines()).filter(|line| line.starts_with("-> refused "));
    refusals
        .map(|line| {
            let (_, next) = line.rsplit_once(" (next: ").unwrap_or_else(|| panic!("no next command: {line}"));
            next.trim_end_matches(')').to_owned()
        })
        .collect()
}

#[test]
fn commands_suggested_by_refusals_parse() {
    let commands = recorded_next_commands();
    assert!(commands.len() > 100, "{} commands", commands.len());
    for command in commands {
        match Cli::try_parse_from(shell_words(&command)) {
            Err(error) if error.kind() != ErrorKind::DisplayHelp => panic!("{command}\n{error}"),
            _ => {}
        }
    }
}

fn collect_pages(folder: &Path, pages: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            collect_pages(&path, pages);
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
}

/// Returns the commands on a page, each with a flag that is true for inline mentions. A mention between backticks may
/// omit required arguments. The others are lines of code, possibly after a prompt (`n1# `).
fn commands_in_page(page: &str) -> Vec<(&str, bool)> {
    let mut commands = Vec::new();
    for line in page.lines() {
        let code = line.trim_start();
        let code = match code.split_once("# ") {
            Some((machine, command)) if !machine.contains(' ') => command,
            _ => code,
        };
        let code = code.strip_prefix("target/release/").unwrap_or(code);
        commands.push((code.split("  #").next().unwrap_or(code).trim_end(), false));
        commands.extend(line.split('`').skip(1).step_by(2).map(|named| (named, true)));
    }
    // An ellipsis is a placeholder for any command.
    commands.retain(|(command, _)| command.starts_with("quorate ") && !command.contains("..."));
    commands
}

#[test]
fn commands_in_the_manual_parse() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut pages =
        ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md"].map(|page| root.join(page)).to_vec();
    collect_pages(&root.join("docs"), &mut pages);
    // These generated tables list commands without their required arguments.
    pages.retain(|page| !["commands.md", "properties.md"].iter().any(|generated| page.ends_with(generated)));
    let (mut count, mut errors) = (0, Vec::new());
    for page in pages {
        let text = std::fs::read_to_string(&page).unwrap().replace("\\\n", " ");
        for (command, is_inline) in commands_in_page(&text) {
            count += 1;
            // Ignore redirections and pipes.
            let end = command.find(" >").or_else(|| command.find(" | ")).unwrap_or(command.len());
            let words = shell_words(&command[..end]);
            let Err(error) = Cli::try_parse_from(words) else { continue };
            let is_acceptable = match error.kind() {
                ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => true,
                kind => is_inline && kind == ErrorKind::MissingRequiredArgument,
            };
            if !is_acceptable {
                errors.push(format!("{}: {command}\n{error}", page.display()));
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
    assert!(count > 200, "{count} commands");
}

/// Appends a table row with the usage and summary of each leaf command.
fn list_commands(command: &clap::Command, prefix: &str, page: &mut String) {
    let mut subcommands =
        command.get_subcommands().filter(|next| !next.is_hide_set() && next.get_name() != "help").peekable();
    if subcommands.peek().is_some() {
        subcommands.for_each(|next| list_commands(next, &format!("{prefix} {}", next.get_name()), page));
        return;
    }
    let mut usage = prefix.to_owned();
    for word in command.get_positionals().filter(|word| !word.is_hide_set()) {
        let name = word.get_value_names().map_or_else(|| word.get_id().to_string(), |names| names.join(" "));
        let several = if matches!(word.get_action(), ArgAction::Append) { "..." } else { "" };
        let (open, close) = if word.is_required_set() { ("", "") } else { ("[", "]") };
        let _ = write!(usage, " {open}{name}{several}{close}");
    }
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    let _ = writeln!(page, "| `{usage}` | {about} |");
}

/// docs/commands.md is generated from this definition. Set `UPDATE_DOCS=1` to rewrite it.
#[test]
fn command_reference_is_up_to_date() {
    let program = Cli::command();
    let mut page = String::from(
        "# Commands\n\nMade from `crates/quorate/src/args/`; change those, then run `./fix`. `--help` shows the options of each command, and examples;\n\
         `man quorate-group` and the like have the same text.\n\n| option of every command | |\n| --- | --- |\n",
    );
    for option in program.get_arguments().filter(|option| !option.is_hide_set()) {
        let Some(name) = option.get_long() else { continue };
        let value = option.get_value_names().filter(|_| option.get_action().takes_values());
        let value = value.map_or_else(String::new, |names| format!(" {}", names.join(" ")));
        let help = option.get_help().map(ToString::to_string).unwrap_or_default();
        let _ = writeln!(page, "| `--{name}{value}` | {help} |");
    }
    let (nouns, others): (Vec<_>, Vec<_>) = program
        .get_subcommands()
        .filter(|command| !command.is_hide_set())
        .partition(|command| command.has_subcommands());
    let _ = write!(page, "\n## quorate\n\n| command | |\n| --- | --- |\n");
    others
        .into_iter()
        .for_each(|command| list_commands(command, &format!("quorate {}", command.get_name()), &mut page));
    for noun in nouns {
        let about = noun.get_about().map(ToString::to_string).unwrap_or_default();
        let _ = write!(page, "\n## quorate {}\n\n{about}.\n\n| command | |\n| --- | --- |\n", noun.get_name());
        list_commands(noun, &format!("quorate {}", noun.get_name()), &mut page);
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/commands.md");
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    assert!(
        std::fs::read_to_string(&path).unwrap_or_default() == page,
        "docs/commands.md is not made of this definition; ./fix writes it"
    );
}
