//! Implements `quorate web`.

mod https;

use super::Session;
use crate::args::web::WebCommand;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::shell::shell_word;
use serde::Serialize;

#[derive(Serialize)]
struct PageView {
    /// Login URL, valid once and for ten minutes.
    url: String,
    /// The same login for another machine, if HTTPS is on.
    https_url: Option<String>,
    /// The node that serves the page.
    node: String,
    /// SSH command that makes `url` work on another machine.
    tunnel: Option<String>,
}

pub(super) async fn run(session: &Session<'_>, command: Option<WebCommand>) -> Result<Outcome, Failure> {
    match command {
        None => print_login_url(session).await,
        Some(WebCommand::Enable(args)) => https::enable(session, args).await,
        Some(WebCommand::Disable) => https::disable(session).await,
        Some(WebCommand::Show) => https::show(session).await,
        Some(WebCommand::CaCertificate) => https::print_ca_certificate(session).await,
    }
}

async fn print_login_url(session: &Session<'_>) -> Result<Outcome, Failure> {
    let url = session.client.open_page().await?;
    let node = session.client.status().await?.node_name;
    let tunnel = port_of(&url).map(|port| format!("ssh -N -L {port}:127.0.0.1:{port} {}", shell_word(&node)));
    let https_url = https::served_url(session)
        .await?
        .zip(url.split_once('#'))
        .map(|(base, (_, ticket))| format!("{base}#{ticket}"));
    let view = PageView { url, https_url, node, tunnel };
    Ok(Outcome::new(view, move |view, _| match view {
        PageView { https_url: Some(https_url), url, node, tunnel: Some(_) } => {
            format!("{https_url}\n\nThis URL works once, within ten minutes. On {node}, you can also open:\n{url}")
        }
        PageView { url, node, tunnel: Some(tunnel), .. } => format!(
            "{url}\n\nOpen this URL on {node}. It works once, within ten minutes.\nOn another machine, first run: \
             {tunnel}\nOr turn on HTTPS: quorate web enable"
        ),
        PageView { url, .. } => format!("{url}\n\nThis URL works once, within ten minutes."),
    }))
}

fn port_of(url: &str) -> Option<&str> {
    url.strip_prefix("http://")?.split('/').next()?.rsplit_once(':').map(|(_, port)| port)
}
