//! Tests the control codes for which a node looks at its own machine. system-tests/volumes has those that need disks.

use crate::controls::common_rules::Target;
use crate::fixture::*;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::w;

#[test]
fn paths_are_validated() {
    let application = Target::Type(cluster(), w!("Generic Application"));
    let witness = Target::Type(cluster(), w!("File Share Witness"));
    let (file, directory) =
        (CLUSCTL_RESOURCE_TYPE_GEN_APP_VALIDATE_PATH, CLUSCTL_RESOURCE_TYPE_GEN_APP_VALIDATE_DIRECTORY);
    for (target, code, path, expected) in [
        (application, file, "/bin/sh", ERROR_SUCCESS),
        (application, file, "/bin", ERROR_FILE_NOT_FOUND),
        (application, file, "sh", ERROR_BAD_PATHNAME),
        (application, directory, "/bin", ERROR_SUCCESS),
        (application, directory, "/bin/sh", ERROR_PATH_NOT_FOUND),
        (witness, CLUSCTL_RESOURCE_TYPE_WITNESS_VALIDATE_PATH, "/tmp", ERROR_SUCCESS),
        (witness, CLUSCTL_RESOURCE_TYPE_WITNESS_VALIDATE_PATH, "/no/such/share", ERROR_PATH_NOT_FOUND),
        (witness, directory, "/tmp", ERROR_INVALID_FUNCTION),
    ] {
        assert_eq!(target.send(code.0.cast_unsigned(), &utf16(path)), expected.0, "{code:?} {path}");
    }
}

#[test]
fn available_disks_end_with_an_end_mark() {
    let disks = Target::Type(cluster(), w!("Physical Disk"));
    assert!(disks.query(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS.0.cast_unsigned(), &[]).ends_with(&[0; 4]));
}
