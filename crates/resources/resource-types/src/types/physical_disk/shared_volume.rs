//! A Physical Disk in the role of a shared volume: serves it to all nodes while the disk is healthy, and freezes it for
//! backups.

use crate::context::disk::DiskSpec;
use crate::race::first_of;
use crate::{Call, Context, Exit, Failure, Process, StatusUpdate};
use model::{BackupMode, Win32Code, fold};
use resource_schema::types::physical_disk::BACKUP_STATUS;
use resource_schema::types::physical_disk::{CHECK_DISK, SHARED_VOLUME, VOLUME_MEMBERS};

/// Default duration of a backup freeze in seconds, the longest that WSFC allows.
const BACKUP_S_DEFAULT: u32 = 60;
const BACKUP_S_MAX: u32 = 3_600;

pub(crate) struct ServedVolume {
    server: Box<dyn Process>,
    /// The status text that the cluster shows, and that during a backup.
    status: String,
    frozen_status: String,
    /// The process that holds the freeze, while the volume is frozen.
    frozen: Option<Box<dyn Process>>,
    lost: Option<Failure>,
}

/// Identifies which of the volume's processes has exited.
enum ProcessExit {
    Server(Exit),
    Freeze,
}

impl ServedVolume {
    /// Starts serving the volume. `mounts` describes where the disk is mounted.
    pub(crate) async fn start(context: &Context, mounts: &str) -> Result<ServedVolume, Failure> {
        let server = context.disks().serve(context, context.start.list(VOLUME_MEMBERS)).await?;
        let mounts = format!("{mounts}, available on all nodes as {}", context.start.text(SHARED_VOLUME));
        context.set_status(&mounts);
        Ok(ServedVolume { server, status: mounts, frozen_status: String::new(), frozen: None, lost: None })
    }

    pub(crate) fn is_frozen(&self) -> bool {
        self.frozen.is_some()
    }

    pub(crate) fn status(&self) -> &str {
        if self.is_frozen() { &self.frozen_status } else { &self.status }
    }

    pub(crate) async fn watch_failure(&mut self, context: &Context) -> Failure {
        if let Some(lost) = &self.lost {
            return lost.clone();
        }
        loop {
            let server = &mut self.server;
            let mut exits: Vec<Call<'_, ProcessExit>> =
                vec![Box::pin(async { ProcessExit::Server(server.exited().await) })];
            if let Some(freezing) = &mut self.frozen {
                exits.push(Box::pin(async {
                    freezing.exited().await;
                    ProcessExit::Freeze
                }));
            }
            match first_of(exits).await {
                ProcessExit::Server(exit) => {
                    return Failure::failed(format!("the server of the volume {exit}"));
                }
                ProcessExit::Freeze => self.report_thawed(context),
            }
        }
    }

    fn report_thawed(&mut self, context: &Context) {
        self.frozen = None;
        context.update_status(&StatusUpdate::healthy(&self.status));
    }

    pub(crate) async fn control(
        &mut self,
        context: &Context,
        spec: &DiskSpec,
        code: u32,
        input: &[u8],
    ) -> Result<(), Failure> {
        if code == CHECK_DISK {
            let result = context.disks().check(context, spec).await;
            self.lost = result.clone().err();
            return result;
        }
        let request = BackupMode::read(input).filter(|request| {
            let name = context.start.text(SHARED_VOLUME);
            let named = request.volume.rsplit('/').next().unwrap_or_default();
            request.seconds <= BACKUP_S_MAX && (named.is_empty() || fold::equals(named, name))
        });
        let request = request.ok_or_else(|| {
            let message = format!("a backup request must name this volume and last at most {BACKUP_S_MAX} s");
            Failure::new(Win32Code::ERROR_INVALID_PARAMETER, message)
        })?;
        self.set_backup(context, &request).await
    }

    async fn set_backup(&mut self, context: &Context, request: &BackupMode) -> Result<(), Failure> {
        if !request.on {
            context.disks().thaw(context).await?;
            self.report_thawed(context);
            return Ok(());
        }
        let seconds = if request.seconds == 0 { BACKUP_S_DEFAULT } else { request.seconds };
        // Kill the process of any earlier freeze, which would thaw the volume too soon.
        self.frozen = None;
        self.frozen = Some(context.disks().freeze(context, seconds).await?);
        self.frozen_status = format!("{}; {BACKUP_STATUS} for up to {seconds} s for a backup", self.status);
        context.update_status(&StatusUpdate::healthy(&self.frozen_status));
        Ok(())
    }
}
