//! What an instance can track: scripts, processes, files and interfaces.

use super::keywords::{Scope, report_other};
use super::{Config, Mistake, read_block, script, value};
use crate::configuration::{INTERVAL_MS, NodeCheck, Probe, RISE_AND_FALL, TIMEOUT_MS};
use crate::keepalived::syntax::Statement;
use crate::{Construct, Report, shell};
use std::ops::RangeInclusive;

/// The kernel keeps no more of the name of a process.
const PROCESS_NAME_BYTES_MAX: usize = 15;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Script,
    Process,
    File,
    Interface,
}

/// `weight N [reverse|noreverse]`, as far as it is given.
#[derive(Clone, Copy, Default)]
pub(crate) struct Weight {
    pub value: Option<i32>,
    pub reverse: Option<bool>,
}

impl Weight {
    fn read<'a>(mut words: impl Iterator<Item = &'a str>) -> Result<Weight, Mistake> {
        let mut weight = Weight::default();
        while let Some(word) = words.next() {
            match word {
                "weight" => {
                    let number = words.next().ok_or(Mistake::Missing("the weight"))?;
                    weight.value = Some(value::integer(number, -254..=254)?);
                }
                "reverse" | "noreverse" => weight.reverse = Some(word == "reverse"),
                _ => return Err(Mistake::Option(word.to_owned())),
            }
        }
        Ok(weight)
    }
}

/// An item of `track_script` or a similar list.
pub(crate) struct Track {
    pub construct: Construct,
    pub kind: Kind,
    pub name: String,
    pub weight: Weight,
}

impl Track {
    /// `above` has what is defined before the item.
    pub(super) fn read(kind: Kind, item: &Statement, above: &Config, report: &mut Report) -> Result<Track, Mistake> {
        let name = if kind == Kind::Interface { value::interface(&item.keyword)? } else { item.keyword.clone() };
        if kind != Kind::Interface && !above.trackers.contains_key(&(kind, name.clone())) {
            let reason = "keepalived ignores this line, because the definition comes after it, so try the check first";
            report.approximate(&item.construct, reason);
        }
        Ok(Track { construct: item.construct.clone(), kind, name, weight: Weight::read(item.words().skip(1))? })
    }
}

/// The definition to which a [`Track`] refers.
pub(crate) struct Tracker {
    pub construct: Construct,
    /// `None` if the definition was refused.
    pub check: Option<NodeCheck>,
    pub weight: Weight,
}

impl Tracker {
    pub(super) fn read(kind: Kind, block: &Statement, report: &mut Report) -> Result<Tracker, Mistake> {
        let mut settings = Settings::default();
        read_block(block, report, |statement, report| settings.read(kind, statement, report))?;
        let weight = settings.weight;
        // Without its weight, the check would stop the group instead of moving it.
        let has_lost_weight = weight.value.is_none() && block.children().iter().any(|it| it.keyword == "weight");
        let check = if has_lost_weight { Err(Mistake::Missing("a valid weight")) } else { settings.into_check() };
        Ok(Tracker { construct: block.construct.clone(), check: report.ok_or_refuse(&block.construct, check), weight })
    }
}

#[derive(Default)]
struct Settings {
    command: Option<String>,
    process: ProcessMatch,
    user: Option<String>,
    interval_ms: Option<u64>,
    timeout_ms: Option<u64>,
    rise: Option<u64>,
    fall: Option<u64>,
    weight: Weight,
}

