//! `vrrp_instance` and `vrrp_sync_group`.

use super::keywords::{Scope, report_other};
use super::mistake::{Mistake, read_block, read_list};
use super::{Address, Config, Kind, Notify, Route, State, Track, value};
use crate::keepalived::syntax::Statement;
use crate::{Construct, Report};

/// The priority of VRRP's "address owner", which always preempts and which no weight changes.
pub(crate) const OWNER_PRIORITY: i32 = 255;
const DEFAULT_PRIORITY: i32 = 100;

pub(crate) struct Instance {
    pub construct: Construct,
    pub name: String,
    pub router_id: Option<String>,
    pub interface: Option<(String, Construct)>,
    pub tracks_interface: bool,
    pub election: Election,
    pub addresses: Vec<Address>,
    pub routes: Vec<Route>,
    pub reactions: Reactions,
}

impl Instance {
    pub(super) fn read(name: &str, block: &Statement, above: &Config, report: &mut Report) -> Result<Self, Mistake> {
        let mut instance = Instance {
            construct: block.construct.clone(),
            name: name.to_owned(),
            router_id: None,
            interface: None,
            tracks_interface: block.children().iter().all(|statement| statement.keyword != "dont_track_primary"),
            election: Election::default(),
            addresses: Vec::new(),
            routes: Vec::new(),
            reactions: Reactions::default(),
        };
        read_block(block, report, |statement, report| instance.read_statement(statement, above, report))?;
        // A priority that was refused is not an omitted one, which would make a master the address owner.
        if block.children().iter().any(|statement| statement.keyword == "priority") {
            instance.election.priority.get_or_insert(DEFAULT_PRIORITY);
        }
        for address in instance.addresses.iter_mut().filter(|address| address.device.is_none()) {
            address.device = instance.interface.as_ref().map(|(name, _)| name.clone());
        }
        Ok(instance)
    }

    fn read_statement(&mut self, statement: &Statement, above: &Config, report: &mut Report) -> Result<(), Mistake> {
        match statement.keyword.as_str() {
            "interface" => {
                let name = value::interface(value::single(statement, report)?)?;
                if let Some((_, earlier)) = self.interface.replace((name, statement.construct.clone())) {
                    report.approximate(&earlier, "a later line replaces it");
                }
            }
            "virtual_router_id" => {
                self.router_id = statement.arguments.first().cloned();
                report_other(Scope::Block, statement, report);
            }
            "state" | "priority" | "preempt" | "nopreempt" => self.election.read(statement, report)?,
            "virtual_ipaddress" | "virtual_ipaddress_excluded" => read_list(statement, report, |item, report| {
                Address::read(item, report).map(|address| self.addresses.push(address))
            })?,
            "virtual_routes" => read_list(statement, report, |item, report| {
                Route::read(item, report).map(|route| self.routes.push(route))
            })?,
            _ => self.reactions.read(statement, above, report)?,
        }
        Ok(())
    }
}

/// The settings that decide which node is the master.
#[derive(Default)]
pub(crate) struct Election {
    pub starts_as_master: bool,
    priority: Option<i32>,
    pub has_nopreempt: bool,
    pub priority_line: Option<Construct>,
    pub preemption_line: Option<Construct>,
}

impl Election {
    pub(crate) fn priority(&self) -> i32 {
        self.priority.unwrap_or(if self.starts_as_master { OWNER_PRIORITY } else { DEFAULT_PRIORITY })
    }

    /// Returns whether the node takes over from a master with a lower priority.
    pub(crate) fn preempts(&self) -> bool {
        !self.has_nopreempt || self.starts_as_master || self.priority() == OWNER_PRIORITY
    }

