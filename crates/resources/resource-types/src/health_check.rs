//! Health checks as one property: `http://127.0.0.1:8080/health`, `tcp://127.0.0.1:5432`, or a command line. And when something that was started
//! is up: when it has stayed for a while, and answers.

use crate::context::Context;
use crate::probe::Question;
use crate::process::{Exit, Process, Stream};
use crate::start::Start;
use http::Uri;
use model::Value;
use model::property::Range::Within;
use model::property::row::{dword, text};
use model::property::{self, Property};
use std::time::Duration;

pub(crate) const HEALTH_CHECK: Property = text(
    "HealthCheck",
    "checks whether it works: http://127.0.0.1:8080/health, tcp://127.0.0.1:5432, or a command that succeeds with exit status 0",
)
.since(2);
pub(crate) const HEALTH_CHECK_TIMEOUT: Property =
    dword("HealthCheckTimeout", 5_000, Within(1, 3_600_000), "how long the health check may take").unit("ms").since(2);
pub(crate) const STARTUP_TIME: Property =
    dword("StartupTime", 100, Within(0, 3_600_000), "how long it has to run before it counts as online")
        .unit("ms")
        .since(2);

/// Between two questions while it comes up.
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_secs(1);

#[derive(Clone, PartialEq, Eq, Debug)]
enum HealthCheck {
    Question(Question),
    Command(String),
}

/// How a resource is known to work.
#[derive(Default)]
pub(crate) struct Health {
    check: Option<HealthCheck>,
    limit: Duration,
    startup: Duration,
}

impl Health {
    pub(crate) fn read(start: &Start) -> Result<Health, String> {
        let ms = |row: &Property| match property::default_value(row) {
            Value::Dword(default) if start.level >= row.level => start.dword(row.name, default).into(),
            _ => 0,
        };
        Ok(Health {
            check: parse(start.text(HEALTH_CHECK.name))?,
            limit: Duration::from_millis(ms(&HEALTH_CHECK_TIMEOUT)),
            startup: Duration::from_millis(ms(&STARTUP_TIME)),
        })
    }

    pub(crate) fn is_checked(&self) -> bool {
        self.check.is_some()
    }

    /// Good without a health check. `run` runs a command line.
    pub(crate) async fn ask(
        &self,
        context: &Context,
        run: impl AsyncFn(&str, Duration) -> Result<(), String>,
    ) -> Result<(), String> {
        match &self.check {
            None => Ok(()),
            Some(HealthCheck::Question(question)) => context.probes().ask(question, self.limit).await,
            Some(HealthCheck::Command(line)) => run(line, self.limit).await,
        }
    }

    /// Ends when it is up, or with how it has ended.
    pub(crate) async fn wait_until_up(
        &self,
        context: &Context,
        process: &mut dyn Process,
        run: impl AsyncFn(&str, Duration) -> Result<(), String>,
    ) -> Result<(), Exit> {
        let waited =
            if self.is_checked() { self.wait_until_well(context, process, run).await? } else { Duration::ZERO };
        // Something else may have answered, because it has the port or the data: then what was started ends in a moment.
        match self.startup.saturating_sub(waited) {
            Duration::ZERO => Ok(()),
            rest => process.exited_within(rest).await.map_or(Ok(()), Err),
        }
    }

    /// Answers for how long it has run at least.
    async fn wait_until_well(
        &self,
        context: &Context,
        process: &mut dyn Process,
        run: impl AsyncFn(&str, Duration) -> Result<(), String>,
    ) -> Result<Duration, Exit> {
        let (mut waited, mut pause, mut told) = (Duration::ZERO, PAUSE_MIN, String::new());
        loop {
            if let Some(exit) = process.exited_within(pause).await {
                return Err(exit);
            }
            waited += pause;
            let Err(why) = self.ask(context, &run).await else { return Ok(waited) };
            if told != why {
                context.log(Stream::Host, &format!("its health check is not good yet: {why}"));
                told = why;
            }
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }
}

/// `None` for none.
fn parse(text: &str) -> Result<Option<HealthCheck>, String> {
    let text = text.trim();
    let scheme = text.split_once("://").map(|(scheme, _)| scheme.to_ascii_lowercase());
    match scheme.as_deref() {
        _ if text.is_empty() => Ok(None),
        Some("http" | "tcp") => question(text).map(|question| Some(HealthCheck::Question(question))),
        Some("https") => Err(format!("HealthCheck asks without TLS; a command can do it: curl --fail --silent {text}")),
        Some(other) if other.bytes().all(|c| c.is_ascii_alphanumeric()) => {
            Err(format!("HealthCheck knows http:// and tcp://, not {other}://"))
        }
        _ => Ok(Some(HealthCheck::Command(text.to_owned()))),
    }
}

fn question(text: &str) -> Result<Question, String> {
    let bad = |why: &str| format!("HealthCheck `{text}` {why}");
    let address: Uri = text.parse().map_err(|error| bad(&format!("is no address: {error}")))?;
    let is_http = address.scheme_str().is_some_and(|scheme| scheme.eq_ignore_ascii_case("http"));
    let authority = address.authority().map_or("", |authority| authority.as_str());
    if authority.contains('@') {
        return Err(bad("has a user's name, which is not sent"));
    }
    let names_port = authority.rsplit(']').next().is_some_and(|end| end.contains(':'));
    let host = address.host().unwrap_or_default().trim_start_matches('[').trim_end_matches(']');
    let port = if names_port { address.port_u16() } else { is_http.then_some(80) }.filter(|port| *port != 0);
    let path = address.path_and_query().map_or("/", |path| path.as_str());
    match port {
        _ if host.is_empty() => Err(bad("names no host")),
        None => Err(bad("needs a port from 1 to 65535")),
        Some(_) if !is_http && path != "/" => Err(bad("has a path, which only http:// asks for")),
        Some(port) => Ok(Question { host: host.to_owned(), port, path: is_http.then(|| path.to_owned()) }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn asks(text: &str, host: &str, port: u16, path: Option<&str>) {
        let question = Question { host: host.into(), port, path: path.map(str::to_owned) };
        assert_eq!(parse(text), Ok(Some(HealthCheck::Question(question))), "{text}");
    }

    #[test]
    fn an_address_is_asked_and_anything_else_is_a_command() {
        asks("http://127.0.0.1:8080/health?deep=1", "127.0.0.1", 8080, Some("/health?deep=1"));
        asks(" HTTP://localhost ", "localhost", 80, Some("/"));
        asks("http://[::1]:81/", "::1", 81, Some("/"));
        asks("tcp://127.0.0.1:5432", "127.0.0.1", 5432, None);
        asks("tcp://[::1]:5432/", "::1", 5432, None);
        assert_eq!(parse("  "), Ok(None));
        for command in ["pg_isready -q", "curl --fail http://localhost/", "/usr/bin/test -e /x"] {
            assert_eq!(parse(command), Ok(Some(HealthCheck::Command(command.into()))));
        }
    }

    #[test]
    fn what_cannot_be_asked_is_refused_with_the_reason() {
        for (text, why) in [
            ("https://localhost/", "curl --fail"),
            ("udp://localhost:53", "not udp://"),
            ("tcp://localhost", "needs a port"),
            ("tcp://localhost:0", "needs a port"),
            ("tcp://localhost:80/x", "only http://"),
            ("http://me:secret@localhost/", "user's name"),
            ("http://local host/", "is no address"),
            ("http://localhost/\r\nX: y", "is no address"),
            ("http://localhost:99999/", "needs a port"),
        ] {
            let refused = parse(text).expect_err(text);
            assert!(refused.contains(why), "{refused}");
        }
    }
}
