//! Takes a domain over from the libvirt of this machine. The role is created first, and removed again if libvirt does not
//! give the domain up, or if it does not start.

use super::super::{group, role as roles};
use super::{VIRSH, disks, list, refusal, scratch_file, warn_of_password};
use crate::args::workloads::role::Role;
use crate::commands::Session;
use crate::exit_status::{Exit, Failure};
use crate::outcome::Outcome;
use crate::wait::{self, GroupGoal, ResourceGoal};
use crate::{input, shell};
use client::{Object, PropertyScope, Reply, ResourceView};
use libvirt::{Definition, Error, tpm};
use model::flags::OfflineResourceFlags;
use model::{ResourceState, Value, Win32Code, shell_word};
use resource_schema::MOUNT_POINTS;
use resource_schema::types::libvirt_domain::DEFINITIONS_CHECK;
use role_planner::{ExistingResource, RolePlan, domain};

const LIST: &str = "virsh --connect qemu:///system list --all";

struct Takeover<'a> {
    session: &'a Session<'a>,
    role: Role,
    /// The domain as libvirt had it.
    original: Definition,
    had_autostart: bool,
    plan: RolePlan,
    done: Vec<Step>,
}

enum Step {
    CreatedGroup(String),
    CreatedResource(String),
    /// Holds the resource and its mount points as they were.
    ChangedDisk(Box<ResourceView>, Vec<String>),
}

pub(crate) async fn take_over(session: &Session<'_>, name: &str, role: &Role) -> Result<Outcome, Failure> {
    let mut takeover = prepare(session, name, role).await?;
    if session.global.dry_run {
        return roles::dry_run(session, &takeover.plan).await;
    }
    let group = takeover.create().await?;
    let cause = match takeover.start(&group).await {
        Ok(outcome) if role.offline => return Ok(outcome),
        Ok(outcome) => return crate::commands::workloads::copies::after_probation(session, &group, outcome).await,
        Err(cause) => cause,
    };
    // A domain that is only slow to start may be running by now.
    if !session.global.plan && cause.exit != Exit::Unknown && cause.refusal.code != Win32Code::ERROR_TIMEOUT {
        return Err(takeover.roll_back(cause).await);
    }
    Err(cause)
}

/// Makes all checks that change nothing.
async fn prepare<'a>(session: &'a Session<'a>, name: &str, role: &Role) -> Result<Takeover<'a>, Failure> {
    let consequence = format!("Domain {name} cannot be taken over");
    let had_autostart = check_state(name, &consequence).await?;
    let refuse = |error| refusal(&consequence, &error).next(format!("virsh edit {}", shell_word(name)));
    let original = VIRSH.stored_definition(name).await.map_err(refuse)?;
    let role = input::role::named_after_domain(role, original.name());
    let pinned = VIRSH.pin(&original).await.map_err(refuse)?;
    let disks = disks::find(session, &pinned, &role, &refuse).await?;
    let mut plan =
        domain::plan(&role.name, &role.properties, &disks, pinned.xml(), tpm::linked_directory(&pinned).as_deref());
    plan.owner.clone_from(&role.owner);
    for (disk, planned) in disks.iter().zip(&mut plan.resources) {
        let Some(resource) = &disk.resource else { continue };
        let is_spare = disks::spare_resource(session, resource, &role, name).await?.is_some();
        let ResourceView { id, name, group_id, .. } = session.client.resource(resource).await?;
        // The domain joins a group that has one of its disks.
        plan.existing_group = plan.existing_group.or((!is_spare).then(|| group_id.clone()));
        planned.existing = Some(ExistingResource::new(id, name, group_id));
    }
    session.client.check_planned_role(&plan).await?;
    super::refuse_second_resource(session, &pinned).await?;
    warn_of_password(session, &pinned);
    if pinned.has_emulated_tpm() {
        session.output.warn("a domain with a TPM is not migrated live; a move shuts it down and starts it again");
    }
    Ok(Takeover { session, role, original, had_autostart, plan, done: Vec::new() })
}

/// Refuses a domain that has state besides its definition and its storage. Returns whether it has autostart.
async fn check_state(name: &str, consequence: &str) -> Result<bool, Failure> {
    let unknown = |error| refusal(consequence, &error).next(LIST);
    let info = match VIRSH.info(name).await {
        Err(Error::Failed(why)) if why.starts_with("failed to get domain") => {
            let message = format!("The libvirt of this machine has no domain {name}");
            return Err(Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, message).next(LIST));
        }
        info => info.map_err(unknown)?,
    };
    let (why, command) = if !info.is_persistent {
        ("it is transient, as the domains of the cluster are", "dominfo")
    } else if info.is_active {
        ("it is running, and the cluster can stop only what it has started", "shutdown")
    } else if info.has_managed_save {
        ("it has saved memory, which would be lost; start it, and shut it down", "start")
    } else if VIRSH.has_snapshots(name).await.map_err(unknown)? {
        ("it has snapshots, which libvirt forgets with a transient domain; delete them", "snapshot-list")
    } else if VIRSH.has_checkpoints(name).await.map_err(unknown)? {
        ("it has checkpoints, which libvirt forgets with a transient domain; delete them", "checkpoint-list")
    } else {
        return Ok(info.has_autostart);
    };
    Err(refusal(consequence, &Error::Unusable(why.into())).next(format!("virsh {command} {}", shell_word(name))))
}

