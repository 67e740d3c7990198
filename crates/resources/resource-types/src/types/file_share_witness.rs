//! `File Share Witness`: a directory on a share that every node has mounted. The service writes the witness data
//! (docs/decisions/0015-witness.md); the resource only reports whether the directory is reachable.

use crate::built_in::{BuiltInType, CAN_BE_QUORUM};
use crate::context::process::{Identity, ProcessCommand};
use crate::leftover::{Leftover, LeftoverRule};
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use model::property::Range::Within;
use model::property::row::{SWITCH, dword, text};

/// The name of the type.
pub const FILE_SHARE_WITNESS: &str = "File Share Witness";
/// The property that names the directory.
pub const SHARE_PATH: &str = "SharePath";

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        dword("ArbitrationDelay", 6, Within(0, 60), "kept for old clients; has no effect").unit("s"),
        dword("ImpersonateCNO", 1, SWITCH, "kept for old clients; has no effect").read_only(),
        text(SHARE_PATH, "the directory, with the same path on every node").required(),
    ],
    level: 2,
    characteristics: CAN_BE_QUORUM,
    ..BuiltInType::new(FILE_SHARE_WITNESS, "file-share-witness", LeftoverRule::Always(Leftover::Nothing), || {
        Box::<FileShareWitness>::default()
    })
};

#[derive(Default)]
struct FileShareWitness;

impl FileShareWitness {
    /// Checks that the directory is writable. Uses a subprocess, because access to a hung share blocks.
    async fn check(&self, context: &Context) -> Result<(), Failure> {
        let path = context.start.text(SHARE_PATH);
        let command = ProcessCommand {
            program: "/usr/bin/test".into(),
            arguments: vec!["-w".into(), path.into()],
            directory: "/".into(),
            environment: Vec::new(),
            receive_line: context.log_lines(),
            identity: Identity::default(),
        };
        let mut process = context.start_process(command).await?;
        if process.exited().await.success() {
            return Ok(());
        }
        let message = format!("{path} is not a directory that this node can write to");
        Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message))
    }
}

impl ResourceType for FileShareWitness {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if context.start.text(SHARE_PATH).starts_with('/') {
                return Ok(());
            }
            let message = "SharePath has to be a path that begins with /";
            Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message))
        })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn offline<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {})
    }
}
