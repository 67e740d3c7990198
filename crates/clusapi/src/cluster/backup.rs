//! Backup and restore of the cluster database. WSFC has returned ERROR_CALL_NOT_IMPLEMENTED for these since Server
//! 2008; here they work (docs/c-differences.md).

use crate::boundary::Fail;
use crate::ffi::{handle, marshal};
use crate::session::Cluster;
use crate::session::access::Access;
use crate::sys::*;
use model::Win32Code;
use std::io::{Error, ErrorKind};
use std::path::Path;

/// Name of the backup file in the caller's directory.
const BACKUP_FILE: &str = "clusdb.quorate";

exported! {
    /// Writes a snapshot of the configuration to a directory. An earlier one is kept, with `~` after its name.
    fn BackupClusterDatabase(hcluster: HCLUSTER, lpszpathname: PCWSTR) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let dir = marshal::read_str(lpszpathname)?;
        let file = cluster.query(async |client| client.backup().await)?;
        let path = Path::new(&dir).join(BACKUP_FILE);
        os::file::save(&path, &file, 0o600).map_err(|error| from_io_error(&error))
    }

    /// Restores the objects and keys of the local cluster from the backup in a directory. If objects were created or
    /// deleted since the backup, `bforce` is required; deleted objects are recreated offline. There is no quorum drive,
    /// so its letter is ignored.
    fn RestoreClusterDatabase(lpszpathname: PCWSTR, bforce: BOOL, _lpszquorumdriveletter: PCWSTR) -> code u32 {
        let dir = marshal::read_str(lpszpathname)?;
        let file = std::fs::read(Path::new(&dir).join(BACKUP_FILE)).map_err(|error| from_io_error(&error))?;
        let cluster = Cluster::connect(None, Access::All)?;
        cluster.change(async |client| client.restore(&file, bforce != 0).await).map(|_| ())
    }
}

fn from_io_error(error: &Error) -> Fail {
    Fail(match error.kind() {
        ErrorKind::NotFound => Win32Code::ERROR_FILE_NOT_FOUND,
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => Win32Code::ERROR_ACCESS_DENIED,
        ErrorKind::NotADirectory | ErrorKind::InvalidInput => Win32Code::ERROR_INVALID_PARAMETER,
        _ => Win32Code::ERROR_INTERNAL_ERROR,
    })
}
