//! What a machine needs on another node to go on there: an equal QEMU, an equal processor, and the very disks that it writes to. A file by the same
//! path is no proof, because it may be a copy. So the source puts a mark beside it, which the target has to see.

use block_device::Machine;
use resource_host::qmp::Conversation;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::fs::{File, canonicalize, metadata, read_to_string, remove_file};
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;

#[derive(Serialize, Deserialize)]
struct Needs {
    version: Value,
    accelerator: Value,
    processor: Value,
    disks: Vec<Disk>,
}

/// Something that the machine writes to.
#[derive(Serialize, Deserialize)]
struct Disk {
    path: PathBuf,
    /// The file beside it; or of a device, what identifies it everywhere.
    mark: Option<String>,
    device: Option<String>,
}

/// Removed when they are dropped.
pub(super) struct Marks(Vec<PathBuf>);

impl Drop for Marks {
    fn drop(&mut self) {
        let marks = std::mem::take(&mut self.0);
        let remove = move || marks.iter().for_each(|mark| drop(remove_file(mark)));
        // On a shared volume this waits for the very threads of the runtime.
        match Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn_blocking(remove)),
            Err(_) => remove(),
        }
    }
}

/// As text for [`check`], with the marks by which the target knows the disks.
pub(super) async fn of(machine: &mut Conversation) -> Result<(String, Marks), String> {
    let blocks = ask(machine, json!({"execute": "query-block"})).await?;
    let (version, accelerator, processor) = qemu(machine).await?;
    let files = written_to(&blocks);
    let marked = spawn_blocking(move || mark(files)).await.map_err(|error| error.to_string())?;
    let (disks, marks) = marked?;
    let needs = Needs { version, accelerator, processor, disks };
    Ok((serde_json::to_string(&needs).map_err(|error| error.to_string())?, marks))
}

/// Whether this node has it all. `options`: further ones of the machine. Who names a processor or a type of machine there answers for it.
pub(super) async fn check(needs: &str, options: &str, machine: &mut Conversation) -> Result<(), String> {
    let needs: Needs = serde_json::from_str(needs).map_err(|error| format!("what it needs cannot be read: {error}"))?;
    let (version, accelerator, processor) = qemu(machine).await?;
    let names = |option: &str| options.split_ascii_whitespace().any(|word| word == option);
    if needs.version != version && !names("-machine") && !names("-M") {
        return Err("the other node has another version of QEMU".into());
    }
    if needs.accelerator != accelerator {
        return Err("only one of the nodes has KVM".into());
    }
    if needs.processor != processor && !names("-cpu") {
        return Err("the other node has another processor".into());
    }
    let seen = spawn_blocking(move || needs.disks.iter().try_for_each(see)).await;
    seen.map_err(|error| error.to_string())?
}

/// Its version without that of the package, whether it uses KVM, and all that a processor can have here.
async fn qemu(machine: &mut Conversation) -> Result<(Value, Value, Value), String> {
    let version = ask(machine, json!({"execute": "query-version"})).await?;
    let accelerator = ask(machine, json!({"execute": "query-kvm"})).await?;
    let all = json!({"execute": "query-cpu-model-expansion", "arguments": {"type": "full", "model": {"name": "max"}}});
    let processor = ask(machine, all).await?;
    let number = &version["qemu"];
    Ok((json!([number["major"], number["minor"]]), accelerator["enabled"].clone(), processor))
}

async fn ask(machine: &mut Conversation, command: Value) -> Result<Value, String> {
    let answer = machine.ask(&command.to_string()).await?;
    let mut answer: Value =
        serde_json::from_str(&answer).map_err(|error| format!("QEMU cannot be understood: {error}"))?;
    Ok(answer["return"].take())
}

fn written_to(blocks: &Value) -> Vec<String> {
    let inserted = blocks.as_array().into_iter().flatten().map(|block| &block["inserted"]);
    inserted.filter(|disk| disk["ro"] == false).filter_map(|disk| disk["file"].as_str().map(str::to_owned)).collect()
}

