//! Implements `quorate plan`, and the options `--plan` and `--if-unchanged` of the other commands.
//!
//! With `--plan`, a command runs as usual, but its client records requests instead of executing them. `--if-unchanged`
//! plans the command again, compares the result with the token, and executes it only if nothing has happened since.

use super::Session;
use crate::args::access::AccessCommand;
use crate::args::plan::PlanCommand;
use crate::args::topology::cluster::ClusterCommand;
use crate::args::topology::node::NodeCommand;
use crate::args::topology::quorum::QuorumCommand;
use crate::args::topology::site::SiteCommand;
use crate::args::workloads::resource::ResourceCommand;
use crate::args::workloads::resource_type::ResourceTypeCommand;
use crate::args::{Command, Global};
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::output::Output;
use crate::render;
use crate::shell;
use crate::view::{ChangedObjectView, PlanView};
use client::{Client, merge_changes};
use config_file::DiffFormatter;
use model::Win32Code;
use model::flags::DrainFlags;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Instant;

/// Receives a plan that should not be printed.
pub(crate) type PlanSlot = Rc<RefCell<Option<client::PlanView>>>;

/// Adapts the options, output and client of a command for `--plan` and `--if-unchanged`.
pub(super) struct Planner<'a> {
    user_options: &'a Global,
    /// Sees the cluster without the planned changes.
    actual: Client,
    global: Global,
    output: Output,
}

