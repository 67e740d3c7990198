//! `quorate export`, `apply`, `diff`, `history` and `revert`.
//!
//! What is to be reached is worked out here (`configuration`), from the cluster database as it is, and done as one command, which is refused when
//! another change was made meanwhile. Then it is worked out again.

use super::{Session, cluster};
use crate::args::configuration::{Apply, Diff, Export, History, Revert, WhichChange};
use crate::failure::{Exit, Failure};
use crate::output::Output;
use crate::render;
use crate::shell;
use crate::text_file;
use crate::view::{ChangeView, ConfigurationView};
use client::{Change, Command, Refusal, Reply, Win32Code};
use config_file::{Position, Step, Teller, Told, difference, steps, undone, wanted};
use model::{Guid, Hive, NodeId, fold};
use proto::command::types::{ResourceCommand, Transaction};
use resource_types::ocf::AgentName;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Attempts, when other changes are made meanwhile.
const ATTEMPTS: usize = 5;

pub(super) fn print_schema(output: &Output) -> Result<(), Failure> {
    output.text(&serde_json::to_string_pretty(&config_file::schema()).expect("a schema is a plain object"));
    Ok(())
}

pub(super) async fn export(session: &Session<'_>, arguments: Export) -> Result<(), Failure> {
    let exported = config_file::export(&session.client.configuration().await?, &arguments.names)?;
    match arguments.file {
        Some(file) => {
            let written = cluster::write(&file, exported.to_yaml().as_bytes());
            written.map_err(|error| Failure::file("The configuration cannot be written", &error))?;
            session.done(Reply::Done, format!("The configuration is in {}", file.display()));
        }
        None => session.output.answer(&exported.to_json(), |_| exported.to_yaml()),
    }
    Ok(())
}

pub(super) async fn apply(session: &Session<'_>, arguments: Apply) -> Result<(), Failure> {
    let file = arguments.file.expect("only --schema does without");
    let source = Source::read(file, arguments.prune)?;
    carry_out(session, &source, arguments.dry_run).await
}

/// A difference is answered by the exit status, so whatever else is refused has that of a wrong command.
pub(super) async fn diff(session: &Session<'_>, arguments: Diff) -> Result<(), Failure> {
    let found = async {
        let source = Source::read(arguments.file, arguments.prune)?;
        let plan = source.plan(session).await?;
        let message = match plan.told.len() {
            0 => format!("No difference: {}", source.as_wanted()),
            1 => "1 object differs".to_owned(),
            count => format!("{count} objects differ"),
        };
        Ok::<_, Failure>(ConfigurationView::new(message, &plan.told, plan.left))
    };
    let view = found.await.map_err(|failure| match failure.exit {
        Exit::Refused => Failure { exit: Exit::Usage, ..failure },
        _ => failure,
    })?;
    session.output.answer(&view, |_| render::changed_objects(&view.objects) + &render::configuration_page(&view));
    match view.objects.is_empty() {
        true => Ok(()),
        false => {
            Err(Failure { exit: Exit::NotAsWanted, ..Failure::refused(Win32Code::ERROR_INVALID_STATE, view.message) })
        }
    }
}

pub(super) async fn history(session: &Session<'_>, arguments: History) -> Result<(), Failure> {
    let limit = if arguments.name.is_some() { 0 } else { arguments.limit };
    let changes = session.client.changes(0, limit).await?;
    let present = session.client.configuration().await?;
    let names = session.client.account_names().await?;
    let mut teller = Teller::new(&present);
    changes.iter().for_each(|change| teller.learn(&change.objects));
    let name = arguments.name.as_deref().map(|name| teller.name(name));
    let is_asked =
        |told: &Told| name.is_none_or(|name| fold::equals(&told.name, name) || fold::equals(&told.group, name));
    let mut views: Vec<ChangeView> = Vec::new();
    for change in &changes {
        let mut told = teller.tell(&change.objects);
        told.retain(is_asked);
        // Setting a property to its present value changes nothing.
        if !told.is_empty() {
            views.push(ChangeView::new(change, &told, &names));
        }
    }
    let surplus = if arguments.limit == 0 { 0 } else { views.len().saturating_sub(arguments.limit as usize) };
    views.drain(..surplus);
    session.output.answer(&views, |page| render::history_page(page, &views));
    Ok(())
}

