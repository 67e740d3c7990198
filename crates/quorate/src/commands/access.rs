//! Implements `quorate access`.

use super::Session;
use crate::args::access::{AccessCommand as Arguments, AccountName};
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::{AccessEntryView, AccessTokenView};
use client::{AccessChange, Reply, Rights};
use jiff::Timestamp;
use model::WallTime;

pub(super) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    match command {
        Arguments::List => {
            let list = session.client.access_list().await?;
            let entries = list.iter().flat_map(|list| list.entries());
            let names = session.client.account_names().await?;
            let expiry = session.client.token_expiry().await?;
            let views =
                Vec::from_iter(entries.map(|entry| AccessEntryView::new(entry, &names, expiry.get(&entry.sid))));
            Ok(Outcome::list(views, render::access_list))
        }
        Arguments::Grant { account, rights } => {
            let rights = rights.rights();
            set(session, account, AccessChange::Allow(rights), |name| format!("Granted {rights} access to {name}"))
                .await
        }
        Arguments::Token { name, rights, certificate, bearer, expires } => {
            let unreadable = |error| Failure::io("Cannot read the certificate", &error);
            let certificate = certificate.map(std::fs::read).transpose().map_err(unreadable)?;
            let token = match expires {
                Some(lifetime) => {
                    let expires = Timestamp::now().checked_add(lifetime).unwrap_or(Timestamp::MAX);
                    let expires = WallTime(expires.as_millisecond().unsigned_abs());
                    session
                        .client
                        .create_expiring_token(&name, rights.rights(), certificate.as_deref(), expires)
                        .await?
                }
                None => session.client.create_access_token(&name, rights.rights(), certificate.as_deref()).await?,
            };
            let secret = token
                .file
                .lines()
                .find_map(|line| line.strip_prefix("token "))
                .filter(|_| certificate.is_none())
                .map(str::to_owned);
            make_output_private();
            let view = AccessTokenView {
                account: token.account,
                sid: token.sid.to_string(),
                file: token.file,
                bearer: secret,
            };
            Ok(Outcome::new(view, move |view, _| view.bearer.as_ref().filter(|_| bearer).unwrap_or(&view.file).clone()))
        }
        Arguments::Block { account } => {
            set(session, account, AccessChange::Deny(Rights::ALL), |name| format!("{name} is blocked")).await
        }
        Arguments::Remove { account } => {
            set(session, account, AccessChange::Forget, |name| format!("Removed all entries for {name}")).await
        }
    }
}

/// The shell creates the file of `>FILE` with the umask. A file that is appended to, such as a log, stays as it is.
fn make_output_private() {
    use rustix::fs::{FileType, Mode, fchmod, fstat};
    let stdout = std::io::stdout();
    if fstat(&stdout).is_ok_and(|file| FileType::from_raw_mode(file.st_mode).is_file() && file.st_size == 0) {
        // If it is somebody else's file, the client refuses it later.
        let _ = fchmod(&stdout, Mode::RUSR | Mode::WUSR);
    }
}

async fn set(
    session: &Session<'_>,
    AccountName { account }: AccountName,
    change: AccessChange,
    sentence: impl FnOnce(&str) -> String,
) -> Result<Outcome, Failure> {
    let sid = session.client.account(&account).await?;
    let name = session.client.account_names().await?.of(&sid);
    session.client.set_account_access(&sid, change).await?;
    Ok(Outcome::done(Reply::Done, sentence(&name)))
}
