//! Has Samba check a share's section before it joins the configuration of its group. `smbd` refuses the whole file for
//! one invalid value, and ignores a mistyped name, even that of a restriction such as `valid users`.

use crate::config_error::ConfigError;
use crate::context::process::{ProcessCommand, Stream};
use crate::exec::path_lookup::find_program;
use crate::exec::short_command::{self, CommandError};
use crate::{Context, Failure};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
/// How `testparm` begins the line about a setting that Samba ignores. It still exits with 0.
const IGNORED: [&str; 2] = ["Unknown parameter", "Global parameter"];
/// How it begins the lines that say nothing about a setting.
const FRAME: [&str; 2] = ["Load smb config", "Error loading services"];

/// What `testparm` has made of a configuration.
#[derive(Default)]
struct Parsed {
    /// The settings that differ from Samba's defaults, in its own spelling.
    settings: Vec<String>,
    messages: Vec<String>,
    /// Why the whole configuration is refused.
    error: Option<String>,
}

pub(super) async fn check_section(context: &Context, section: &str) -> Result<(), Failure> {
    let Parsed { messages, error, .. } = parse(context, section).await?;
    let complaint = error.or_else(|| messages.into_iter().find(|line| starts_with_any(line, &IGNORED)));
    complaint.map_or(Ok(()), |why| Err(ConfigError::invalid(format!("Samba does not accept Options: {why}")).into()))
}

/// Samba has several spellings for that, and a share inherits it from `[global]`.
pub(super) async fn admits_guests(context: &Context, configuration: &str) -> Result<bool, Failure> {
    match parse(context, configuration).await? {
        Parsed { error: Some(why), .. } => {
            Err(ConfigError::invalid(format!("Samba refuses its settings: {why}")).into())
        }
        Parsed { settings, .. } => Ok(settings.iter().any(|line| line.trim() == "guest ok = Yes")),
    }
}

async fn parse(context: &Context, configuration: &str) -> Result<Parsed, Failure> {
    let unchecked = |why: String| Failure::failed(format!("Options cannot be checked: {why}"));
    let program = find_program("testparm").ok_or_else(|| ConfigError::NotInstalled("testparm".into()))?;
    let directory = context.create_resource_directory()?;
    let file = directory.join("share.conf");
    std::fs::write(&file, configuration).map_err(|error| unchecked(format!("{}: {error}", file.display())))?;
    let parsed = Rc::<RefCell<Parsed>>::default();
    let received = Rc::clone(&parsed);
    let command = ProcessCommand {
        receive_line: Rc::new(move |stream, line| match stream {
            Stream::Stdout => received.borrow_mut().settings.push(line.to_owned()),
            Stream::Stderr if !starts_with_any(line, &FRAME) => received.borrow_mut().messages.push(line.to_owned()),
            _ => {}
        }),
        ..ProcessCommand::new(program.display(), ["--suppress-prompt", "--skip-logic-checks", &file.to_string_lossy()])
    };
    let result = short_command::run(context, command, TIMEOUT).await;
    // A file that stays is overwritten by the next start.
    let _ = std::fs::remove_file(file);
    let mut parsed = parsed.take();
    match result {
        Ok(_) => {}
        Err(error @ CommandError::Exited { .. }) => {
            parsed.error = Some(parsed.messages.pop().unwrap_or_else(|| error.to_string()));
        }
        Err(error) => return Err(unchecked(error.to_string())),
    }
    Ok(parsed)
}

fn starts_with_any(line: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| line.starts_with(prefix))
}