pub(super) async fn revert(session: &Session<'_>, arguments: Revert) -> Result<(), Failure> {
    let number = match arguments.change {
        WhichChange::Number(number) => number,
        WhichChange::Last => latest(session).await?.ok_or_else(|| {
            let message = "No change is recorded: the cluster records them from functional level 2 on";
            Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate cluster upgrade --check")
        })?,
    };
    let source = Source::Change(number);
    if session.global.reason.is_some() {
        return carry_out(session, &source, arguments.dry_run).await;
    }
    let client = session.client.clone().with_reason(&format!("takes back change {number}"));
    carry_out(&Session { client, output: session.output, global: session.global }, &source, arguments.dry_run).await
}

/// The number of the change that `history` shows last.
async fn latest(session: &Session<'_>) -> Result<Option<u64>, Failure> {
    let changes = session.client.changes(0, 0).await?;
    let present = session.client.configuration().await?;
    let mut teller = Teller::new(&present);
    changes.iter().for_each(|change| teller.learn(&change.objects));
    let says = |change: &&Change| !teller.tell(&change.objects).is_empty();
    Ok(changes.iter().rev().find(says).map(|change| change.number))
}

/// What a file is refused for because of what it says, and not because of what runs.
const WRONG_IN_A_FILE: &[Win32Code] = &[
    Win32Code::ERROR_INVALID_PARAMETER,
    Win32Code::ERROR_CIRCULAR_DEPENDENCY,
    Win32Code::ERROR_DEPENDENCY_ALREADY_EXISTS,
    Win32Code::ERROR_DEPENDENCY_TREE_TOO_COMPLEX,
];

/// Where it is said what the configuration is to be.
enum Source {
    File {
        name: PathBuf,
        text: String,
        prune: bool,
    },
    /// A change that is taken back.
    Change(u64),
}

/// What is to be done, and from where on.
struct Plan {
    told: Vec<Told>,
    steps: Vec<Step>,
    /// Of the latest change that was known.
    seen: u64,
    /// Of the objects of a file, by the paths of their keys.
    positions: BTreeMap<String, Position>,
    left: usize,
}

impl Source {
    fn read(name: PathBuf, prune: bool) -> Result<Source, Failure> {
        Ok(Source::File { text: text_file::read(&name)?, name, prune })
    }

    async fn plan(&self, session: &Session<'_>) -> Result<Plan, Failure> {
        // Read before the configuration, so that nothing in between is overlooked.
        let changes: Vec<Change> = match self {
            Source::File { .. } => session.client.changes(0, 1).await?,
            Source::Change(_) => session.client.changes(0, 0).await?,
        };
        let present = session.client.configuration().await?;
        let owner = NodeId(session.client.status().await?.node_id);
        let (target, positions, left) = self.target(&present, &changes)?;
        let objects = difference(&present, &target);
        let mut teller = Teller::new(&target);
        teller.learn(&objects);
        Ok(Plan {
            told: teller.tell(&objects),
            steps: steps(&present, &target, owner, &mut new_id),
            seen: changes.last().map_or(0, |change| change.number),
            positions,
            left,
        })
    }

    fn target(&self, present: &Hive, changes: &[Change]) -> Result<(Hive, BTreeMap<String, Position>, usize), Failure> {
        match self {
            Source::Change(number) => Ok((undone(present, changes, *number, &mut new_id)?, BTreeMap::new(), 0)),
            Source::File { name, text, prune } => {
                let file = wanted(present, text, *prune, &mut new_id).map_err(|problem| {
                    let message = format!("{}, {problem}", shown(name));
                    Failure::refused(Win32Code::ERROR_INVALID_DATA, message).next("quorate export")
                })?;
                Ok((file.hive, file.positions, file.left))
            }
        }
    }

    fn as_wanted(&self) -> String {
        match self {
            Source::File { name, .. } => format!("the cluster is as {} says", shown(name)),
            Source::Change(number) => format!("nothing is left of change {number}"),
        }
    }

