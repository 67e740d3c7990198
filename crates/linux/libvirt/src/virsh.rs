//! The commands of `virsh` that the cluster uses. They all go to the system instance of the QEMU driver.

use crate::{Definition, Error, Partition, Programs, Snapshot};
use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub const VIRSH: &str = "virsh";
const URI: &str = "qemu:///system";

/// Returns the file in which libvirt keeps the definition of a persistent domain.
pub fn definition_file(name: &str) -> PathBuf {
    format!("/etc/libvirt/qemu/{name}.xml").into()
}

/// Returns true if libvirt runs a domain of this name that the cluster has not started.
pub fn runs_outside_cluster(name: &str) -> bool {
    let status = crate::status::read(name);
    status.is_ok_and(|status| !status.contains(&format!("<partition>{}", crate::partition::PREFIX)))
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DomainState {
    Running,
    /// Paused on request, or suspended by its guest.
    Suspended,
    PausedByIoError,
    PausedByMigration,
    Crashed,
    ShutOff,
}

impl DomainState {
    /// Parses the output of `domstate --reason`.
    fn parse(text: &str) -> DomainState {
        match text.trim().split_once(" (").unwrap_or((text.trim(), "")) {
            ("paused", "I/O error)") => DomainState::PausedByIoError,
            ("paused", "migrating)") => DomainState::PausedByMigration,
            ("crashed", _) | ("paused", "crashed)") => DomainState::Crashed,
            ("paused" | "pmsuspended", _) => DomainState::Suspended,
            ("shut off", _) => DomainState::ShutOff,
            _ => DomainState::Running,
        }
    }
}

/// What `virsh dominfo` says about a domain.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DomainInfo {
    pub is_active: bool,
    pub is_persistent: bool,
    pub has_autostart: bool,
    pub has_managed_save: bool,
}

impl DomainInfo {
    fn parse(text: &str) -> Result<DomainInfo, Error> {
        let field = |name: &str| {
            let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
            value.map(str::trim).ok_or_else(|| Error::Failed(format!("virsh dominfo does not show {name}")))
        };
        Ok(DomainInfo {
            is_active: field("State")? != "shut off",
            is_persistent: field("Persistent")? == "yes",
            has_autostart: field("Autostart")? == "enable",
            has_managed_save: field("Managed save")? == "yes",
        })
    }
}

/// Runs `virsh`. A domain is given by its name or its UUID. After an error or a timeout, libvirt may still execute the
/// command.
pub struct Virsh<P> {
    pub programs: P,
    pub timeout: Duration,
}

impl<P: Programs> Virsh<P> {
    async fn run(&self, arguments: &[&str]) -> Result<String, Error> {
        self.programs.run(VIRSH, &[&["--connect", URI], arguments].concat(), self.timeout).await
    }

    /// Runs a command that reads XML from a file. That is private, because XML may contain passwords.
    async fn run_with_file(&self, arguments: &[&str], file: &Path, xml: &str) -> Result<(), Error> {
        let _remove = RemoveOnDrop(file);
        write_private(file, xml)?;
        self.run(&[arguments, &[&file.display().to_string()]].concat()).await.map(drop)
    }

    /// Returns the UUID and the name of each domain, running or not.
    pub async fn list(&self) -> Result<Vec<(String, String)>, Error> {
        let lines = self.run(&["list", "--all", "--uuid", "--name"]).await?;
        let domains = lines.lines().filter_map(|line| line.split_once(' '));
        Ok(domains.map(|(uuid, name)| (uuid.to_owned(), name.trim().to_owned())).collect())
    }

    pub async fn info(&self, domain: &str) -> Result<DomainInfo, Error> {
        DomainInfo::parse(&self.run(&["dominfo", domain]).await?)
    }

    pub async fn state(&self, domain: &str) -> Result<DomainState, Error> {
        Ok(DomainState::parse(&self.run(&["domstate", "--reason", domain]).await?))
    }

