//! `File Share Witness`: a directory on a share that every node has mounted. The service writes the witness data
//! (docs/decisions/0015-witness.md); the resource only reports whether the directory is reachable.

use crate::context::process::ProcessCommand;
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use resource_schema::types::file_share_witness::SHARE_PATH;

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<FileShareWitness>::default()
}

#[derive(Default)]
struct FileShareWitness;

impl FileShareWitness {
    /// Checks that the directory is writable. Uses a subprocess, because access to a hung share blocks.
    async fn check(&self, context: &Context) -> Result<(), Failure> {
        let path = context.start.text(SHARE_PATH);
        let command =
            ProcessCommand { receive_line: context.log_lines(), ..ProcessCommand::new("/usr/bin/test", ["-w", path]) };
        let mut process = context.start_process(command).await?;
        if process.exited().await.success() {
            return Ok(());
        }
        let message = format!("{path} is not a directory that this node can write to");
        Err(Failure::failed(message))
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
}