    /// With the line of the object that was refused. The changes stand above it, and none of them was made.
    fn refused(&self, session: &Session<'_>, plan: &Plan, refusal: Refusal) -> Failure {
        if !session.output.is_json() {
            session.output.note("Nothing was changed, because the cluster refuses a part of it:");
        }
        let step = refusal.step().and_then(|step| plan.steps.get(step));
        let position = step.and_then(|step| plan.positions.get(&step.path)).copied();
        let mut refusal = refusal.without_step();
        if let (Source::File { name, .. }, Some(position)) = (self, position) {
            refusal.message = format!("{}, line {}: {}", shown(name), position.line, refusal.message);
        }
        // What a step would try next is about a cluster that has the steps before it.
        if let Source::File { name, .. } = self
            && WRONG_IN_A_FILE.contains(&refusal.code)
        {
            let name = name.display().to_string();
            refusal.next = match name.as_str() {
                "-" => "quorate export".into(),
                name => shell::quorate(&["apply", name, "--dry-run"]),
            };
        }
        refusal.into()
    }
}

fn shown(file: &Path) -> String {
    if file == Path::new("-") { "standard input".to_owned() } else { file.display().to_string() }
}

fn new_id() -> Guid {
    Guid(uuid::Uuid::new_v4().into_bytes())
}

async fn carry_out(session: &Session<'_>, source: &Source, dry_run: bool) -> Result<(), Failure> {
    let mut shown: Option<Vec<Told>> = None;
    let mut attempts = 0;
    loop {
        let plan = source.plan(session).await?;
        if plan.told.is_empty() {
            let view = ConfigurationView::new(format!("No change: {}", source.as_wanted()), &[], plan.left);
            session.output.answer(&view, |_| render::configuration_page(&view));
            return Ok(());
        }
        if shown.as_ref() != Some(&plan.told) && !session.output.is_json() {
            if shown.is_some() {
                session.output.note("The configuration was changed meanwhile. Now this changes:");
            }
            let view = ConfigurationView::new("", &plan.told, 0);
            session.output.text(render::changed_objects(&view.objects).trim_end());
        }
        shown = Some(plan.told.clone());
        let commands: Vec<Command> = plan.steps.iter().map(|step| step.command.clone()).collect();
        if dry_run {
            return try_out(session, source, &plan, commands).await;
        }
        attempts += 1;
        match session.client.execute_together(commands, Some(plan.seen)).await {
            Ok(done) => {
                let number = done.change.as_ref().map(|change| change.number);
                let message = number.map_or("It is done; quorate history has the change".to_owned(), |number| {
                    format!("Change {number} is made; quorate revert {number} takes it back")
                });
                let mut view = ConfigurationView::new(message, &plan.told, plan.left).with_code(match done.reply {
                    Reply::Done => Win32Code::ERROR_SUCCESS,
                    Reply::Pending => Win32Code::ERROR_IO_PENDING,
                    Reply::Stored => Win32Code::ERROR_RESOURCE_PROPERTIES_STORED,
                });
                view.change = number;
                view.to_restart = done.change.map(|change| change.to_restart).unwrap_or_default();
                session.output.answer(&view, |_| render::configuration_page(&view));
                return Ok(());
            }
            Err(refusal) if refusal.code == Win32Code::ERROR_REVISION_MISMATCH && attempts < ATTEMPTS => {}
            Err(refusal) => return Err(source.refused(session, &plan, refusal)),
        }
    }
}

/// Whether the cluster would take it.
async fn try_out(session: &Session<'_>, source: &Source, plan: &Plan, steps: Vec<Command>) -> Result<(), Failure> {
    let is_agent = |step: &Step| match &step.command {
        Command::Resource(ResourceCommand::Create { type_name, .. }) => AgentName::is_one(type_name),
        _ => false,
    };
    let command = Command::Transaction(Transaction { steps, seen: None });
    match session.client.check(&command).await {
        // The cluster learns what an agent is when it is first used.
        Err(refusal)
            if refusal.code == Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND
                && refusal.step().and_then(|step| plan.steps.get(step)).is_some_and(is_agent) => {}
        Err(refusal) => return Err(source.refused(session, plan, refusal)),
        Ok(_) => {}
    }
    let view = ConfigurationView::new("Nothing was changed; without --dry-run this is done", &plan.told, plan.left);
    session.output.answer(&view, |_| render::configuration_page(&view));
    Ok(())
}
