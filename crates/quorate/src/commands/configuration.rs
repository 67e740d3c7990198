//! Implements `quorate export`, `apply`, `diff` and `revert`.
//!
//! The target configuration is computed here, with the `config-file` crate, from the current cluster database, and
//! applied as one transaction. If another change was made in the meantime, the transaction is refused and the target is
//! recomputed.

use super::Session;
use super::history::latest_change;
use super::live_state::LiveState;
use crate::args::configuration::{Apply, ChangeSelector, Diff, Export, Revert};
use crate::exit_status::{Exit, Failure};
use crate::input::text_file;
use crate::outcome::Outcome;
use crate::output::Output;
use crate::probation::current_views;
use crate::render;
use crate::shell;
use crate::view::ConfigurationView;
use client::{Change, Refusal, Reply, Rights, Win32Code, raw};
use config_file::DesiredConfig;
use config_file::{
    DiffFormatter, ObjectDiff, PlannedCommand, Position, desired_config, difference, plan_steps, revert_change,
};
use model::GroupState;
use model::{Hive, NodeId};
use proto::command::Command;
use proto::command::types::{ResourceCommand, Transaction};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Maximum number of attempts when other changes keep intervening.
const ATTEMPTS_MAX: usize = 5;

pub(super) fn print_schema(output: &Output) -> Result<(), Failure> {
    output.print_line(&serde_json::to_string_pretty(&config_file::schema()).expect("a schema is a plain object"));
    Ok(())
}

pub(super) async fn export(session: &Session<'_>, args: Export) -> Result<Outcome, Failure> {
    let names = (!args.names.is_empty()).then(|| args.names.clone());
    let (_, exported) = with_configuration(session, names, |hive| Ok(config_file::export(hive, &args.names)?)).await?;
    match args.file {
        Some(file) => {
            let written = os::file::save(&file, exported.to_yaml().as_bytes(), 0o600);
            written.map_err(|error| Failure::io("Cannot write the configuration", &error))?;
            Ok(Outcome::done(Reply::Done, format!("Exported the configuration to {}", file.display())))
        }
        None => Ok(Outcome::new(exported.to_json(), move |_, _| exported.to_yaml())),
    }
}

/// Computes from the configuration around some objects. An error is taken from all of it, which has the similar names.
async fn with_configuration<T>(
    session: &Session<'_>,
    names: Option<Vec<String>>,
    compute: impl Fn(&Hive) -> Result<T, Failure>,
) -> Result<(Hive, T), Failure> {
    if let Some(names) = names {
        let part = session.client.configuration_around(names).await?;
        if let Ok(result) = compute(&part) {
            return Ok((part, result));
        }
    }
    let all = session.client.configuration().await?;
    compute(&all).map(|result| (all, result))
}

pub(super) async fn apply(session: &Session<'_>, args: Apply) -> Result<Outcome, Failure> {
    let file = args.file.or(args.filename).expect("only --schema does without");
    let source = Source::read(session, file, args.prune, args.keep_states)?;
    if args.restart {
        LiveState::require_service(session).await?;
    }
    let outcome = apply_source(session, &source, args.restart).await?;
    let groups = match source.names() {
        Some(names) => names,
        None => {
            let all = client::ItemsQuery { kinds: vec![client::ObjectKind::Group], ..Default::default() };
            session.client.items(&all).await.map_or(Vec::new(), |all| all.items.into_iter().map(|it| it.name).collect())
        }
    };
    session.warn_without_fencing(groups).await;
    Ok(outcome)
}