impl<'a> Planner<'a> {
    pub(super) fn new(user_options: &'a Global, user_output: &Output, actual: Client) -> Planner<'a> {
        // A plan already shows the settled state, so there is nothing to wait for.
        let global = Global { no_wait: user_options.no_wait || user_options.plan, ..user_options.clone() };
        // The results of the command would not be true yet, but its warnings belong to the plan.
        let output = if user_options.plan { Output::collecting() } else { user_output.clone() };
        Planner { user_options, actual, global, output }
    }

    pub(super) fn client(&self) -> Client {
        let client = self.actual.clone().with_new_action();
        if let Some(event) = self.user_options.only_at {
            client.only_at_event(event);
        }
        if self.user_options.plan { client.planning() } else { client }
    }

    pub(super) fn command_context(&self) -> (&Global, &Output) {
        (&self.global, &self.output)
    }

    /// Called after the command. With `--plan`, reports what the command would have done.
    pub(super) async fn report_plan(
        &self,
        client: &Client,
        result: Result<Outcome, Failure>,
    ) -> Result<Outcome, Failure> {
        if !self.user_options.plan {
            return result;
        }
        drop(result?);
        let plan = client.plan().await?;
        if let Some(slot) = &self.user_options.keep_plan {
            *slot.borrow_mut() = Some(plan);
            return Ok(Outcome::default());
        }
        let token = format!("{}-{}", plan.next_event, plan.fingerprint);
        let mut view = PlanView::new(plan, &client.account_names().await?)
            .with_command(command_with_token(&self.user_options.typed, &token), token);
        (view.changes, view.notes) = (planned_changes(client, &self.actual).await?, self.output.take_notes());
        Ok(Outcome::page(view, render::plan_page))
    }
}

/// Returns what the history would record, with one entry for each object.
async fn planned_changes(client: &Client, actual: &Client) -> Result<Vec<ChangedObjectView>, Failure> {
    let latest = actual.changes(0, 1).await?.last().map_or(0, |change| change.number);
    let mut changes = client.changes(latest, 0).await?;
    // A change that somebody has really made in the meantime has a request.
    changes.retain(|change| change.request.is_none());
    let Some(change) = merge_changes(&changes) else { return Ok(Vec::new()) };
    let configuration = client.configuration_around(config_file::ids_in_changes(change.objects.iter())).await?;
    let mut formatter = DiffFormatter::new(&configuration);
    formatter.add_names(&change.objects);
    Ok(formatter.describe(&change.objects).iter().map(ChangedObjectView::from).collect())
}

/// Returns the original command line, changed to execute the plan.
fn command_with_token(typed: &[String], token: &str) -> String {
    let mut words: Vec<&str> =
        typed.iter().map(String::as_str).filter(|word| !["--plan", "--dry-run"].contains(word)).collect();
    let end_of_options = words.iter().position(|word| *word == "--").unwrap_or(words.len());
    words.splice(end_of_options..end_of_options, ["--if-unchanged", token]);
    shell::quorate(&words)
}

/// Refuses to plan commands that would change something outside the cluster's state even in a dry run.
pub(super) fn check_plannable(command: &Command, global: &Global) -> Result<(), Failure> {
    if (!global.plan && global.if_unchanged.is_none()) || can_be_planned(command) {
        return Ok(());
    }
    let message = "This command cannot be planned; nothing was done";
    Err(Failure::usage(message).next("quorate plan --help"))
}

pub(crate) fn can_be_planned(command: &Command) -> bool {
    match command {
        Command::Group(_)
        | Command::GroupSet(_)
        | Command::NodeCheck(_)
        | Command::Replica(_)
        | Command::Affinity(_)
        | Command::FaultDomain(_)
        | Command::Network(_)
        | Command::Quorum(QuorumCommand::Set(_))
        | Command::Role(_)
        | Command::Task(_)
        | Command::Disk(_)
        | Command::Volume(_)
        | Command::Alert(_)
        | Command::Health(_)
        | Command::Secret(_)
        | Command::Apply(_)
        | Command::Revert(_)
        | Command::Cluster(
            ClusterCommand::Set { .. }
            | ClusterCommand::Rename { .. }
            | ClusterCommand::Maintenance { .. }
            | ClusterCommand::Watchdog { .. }
            | ClusterCommand::Restore { .. }
            | ClusterCommand::Update(_),
        ) => true,
        Command::Site(command) => !matches!(command, SiteCommand::Drill { .. }),
        Command::Access(command) => !matches!(command, AccessCommand::Token { .. }),
        Command::Resource(command) => !matches!(command, ResourceCommand::Log { .. }),
        Command::ResourceType(command) => {
            !matches!(command, ResourceTypeCommand::Test { .. } | ResourceTypeCommand::List { .. })
        }
        Command::Node(command) => matches!(
            command,
            NodeCommand::Pause { .. }
                | NodeCommand::Drain { .. }
                | NodeCommand::Resume { .. }
                | NodeCommand::ClearQuarantine { .. }
                | NodeCommand::ConfirmOff { .. }
                | NodeCommand::Evict { .. }
                | NodeCommand::Set { .. }
        ),
        _ => false,
    }
}

/// Executes the command if it would still do what was planned. Otherwise refuses with ERROR_REVISION_MISMATCH.
pub(super) fn run_unchanged(
    command: &Command,
    token: &str,
    global: &Global,
    output: &Output,
) -> Result<Outcome, Failure> {
    let Some((_, fingerprint)) = token.split_once('-') else {
        let message = format!("{token:?} is not a token printed by `--plan`");
        return Err(Failure::usage(message).next("quorate plan --help"));
    };
    // On a busy cluster, events can occur between the plan and the change many times in a row.
    let (began, mut tried_at) = (Instant::now(), None);
    loop {
        let slot = PlanSlot::default();
        let planning = Global { plan: true, if_unchanged: None, keep_plan: Some(Rc::clone(&slot)), ..global.clone() };
        drop(super::run(command.clone(), &planning, &output.muted())?);
        let Some(plan) = slot.take().filter(|plan| plan.fingerprint == fingerprint) else {
            return Err(plan_changed_error());
        };
        let executing = Global { if_unchanged: None, only_at: Some(plan.next_event), ..global.clone() };
        match super::run(command.clone(), &executing, output) {
            // Something happened in between, but it may be irrelevant. Plan again.
            Err(failure)
                if failure.refusal.code == Win32Code::ERROR_REVISION_MISMATCH
                    && tried_at.replace(plan.next_event) != Some(plan.next_event)
                    && began.elapsed() < global.timeout => {}
            result => return result,
        }
    }
}

fn plan_changed_error() -> Failure {
    let message =
        "The effect of this command no longer matches the plan, so nothing was changed; review it again with `--plan`";
    Failure::refused(Win32Code::ERROR_REVISION_MISMATCH, message).next("quorate events")
}

pub(super) async fn run(session: &Session<'_>, command: PlanCommand) -> Result<Outcome, Failure> {
    let client = session.client.clone().planning();
    match command {
        PlanCommand::NodeLoss { nodes } if nodes.is_empty() => {
            return Ok(Outcome::list(client.losses().await?, render::losses_page));
        }
        PlanCommand::NodeLoss { nodes } => client.suppose_loss(&nodes).await?,
        PlanCommand::SiteLoss { site } => {
            let site = session.client.site(&site).await?;
            client.suppose_loss(&[site.nodes_up, site.nodes_paused].concat()).await?;
        }
        PlanCommand::Drain { nodes } => {
            for node in &nodes {
                client.drain_node(node, None, DrainFlags::NONE).await?;
            }
        }
        PlanCommand::Stop { nodes } => {
            for node in &nodes {
                client.suppose_stop(node).await?;
            }
        }
    }
    let view = PlanView::new(client.plan().await?, &client.account_names().await?);
    Ok(Outcome::page(view, render::plan_page))
}
