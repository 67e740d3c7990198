//! Converts the arguments that describe a node check to its settings.

use crate::args::topology::node_check::{Definition, Timing};
use crate::exit_status::Failure;
use api::node_check::{
    COMMAND, FALL, HTTP, INTERVAL, INVERT, LINK, PING, PROBES, PROCESS, Probe, RISE, TCP, TIMEOUT, USER,
};
use client::PropertyChange;
use model::property::input::{Input, parse_known};
use model::property::{self, Property};

pub(crate) fn settings(definition: &Definition) -> Result<Vec<PropertyChange>, Failure> {
    let Definition { probe, user, invert, timing, .. } = definition;
    let given = [
        (COMMAND, &probe.command),
        (HTTP, &probe.http),
        (TCP, &probe.tcp),
        (PROCESS, &probe.process),
        (LINK, &probe.link),
        (PING, &probe.ping),
        (USER, user),
        (INVERT, invert),
    ];
    with_timing(&given, timing)
}

/// Reads the short form of `--check`: a URL, `PROBE:TARGET` or a command.
pub(crate) fn settings_of_short_form(text: &str, timing: &Timing) -> Result<Vec<PropertyChange>, Failure> {
    let (prefix, rest) = text.trim().split_once(':').unwrap_or_default();
    let (probe, target) = match PROBES.into_iter().find(|probe| probe.name.eq_ignore_ascii_case(prefix)) {
        Some(probe) if probe != HTTP => (probe, rest.trim_start_matches("//")),
        // A mistyped URL must not become a command that fails on every node.
        _ if !prefix.is_empty() && !prefix.contains(char::is_whitespace) => (HTTP, text.trim()),
        _ => (COMMAND, text.trim()),
    };
    Probe::parse(probe.name, target, "")
        .map_err(|why| Failure::usage(format!("--check {text:?} cannot be used: {why}")))?;
    with_timing(&[(probe, &Some(target.to_owned()))], timing)
}

fn with_timing(given: &[(Property, &Option<String>)], timing: &Timing) -> Result<Vec<PropertyChange>, Failure> {
    let timing =
        [(INTERVAL, &timing.interval), (TIMEOUT, &timing.probe_timeout), (RISE, &timing.rise), (FALL, &timing.fall)];
    let parse = |(row, text): (&Property, &str)| {
        if text.is_empty() && !PROBES.contains(row) {
            return Ok(PropertyChange { name: row.name.into(), value: None });
        }
        let value = parse_known(row, &[&Input::Text(text.to_owned())])?;
        property::check(row, &value).map_err(model::Refusal::from)?;
        Ok(PropertyChange { name: row.name.into(), value: Some(value) })
    };
    given.iter().chain(&timing).filter_map(|(row, text)| Some((row, text.as_deref()?))).map(parse).collect()
}
