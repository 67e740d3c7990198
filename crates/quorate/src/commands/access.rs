//! Implements `quorate access`.

use super::Session;
use crate::args::access::{AccessCommand as Arguments, AccountName};
use crate::exit_status::Failure;
use crate::render;
use crate::view::{AccessEntryView, AccessTokenView};
use client::{AccessChange, Reply, Rights};

pub(super) async fn run(session: &Session<'_>, command: Arguments) -> Result<(), Failure> {
    match command {
        Arguments::List => {
            let list = session.client.access_list().await?;
            let entries = list.iter().flat_map(|list| list.entries());
            let names = session.client.account_names().await?;
            let views: Vec<AccessEntryView> = entries.map(|entry| AccessEntryView::new(entry, &names)).collect();
            session.output.print_result(&views, |page| render::access_list(page, &views));
            Ok(())
        }
        Arguments::Grant { account, rights } => {
            let rights = rights.rights();
            set(session, account, AccessChange::Allow(rights), |name| format!("Granted {rights} access to {name}"))
                .await
        }
        Arguments::Token { name, rights, certificate, bearer } => {
            let unreadable = |error| Failure::io("Cannot read the certificate", &error);
            let certificate = certificate.map(std::fs::read).transpose().map_err(unreadable)?;
            let token = session.client.create_access_token(&name, rights.rights(), certificate.as_deref()).await?;
            let secret = token
                .file
                .lines()
                .find_map(|line| line.strip_prefix("token "))
                .filter(|_| certificate.is_none())
                .map(str::to_owned);
            let view = AccessTokenView {
                account: token.account,
                sid: token.sid.to_string(),
                file: token.file,
                bearer: secret,
            };
            session
                .output
                .print_result(&view, |_| view.bearer.as_ref().filter(|_| bearer).unwrap_or(&view.file).clone());
            Ok(())
        }
        Arguments::Block { account } => {
            set(session, account, AccessChange::Deny(Rights::ALL), |name| format!("{name} is blocked")).await
        }
        Arguments::Remove { account } => {
            set(session, account, AccessChange::Forget, |name| format!("Removed all entries for {name}")).await
        }
    }
}

async fn set(
    session: &Session<'_>,
    AccountName { account }: AccountName,
    change: AccessChange,
    sentence: impl FnOnce(&str) -> String,
) -> Result<(), Failure> {
    let sid = session.client.account(&account).await?;
    let name = session.client.account_names().await?.of(&sid);
    session.client.set_account_access(&sid, change).await?;
    session.report_done(Reply::Done, sentence(&name));
    Ok(())
}
