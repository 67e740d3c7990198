//! `Libvirt Domain`: a virtual machine that libvirt runs as a transient domain (docs/libvirt.md).
//!
//! QEMU is a child of libvirt, so it runs in a cgroup that the host and its guard freeze and kill without libvirt. A
//! domain is created paused, and resumed only when it is in that cgroup. Only the cgroup says whether it has ended;
//! libvirt may be restarted or hang meanwhile (docs/decisions/0024-libvirt.md).

mod attempt_programs;
mod monitoring;
mod preparation;

use crate::config_error::ConfigError;
use crate::context::process::Stream;
use crate::context::system_service::HeldCgroup;
use crate::exec::health_check::Health;
use crate::exec::path_lookup::find_program;
use crate::{Call, Context, Failure, ResourceType, Stopwatch};
use attempt_programs::{COMMAND_TIMEOUT, virsh};
use libvirt::migration::{Stage, StageFile};
use libvirt::status::Status;
use libvirt::{Definition, Partition, VIRSH};
use model::Win32Code;
use monitoring::Observer;
use resource_schema::types::libvirt_domain::DOMAIN_XML;
use resource_schema::types::virtual_machine::TERMINATE_DELAY;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

/// Interval at which the cgroup is checked for its end.
const WATCH_INTERVAL: Duration = Duration::from_millis(200);
/// Interval at which the end of a migration is awaited. It adds to the machine's downtime.
const SWITCHOVER_INTERVAL: Duration = Duration::from_millis(5);
/// Time that the service gets to finish a migration. It gives up earlier, unless it has died.
const SWITCHOVER_TIMEOUT: Duration = Duration::from_secs(70);
/// Time that libvirt gets to start the next QEMU when it reverts to a snapshot.
const REVERT_TIMEOUT: Duration = Duration::from_secs(30);
/// Interval at which a health check or a request to shut down is repeated.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<LibvirtDomain>::default()
}

#[derive(Default)]
struct LibvirtDomain {
    definition: Option<Definition>,
    health: Health,
    /// The cgroups that libvirt may make of the attempt's partition.
    cgroups: Vec<Rc<dyn HeldCgroup>>,
    /// The domain comes by live migration, and has not been resumed yet.
    is_incoming: bool,
    empty_since: Cell<Option<Stopwatch>>,
    observer: Observer,
}

impl LibvirtDomain {
    fn read_properties(&mut self, context: &Context) -> Result<(), Failure> {
        self.definition = Some(Definition::parse(context.start.text(DOMAIN_XML))?);
        self.health = Health::read(&context.start)?;
        find_program(VIRSH).ok_or(ConfigError::NotInstalled(VIRSH.into()))?;
        context.create_resource_directory()?;
        Ok(())
    }

    fn definition(&self) -> &Definition {
        self.definition.as_ref().expect("the host calls `open` first")
    }

    fn is_populated(&self) -> bool {
        self.cgroups.iter().any(|cgroup| cgroup.is_populated())
    }

    async fn hold_partition(&mut self, context: &Context) -> Result<(), Failure> {
        if self.cgroups.is_empty() {
            let partition = partition(context);
            let plain = context.services().hold_cgroup(&partition.plain_cgroup()).await?;
            plain.create()?;
            self.cgroups = vec![plain, context.services().hold_cgroup(&partition.slice()).await?];
        }
        Ok(())
    }

    async fn prepare_incoming(&mut self, context: &Context) -> Result<(), Failure> {
        if self.definition().partition() != Some(partition(context)) {
            return Err(Failure::failed("the domain was addressed to an earlier incarnation of this node"));
        }
        for id in context.start.list(resource_schema::GROUP_DISKS) {
            context.disks().rescan(context, id).await?;
        }
        preparation::prepare_storage(context, self.definition()).await?;
        preparation::remove_earlier_domain(context, self.definition(), false).await?;
        self.hold_partition(context).await?;
        self.is_incoming = true;
        Ok(stage_file(context).set(Stage::Incoming)?)
    }

