//! The state of an emulated TPM. Before version 10.10, libvirt keeps it only at a fixed path of the node, so that path
//! is made a link to the cluster's storage.

use crate::{Definition, Error, Purpose};
use std::fs;
use std::path::{Path, PathBuf};

pub(crate) fn default_directory(uuid: &str) -> String {
    format!("/var/lib/libvirt/swtpm/{uuid}")
}

fn link_of(definition: &Definition) -> Option<PathBuf> {
    let (directory, uses) = (default_directory(definition.uuid()), definition.storage().ok()?);
    uses.iter().any(|used| used.purpose == Purpose::TpmState && used.path == directory).then(|| directory.into())
}

/// Returns where the link of this machine leads, if there is one.
pub fn linked_directory(definition: &Definition) -> Option<String> {
    let link = link_of(definition)?;
    Some(link.parent()?.join(fs::read_link(&link).ok()?).display().to_string())
}

/// Makes libvirt find the TPM's state in `directory`. Does nothing if that is empty.
pub fn link(definition: &Definition, directory: &str) -> Result<(), Error> {
    link_of(definition).filter(|_| !directory.is_empty()).map_or(Ok(()), |link| replace_link(&link, directory))
}

fn replace_link(link: &Path, directory: &str) -> Result<(), Error> {
    match fs::symlink_metadata(link) {
        Ok(found) if found.is_symlink() => fs::remove_file(link).map_err(Error::file(link))?,
        // An empty directory has no state to lose.
        Ok(_) => fs::remove_dir(link).map_err(|_| {
            let link = link.display();
            Error::unusable(format!("this node has another state of the TPM than {directory}: move {link} away"))
        })?,
        Err(_) => link.parent().map_or(Ok(()), fs::create_dir_all).map_err(Error::file(link))?,
    }
    std::os::unix::fs::symlink(directory, link).map_err(Error::file(link))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_replaces_anything_but_a_state() {
        let directory = tempfile::tempdir().unwrap();
        let link = directory.path().join("swtpm/uuid");
        for target in ["/srv/a", "/srv/b"] {
            replace_link(&link, target).unwrap();
            assert_eq!(fs::read_link(&link).unwrap(), Path::new(target));
        }
        fs::remove_file(&link).unwrap();
        fs::create_dir_all(link.join("tpm2")).unwrap();
        assert!(replace_link(&link, "/srv/a").unwrap_err().to_string().contains("another state"));
        assert!(link.join("tpm2").is_dir());
    }
}