    pub async fn has_snapshots(&self, domain: &str) -> Result<bool, Error> {
        Ok(!self.run(&["snapshot-list", "--name", domain]).await?.trim().is_empty())
    }

    pub async fn has_checkpoints(&self, domain: &str) -> Result<bool, Error> {
        Ok(!self.run(&["checkpoint-list", "--name", domain]).await?.trim().is_empty())
    }

    /// Returns the definition with which a persistent domain would start.
    pub async fn stored_definition(&self, domain: &str) -> Result<Definition, Error> {
        Definition::parse(&self.run(&["dumpxml", "--inactive", "--security-info", domain]).await?)
    }

    /// Returns the definition of a running domain, with the devices that it has now.
    pub async fn live_definition(&self, domain: &str) -> Result<Definition, Error> {
        Definition::parse(&self.run(&["dumpxml", "--migratable", "--security-info", domain]).await?)
    }

    /// Returns the definition with the machine type, the processor and the paths of pool volumes that it has on this
    /// machine.
    pub async fn pin(&self, definition: &Definition) -> Result<Definition, Error> {
        let mut volumes = Vec::new();
        for [pool, volume] in definition.pool_volumes() {
            volumes.push(self.run(&["vol-dumpxml", "--pool", &pool, "--vol", &volume]).await?);
        }
        let definition = definition.with_volume_paths(&volumes)?.with_device_paths(crate::devices::stable_path)?;
        let platform = definition.platform();
        let arguments = ["domcapabilities"].into_iter().chain(platform.iter().map(String::as_str));
        definition.pinned(&self.run(&arguments.collect::<Vec<_>>()).await?)
    }

    /// Returns the `user:group` that QEMU runs as, unless a domain names another.
    pub async fn qemu_user(&self) -> Result<Option<String>, Error> {
        let text = self.run(&["capabilities"]).await?;
        let document = roxmltree::Document::parse(&text)?;
        let is_dac = |node: &roxmltree::Node| node.children().any(|child| child.text() == Some("dac"));
        let model = document.descendants().filter(|node| node.has_tag_name("secmodel")).find(is_dac);
        let label = model.and_then(|model| model.children().find(|child| child.has_tag_name("baselabel"))?.text());
        Ok(label.map(str::to_owned))
    }

    /// Has libvirt check a definition, without defining or starting anything.
    pub async fn check(&self, definition: &Definition, file: &Path) -> Result<(), Error> {
        self.run_with_file(&["domxml-to-native", "qemu-argv", "--xml"], file, definition.xml()).await
    }

    pub async fn define(&self, definition: &Definition, file: &Path) -> Result<(), Error> {
        self.run_with_file(&["define"], file, definition.xml()).await
    }

    /// Makes libvirt list a snapshot or checkpoint that the cluster has kept. Changes no image.
    pub async fn redefine(
        &self,
        stored: &str,
        domain: &Definition,
        partition: Option<&Partition>,
        file: &Path,
    ) -> Result<(), Error> {
        let snapshot = Snapshot::parse(stored)?;
        let command = if snapshot.is_checkpoint { "checkpoint-create" } else { "snapshot-create" };
        let mut arguments = vec![command, domain.uuid(), "--redefine"];
        arguments.extend((snapshot.is_current && !snapshot.is_checkpoint).then_some("--current"));
        arguments.push("--xmlfile");
        let defined = self.run_with_file(&arguments, file, &snapshot.to_defined(domain, partition)?).await;
        defined.map_err(|why| Error::Failed(format!("libvirt no longer lists the snapshot {}: {why}", snapshot.name)))
    }

    pub async fn enable_autostart(&self, domain: &str) -> Result<(), Error> {
        self.run(&["autostart", domain]).await.map(drop)
    }

