//! The HealthCheck property: `http://127.0.0.1:8080/health`, `tcp://127.0.0.1:5432`, or a command line. Also decides
//! when a started process is up: once it has run for StartupTime and passes its check.

use crate::config_error::ConfigError;
use crate::context::Context;
use crate::context::probe::{ProbeError, ProbeTarget, QmpError};
use crate::context::process::{Exit, Process, Stream};
use crate::exec::command_line::CommandLineError;
use crate::exec::short_command::CommandError;
use crate::{Failure, Stopwatch};
use http::Uri;
use model::Value;
use model::property::{self, Property};
use resource_schema::Start;
use resource_schema::health_properties::{HEALTH_CHECK, HEALTH_CHECK_FAILED, HEALTH_CHECK_TIMEOUT, STARTUP_TIME};
use resource_schema::types::virtual_machine::HEALTH_CHECK_GRACE;
use std::cell::RefCell;
use std::time::Duration;

/// Bounds of the backoff between checks during startup.
const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_secs(1);

#[derive(Clone, PartialEq, Eq, Debug)]
enum HealthCheck {
    Probe(ProbeTarget),
    Command(String),
}

/// Error from a health check that did not pass.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CheckError {
    #[error(transparent)]
    Probe(#[from] ProbeError),
    #[error(transparent)]
    GuestAgent(#[from] QmpError),
    #[error(transparent)]
    Libvirt(#[from] libvirt::Error),
    #[error(transparent)]
    CommandLine(#[from] CommandLineError),
    #[error(transparent)]
    Command(#[from] CommandError),
}

impl From<CheckError> for Failure {
    fn from(why: CheckError) -> Failure {
        Failure::new(HEALTH_CHECK_FAILED, format!("its health check failed: {why}"))
    }
}

/// The health check and startup settings of a resource.
#[derive(Default)]
pub(crate) struct Health {
    check: Option<HealthCheck>,
    timeout: Duration,
    startup: Duration,
    grace: Duration,
    failing_since: RefCell<Option<Stopwatch>>,
}

impl Health {
    pub(crate) fn read(start: &Start) -> Result<Health, ConfigError> {
        let ms = |row: &Property| match property::default_value(row) {
            Value::Dword(default) => start.dword(row.name, default).into(),
            _ => 0,
        };
        Ok(Health {
            check: parse(start.text(HEALTH_CHECK.name))?,
            timeout: Duration::from_millis(ms(&HEALTH_CHECK_TIMEOUT)),
            startup: Duration::from_millis(ms(&STARTUP_TIME)),
            grace: Duration::from_millis(ms(&HEALTH_CHECK_GRACE)),
            failing_since: RefCell::default(),
        })
    }

    pub(crate) fn has_check(&self) -> bool {
        self.check.is_some()
    }

    /// Runs the health check, or succeeds if there is none. `run` executes a command line.
    pub(crate) async fn run_check(
        &self,
        context: &Context,
        run: impl AsyncFn(&str, Duration) -> Result<(), CheckError>,
    ) -> Result<(), CheckError> {
        match &self.check {
            None => Ok(()),
            Some(HealthCheck::Probe(target)) => Ok(context.probes().probe(target, self.timeout).await?),
            Some(HealthCheck::Command(line)) => run(line, self.timeout).await,
        }
    }

    /// Ignores the failed checks of a virtual machine for as long as a reboot may take, or for good if
    /// EmbeddedFailureAction says so.
    pub(crate) fn after_grace(&self, context: &Context, result: Result<(), CheckError>) -> Result<(), CheckError> {
        let since = self.failing_since.take();
        let Err(why) = result else { return Ok(()) };
        let is_tolerated = context.start.survives_embedded_failure;
        let since = since.unwrap_or_else(|| {
            let line = match is_tolerated {
                true => format!("its health check fails, which EmbeddedFailureAction tolerates: {why}"),
                false => format!("its health check has to pass again within {} s: {why}", self.grace.as_secs()),
            };
            context.log(Stream::Host, &line);
            Stopwatch::start()
        });
        let is_over = since.elapsed() >= self.grace && !is_tolerated;
        self.failing_since.replace(Some(since));
        if is_over { Err(why) } else { Ok(()) }
    }

    /// Waits until the process is up. Returns its exit as the error if it exits first.
    pub(crate) async fn wait_until_up(
        &self,
        context: &Context,
        process: &mut dyn Process,
        run: impl AsyncFn(&str, Duration) -> Result<(), CheckError>,
    ) -> Result<(), Exit> {
        let waited = self.wait_until_healthy(context, async |pause| process.exited_within(pause).await, run).await?;
        // The check may have reached another process that holds the port or the data. In that case the new process is
        // about to exit.
        match self.startup.saturating_sub(waited) {
            Duration::ZERO => Ok(()),
            rest => process.exited_within(rest).await.map_or(Ok(()), Err),
        }
    }

    /// Waits until the check passes, or `ended_within` returns an end. Returns a lower bound on the time that has passed.
    pub(crate) async fn wait_until_healthy<End>(
        &self,
        context: &Context,
        mut ended_within: impl AsyncFnMut(Duration) -> Option<End>,
        run: impl AsyncFn(&str, Duration) -> Result<(), CheckError>,
    ) -> Result<Duration, End> {
        let (mut waited, mut pause, mut reason) = (Duration::ZERO, BACKOFF_MIN, String::new());
        while self.has_check() {
            let round = async {
                match ended_within(pause).await {
                    Some(end) => Err(end),
                    None => Ok(self.run_check(context, &run).await.err()),
                }
            };
            let failed = if reason.is_empty() { round.await } else { context.waiting(reason.clone(), round).await };
            waited += pause;
            let Some(error) = failed? else { break };
            let why = format!("its health check has not passed yet: {error}");
            if reason != why {
                context.log(Stream::Host, &why);
                reason = why;
            }
            pause = (pause * 2).min(BACKOFF_MAX);
        }
        Ok(waited)
    }
}

/// Parses the HealthCheck property. Returns `None` if it is empty.
pub(crate) fn check_syntax(text: &str) -> Result<(), ConfigError> {
    parse(text).map(drop)
}

fn parse(text: &str) -> Result<Option<HealthCheck>, ConfigError> {
    let text = text.trim();
    let scheme = text.split_once("://").map(|(scheme, _)| scheme.to_ascii_lowercase());
    match scheme.as_deref() {
        _ if text.is_empty() => Ok(None),
        Some("http" | "tcp") => parse_target(text).map(|target| Some(HealthCheck::Probe(target))),
        Some("https") => Err(ConfigError::invalid(format!(
            "HealthCheck does not support TLS; use a command instead: curl --fail --silent {text}"
        ))),
        Some(other) if other.bytes().all(|c| c.is_ascii_alphanumeric()) => {
            Err(ConfigError::invalid(format!("HealthCheck supports http:// and tcp://, not {other}://")))
        }
        _ => Ok(Some(HealthCheck::Command(text.to_owned()))),
    }
}

fn parse_target(text: &str) -> Result<ProbeTarget, ConfigError> {
    let bad = |why: &str| ConfigError::invalid(format!("HealthCheck `{text}` {why}"));
    let address: Uri = text.parse().map_err(|source| ConfigError::Url { text: text.to_owned(), source })?;
    let is_http = address.scheme_str().is_some_and(|scheme| scheme.eq_ignore_ascii_case("http"));
    let authority = address.authority().map_or("", |authority| authority.as_str());
    if authority.contains('@') {
        return Err(bad("contains a user name, which is not supported"));
    }
    let has_port = authority.rsplit(']').next().is_some_and(|end| end.contains(':'));
    let host = address.host().unwrap_or_default().trim_start_matches('[').trim_end_matches(']');
    let port = if has_port { address.port_u16() } else { is_http.then_some(80) }.filter(|port| *port != 0);
    let path = address.path_and_query().map_or("/", |path| path.as_str());
    match port {
        _ if host.is_empty() => Err(bad("has no host")),
        None => Err(bad("needs a port from 1 to 65535")),
        Some(_) if !is_http && path != "/" => Err(bad("has a path, but only http:// supports one")),
        Some(port) => Ok(ProbeTarget { host: host.to_owned(), port, path: is_http.then(|| path.to_owned()) }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn assert_probe(text: &str, host: &str, port: u16, path: Option<&str>) {
        let target = ProbeTarget { host: host.into(), port, path: path.map(str::to_owned) };
        assert_eq!(parse(text).unwrap(), Some(HealthCheck::Probe(target)), "{text}");
    }

    #[test]
    fn urls_are_probes_and_anything_else_is_a_command() {
        assert_probe("http://127.0.0.1:8080/health?deep=1", "127.0.0.1", 8080, Some("/health?deep=1"));
        assert_probe(" HTTP://localhost ", "localhost", 80, Some("/"));
        assert_probe("http://[::1]:81/", "::1", 81, Some("/"));
        assert_probe("tcp://127.0.0.1:5432", "127.0.0.1", 5432, None);
        assert_probe("tcp://[::1]:5432/", "::1", 5432, None);
        assert_eq!(parse("  ").unwrap(), None);
        for command in ["pg_isready -q", "curl --fail http://localhost/", "/usr/bin/test -e /x"] {
            assert_eq!(parse(command).unwrap(), Some(HealthCheck::Command(command.into())));
        }
    }

    #[test]
    fn invalid_urls_are_rejected_with_reason() {
        for (text, why) in [
            ("https://localhost/", "curl --fail"),
            ("udp://localhost:53", "not udp://"),
            ("tcp://localhost", "needs a port"),
            ("tcp://localhost:0", "needs a port"),
            ("tcp://localhost:80/x", "only http://"),
            ("http://me:secret@localhost/", "contains a user name"),
            ("http://local host/", "is not a valid URL"),
            ("http://localhost/\r\nX: y", "is not a valid URL"),
            ("http://localhost:99999/", "needs a port"),
        ] {
            let refused = parse(text).expect_err(text).to_string();
            assert!(refused.contains(why), "{refused}");
        }
    }
}
