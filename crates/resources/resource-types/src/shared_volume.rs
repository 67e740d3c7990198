//! A Physical Disk that is a shared volume: it is served to all nodes for as long as its disk does what it should, and stands still for backups.

use crate::disk::{CHECK_DISK, DiskOrder, SHARED_VOLUME, VOLUME_MEMBERS};
use crate::first_of::first_of;
use crate::{Call, Context, Description, Exit, Failure, Process};
use model::{BackupMode, Win32Code, fold};

/// Where no time is given: as long as WSFC lets a file system stand still.
const BACKUP_S: u32 = 60;
const BACKUP_S_MAX: u32 = 3_600;

pub(crate) struct Served {
    server: Box<dyn Process>,
    /// What the cluster shows of it.
    places: String,
    /// While nothing is written.
    frozen: Option<Box<dyn Process>>,
    lost: Option<Failure>,
}

/// One of its processes has ended.
enum Ended {
    Server(Exit),
    Freezing,
}

impl Served {
    /// `places`: where the disk is mounted.
    pub(crate) async fn begin(context: &Context, places: &str) -> Result<Served, Failure> {
        let server = context.disks().serve(context, context.start.list(VOLUME_MEMBERS)).await?;
        let places = format!("{places}, which all nodes have as {}", context.start.text(SHARED_VOLUME));
        context.describe(&places);
        Ok(Served { server, places, frozen: None, lost: None })
    }

    pub(crate) async fn failure(&mut self, context: &Context) -> Failure {
        if let Some(lost) = &self.lost {
            return lost.clone();
        }
        loop {
            let server = &mut self.server;
            let mut ends: Vec<Call<'_, Ended>> = vec![Box::pin(async { Ended::Server(server.exited().await) })];
            if let Some(freezing) = &mut self.frozen {
                ends.push(Box::pin(async {
                    freezing.exited().await;
                    Ended::Freezing
                }));
            }
            match first_of(ends).await {
                Ended::Server(exit) => {
                    return Failure::new(Win32Code::ERROR_RESOURCE_FAILED, format!("the server of the volume {exit}"));
                }
                Ended::Freezing => self.say_thawed(context),
            }
        }
    }

    fn say_thawed(&mut self, context: &Context) {
        self.frozen = None;
        context.describe_anew(&Description::good(&self.places));
    }

    pub(crate) async fn control(
        &mut self,
        context: &Context,
        order: &DiskOrder,
        code: u32,
        input: &[u8],
    ) -> Result<(), Failure> {
        if code == CHECK_DISK {
            let found = match context.disks().look(order) {
                Ok(()) => context.disks().check(context, order).await,
                lost => lost,
            };
            self.lost = found.clone().err();
            return found;
        }
        let asked = BackupMode::read(input).filter(|asked| {
            let name = context.start.text(SHARED_VOLUME);
            let named = asked.volume.rsplit('/').next().unwrap_or_default();
            asked.seconds <= BACKUP_S_MAX && (named.is_empty() || fold::equals(named, name))
        });
        let asked = asked.ok_or_else(|| {
            let message = format!("a backup has the name of the volume, and lasts {BACKUP_S_MAX} s at most");
            Failure::new(Win32Code::ERROR_INVALID_PARAMETER, message)
        })?;
        self.set_backup(context, &asked).await
    }

    async fn set_backup(&mut self, context: &Context, asked: &BackupMode) -> Result<(), Failure> {
        if !asked.on {
            context.disks().thaw(context).await?;
            self.say_thawed(context);
            return Ok(());
        }
        let seconds = if asked.seconds == 0 { BACKUP_S } else { asked.seconds };
        // The earlier process would end it too soon.
        self.frozen = None;
        self.frozen = Some(context.disks().freeze(context, seconds).await?);
        let text = format!("{}; nothing is written for {seconds} s at most, for a backup", self.places);
        context.describe_anew(&Description::good(text));
        Ok(())
    }
}