/// Exit status 1 means that there are differences, so refusals exit with the usage status instead.
pub(super) async fn diff(session: &Session<'_>, args: Diff) -> Result<Outcome, Failure> {
    let found = async {
        let source = Source::read(session, args.file.or(args.filename).expect("one is required"), args.prune, false)?;
        LiveState::require_service(session).await?;
        let mut plan = source.plan(session).await?;
        plan.live.describe_restarts(&mut plan.changes);
        let count = plan.changes.len() + plan.skipped;
        let message = match count {
            0 => format!("No differences: {}", source.describe_no_difference()),
            1 => "1 object differs".to_owned(),
            count => format!("{count} objects differ"),
        };
        let mut view = ConfigurationView::new(message, &plan.changes, plan.unpruned);
        view.to_restart.extend(plan.live.outdated());
        Ok::<_, Failure>((view, count))
    };
    let (view, count) = found.await.map_err(|failure| match failure.exit {
        Exit::Refused => Failure { exit: Exit::Usage, ..failure },
        _ => failure,
    })?;
    let differs =
        Failure { exit: Exit::CheckFailed, ..Failure::refused(Win32Code::ERROR_INVALID_STATE, &view.message) };
    let failed_check = (count > 0).then_some(differs);
    let mut outcome =
        Outcome::new(view, |view, _| render::changed_objects(&view.objects) + &render::configuration_page(view));
    outcome.failed_check = failed_check;
    Ok(outcome)
}

pub(super) async fn revert(session: &Session<'_>, args: Revert) -> Result<Outcome, Failure> {
    let number = match args.change {
        ChangeSelector::Number(number) => number,
        ChangeSelector::Last => latest_change(session).await?.ok_or_else(|| {
            Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, "No changes are recorded").next("quorate history")
        })?,
    };
    let source = Source::Change(number);
    if session.global.reason.is_some() {
        return apply_source(session, &source, false).await;
    }
    let client = session.client.clone().with_reason(&format!("reverts change {number}"));
    apply_source(&Session { client, output: session.output, global: session.global }, &source, false).await
}

/// Returns the history by command, or request by request if `number` is one of a command's earlier requests. Programs
/// show those numbers.
async fn history_with(session: &Session<'_>, number: u64) -> Result<Vec<Change>, Refusal> {
    let commands = session.client.history(0).await?;
    if commands.iter().any(|change| change.number == number) {
        Ok(commands)
    } else {
        session.client.changes(0, 0).await
    }
}

