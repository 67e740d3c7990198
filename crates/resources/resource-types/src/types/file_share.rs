//! `File Share`: a directory that clients access over SMB ([`smb`]) or NFS ([`nfs`]).

pub(crate) mod nfs;
pub(crate) mod smb;

use crate::built_in::BuiltInType;
use crate::context::shared_program::SharedProgram;
use crate::context::start::Start;
use crate::exec::user_path::{PathError, UserPath};
use crate::leftover::{Leftover, LeftoverRule, ResourceSettings};
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use model::property::Range::Any;
use model::property::row::{ALL_BITS, SWITCH, dword, list, text};
use nfs::Export;
use smb::SmbShare;
use std::time::Duration;

/// The name of the type.
pub const FILE_SHARE: &str = "File Share";
pub const FILE_SHARE_PROTOCOL: &str = "Protocol";
/// Two properties whose defaults come from the group.
pub const FILE_SHARE_ADDRESSES: &str = "Addresses";
pub const FILE_SHARE_SERVER: &str = "ServerName";

pub(crate) const CLIENTS: &str = "Clients";
pub(crate) const MAX_USERS: &str = "MaxUsers";
pub(crate) const OPTIONS: &str = "Options";
pub(crate) const PATH: &str = "Path";
pub(crate) const READ_ONLY: &str = "ReadOnly";
pub(crate) const REMARK: &str = "Remark";
pub(crate) const SHARE_FLAGS: &str = "ShareFlags";
pub(crate) const SHARE_NAME: &str = "ShareName";
pub(crate) const STATE_DIRECTORY: &str = "StateDirectory";

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        list(FILE_SHARE_ADDRESSES, "SMB: the addresses to listen on; if empty, those of its group"),
        list(CLIENTS, "who may use it: 10.0.0.0/24, host names; required for NFS; for SMB, everyone if empty"),
        dword(MAX_USERS, ALL_BITS, Any, "SMB: maximum number of simultaneous connections"),
        list(
            OPTIONS,
            "additional settings of the share: smb.conf lines (valid users = @staff) or exportfs options (no_root_squash)",
        ),
        text(PATH, "the directory, with the same path on every node").required(),
        text(FILE_SHARE_PROTOCOL, "SMB or NFS; if empty, SMB"),
        dword(READ_ONLY, 0, SWITCH, "clients cannot change anything"),
        text(REMARK, "SMB: the comment that clients see next to the share's name"),
        text(FILE_SHARE_SERVER, "SMB: the server name; if empty, the network name of its group"),
        dword(
            SHARE_FLAGS,
            0,
            Any,
            "SMB flags: 0x10 to 0x30 offline caching mode, 0x800 list only files that the user may read, 0x8000 require encryption",
        ),
        text(SHARE_NAME, "SMB: the share's name; NFS clients use the path").required(),
        text(
            STATE_DIRECTORY,
            "SMB: directory for the server's databases, such as one on the group's disk; if empty, a local directory on the node",
        ),
    ],
    level: 2,
    ..BuiltInType::new(FILE_SHARE, "file-share", LeftoverRule::Depends(leftover), || Box::<FileShare>::default())
};

/// An NFS export lives on in the kernel, but no client can reach it without the group's address.
fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    if is_nfs(resource.text(FILE_SHARE_PROTOCOL)) { Leftover::Fenced } else { Leftover::Nothing }
}

/// Timeout for checking the directory. A hung file system counts as failed.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

fn is_nfs(protocol: &str) -> bool {
    protocol.trim().eq_ignore_ascii_case("nfs")
}

#[derive(Default)]
struct FileShare {
    /// This share's membership in the group's `smbd`.
    server: Option<Box<dyn SharedProgram>>,
}

enum Share {
    Smb(SmbShare),
    Nfs(Export),
}

impl Share {
    fn read(context: &Context) -> Result<Share, Failure> {
        let start = &context.start;
        let invalid = |why: String| Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, why);
        match start.text(FILE_SHARE_PROTOCOL).trim() {
            protocol if is_nfs(protocol) => Export::read(start).map(Share::Nfs).map_err(invalid),
            protocol if protocol.is_empty() || protocol.eq_ignore_ascii_case("smb") => {
                SmbShare::read(context).map(Share::Smb).map_err(invalid)
            }
            protocol => Err(invalid(format!("Protocol must be SMB or NFS, not `{protocol}`"))),
        }
    }
}

/// Returns the shared directory, which must be an absolute path without control characters.
pub(crate) fn shared_path(start: &Start) -> Result<&str, String> {
    let path = start.text(PATH).trim();
    match path.starts_with('/') && !path.contains(char::is_control) {
        true => Ok(path),
        false => Err(format!("Path is `{path}`, but has to begin with /")),
    }
}

async fn check_directory(context: &Context) -> Result<(), Failure> {
    let path = context.start.text(PATH).trim();
    let why = match UserPath::new(context, path, CHECK_TIMEOUT).run("test", &["-d"]).await {
        Ok(_) => return Ok(()),
        Err(PathError::Failed(_)) => format!("{path} is not a directory on this node"),
        Err(PathError::TimedOut(why)) => why,
    };
    Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, why))
}

impl FileShare {
    async fn serve(&mut self, context: &Context) -> Result<(), Failure> {
        check_directory(context).await?;
        match Share::read(context)? {
            Share::Smb(share) => {
                self.server = Some(share.serve(context).await?);
                context.set_status(&share.description());
            }
            Share::Nfs(export) => {
                export.publish(context).await?;
                context.set_status(&export.description());
            }
        }
        Ok(())
    }

    /// Stops sharing, including an export left by an earlier incarnation.
    async fn stop(&mut self, context: &Context) -> Result<(), Failure> {
        match Share::read(context)? {
            Share::Smb(share) => {
                if let Some(server) = self.server.take() {
                    share.stop(context, server.as_ref()).await;
                }
                Ok(())
            }
            Share::Nfs(export) => export.unpublish(context).await,
        }
    }

    async fn check(&self, context: &Context) -> Result<(), Failure> {
        match Share::read(context)? {
            Share::Smb(share) => share.check(context).await,
            Share::Nfs(export) => export.check(),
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
        Box::pin(async { self.server = None })
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        let server = self.server.as_ref()?;
        Some(Box::pin(async { smb::exit_failure(server.exited().await) }))
    }

    fn needs_looks_alive(&self) -> bool {
        true
    }
}