impl Settings {
    fn read(&mut self, kind: Kind, statement: &Statement, report: &mut Report) -> Result<(), Mistake> {
        let Statement { construct, keyword, arguments, .. } = statement;
        match (kind, keyword.as_str()) {
            (_, "weight") => self.weight = Weight::read(statement.words())?,
            (Kind::Script, "script") => self.command = Some(read_script(statement, report)?),
            (Kind::Script, "user") => self.user = Some(script::user(statement, arguments, report)?),
            (Kind::Script, "interval") => {
                self.interval_ms = fit(value::milliseconds(statement, report)?, INTERVAL_MS, construct, report);
            }
            (Kind::Script, "timeout") => {
                self.timeout_ms = fit(value::milliseconds(statement, report)?, TIMEOUT_MS, construct, report);
            }
            (Kind::Script, "rise") => {
                self.rise = fit(value::count(statement, report)?, RISE_AND_FALL, construct, report)
            }
            (Kind::Script, "fall") => {
                self.fall = fit(value::count(statement, report)?, RISE_AND_FALL, construct, report)
            }
            (Kind::File, "file") => {
                let path = shell::quote(value::single(statement, report)?);
                self.command = Some(format!("! grep -qsE '^ *[-+]?0*[1-9]' -- {path}"));
            }
            (Kind::Process, "process") => self.process.words = arguments.clone(),
            (Kind::Process, "full_command") => self.process.is_full_command = true,
            (Kind::Process, "param_match") => {
                self.process.ending = Some(match arguments.first().map(String::as_str) {
                    Some("initial") => "",
                    Some("partial") => "( |$)",
                    Some(other) => return Err(Mistake::Option(other.to_owned())),
                    None => "$",
                });
            }
            (Kind::Process, "quorum") => self.process.min = Some(value::count(statement, report)?),
            (Kind::Process, "quorum_max") => self.process.max = Some(value::count(statement, report)?),
            (Kind::Process, "delay" | "fork_delay" | "terminate_delay") => {
                let seconds = value::milliseconds(statement, report)?.div_ceil(1000);
                let probes = fit(seconds + 1, RISE_AND_FALL, construct, report);
                self.rise = if keyword == "terminate_delay" { self.rise } else { probes };
                self.fall = if keyword == "fork_delay" { self.fall } else { probes };
                report.approximate(construct, "counted in probes, as rise and fall");
            }
            _ => {
                report_other(Scope::Block, statement, report);
                return Ok(());
            }
        }
        report.exact(
            construct,
            if keyword == "weight" { "judged where it is tracked" } else { "part of the node check" },
        );
        Ok(())
    }

    fn into_check(self) -> Result<NodeCheck, Mistake> {
        let probe = self.command.map(Probe::Command).or_else(|| self.process.probe());
        let default = NodeCheck::new(probe.ok_or(Mistake::Missing("a valid script, process or file"))?);
        let interval_ms = self.interval_ms.unwrap_or(default.interval_ms);
        Ok(NodeCheck {
            user: self.user,
            interval_ms,
            timeout_ms: self.timeout_ms.unwrap_or(interval_ms),
            rise: self.rise.unwrap_or(default.rise),
            fall: self.fall.unwrap_or(default.fall),
            ..default
        })
    }
}

fn read_script(statement: &Statement, report: &mut Report) -> Result<String, Mistake> {
    let written = statement.construct.text.split_once(' ').map_or("", |(_, arguments)| arguments);
    if statement.arguments.len() > 1 && !written.starts_with(['"', '\'']) {
        report.approximate(
            &statement.construct,
            "the whole line is run; without quotes, keepalived runs only its first word",
        );
        return script::command(statement, written, report);
    }
    let script = value::single(statement, report)?;
    script::command(statement, script, report)
}

/// Limits a setting to what a node check allows. For keepalived, 0 means the default.
fn fit(value: u64, range: RangeInclusive<u64>, construct: &Construct, report: &mut Report) -> Option<u64> {
    if value != 0 && !range.contains(&value) {
        report.approximate(construct, "replaced by the nearest value that a node check allows");
    }
    (value != 0).then(|| value.clamp(*range.start(), *range.end()))
}

/// The processes that a `vrrp_track_process` counts, and how many it wants.
#[derive(Default)]
struct ProcessMatch {
    words: Vec<String>,
    is_full_command: bool,
    /// A regular expression for what may follow the words.
    ending: Option<&'static str>,
    min: Option<u64>,
    max: Option<u64>,
}

impl ProcessMatch {
    fn probe(&self) -> Option<Probe> {
        let name = self.words.first().filter(|name| !name.trim().is_empty())?;
        let has_arguments = self.words.len() > 1;
        let by_command_line = self.is_full_command || has_arguments || self.ending.is_some();
        let is_long = name.len() > PROCESS_NAME_BYTES_MAX;
        let min = self.min.unwrap_or(u64::from(self.max != Some(0)));
        if !by_command_line && !is_long && min == 1 && self.max.is_none() {
            return Some(Probe::Process(name.clone()));
        }
        let escape = |c: char| r"\.[]{}()*+?^$|".contains(c).then_some('\\').into_iter().chain([c]);
        let pattern: String = self.words.join(" ").chars().flat_map(escape).collect();
        let ending = self.ending.unwrap_or(if has_arguments { "$" } else { "( |$)" });
        // The anchor keeps pgrep from finding the shell that runs it.
        let (options, pattern) = match (by_command_line, is_long) {
            (true, _) => ("-cf", format!("^{pattern}{ending}")),
            (false, true) => ("-cf", format!("^([^ ]*/)?{pattern}{ending}")),
            (false, false) => ("-c", format!("^{pattern}$")),
        };
        let at_most = self.max.map(|max| format!(" && [ $n -le {max} ]")).unwrap_or_default();
        Some(Probe::Command(format!("n=$(pgrep {options} {}); [ $n -ge {min} ]{at_most}", shell::quote(&pattern))))
    }
}
