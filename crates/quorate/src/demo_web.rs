//! The demo web server of `quorate dev`: serves a page that names the node it runs on.
//!
//! It is an ordinary Generic Application and knows the cluster only through its environment.

use crate::args::dev::DemoWeb;
use crate::exit_status::Failure;
use model::Win32Code;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep, timeout};

/// How long to retry binding. The previous owner may still be shutting down.
const BIND_TIMEOUT: Duration = Duration::from_secs(5);
const BIND_INTERVAL: Duration = Duration::from_millis(10);

/// Timeout for reading a request, so that an idle client is dropped.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const REQUEST_BYTES_MAX: usize = 16 * 1024;

pub(crate) fn run(demo: &DemoWeb) -> Result<(), Failure> {
    crate::commands::runtime()?.block_on(serve(demo.listen))
}

async fn serve(address: SocketAddr) -> Result<(), Failure> {
    let listener = bind(address).await?;
    let page = DemoPage::from_environment();
    loop {
        match listener.accept().await {
            Ok((stream, _)) => drop(tokio::spawn(respond(stream, page.text()))),
            // Out of file descriptors; the open ones will be closed soon.
            Err(_) => sleep(BIND_INTERVAL).await,
        }
    }
}

async fn bind(address: SocketAddr) -> Result<TcpListener, Failure> {
    let deadline = Instant::now() + BIND_TIMEOUT;
    loop {
        match TcpListener::bind(address).await {
            Ok(listener) => return Ok(listener),
            Err(_) if Instant::now() < deadline => sleep(BIND_INTERVAL).await,
            Err(error) => {
                let message = format!("Cannot listen on {address}: {error}");
                return Err(Failure::refused(Win32Code::ERROR_CLUSTER_IPADDR_IN_USE, message));
            }
        }
    }
}

/// Responds to any request with the page.
async fn respond(mut stream: TcpStream, page: String) {
    if timeout(REQUEST_TIMEOUT, read_request(&mut stream)).await.is_err() {
        return;
    }
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: text/html; charset=utf-8\r\nContent-Length: {}\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n",
        page.len()
    );
    // Ignore a client that has disconnected.
    let _ = stream.write_all((head + &page).as_bytes()).await;
    let _ = stream.shutdown().await;
}

/// Reads up to the empty line that ends the request headers.
async fn read_request(stream: &mut TcpStream) {
    let mut request = Vec::new();
    while request.len() < REQUEST_BYTES_MAX && !request.windows(4).any(|end| end == b"\r\n\r\n") {
        match stream.read_buf(&mut request).await {
            Ok(0) | Err(_) => return,
            Ok(_) => {}
        }
    }
}

struct DemoPage {
    node: String,
    epoch: String,
    pid: u32,
    started: String,
}

impl DemoPage {
    fn from_environment() -> DemoPage {
        let variable = |name: &str| std::env::var(name).unwrap_or_else(|_| "-".to_owned());
        DemoPage {
            node: variable("QUORATE_NODE"),
            epoch: variable("QUORATE_GROUP_EPOCH"),
            pid: std::process::id(),
            started: jiff::Timestamp::now().strftime("%Y-%m-%d %H:%M:%S%.3f UTC").to_string(),
        }
    }

    fn text(&self) -> String {
        let DemoPage { node, epoch, pid, started } = self;
        let node = escape(node);
        let epoch = escape(epoch);
        format!(
            "<!doctype html>\n\
             <html lang=\"en\">\n\
             <head><meta charset=\"utf-8\"><meta http-equiv=\"refresh\" content=\"1\"><title>{node}</title></head>\n\
             <body style=\"font: 1.2em sans-serif; margin: 3em\">\n\
             <h1>This page comes from node {node}</h1>\n\
             <p>epoch {epoch}, pid {pid}, started {started}</p>\n\
             </body>\n\
             </html>\n"
        )
    }
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_shows_the_escaped_node_name() {
        let page =
            DemoPage { node: "n<1>".to_owned(), epoch: "7".to_owned(), pid: 42, started: "now".to_owned() }.text();
        assert!(page.contains("This page comes from node n&lt;1&gt;"));
        assert!(page.contains("epoch 7, pid 42"));
    }
}