    fn read(&mut self, statement: &Statement, report: &mut Report) -> Result<(), Mistake> {
        let construct = &statement.construct;
        let line = match statement.keyword.as_str() {
            "state" => {
                let state = value::single(statement, report)?;
                self.starts_as_master |= state == "MASTER";
                match state {
                    "MASTER" | "BACKUP" => report.exact(construct, "not needed: the cluster chooses the first owner"),
                    _ => report.approximate(construct, "unknown state, read as BACKUP, as keepalived does"),
                }
                return Ok(());
            }
            "priority" => {
                self.priority = Some(value::integer(value::single(statement, report)?, 1..=OWNER_PRIORITY)?);
                &mut self.priority_line
            }
            keyword => {
                self.has_nopreempt = keyword == "nopreempt";
                &mut self.preemption_line
            }
        };
        if let Some(earlier) = line.replace(construct.clone()) {
            report.exact(&earlier, "a later line replaces it");
        }
        Ok(())
    }
}

/// What instances and sync groups both have: what they track, and whom they notify.
#[derive(Default)]
pub(crate) struct Reactions {
    pub tracks: Vec<Track>,
    pub notifies: Vec<Notify>,
}

impl Reactions {
    fn read(&mut self, statement: &Statement, above: &Config, report: &mut Report) -> Result<(), Mistake> {
        match statement.keyword.as_str() {
            "track_script" => self.read_tracks(Kind::Script, statement, above, report)?,
            "track_process" => self.read_tracks(Kind::Process, statement, above, report)?,
            "track_file" => self.read_tracks(Kind::File, statement, above, report)?,
            "track_interface" => self.read_tracks(Kind::Interface, statement, above, report)?,
            "notify_master" => self.read_notify(Some(State::Master), statement, report)?,
            "notify_backup" => self.read_notify(Some(State::Backup), statement, report)?,
            "notify_fault" => self.read_notify(Some(State::Fault), statement, report)?,
            "notify_stop" => self.read_notify(Some(State::Stop), statement, report)?,
            "notify" => self.read_notify(None, statement, report)?,
            _ => report_other(Scope::Block, statement, report),
        }
        Ok(())
    }

    fn read_tracks(
        &mut self,
        kind: Kind,
        list: &Statement,
        above: &Config,
        report: &mut Report,
    ) -> Result<(), Mistake> {
        read_list(list, report, |item, report| Track::read(kind, item, above, report).map(|it| self.tracks.push(it)))
    }

    fn read_notify(&mut self, state: Option<State>, statement: &Statement, report: &mut Report) -> Result<(), Mistake> {
        match self.notify(state) {
            Some(_) => report.approximate(&statement.construct, "only the first such script counts, as in keepalived"),
            None => self.notifies.push(Notify::read(state, statement, report)?),
        }
        Ok(())
    }

    pub(crate) fn notify(&self, state: Option<State>) -> Option<&Notify> {
        self.notifies.iter().find(|notify| notify.state == state)
    }
}

pub(crate) struct SyncGroup {
    pub construct: Construct,
    pub name: String,
    pub instances: Vec<(String, Construct)>,
    pub allows_weights: bool,
    pub reactions: Reactions,
}

impl SyncGroup {
    pub(super) fn read(name: &str, block: &Statement, above: &Config, report: &mut Report) -> Result<Self, Mistake> {
        let (mut instances, mut allows_weights, mut reactions) = (Vec::new(), false, Reactions::default());
        read_block(block, report, |statement, report| match statement.keyword.as_str() {
            "group" => read_list(statement, report, |item, _| {
                instances.extend(item.words().map(|name| (name.to_owned(), item.construct.location.construct(name))));
                Ok(())
            }),
            "sync_group_tracking_weight" | "global_tracking" => {
                allows_weights = true;
                report.exact(&statement.construct, "weights count for the whole group");
                Ok(())
            }
            _ => reactions.read(statement, above, report),
        })?;
        Ok(SyncGroup {
            construct: block.construct.clone(),
            name: name.to_owned(),
            instances,
            allows_weights,
            reactions,
        })
    }
}
