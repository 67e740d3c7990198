//! Command implementations, with one file per top-level command. All of them reach the cluster through the `client`
//! crate.

mod access;
mod configuration;
mod db;
mod db_batch;
mod history;
mod import;
mod live_state;
pub(crate) mod monitoring;
pub(crate) mod plan;
mod properties;
mod search;
mod secret;
mod several;
mod stale_warning;
pub(crate) mod storage;
pub(crate) mod topology;
mod web;
pub(crate) mod workloads;

pub(crate) use monitoring::check::report_usage_error as answer_usage_of_check;

use crate::args::configuration::Apply;
use crate::args::monitoring::events::Events;
use crate::args::topology::cluster::ClusterCommand;
use crate::args::topology::network::NetworkCommand;
use crate::args::topology::node::NodeCommand;
use crate::args::topology::quorum::QuorumCommand;
use crate::args::workloads::role::RoleCommand;
use crate::args::{Command, Global};
use crate::connection;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::output::Output;
use client::{Client, Refusal, Reply};
pub(crate) use plan::PlanSlot;

/// Context of one command: the connection to the cluster, the output and the global options.
pub(crate) struct Session<'a> {
    pub(crate) client: Client,
    pub(crate) output: &'a Output,
    pub(crate) global: &'a Global,
}

pub(crate) fn run(command: Command, global: &Global, output: &Output) -> Result<Outcome, Failure> {
    let is_upgrade_plan =
        global.plan && matches!(command, Command::Cluster(ClusterCommand::Upgrade { clear: false, .. }));
    if !is_upgrade_plan {
        plan::check_plannable(&command, global)?;
    }
    if let Some(token) = &global.if_unchanged {
        return plan::run_unchanged(&command, token, global, output);
    }
    if let Some(result) = run_without_session(&command, global, output) {
        return result.map(|()| Outcome::default());
    }
    let runtime = runtime()?;
    let default_next = default_next_command(&command);
    let result: Result<Outcome, Failure> = runtime.block_on(async {
        let actual = connection::open(global, output).await?;
        if is_upgrade_plan {
            return topology::upgrade::plan(&actual).await;
        }
        let planner = plan::Planner::new(global, output, actual);
        let client = planner.client();
        let (global, output) = planner.command_context();
        let session = Session { client, output, global };
        stale_warning::print(&session, &command).await?;
        let result = tokio::select! {
            result = Box::pin(dispatch(&session, command)) => result,
            () = output.closed() => Ok(Outcome::default()),
        };
        let result = planner.report_plan(&session.client, result).await;
        result.map_err(|failure| failure.in_view_of_changes(&session.client))
    });
    result.map_err(|failure| if failure.refusal.next.is_empty() { failure.next(default_next) } else { failure })
}

/// Starts a runtime on this thread.
pub(crate) fn runtime() -> Result<tokio::runtime::Runtime, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::io("Cannot start the async runtime", &error))
}

async fn dispatch(session: &Session<'_>, command: Command) -> Result<Outcome, Failure> {
    match command {
        Command::Cluster(command) => topology::cluster::run(session, command).await,
        Command::Node(command) => topology::node::run(session, command).await,
        Command::Group(command) => workloads::group::run(session, command).await,
        Command::GroupSet(command) => workloads::group_set::run(session, command).await,
        Command::Resource(command) => workloads::resource::run(session, command).await,
        Command::ResourceType(command) => workloads::resource_type::run(session, command).await,
        Command::Role(command) => workloads::role::run(session, command).await,
        Command::Domain(command) => workloads::domain::run(session, command).await,
        Command::Affinity(command) => workloads::affinity::run(session, command).await,
        Command::FaultDomain(command) => topology::fault_domain::run(session, command).await,
        Command::Site(command) => topology::site::run(session, command).await,
        Command::Network(command) => topology::network::run(session, command).await,
        Command::Disk(command) => storage::disk::run(session, command).await,
        Command::Volume(command) => storage::volume::run(session, command).await,
        Command::Drbd(command) => storage::drbd::run(session, command).await,
        Command::Db(command) => db::run(session, command).await,
        Command::Access(command) => access::run(session, command).await,
        Command::Quorum(command) => topology::quorum::run(session, command).await,
        Command::Health(command) => monitoring::health::run(session, command).await,
        Command::Alert(command) => monitoring::alert::run(session, command).await,
        Command::Export(export) => configuration::export(session, export).await,
        Command::Apply(apply) => configuration::apply(session, apply).await,
        Command::Diff(diff) => configuration::diff(session, diff).await,
        Command::History(history) => history::run(session, history).await,
        Command::Revert(revert) => configuration::revert(session, revert).await,
        Command::Events(events) => monitoring::events::run(session, events).await,
        Command::Explain(args) => monitoring::explain::run(session, args).await,
        Command::Plan(command) => plan::run(session, command).await,
        Command::Validate { check } => monitoring::status::validate(session, check).await,
        Command::Status { check } => monitoring::status::cluster_status(session, check).await,
        Command::Replica(command) => workloads::replica::run(session, command).await,
        Command::NodeCheck(command) => topology::node_check::run(session, command).await,
        Command::Secret(command) => secret::run(session, command).await,
        Command::Task(command) => workloads::task::run(session, command).await,
        Command::Wait { objects, state, on } => monitoring::wait::run(session, &objects, state, on).await,
        Command::Report { file, private } => monitoring::report::run(session, file, private).await,
        Command::Timeline { group, limit } => monitoring::trends::timeline(session, group.as_deref(), limit).await,
        Command::Trends => monitoring::trends::trends(session).await,
        Command::Search { text, limit } => search::run(session, &text, limit).await,
        Command::Web { command } => web::run(session, command).await,
        other => unreachable!("{other:?} needs no cluster"),
    }
}