fn mark(files: Vec<String>) -> Result<(Vec<Disk>, Marks), String> {
    let (mut disks, mut marks) = (Vec::new(), Marks(Vec::new()));
    for file in files {
        if file.starts_with("json:") {
            return Err(format!("it is not certain that the other node has the same disk: {file}"));
        }
        // Others are on the network: nbd://, rbd:
        if !file.starts_with('/') {
            continue;
        }
        let path = PathBuf::from(file);
        let unseen = |error: std::io::Error| format!("{}: {error}", path.display());
        let real = canonicalize(&path).map_err(unseen)?;
        if metadata(&real).map_err(unseen)?.file_type().is_block_device() {
            let device = device_id(&real)
                .ok_or_else(|| format!("{} has no id by which the other node could know it", path.display()))?;
            disks.push(Disk { path, mark: None, device: Some(device) });
            continue;
        }
        let name = format!(".quorate-{}", uuid::Uuid::new_v4());
        let beside = real.with_file_name(&name);
        File::create_new(&beside).map_err(|error| format!("{}: {error}", beside.display()))?;
        marks.0.push(beside);
        disks.push(Disk { path, mark: Some(name), device: None });
    }
    Ok((disks, marks))
}

fn see(disk: &Disk) -> Result<(), String> {
    let path = disk.path.display();
    let real = canonicalize(&disk.path).map_err(|error| format!("the other node does not see {path}: {error}"))?;
    let is_same = match (&disk.mark, &disk.device) {
        (Some(mark), _) => real.with_file_name(mark).exists(),
        (None, device) => device.is_some() && device_id(&real) == *device,
    };
    if is_same { Ok(()) } else { Err(format!("the other node has another {path}")) }
}

/// Of a disk or a partition as it is on every machine: by its own id, or by that of the device mapper (LVM, multipath).
fn device_id(device: &Path) -> Option<String> {
    let name = device.file_name()?.to_str()?;
    let disk = Machine::default().disks().into_iter().find(|disk| disk.devices().any(|own| own == name));
    let known = disk.filter(|disk| !disk.id.is_empty()).map(|disk| {
        let partition = disk.partitions.iter().find(|partition| partition.name == name);
        format!("{} {}", disk.id, partition.map_or(0, |partition| partition.number))
    });
    let mapped = || read_to_string(format!("/sys/class/block/{name}/dm/uuid")).ok();
    known.or_else(mapped).filter(|id| !id.trim().is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_of_a_disk_is_another_disk() {
        let (one, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let path = one.path().join("mail.img");
        std::fs::write(&path, "disk").unwrap();
        std::fs::write(other.path().join("mail.img"), "disk").unwrap();
        let files = vec![path.display().to_string(), "nbd://10.0.0.1/disk".into()];
        let (disks, marks) = mark(files).unwrap();
        assert_eq!((disks.len(), see(&disks[0])), (1, Ok(())));
        let copy = Disk { path: other.path().join("mail.img"), mark: disks[0].mark.clone(), device: None };
        assert!(see(&copy).unwrap_err().contains("has another"));
        assert!(see(&Disk { path: "/no/such/disk".into(), ..copy }).unwrap_err().contains("does not see"));
        drop(marks);
        assert_eq!(std::fs::read_dir(one.path()).unwrap().count(), 1, "nothing is left beside it");
        assert!(mark(vec!["json:{}".into()]).is_err());
    }

    #[test]
    fn what_is_only_read_may_differ() {
        let blocks = json!([
            {"inserted": {"ro": false, "file": "/srv/mail.img"}},
            {"inserted": {"ro": true, "file": "/srv/debian.iso"}},
            {"device": "floppy0"},
        ]);
        assert_eq!(written_to(&blocks), ["/srv/mail.img"]);
    }
}