impl Takeover<'_> {
    async fn start(&self, group: &str) -> Result<Outcome, Failure> {
        let (session, name) = (self.session, self.original.name().to_owned());
        let refuse = |error| refusal(&format!("Domain {name} cannot be undefined"), &error).next("virsh list --all");
        if !session
            .describe_if_planning(format!("Domain {name} is undefined in libvirt, and the cluster keeps its XML."))
        {
            VIRSH.undefine(self.original.uuid()).await.map_err(refuse)?;
            self.check_nodes().await?;
        }
        if self.role.offline {
            return group::show(session, group).await;
        }
        let node = self.role.owner.as_deref().filter(|_| self.plan.existing_group.is_some());
        group::run_operation(session, group, session.client.online_group(group, node), GroupGoal::Online(None)).await
    }

    /// Refuses a domain that a node's libvirt still has, and warns of what a node lacks. The nodes know what to look for
    /// only when the resource exists.
    async fn check_nodes(&self) -> Result<(), Failure> {
        let (name, findings) = (self.original.name(), self.session.client.validate().await?);
        let is_about_it = |next: &str| next.ends_with(&format!(" {}", shell_word(name)));
        if let Some(found) = findings.iter().find(|it| it.check == DEFINITIONS_CHECK && is_about_it(&it.next)) {
            let message = format!("Domain {name} cannot be taken over: on {}, {}", found.node, found.text);
            return Err(Failure::refused(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message).next(&found.next));
        }
        let cannot_start = format!("resource {} cannot start", self.role.name);
        for found in findings.iter().filter(|it| it.text.starts_with(&cannot_start)) {
            self.session.output.warn(&format!("on {}, {}", found.node, found.text));
        }
        Ok(())
    }

    /// Creates the role, offline, and records how to undo that. Returns the ID of its group.
    async fn create(&mut self) -> Result<String, Failure> {
        let client = &self.session.client;
        let mut changed_disks = Vec::new();
        for disk in self.plan.resources.iter().filter_map(|it| it.to_change(self.plan.existing_group.as_deref())) {
            let mounts = list(self.session, &disk.id, MOUNT_POINTS).await?;
            changed_disks.push(Step::ChangedDisk(Box::new(client.resource(&disk.id).await?), mounts));
        }
        let group = client.create_planned_role(&self.plan).await?.group;
        self.done.extend(self.plan.existing_group.is_none().then(|| Step::CreatedGroup(group.clone())));
        self.done.extend(changed_disks);
        let created = self.plan.resources.iter().filter(|planned| planned.existing.is_none());
        self.done.extend(created.map(|planned| Step::CreatedResource(planned.name.clone())));
        Ok(group)
    }

    /// Undoes all steps, and returns the error to report.
    async fn roll_back(&self, cause: Failure) -> Failure {
        let (name, output) = (self.original.name(), &self.session.output);
        let copy = scratch_file();
        let problem = match self.undo_steps().await {
            // The cluster may still run the domain, so libvirt must not get it back.
            Err(failure) => {
                Some(format!("the role {} cannot be removed: {}", self.plan.group, failure.refusal.message))
            }
            Ok(()) => self.define_again().await.err().map(|error| format!("it cannot be defined again: {error}")),
        };
        let Some(problem) = problem else {
            output.warn(&format!("the role was removed again, and domain {name} is defined as before"));
            // What the cause suggests may be about the role.
            let is_obsolete = cause.refusal.next.starts_with("quorate ") && cause.exit == Exit::Failed;
            return if is_obsolete { cause.next(shell::quorate(&["events"])) } else { cause };
        };
        let saved = self.original.save(&copy).map_or_else(|error| error.to_string(), |()| copy.display().to_string());
        output.warn(&format!("the takeover of domain {name} is not undone, because {problem}; its XML: {saved}"));
        cause.after_changes()
    }

    async fn undo_steps(&self) -> Result<(), Failure> {
        let client = &self.session.client;
        for step in self.done.iter().rev() {
            match step {
                Step::CreatedGroup(id) => _ = client.delete_group(id, false).await?,
                Step::CreatedResource(id) => {
                    self.stop(id).await?;
                    client.delete_resource(id).await?;
                }
                Step::ChangedDisk(before, mounts) => {
                    self.stop(&before.id).await?;
                    let mounts = (!mounts.is_empty()).then(|| Value::MultiSz(mounts.clone()));
                    client
                        .set_property(Object::Resource(&before.id), PropertyScope::Private, MOUNT_POINTS, mounts)
                        .await?;
                    if client.resource(&before.id).await?.group_id != before.group_id {
                        client.change_resource_group(&before.id, &before.group_id).await?;
                    }
                    if before.state() == ResourceState::Online
                        && client.online_resource(&before.id).await? == Reply::Pending
                    {
                        wait::resource(self.session, client.resource(&before.id).await?, ResourceGoal::Online).await?;
                    }
                }
            }
        }
        Ok(())
    }

    async fn stop(&self, resource: &str) -> Result<(), Failure> {
        let client = &self.session.client;
        if client.offline_resource_with(resource, OfflineResourceFlags::FORCE_WITH_TERMINATION).await? == Reply::Pending
        {
            wait::resource(self.session, client.resource(resource).await?, ResourceGoal::Offline).await?;
        }
        Ok(())
    }

    /// Defines the domain unless it still is.
    async fn define_again(&self) -> Result<(), Error> {
        let uuid = self.original.uuid();
        if !VIRSH.info(uuid).await.is_ok_and(|info| info.is_persistent) {
            VIRSH.define(&self.original, &scratch_file()).await?;
        }
        if self.had_autostart { VIRSH.enable_autostart(uuid).await } else { Ok(()) }
    }
}