/// Runs the commands that need no cluster, or that report to programs in their own format even when the cluster is
/// unreachable. Returns `None` for all others.
fn run_without_session(command: &Command, global: &Global, output: &Output) -> Option<Result<(), Failure>> {
    Some(match command {
        Command::Events(Events { explain: Some(number), .. }) => {
            monitoring::explain::explain_event_number(output, *number)
        }
        Command::Node(NodeCommand::Reset { force, settings, state_dir }) => {
            topology::node::reset(output, *force, settings, state_dir)
        }
        Command::Quorum(QuorumCommand::Force { others_are_off, settings }) => {
            topology::quorum::force(output, *others_are_off, settings)
        }
        Command::Quorum(QuorumCommand::Prevent { settings }) => topology::quorum::prevent(output, settings),
        Command::Check(args) => monitoring::check::run(args, global, output),
        Command::Apply(Apply { schema: true, .. }) => configuration::print_schema(output),
        Command::Import(command) => import::run(command, output),
        Command::Drbd(args) => return storage::drbd::run_handler(args, global, output),
        _ => return workloads::resource_type::run_locally(command, output),
    })
}

/// Returns the command to suggest after a refusal that has no suggestion of its own, usually the list that shows the
/// valid names.
fn default_next_command(command: &Command) -> &'static str {
    match command {
        Command::Group(_) => "quorate group list",
        Command::GroupSet(_) => "quorate group-set list",
        Command::Resource(_) | Command::Domain(_) => "quorate resource list",
        Command::ResourceType(_) => "quorate resource-type list",
        Command::Node(_) => "quorate node list",
        Command::Role(RoleCommand::Create(_)) => "quorate role create --help",
        Command::Role(_) => "quorate role list",
        Command::Affinity(_) => "quorate affinity list",
        Command::FaultDomain(_) => "quorate fault-domain list",
        Command::Site(_) => "quorate site list",
        Command::Network(NetworkCommand::Interface(_)) => "quorate network interface list",
        Command::Network(NetworkCommand::Dns(_)) => "quorate network dns show",
        Command::Network(_) => "quorate network list",
        Command::Disk(_) => "quorate disk list",
        Command::Volume(_) => "quorate volume list",
        Command::Drbd(_) => "quorate resource list",
        Command::NodeCheck(_) => "quorate node-check list",
        Command::Secret(_) => "quorate secret list",
        Command::Task(_) => "quorate task list",
        Command::Db(_) => "quorate db tree",
        Command::Access(_) => "quorate access list",
        Command::Quorum(_) => "quorate quorum show",
        Command::Health(_) => "quorate health list",
        Command::Alert(_) => "quorate alert list",
        Command::Cluster(_) => "quorate cluster properties",
        Command::History(_) | Command::Revert(_) => "quorate history",
        Command::Export(_) => "quorate group list",
        Command::Apply(_) => "quorate apply --help",
        Command::Web { .. } => "quorate web --help",
        Command::Diff(_) => "quorate diff --help",
        _ => "quorate status",
    }
}

/// Result of a request that changes something. Most return `()`, which means that the change is complete.
pub(crate) trait IntoReply {
    fn into_reply(self) -> Reply;
}

impl IntoReply for () {
    fn into_reply(self) -> Reply {
        Reply::Done
    }
}

impl IntoReply for Reply {
    fn into_reply(self) -> Reply {
        self
    }
}

impl Session<'_> {
    /// Says if one of the groups could not leave a dead node. The change is made by now, and `status` repeats the
    /// warning, so a failure to ask is no failure of the command.
    pub(crate) async fn warn_without_fencing(&self, groups: Vec<String>) {
        let findings = self.client.brief_assessment(groups).await.map(|it| it.findings).unwrap_or_default();
        for finding in findings.iter().filter(|finding| finding.check == model::watchdog::FENCING_CHECK) {
            self.output.warn(&format!("{}; see `{}`", finding.text, finding.next));
        }
    }

    /// For a step outside the cluster's state, which no dry run can simulate. With `--plan`, adds its description to the
    /// plan and returns true; the caller then skips the step.
    pub(crate) fn describe_if_planning(&self, description: String) -> bool {
        if self.global.plan {
            self.output.note(&description);
        }
        self.global.plan
    }

    /// Makes a change and reports it.
    pub(crate) async fn apply_change<A: IntoReply>(
        &self,
        change: impl Future<Output = Result<A, Refusal>>,
        sentence: impl Into<String>,
    ) -> Result<Outcome, Failure> {
        Ok(Outcome::done(change.await?.into_reply(), sentence))
    }
}
