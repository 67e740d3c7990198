//! Implements `quorate web`.

use super::Session;
use crate::exit_status::Failure;
use crate::shell::shell_word;
use serde::Serialize;

#[derive(Serialize)]
struct PageView {
    /// Login URL, valid once and for ten minutes.
    url: String,
    /// The node that serves the page.
    node: String,
    /// SSH command that makes the URL work on another machine.
    tunnel: Option<String>,
}

pub(super) async fn run(session: &Session<'_>) -> Result<(), Failure> {
    let url = session.client.open_page().await?;
    let node = session.client.status().await?.node_name;
    let tunnel = port_of(&url).map(|port| format!("ssh -N -L {port}:127.0.0.1:{port} {}", shell_word(&node)));
    let view = PageView { url, node, tunnel };
    session.output.print_result(&view, |_| {
        let tunnel_hint =
            view.tunnel.as_ref().map_or(String::new(), |tunnel| format!("\nOn another machine, first run: {tunnel}"));
        format!("{}\n\nOpen this URL on {}. It works once, within ten minutes.{tunnel_hint}", view.url, view.node)
    });
    Ok(())
}

fn port_of(url: &str) -> Option<&str> {
    url.strip_prefix("http://")?.split('/').next()?.rsplit_once(':').map(|(_, port)| port)
}