    async fn create_paused(&mut self, context: &Context) -> Result<(), Failure> {
        let mut launched = self.definition().for_launch(&partition(context))?;
        preparation::remove_earlier_domain(context, &launched, true).await?;
        preparation::check_images_are_current(context, &launched).await?;
        if !preparation::prepare_storage(context, &launched).await? {
            launched = launched.without_relabelling()?;
        }
        self.hold_partition(context).await?;
        context.progress();
        let virsh = virsh(context, context.start.call_timeout());
        virsh.create_paused(&launched, &context.resource_directory().join("domain.xml")).await?;
        if !self.is_populated() {
            // If this fails, the domain stays paused.
            drop(virsh.destroy(launched.uuid()).await);
            let message =
                "QEMU has ended, or libvirt runs it where the cluster cannot kill it: libvirt has to use cgroup v2";
            return Err(Failure::new(Win32Code::ERROR_NOT_SUPPORTED, message));
        }
        Ok(())
    }

    async fn start(&mut self, context: &Context) -> Result<(), Failure> {
        let has_arrived = std::mem::take(&mut self.is_incoming) && self.is_populated();
        if !has_arrived {
            super::virtual_machine::check_no_memory_is_lost(context)?;
            self.create_paused(context).await?;
        }
        self.observer = Observer::new(context, self.definition());
        self.cgroups.iter().for_each(|cgroup| cgroup.mark_complete());
        virsh(context, context.start.call_timeout()).resume(self.definition().uuid()).await?;
        preparation::redefine_snapshots(context, self.definition()).await;
        // A machine that was running a moment ago is left to the regular checks.
        if has_arrived { Ok(()) } else { self.wait_until_healthy(context).await }
    }

    async fn wait_until_healthy(&self, context: &Context) -> Result<(), Failure> {
        while let Err(why) = monitoring::check_health(context, &self.health, self.definition()).await {
            let pause = context.processes().sleep(RETRY_INTERVAL);
            context.waiting(format!("its health check has not passed: {why}"), pause).await;
            self.check_running()?;
        }
        Ok(())
    }

    fn check_running(&self) -> Result<(), Failure> {
        if self.is_populated() { Ok(()) } else { Err(self.ended()) }
    }

    /// A domain that has migrated has no QEMU before the command to go offline arrives. A revert to a snapshot
    /// replaces QEMU, whereas libvirt deletes the snapshots of a domain that has ended.
    fn has_ended(&self, context: &Context) -> bool {
        if self.is_populated() {
            self.empty_since.set(None);
            return false;
        }
        let since = self.empty_since.get().unwrap_or_else(Stopwatch::start);
        self.empty_since.set(Some(since));
        let limit = match stage_file(context).get() {
            Some(Stage::Switchover | Stage::HandedOver) => SWITCHOVER_TIMEOUT,
            _ if libvirt::snapshots::exist(self.definition().name()) => REVERT_TIMEOUT,
            _ => Duration::ZERO,
        };
        since.elapsed() >= limit
    }

    fn ended(&self) -> Failure {
        let name = self.definition().name();
        Failure::failed(format!(
            "the domain was shut down or destroyed, or its QEMU has failed: /var/log/libvirt/qemu/{name}.log"
        ))
    }

    async fn check(&mut self, context: &Context, is_thorough: bool) -> Result<(), Failure> {
        if self.has_ended(context) {
            return Err(self.ended());
        }
        if !self.is_populated() {
            return Ok(());
        }
        let definition = self.definition().clone();
        if is_thorough {
            self.observer.compare_definition(context, &definition).await;
        }
        self.observer.check(context, &self.health, &definition).await
    }

    /// Resolves when the domain has ended, or will not arrive any more.
    async fn watch(&self, context: &Context) -> Failure {
        let (stage, mut has_run) = (stage_file(context), !self.is_incoming);
        loop {
            let is_populated = self.is_populated();
            if self.is_incoming && (has_run && !is_populated || stage.get() != Some(Stage::Incoming)) {
                return Failure::failed("it was cancelled, or the QEMU that received it has ended");
            }
            if has_run && self.has_ended(context) {
                return self.ended();
            }
            has_run |= is_populated;
            context.processes().sleep(WATCH_INTERVAL).await;
        }
    }

