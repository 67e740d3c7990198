//! Implements `quorate secret`.

use super::Session;
use crate::args::secret::SecretCommand;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::SecretView;
use client::Reply;
use model::Win32Code;
use model::secret::{VALUE_BYTES_MAX, reference};
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
use std::fs::File;
use std::io::{self, IsTerminal, Read, stdin};
use std::path::Path;

pub(super) async fn run(session: &Session<'_>, command: SecretCommand) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        SecretCommand::Set { name, file } => {
            client.set_secret(&name, &read_value(session, file.as_deref())?).await?;
            let change = client.changes(0, 1).await?.pop();
            match change.map(|change| change.to_restart.join(", ")).filter(|users| !users.is_empty()) {
                Some(users) => {
                    Ok(Outcome::done(Reply::Stored, format!("Stored the secret {name}, which {users} uses")))
                }
                None => {
                    Ok(Outcome::done(Reply::Done, format!("Stored the secret; refer to it as {}", reference(&name))))
                }
            }
        }
        SecretCommand::List => {
            let secrets = client.secrets().await?;
            let views: Vec<_> =
                secrets.iter().map(|it| SecretView { name: it.name.clone(), changed: it.changed.clone() }).collect();
            Ok(Outcome::new(views, move |_, page| render::secret_list(page, &secrets)))
        }
        SecretCommand::Delete { name } => {
            session.apply_change(client.delete_secret(&name), format!("Deleted secret {name}")).await
        }
    }
}

fn read_value(session: &Session<'_>, file: Option<&Path>) -> Result<String, Failure> {
    let bytes = session.global.input_or(|| match file.filter(|file| *file != Path::new("-")) {
        Some(file) => File::open(file).and_then(read_limited),
        None if stdin().is_terminal() => prompt(session),
        None => read_limited(stdin()),
    });
    let text = model::saved_text(&bytes.map_err(|error| Failure::io("Cannot read the value", &error))?)
        .map_err(|why| Failure::refused(Win32Code::ERROR_INVALID_DATA, format!("The value {why}")))?;
    // Some programs refuse a PEM key without its last line end.
    Ok(if text.lines().count() == 1 { text.trim_end_matches(['\r', '\n']).to_owned() } else { text })
}

/// Reads enough to tell that a value is too long, in any encoding.
fn read_limited(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    source.take(8 * VALUE_BYTES_MAX as u64).read_to_end(&mut bytes).map(|_| bytes)
}

/// Reads one line from the terminal without showing it.
fn prompt(session: &Session<'_>) -> io::Result<Vec<u8>> {
    let original = tcgetattr(stdin())?;
    let mut hidden = original.clone();
    hidden.local_modes -= LocalModes::ECHO;
    tcsetattr(stdin(), OptionalActions::Now, &hidden)?;
    session.output.note("Type the value; it is not shown:");
    let mut line = String::new();
    let read = stdin().read_line(&mut line);
    // Further lines of a pasted value must not reach the shell.
    tcsetattr(stdin(), OptionalActions::Flush, &original)?;
    read.map(|_| line.into_bytes())
}
