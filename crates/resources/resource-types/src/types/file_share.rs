//! `File Share`: a directory that clients access over SMB ([`smb`]) or NFS ([`nfs`]).

mod group_server;
pub(crate) mod nfs;
pub(crate) mod smb;
mod testparm;

use crate::config_error::ConfigError;
use crate::context::shared_program::SharedProgram;
use crate::exec::user_path::{PathError, UserPath};
use crate::{Call, Context, Failure, ResourceType};
use nfs::Export;
use os::PathCheck;
use resource_schema::Start;
use resource_schema::types::file_share::{FILE_SHARE_PROTOCOL, PATH, is_nfs};
use smb::SmbShare;
use std::time::Duration;

/// Timeout for checking the directory. A hung file system counts as failed.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<FileShare>::default()
}

#[derive(Default)]
struct FileShare {
    /// The SMB share as it is served, and its membership in the group's `smbd`.
    server: Option<(SmbShare, Box<dyn SharedProgram>)>,
    /// An NFS share's membership in the server of its group.
    nfs_server: Option<Box<dyn SharedProgram>>,
}

enum Share {
    Smb(SmbShare),
    Nfs(Export),
}

impl Share {
    fn read(context: &Context) -> Result<Share, Failure> {
        let start = &context.start;
        match start.text(FILE_SHARE_PROTOCOL).trim() {
            protocol if is_nfs(protocol) => Export::read(start).map(Share::Nfs).map_err(Failure::from),
            protocol if protocol.is_empty() || protocol.eq_ignore_ascii_case("smb") => {
                SmbShare::read(context).map(Share::Smb).map_err(Failure::from)
            }
            protocol => Err(ConfigError::invalid(format!("Protocol must be SMB or NFS, not `{protocol}`")).into()),
        }
    }
}

/// Returns the shared directory, which must be an absolute path without control characters.
pub(crate) fn shared_path(start: &Start) -> Result<&str, ConfigError> {
    let path = start.text(PATH).trim();
    match path.starts_with('/') && !path.contains(char::is_control) {
        true => Ok(path),
        false => Err(ConfigError::invalid(format!("Path is `{path}`, but has to begin with /"))),
    }
}

async fn check_directory(context: &Context) -> Result<(), Failure> {
    let path = context.start.text(PATH).trim();
    let why = match UserPath::new(context, path, CHECK_TIMEOUT).run("test", &["-d"]).await {
        Ok(_) => return Ok(()),
        Err(PathError::Failed { .. }) => format!("{path} is not a directory on this node"),
        Err(error @ PathError::TimedOut { .. }) => error.to_string(),
    };
    Err(Failure::failed(why))
}

impl FileShare {
    async fn serve(&mut self, context: &Context) -> Result<(), Failure> {
        check_directory(context).await?;
        let share = Share::read(context)?;
        // Samba opens files as the client's user. An NFS client can claim to be any user.
        let check = if matches!(share, Share::Smb(_)) { PathCheck::Links } else { PathCheck::Parents };
        context.disks().check_paths(context, vec![(shared_path(&context.start)?.into(), check)]).await?;
        match share {
            Share::Smb(share) => {
                let server = share.serve(context).await?;
                context.set_status(&share.description());
                self.server = Some((share, server));
            }
            Share::Nfs(export) => {
                export.publish(context).await?;
                group_server::join(context, &mut self.nfs_server).await?;
                context.set_status(&export.description());
            }
        }
        Ok(())
    }

    /// Stops sharing, including an export left by an earlier incarnation.
    async fn stop(&mut self, context: &Context) -> Result<(), Failure> {
        if let Some((share, server)) = self.server.take() {
            share.stop(context, server.as_ref()).await;
            return Ok(());
        }
        match Share::read(context)? {
            Share::Smb(_) => Ok(()),
            Share::Nfs(export) => {
                // The server stops first. Otherwise it would close its clients' files, and forget that they may reclaim them.
                if let Some(server) = self.nfs_server.take() {
                    server.leave(Duration::ZERO).await;
                }
                group_server::clean_up(context).await?;
                export.unpublish(context).await
            }
        }
    }

    async fn check(&self, context: &Context) -> Result<(), Failure> {
        match &self.server {
            Some((share, _)) => share.check(context).await,
            None => Export::read(&context.start)?.check(),
        }
    }
}

impl ResourceType for FileShare {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Share::read(context).map(drop) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.serve(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.stop(context))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.stop(context))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.check(context).await?;
            check_directory(context).await
        })
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { (self.server, self.nfs_server) = (None, None) })
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        if let Some(server) = &self.nfs_server {
            return Some(Box::pin(async { group_server::exit_failure(server.exited().await) }));
        }
        let (_, server) = self.server.as_ref()?;
        Some(Box::pin(async { smb::exit_failure(server.exited().await) }))
    }

    fn needs_looks_alive(&self) -> bool {
        true
    }
}
