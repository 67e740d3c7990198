//! Something told to a program elsewhere over HTTP.

use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode};
use std::error::Error;
use std::sync::OnceLock;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(20);
/// Of what the other side says when it refuses.
const CHARACTERS_SHOWN: usize = 200;

/// The server that is asked has to accept it: a redirect counts as a failure. A reason never has the URL in it, which may be a secret.
pub async fn post(url: &str, headers: &[(&str, &str)], body: Vec<u8>) -> Result<(), String> {
    let mut request = client(url)?.post(url).header("Content-Type", "application/json").body(body);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let answer = request.send().await.map_err(|error| unsent(&error.without_url()))?;
    let status = answer.status();
    if status.is_success() {
        return Ok(());
    }
    let said = answer.text().await.unwrap_or_default();
    Err(refusal(status, &said))
}

/// One for all URLs with TLS and one for those without, which keep their connections. The second needs no CA certificates, which a minimal system
/// lacks. A failure is not kept: they may be installed later.
fn client(url: &str) -> Result<&'static Client, String> {
    static WITH_TLS: OnceLock<Client> = OnceLock::new();
    static PLAIN: OnceLock<Client> = OnceLock::new();
    let is_plain = url.get(..5).is_some_and(|scheme| scheme.eq_ignore_ascii_case("http:"));
    let kept = if is_plain { &PLAIN } else { &WITH_TLS };
    if let Some(client) = kept.get() {
        return Ok(client);
    }
    // A process may have chosen already.
    #[allow(deprecated, reason = "the other one needs more tools to build")]
    drop(rustls::crypto::ring::default_provider().install_default());
    let agent = concat!("quorate/", env!("CARGO_PKG_VERSION"));
    let builder = || Client::builder().timeout(TIMEOUT).redirect(Policy::none()).user_agent(agent);
    // With the certificates wherever there are any: a proxy may need them.
    let client =
        builder().build().or_else(|error| if is_plain { builder().tls_certs_only([]).build() } else { Err(error) });
    let client = client.map_err(|error| in_words(&error))?;
    Ok(kept.get_or_init(|| client))
}

fn unsent(error: &reqwest::Error) -> String {
    match error {
        _ if error.is_timeout() => format!("it did not answer within {} s", TIMEOUT.as_secs()),
        _ if error.is_connect() => format!("it cannot be reached: {}", innermost(error)),
        _ => in_words(error),
    }
}

/// What is behind all else: the layers between them only say that they have failed too.
fn innermost(error: &dyn Error) -> String {
    let mut cause = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}

fn refusal(status: StatusCode, said: &str) -> String {
    let said = model::name::cut(said.trim(), CHARACTERS_SHOWN);
    if said.is_empty() { format!("it answers {status}") } else { format!("it answers {status}: {said}") }
}

/// With what is behind it, which is what helps.
fn in_words(error: &dyn Error) -> String {
    let mut words = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let cause_words = cause.to_string();
        if !words.contains(&cause_words) {
            words = format!("{words}: {cause_words}");
        }
        source = cause.source();
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn who_is_away_is_said_in_few_words() {
        let address = std::net::TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr()).expect("a port");
        let why = post(&format!("http://{address}/secret"), &[], Vec::new()).await.expect_err("there is no server");
        assert!(why.starts_with("it cannot be reached: Connection refused"), "{why}");
    }

    #[test]
    fn a_refusal_is_one_short_line() {
        assert_eq!(refusal(StatusCode::NOT_FOUND, " \n"), "it answers 404 Not Found");
        let long = refusal(StatusCode::BAD_GATEWAY, &"no\n".repeat(1_000));
        assert!(long.starts_with("it answers 502 Bad Gateway: no\\nno") && long.chars().count() < 500, "{long}");
    }
}