    /// Removes the definition, and none of the domain's data. A running domain becomes transient.
    pub async fn undefine(&self, domain: &str) -> Result<(), Error> {
        self.run(&["undefine", "--keep-nvram", "--keep-tpm", domain]).await.map(drop)
    }

    /// Creates a transient domain whose guest does not run yet.
    pub async fn create_paused(&self, definition: &Definition, file: &Path) -> Result<(), Error> {
        self.run_with_file(&["create", "--paused"], file, definition.xml()).await
    }

    pub async fn resume(&self, domain: &str) -> Result<(), Error> {
        self.run(&["resume", domain]).await.map(drop)
    }

    pub async fn shut_down(&self, domain: &str) -> Result<(), Error> {
        self.run(&["shutdown", domain]).await.map(drop)
    }

    pub async fn destroy(&self, domain: &str) -> Result<(), Error> {
        self.run(&["destroy", domain]).await.map(drop)
    }

    /// Asks the guest agent for the time. A plain ping would mark the domain as tainted.
    pub async fn ping_guest_agent(&self, domain: &str) -> Result<(), Error> {
        match self.run(&["domtime", domain]).await {
            // This is the agent's own answer while a backup has frozen the guest's file systems.
            Err(Error::Failed(why)) if why.contains("has been disabled") => Ok(()),
            result => result.map(drop),
        }
    }

    /// Ends the block job of a disk, which keeps its image.
    pub async fn abort_block_job(&self, domain: &str, target: &str) -> Result<(), Error> {
        self.run(&["blockjob", domain, target, "--abort"]).await.map(drop)
    }

    /// Tells QEMU and the guest the new size of a disk.
    pub async fn resize(&self, domain: &str, path: &str, bytes: u64) -> Result<(), Error> {
        self.run(&["blockresize", domain, path, &format!("{bytes}B")]).await.map(drop)
    }

    /// Migrates a domain to the libvirt behind `socket`, where it stays paused. Its memory goes through that socket
    /// too. Success means that the domain has ended here without running again.
    pub async fn migrate(&self, at_target: &Definition, socket: &Path, file: &Path) -> Result<(), Error> {
        let escaped = |byte: &u8| format!("%{byte:02X}");
        let socket: String = socket.as_os_str().as_encoded_bytes().iter().map(escaped).collect();
        let target = format!("qemu+unix:///system?socket={socket}");
        let how = ["migrate", "--live", "--p2p", "--tunnelled", "--suspend", "--auto-converge"];
        let arguments = [&how[..], &["--domain", at_target.uuid(), "--desturi", &target, "--xml"]].concat();
        self.run_with_file(&arguments, file, at_target.xml()).await
    }
}

/// Writes a new file that only its owner can read. Never follows a link at that path.
pub(crate) fn write_private(file: &Path, text: &str) -> Result<(), Error> {
    drop(std::fs::remove_file(file));
    let created = OpenOptions::new().write(true).create_new(true).mode(0o600).open(file);
    created.and_then(|mut created| created.write_all(text.as_bytes())).map_err(Error::file(file))
}

struct RemoveOnDrop<'a>(&'a Path);

impl Drop for RemoveOnDrop<'_> {
    fn drop(&mut self) {
        drop(std::fs::remove_file(self.0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_are_parsed_with_their_reason() {
        for (text, state) in [
            ("running (unpaused)\n\n", DomainState::Running),
            ("in shutdown (user)", DomainState::Running),
            ("paused (user)", DomainState::Suspended),
            ("paused (I/O error)", DomainState::PausedByIoError),
            ("paused (migrating)", DomainState::PausedByMigration),
            ("crashed (panicked)", DomainState::Crashed),
            ("shut off (unknown)", DomainState::ShutOff),
        ] {
            assert_eq!(DomainState::parse(text), state, "{text}");
        }
    }

    #[test]
    fn empty_answer_is_not_a_stopped_domain() {
        assert!(DomainInfo::parse("").is_err());
    }
}
