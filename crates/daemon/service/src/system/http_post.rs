//! Sends JSON by HTTP POST, for alerts and traces.

use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode};
use std::error::Error;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum length of an error response's body in a message.
const BODY_CHARS_MAX: usize = 200;

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum PostError {
    #[error("{}", error_chain(.0))]
    Client(#[source] reqwest::Error),
    #[error("the service is stopping")]
    Cancelled(#[source] tokio::task::JoinError),
    #[error("{}", describe_send_error(.0))]
    Send(#[source] reqwest::Error),
    #[error("{}", describe_status(*status, body))]
    Status { status: StatusCode, body: String },
}

/// Posts `body` to `url`. A redirect counts as a failure. The error never contains the URL, which may be a secret.
pub async fn post(url: &str, headers: &[(&str, &str)], body: Vec<u8>) -> Result<(), PostError> {
    let is_plain = url.get(..5).is_some_and(|scheme| scheme.eq_ignore_ascii_case("http:"));
    let client = tokio::task::spawn_blocking(move || client(is_plain)).await.map_err(PostError::Cancelled)??;
    let mut request = client.post(url).header("Content-Type", "application/json").body(body);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let response = request.send().await.map_err(|error| PostError::Send(error.without_url()))?;
    let status = response.status();
    if status.is_success() {
        return Ok(());
    }
    let body = response.text().await.unwrap_or_default();
    Err(PostError::Status { status, body })
}

/// Builds a client for one request, because CA certificates may be installed or removed while the service runs. A plain
/// URL needs none, and a minimal system has none.
fn client(is_plain: bool) -> Result<Client, PostError> {
    // The process may have installed a provider already.
    #[allow(deprecated, reason = "the other one needs more tools to build")]
    drop(rustls::crypto::ring::default_provider().install_default());
    let agent = &format!("quorate/{}", model::PRODUCT_VERSION);
    let builder = || Client::builder().timeout(TIMEOUT).redirect(Policy::none()).user_agent(agent);
    // Use the CA certificates if there are any, even for plain URLs: a proxy may need them.
    let client =
        builder().build().or_else(|error| if is_plain { builder().tls_certs_only([]).build() } else { Err(error) });
    client.map_err(PostError::Client)
}

fn describe_send_error(error: &reqwest::Error) -> String {
    match error {
        _ if error.is_timeout() => format!("it did not answer within {} s", TIMEOUT.as_secs()),
        _ if error.is_connect() => format!("it cannot be reached: {}", root_cause(error)),
        _ => error_chain(error),
    }
}

/// Returns the root cause; the layers above it add nothing useful.
fn root_cause(error: &dyn Error) -> String {
    let mut cause = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}

fn describe_status(status: StatusCode, text: &str) -> String {
    let text = model::name::truncate(text.trim(), BODY_CHARS_MAX);
    if text.is_empty() { format!("it answers {status}") } else { format!("it answers {status}: {text}") }
}

/// Formats an error with its chain of causes.
fn error_chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let cause_text = cause.to_string();
        if !text.contains(&cause_text) {
            text = format!("{text}: {cause_text}");
        }
        source = cause.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn connection_error_is_short() {
        let address = std::net::TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr()).expect("a port");
        let why = post(&format!("http://{address}/secret"), &[], Vec::new())
            .await
            .expect_err("there is no server")
            .to_string();
        assert!(why.starts_with("it cannot be reached: Connection refused"), "{why}");
    }

    #[test]
    fn error_response_is_one_short_line() {
        assert_eq!(describe_status(StatusCode::NOT_FOUND, " \n"), "it answers 404 Not Found");
        let long = describe_status(StatusCode::BAD_GATEWAY, &"no\n".repeat(1_000));
        assert!(long.starts_with("it answers 502 Bad Gateway: no\\nno") && long.chars().count() < 500, "{long}");
    }
}