/// A value that is masked for this account may well be the one in the file.
fn check_comparable(objects: &[api::history::ChangedObject]) -> Result<(), Failure> {
    let is_masked = |value: &model::Value| value.texts().iter().any(|text| text.contains(model::secret::MASK));
    for object in objects {
        if let Some(value) =
            object.values.iter().find(|value| value.after.is_some() && value.before.iter().any(is_masked))
        {
            let message =
                format!("{} of \"{}\" may hold a secret, so comparing it needs full access", value.name, object.name);
            return Err(Failure::refused(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate access list"));
        }
    }
    Ok(())
}

/// Refusal codes caused by the content of a file rather than by the state of the cluster.
const INVALID_FILE_CODES: &[Win32Code] = &[
    Win32Code::ERROR_INVALID_PARAMETER,
    Win32Code::ERROR_CIRCULAR_DEPENDENCY,
    Win32Code::ERROR_DEPENDENCY_ALREADY_EXISTS,
    Win32Code::ERROR_DEPENDENCY_TREE_TOO_COMPLEX,
];

/// Source of the target configuration.
enum Source {
    File {
        name: PathBuf,
        text: String,
        prune: bool,
        keep_states: bool,
    },
    /// The number of a change to revert.
    Change(u64),
}

/// The steps to execute, and the revision they are based on.
struct ApplyPlan {
    changes: Vec<ObjectDiff>,
    steps: Vec<PlannedCommand>,
    /// Number of the latest change when the plan was computed.
    base_change: u64,
    /// Positions of the objects in the file, by key path.
    positions: BTreeMap<String, Position>,
    unpruned: usize,
    /// Number of the file's objects that differ, and cannot be applied.
    skipped: usize,
    live: LiveState,
}

impl Source {
    fn read(session: &Session<'_>, name: PathBuf, prune: bool, keep_states: bool) -> Result<Source, Failure> {
        Ok(Source::File { text: text_file::read_input(session.global, &name)?, name, prune, keep_states })
    }

    async fn plan(&self, session: &Session<'_>) -> Result<ApplyPlan, Failure> {
        // Read before the configuration, so that no change in between is missed.
        let base_change = session.client.changes(0, 1).await?.last().map_or(0, |change| change.number);
        let changes = match self {
            Source::File { .. } => Vec::new(),
            Source::Change(number) => history_with(session, *number).await?,
        };
        let (current, desired) = with_configuration(session, self.names(), |hive| self.target(hive, &changes)).await?;
        let status = session.client.status().await?;
        let owner = NodeId(status.node_id);
        let live = LiveState::read(session, &desired).await?;
        let DesiredConfig { hive: target, positions, unpruned, warnings, .. } = desired;
        warnings.iter().for_each(|warning| session.output.warn(warning));
        let objects = difference(&current, &target);
        if !Rights::from_bits(status.access).allows(Rights::CHANGE) {
            check_comparable(&objects)?;
        }
        for warning in objects.iter().flat_map(|object| lacks_of_effect(object, &target)) {
            session.output.warn(&warning);
        }
        let mut describer = DiffFormatter::new(&target);
        describer.add_names(&objects);
        Ok(ApplyPlan {
            changes: live.describe(describer.describe(&objects)),
            live,
            skipped: warnings.len(),
            steps: plan_steps(&current, &target, owner, &mut new_id),
            base_change,
            positions,
            unpruned,
        })
    }

    /// Returns `None` if the whole configuration is needed.
    fn names(&self) -> Option<Vec<String>> {
        let Source::File { text, .. } = self else { return None };
        config_file::names_in_file(text)
    }

    fn target(&self, current: &Hive, changes: &[Change]) -> Result<DesiredConfig, Failure> {
        match self {
            Source::Change(number) => Ok(revert_change(current, changes, *number, &mut new_id)?.into()),
            Source::File { name, text, prune, keep_states } => {
                let mut desired = desired_config(current, text, *prune, &mut new_id).map_err(|problem| {
                    let message = format!("{}, {problem}", display_name(name));
                    Failure::refused(Win32Code::ERROR_INVALID_DATA, message).next("quorate export")
                })?;
                if *keep_states {
                    desired.group_states.clear();
                    desired.online_groups.clear();
                }
                Ok(desired)
            }
        }
    }

    fn describe_no_difference(&self) -> String {
        match self {
            Source::File { name, .. } => format!("the cluster matches {}", display_name(name)),
            Source::Change(number) => format!("change {number} is no longer in effect"),
        }
    }

    /// Converts a refusal to an error that names the line of the refused object. The changes were printed above it, and
    /// none was applied.
    fn explain_refusal(&self, session: &Session<'_>, plan: &ApplyPlan, refusal: Refusal) -> Failure {
        if refusal.code == Win32Code::ERROR_TIMEOUT {
            return refusal.into();
        }
        if !session.output.is_json() && refusal.code != Win32Code::ERROR_REVISION_MISMATCH {
            session.output.note("Nothing was changed, because the cluster refused one of these changes:");
        }
        let step = refusal.step().and_then(|step| plan.steps.get(step));
        let position = step.and_then(|step| plan.positions.get(&step.path)).copied();
        let mut refusal = refusal.without_step();
        if let (Source::File { name, .. }, Some(position)) = (self, position) {
            refusal.message = format!("{}, line {}: {}", display_name(name), position.line, refusal.message);
        }
        // The step's own suggestion assumes that the earlier steps were applied, so replace it.
        // A revert never stops anything.
        if let (Source::Change(_), Some(Command::Resource(ResourceCommand::Delete { .. }))) =
            (self, step.map(|it| &it.command))
            && refusal.code == Win32Code::ERROR_RESOURCE_ONLINE
            && let Some(group) = plan.changes.iter().find(|it| it.kind == "group" && it.fate == client::Fate::Deleted)
            && plan.changes.iter().filter(|it| it.kind == "group").count() == 1
        {
            refusal.next = shell::quorate(&["role", "delete", &group.name, "--force"]);
        }
        if let Source::File { name, .. } = self
            && INVALID_FILE_CODES.contains(&refusal.code)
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

fn display_name(file: &Path) -> String {
    if file == Path::new("-") { "standard input".to_owned() } else { file.display().to_string() }
}

async fn apply_source(session: &Session<'_>, source: &Source, restarts: bool) -> Result<Outcome, Failure> {
    let dry_run = session.global.dry_run;
    let mut printed: Option<Vec<ObjectDiff>> = None;
    // With `--if-unchanged`, another attempt needs another plan.
    let attempts_max = if session.global.only_at.is_some() { 1 } else { ATTEMPTS_MAX };
    let mut attempts = 0;
    loop {
        let plan = source.plan(session).await?;
        if plan.changes.is_empty() {
            let message = match plan.live.outdated().next() {
                None if plan.skipped == 0 => format!("No changes: {}", source.describe_no_difference()),
                _ => "No changes to the stored configuration".into(),
            };
            return finish(session, &plan, ConfigurationView::new(message, &[], plan.unpruned), restarts).await;
        }
        if printed.as_ref() != Some(&plan.changes) && !session.output.is_json() {
            if printed.is_some() {
                session.output.note("The configuration changed in the meantime. The changes are now:");
            }
            let view = ConfigurationView::new("", &plan.changes, 0);
            session.output.print_line(render::changed_objects(&view.objects).trim_end());
        }
        printed = Some(plan.changes.clone());
        let commands: Vec<Command> = plan.steps.iter().map(|step| step.command.clone()).collect();
        confirm_takeovers(session, source, &plan, dry_run).await?;
        if dry_run {
            return check_transaction(session, source, &plan, commands).await;
        }
        attempts += 1;
        match session.client.commit_if_unchanged(raw::transaction(commands), plan.base_change).await {
            Ok(done) => {
                let number = done.change.as_ref().map(|change| change.number);
                let message = number.map_or("Applied the change; see quorate history".to_owned(), |number| {
                    format!("Applied change {number}; to undo it, run quorate revert {number}")
                });
                let mut view = ConfigurationView::new(message, &plan.changes, plan.unpruned);
                if done.reply == Reply::Pending {
                    view = view.with_code(Win32Code::ERROR_IO_PENDING);
                }
                (view.change, view.to_restart) = (number, done.change.map(|it| it.to_restart).unwrap_or_default());
                view.offline_groups = new_offline_groups(session, &plan).await?;
                let stored = view.message.clone();
                let finished = finish(session, &plan, view, restarts).await.map_err(Failure::after_changes);
                if finished.is_err() && number.is_some() && !session.output.is_json() {
                    session.output.note(&stored);
                }
                return finished;
            }
            Err(refusal) if refusal.code == Win32Code::ERROR_REVISION_MISMATCH && attempts < attempts_max => {}
            Err(refusal) => return Err(source.explain_refusal(session, &plan, refusal)),
        }
    }
}

/// Makes what runs follow the configuration, which is stored by now.
async fn finish(
    session: &Session<'_>,
    plan: &ApplyPlan,
    mut view: ConfigurationView,
    restarts: bool,
) -> Result<Outcome, Failure> {
    let mut outdated = BTreeSet::from_iter(view.to_restart.drain(..).chain(plan.live.outdated()));
    // A planned change has no entry in the history to name them.
    if session.global.plan {
        let groups = current_views(session, plan.live.groups.iter().map(String::as_str)).await?;
        let in_file = groups.into_values().filter(|group| plan.live.groups.contains(&group.id));
        outdated.extend(in_file.flat_map(|group| group.to_restart));
    }
    let (to_restart, left): (Vec<_>, Vec<_>) = outdated.into_iter().partition(|_| restarts && !session.global.dry_run);
    let is_pending = !session.global.dry_run && plan.live.converge(session, &plan.changes, &to_restart).await?
        || view.code == Win32Code::ERROR_IO_PENDING.number();
    if plan.skipped > 0 && !session.global.plan && !session.global.dry_run {
        let message = "The file was applied except for its webhooks, whose URLs the cluster does not have";
        let failure = Failure::failed(Win32Code::ERROR_INVALID_DATA, message);
        return Err(failure.next("quorate alert create --help"));
    }
    if !to_restart.is_empty() {
        view.message += &format!("; restarted {}", to_restart.join(", "));
    }
    if !left.is_empty() {
        // Some may have been stopped or started again in the meantime.
        let still = BTreeSet::from_iter(session.client.groups().await?.into_iter().flat_map(|group| group.to_restart));
        view.to_restart.extend(left.into_iter().filter(|resource| still.contains(resource)));
    }
    let code = match view.to_restart.is_empty() {
        _ if is_pending => Win32Code::ERROR_IO_PENDING,
        true => Win32Code::ERROR_SUCCESS,
        false => Win32Code::ERROR_RESOURCE_PROPERTIES_STORED,
    };
    let mut outcome = Outcome::new(view.with_code(code), |view, _| render::configuration_page(view));
    outcome.is_pending = is_pending;
    Ok(outcome)
}

async fn new_offline_groups(session: &Session<'_>, plan: &ApplyPlan) -> Result<Vec<String>, Failure> {
    let created = plan.changes.iter().filter(|it| it.kind == "group" && it.fate == client::Fate::Made);
    let mut names: Vec<String> =
        created.map(|it| it.name.clone()).filter(|name| !plan.live.requests.contains_key(name)).collect();
    // A new group runs only if it has taken resources from another one.
    for (_, group) in moved_resources(plan) {
        let group = session.client.group(group).await?;
        names.retain(|name| *name != group.name || group.state() == GroupState::Offline);
    }
    Ok(names)
}

/// Returns the IDs of the resources that change their group, each with that of the new group.
fn moved_resources(plan: &ApplyPlan) -> impl Iterator<Item = (&String, &String)> {
    plan.steps.iter().filter_map(|step| match &step.command {
        Command::Resource(ResourceCommand::ChangeGroup { resource, group }) => Some((resource, group)),
        _ => None,
    })
}

/// Asks before running resources leave a group that the file does not name, as in a copy of an export in which only the
/// group was renamed.
async fn confirm_takeovers(
    session: &Session<'_>,
    source: &Source,
    plan: &ApplyPlan,
    dry_run: bool,
) -> Result<(), Failure> {
    let mut taken = Vec::new();
    for (id, _) in moved_resources(plan).filter(|_| matches!(source, Source::File { .. })) {
        let resource = session.client.resource(id).await?;
        if resource.state() != model::ResourceState::Offline && !plan.live.groups.contains(&resource.group_id) {
            taken.push(format!("{} from {}", resource.name, resource.group));
        }
    }
    let warning = format!(
        "this takes running resources out of their groups ({}); a copy needs new names for its resources",
        taken.join(", ")
    );
    match session.output.is_interactive() && !dry_run {
        _ if taken.is_empty() => {}
        false => session.output.warn(&warning),
        true if session.output.confirm(&warning) => {}
        true => return Err(Failure::refused(Win32Code::ERROR_CANCELLED, "Nothing was changed")),
    }
    Ok(())
}

/// Checks whether the cluster would accept the transaction.
async fn check_transaction(
    session: &Session<'_>,
    source: &Source,
    plan: &ApplyPlan,
    steps: Vec<Command>,
) -> Result<Outcome, Failure> {
    let command = Command::Transaction(Transaction { steps, seen: None });
    raw::check(&session.client, &command).await.map_err(|refusal| source.explain_refusal(session, plan, refusal))?;
    let view = ConfigurationView::new(
        "Nothing was changed; run without --dry-run to apply this",
        &plan.changes,
        plan.unpruned,
    );
    Ok(Outcome::new(view, |view, _| render::configuration_page(view)))
}

fn new_id() -> model::Guid {
    model::Guid(uuid::Uuid::new_v4().into_bytes())
}

/// Returns a warning for each value that the change sets, and that is only stored.
fn lacks_of_effect(object: &api::history::ChangedObject, target: &Hive) -> impl Iterator<Item = String> {
    let type_name = target.value(&object.path, api::keys::TYPE).and_then(|it| it.texts().first().cloned());
    let private = type_name.and_then(|name| resource_schema::find(&name)).map_or(&[][..], |it| it.private);
    let common = model::property::table(config_file::kind_at(&object.path));
    object.values.iter().filter_map(move |value| {
        let table = if value.scope == client::PropertyScope::Common { common } else { private };
        model::property::find(table, &value.name)?.lack_of_effect(value.after.as_ref()?)
    })
}
