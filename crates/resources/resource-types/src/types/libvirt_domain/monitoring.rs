//! Checks a running domain. What libvirt cannot answer is a warning, because the domain runs without libvirt.

use super::attempt_programs::{COMMAND_TIMEOUT, virsh};
use super::{preparation, stage_file};
use crate::context::process::{ProcessCommand, Stream};
use crate::exec::command_line::split_command_line;
use crate::exec::health_check::{CheckError, Health};
use crate::exec::short_command;
use crate::{Context, Failure, StatusUpdate};
use libvirt::migration::Stage;
use libvirt::status::Status;
use libvirt::{Definition, DomainState, Error};
use model::{Win32Code, shell_word};
use resource_schema::types::libvirt_domain::CANNOT_RESTART;
use std::collections::BTreeMap;
use std::mem::replace;

/// The HealthCheck value that asks the QEMU guest agent.
const GUEST_AGENT: &str = "guest-agent";

type Problem = (Win32Code, String);

fn warning(text: String) -> Problem {
    (Win32Code::ERROR_INVALID_STATE, text)
}

/// Keeps the status of the resource in line with the domain.
#[derive(Default)]
pub(super) struct Observer {
    /// How the domain differs from what the cluster has started.
    deviation: Option<Problem>,
    /// The writable images for which that was found.
    images: Vec<String>,
    shown: Option<Problem>,
    /// The previous check found the domain paused by a migration.
    was_migrating: bool,
    /// The size that the guest knows of each raw device, by its path.
    sizes: BTreeMap<String, Option<u64>>,
}

impl Observer {
    pub(super) fn new(context: &Context, definition: &Definition) -> Observer {
        let sizes = definition.raw_devices().into_iter().map(|path| (path.clone(), context.disks().size_of(&path)));
        Observer { sizes: sizes.collect(), images: definition.written_disks(), ..Observer::default() }
    }

    /// Tells the guest of devices that have grown. libvirt refuses a path that the domain no longer writes to.
    async fn follow_sizes(&mut self, context: &Context, uuid: &str) {
        for (path, known) in &mut self.sizes {
            let Some(size) = context.disks().size_of(path).filter(|size| Some(*size) > *known) else { continue };
            match virsh(context, COMMAND_TIMEOUT).resize(uuid, path, size).await {
                Err(Error::TimedOut { .. }) => continue,
                Err(why) => context.log(Stream::Host, &format!("the guest does not see that {path} has grown: {why}")),
                Ok(()) => {}
            }
            *known = Some(size);
        }
    }

    pub(super) async fn check(
        &mut self,
        context: &Context,
        health: &Health,
        definition: &Definition,
    ) -> Result<(), Failure> {
        let (virsh, uuid) = (virsh(context, COMMAND_TIMEOUT), definition.uuid());
        let state = virsh.state(uuid).await;
        let was_migrating = replace(&mut self.was_migrating, matches!(state, Ok(DomainState::PausedByMigration)));
        let problem = match state {
            Ok(DomainState::Crashed) => return Err(Failure::failed("the operating system of the machine has crashed")),
            Ok(DomainState::Running | DomainState::ShutOff) => None,
            Ok(DomainState::PausedByMigration) => {
                // A libvirt that was restarted during the last step of a migration leaves the domain paused.
                if was_migrating && stage_file(context).get() != Some(Stage::Switchover) {
                    drop(virsh.resume(uuid).await);
                }
                return Ok(());
            }
            Ok(DomainState::PausedByIoError) => {
                // QEMU repeats the request, and pauses again if it still fails.
                drop(virsh.resume(uuid).await);
                Some(
                    "the machine stands still: its storage is full or reports errors; it resumes when that ends".into(),
                )
            }
            Ok(DomainState::Suspended) => Some(format!(
                "the machine stands still: it is suspended: `virsh resume {}`",
                shell_word(definition.name())
            )),
            Err(why) => Some(format!("the machine runs, but cannot be migrated or shut down without libvirt: {why}")),
        };
        let health = match problem {
            None => {
                self.follow_sizes(context, uuid).await;
                let images = Status::of(definition.name()).map(|live| live.definition.written_disks());
                if images.is_ok_and(|now| replace(&mut self.images, now.clone()) != now) {
                    self.compare_definition(context, definition).await;
                }
                health.after_grace(context, check_health(context, health, definition).await)
            }
            Some(_) => health.after_grace(context, Ok(())),
        };
        self.show(context, problem.map(warning).or_else(|| self.deviation.clone()));
        match health {
            // The machine may have been paused, or libvirt stopped, while the check ran.
            Err(why) if virsh.state(uuid).await.is_ok_and(|state| state == DomainState::Running) => Err(why.into()),
            _ => Ok(()),
        }
    }

    /// Looks for changes that an administrator has made through libvirt.
    pub(super) async fn compare_definition(&mut self, context: &Context, definition: &Definition) {
        // The other check reports a libvirt that does not answer.
        if let Ok(deviation) = deviation(context, definition).await {
            self.deviation = deviation;
        }
    }

    fn show(&mut self, context: &Context, problem: Option<Problem>) {
        if problem != self.shown {
            context.update_status(&match &problem {
                Some((code, text)) => StatusUpdate::problem(*code, text),
                None => StatusUpdate::healthy("the machine runs"),
            });
            self.shown = problem;
        }
    }
}

async fn deviation(context: &Context, definition: &Definition) -> Result<Option<Problem>, Error> {
    let (virsh, uuid) = (virsh(context, COMMAND_TIMEOUT), definition.uuid());
    let (name, resource) = (shell_word(definition.name()), shell_word(&context.start.resource_name));
    if virsh.info(uuid).await?.is_persistent
        && let Err(why) = preparation::undefine(context, uuid).await
    {
        return Ok(Some(warning(format!(
            "libvirt could start the domain by itself, because it cannot be undefined: {why}"
        ))));
    }
    let live = virsh.live_definition(uuid).await?;
    let (now, before) = (live.written_disks(), definition.written_disks());
    let has_other_disks = now.len() != before.len();
    if now != before
        && let Err(Error::Unusable(why)) = preparation::check_storage(context, &live, COMMAND_TIMEOUT).await
    {
        // A disk that was only attached does not come back.
        let code = if has_other_disks { Win32Code::ERROR_INVALID_STATE } else { CANNOT_RESTART };
        return Ok(Some((code, format!("it cannot start again: {why}"))));
    }
    Ok(has_other_disks.then(|| {
        warning(format!(
            "its disks have changed since it came online; unless that is stored, it restarts with the old ones: \
             `virsh dumpxml --migratable --security-info {name} | quorate domain set {resource} -`"
        ))
    }))
}

pub(super) async fn check_health(
    context: &Context,
    health: &Health,
    definition: &Definition,
) -> Result<(), CheckError> {
    let run = async |line: &str, timeout| {
        if line == GUEST_AGENT {
            return Ok(virsh(context, timeout).ping_guest_agent(definition.uuid()).await?);
        }
        let argv = split_command_line(line)?;
        let command =
            ProcessCommand { directory: context.resource_directory(), ..ProcessCommand::new(&argv[0], &argv[1..]) };
        short_command::run(context, command, timeout).await?;
        Ok(())
    };
    health.run_check(context, run).await
}
