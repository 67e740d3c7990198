//! The configuration of one node, with keepalived's defaults and rules.
//!
//! Every statement is either reported here, or kept with its [`Construct`](crate::Construct) for the conversion.

mod address;
mod instance;
mod keywords;
mod mistake;
mod script;
mod tracker;
mod value;

pub(super) use address::{Address, Route};
pub(super) use instance::{Instance, OWNER_PRIORITY, Reactions, SyncGroup};
pub(super) use script::{Notify, State};
pub(super) use tracker::{Kind, Track, Tracker, Weight};

use super::syntax::Statement;
use crate::Report;
use keywords::Scope;
use mistake::{Mistake, read_block, read_each};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Config {
    pub instances: BTreeMap<String, Instance>,
    pub sync_groups: BTreeMap<String, SyncGroup>,
    pub trackers: BTreeMap<(Kind, String), Tracker>,
    pub script_user: Option<String>,
}

impl Config {
    pub(super) fn read(statements: &[Statement], report: &mut Report) -> Config {
        let mut config = Config::default();
        read_each(statements, report, |statement, report| config.read_statement(statement, report));
        config
    }

    fn read_statement(&mut self, statement: &Statement, report: &mut Report) -> Result<(), Mistake> {
        match statement.keyword.as_str() {
            "global_defs" => self.read_globals(statement, report)?,
            "vrrp_instance" => {
                let name = value::name(statement, report)?;
                if is_new(&self.instances, &name, statement, report) {
                    let instance = Instance::read(&name, statement, self, report)?;
                    self.instances.insert(name, instance);
                }
            }
            "vrrp_sync_group" => {
                let name = value::name(statement, report)?;
                if is_new(&self.sync_groups, &name, statement, report) {
                    let group = SyncGroup::read(&name, statement, self, report)?;
                    self.sync_groups.insert(name, group);
                }
            }
            "vrrp_script" => self.read_tracker(Kind::Script, statement, report)?,
            "vrrp_track_process" => self.read_tracker(Kind::Process, statement, report)?,
            "track_file" | "vrrp_track_file" => self.read_tracker(Kind::File, statement, report)?,
            _ => keywords::report_other(Scope::File, statement, report),
        }
        Ok(())
    }

    fn read_tracker(&mut self, kind: Kind, statement: &Statement, report: &mut Report) -> Result<(), Mistake> {
        let key = (kind, value::name(statement, report)?);
        if is_new(&self.trackers, &key, statement, report) {
            self.trackers.insert(key, Tracker::read(kind, statement, report)?);
        }
        Ok(())
    }

    fn read_globals(&mut self, block: &Statement, report: &mut Report) -> Result<(), Mistake> {
        read_block(block, report, |statement, report| {
            if statement.keyword == "script_user" {
                self.script_user = Some(script::user(statement, &statement.arguments, report)?);
                report.exact(&statement.construct, "the user of checks, and HookUser");
            } else {
                keywords::report_other(Scope::Block, statement, report);
            }
            Ok(())
        })?;
        report.exact(&block.construct, "judged line by line");
        Ok(())
    }
}

fn is_new<K: Ord, V>(defined: &BTreeMap<K, V>, key: &K, statement: &Statement, report: &mut Report) -> bool {
    let is_new = !defined.contains_key(key);
    if !is_new {
        let reason = "the name is defined twice, and only the first block counts, as in keepalived; if this one is for \
            another node, give it a file of its own";
        report.approximate(&statement.construct, reason);
    }
    is_new
}