    /// Waits for the end of a migration that is in its last step. Returns true if the target has the domain.
    async fn is_handed_over(&self, context: &Context) -> bool {
        let stage = stage_file(context);
        let has_ended = || stage.get() != Some(Stage::Switchover);
        let poll = async |limit| wait_until(context, limit, SWITCHOVER_INTERVAL, has_ended).await.then_some(());
        context.wait_for_exit(SWITCHOVER_TIMEOUT, poll).await;
        stage.get() == Some(Stage::HandedOver)
    }

    /// Presses the power button and waits. The host kills a guest that does not shut down.
    async fn stop(&self, context: &Context) {
        let (virsh, uuid) = (virsh(context, COMMAND_TIMEOUT), self.definition().uuid());
        // A domain that ends during such a job does not start again.
        for target in Status::of(self.definition().name()).into_iter().flat_map(|status| status.mirrored) {
            let result = virsh
                .abort_block_job(uuid, &target)
                .await
                .map_or_else(|why| format!("cannot be aborted: {why}"), |()| "is aborted".into());
            context.log(Stream::Host, &format!("the block job of {target} {result}"));
        }
        let delay_ms = context.start.dword(TERMINATE_DELAY, 180_000);
        let (started_at, mut refusal) = (Stopwatch::start(), None);
        let remaining = || Duration::from_millis(delay_ms.into()).saturating_sub(started_at.elapsed());
        while self.is_populated() {
            // A paused guest would not notice the button, and one that is still booting misses the first press.
            drop(virsh.resume(uuid).await);
            refusal = virsh.shut_down(uuid).await.err();
            context.progress();
            let pause = if refusal.is_some() { RETRY_INTERVAL } else { COMMAND_TIMEOUT };
            wait_until(context, pause.min(remaining()), WATCH_INTERVAL, || !self.is_populated()).await;
            if remaining().is_zero() {
                break;
            }
        }
        if self.is_populated() {
            context.report_forced_stop(&match refusal {
                Some(why) => format!("it could not be asked to shut down: {why}"),
                None => format!("it had not shut down {delay_ms} ms after it was asked to ({TERMINATE_DELAY})"),
            });
            // Unlike the kill that follows, this lets QEMU close its images.
            if let Err(why) = virsh.destroy(uuid).await {
                context.log(Stream::Host, &format!("QEMU is killed, because libvirt does not end it: {why}"));
            }
        }
    }
}

fn partition(context: &Context) -> Partition {
    Partition::new(context.start.resource, context.node.incarnation, context.start.attempt)
}

fn stage_file(context: &Context) -> StageFile {
    StageFile::new(&context.resource_directory(), context.start.attempt)
}

/// Returns false if `condition` does not hold within `limit`.
async fn wait_until(context: &Context, limit: Duration, interval: Duration, condition: impl Fn() -> bool) -> bool {
    let started_at = Stopwatch::start();
    while !condition() {
        if started_at.elapsed() >= limit {
            return false;
        }
        context.processes().sleep(interval).await;
    }
    true
}

impl From<libvirt::Error> for Failure {
    fn from(error: libvirt::Error) -> Failure {
        let code = match error {
            libvirt::Error::Xml(_) | libvirt::Error::Unusable(_) => {
                Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR
            }
            _ => Win32Code::ERROR_RESOURCE_FAILED,
        };
        Failure::new(code, error.to_string())
    }
}

impl ResourceType for LibvirtDomain {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { self.read_properties(context) })
    }

    /// The service has replaced the stored XML with that of the running domain.
    fn receive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.prepare_incoming(context))
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.start(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            match self.is_handed_over(context).await {
                true => context.report_handed_over(),
                false => self.stop(context).await,
            }
            Ok(())
        })
    }

    /// The host kills the cgroups, and libvirt forgets a transient domain whose QEMU has ended.
    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context, false))
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context, true))
    }

    fn close<'a>(&'a mut self, context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {
            let file = stage_file(context);
            [Stage::Incoming, Stage::Switchover, Stage::HandedOver].into_iter().for_each(|stage| file.clear(stage));
        })
    }

    fn watch_failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
        Some(Box::pin(self.watch(context)))
    }

    fn needs_looks_alive(&self) -> bool {
        true
    }
}
