//! Lists the paths at which a domain keeps data, and refuses storage that no path describes.

use super::{Definition, attribute, emulated_tpms, has, select, text, writable_disks};
use crate::{Error, tpm};
use roxmltree::Node;
use std::fmt;

/// Options of QEMU that add storage, or that run the guest at another time than the cluster says.
const RESERVED_OPTIONS: &[&str] = &[
    "blockdev",
    "drive",
    "fda",
    "fdb",
    "fsdev",
    "hda",
    "hdb",
    "hdc",
    "hdd",
    "incoming",
    "mtdblock",
    "pflash",
    "readconfig",
    "sd",
    "set",
    "tpmdev",
    "virtfs",
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    Disk,
    BackingFile,
    UefiVariables,
    TpmState,
    /// A directory of the node that the guest can write to.
    Directory,
}

/// A path at which a domain keeps data.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StorageUse {
    pub purpose: Purpose,
    pub path: String,
    /// Such an image may refer to further files.
    pub is_qcow2: bool,
}

impl fmt::Display for StorageUse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self.purpose {
            Purpose::Disk => "the disk",
            Purpose::BackingFile => "the backing file",
            Purpose::UefiVariables => "the file of UEFI variables",
            Purpose::TpmState => "the TPM state",
            Purpose::Directory => "the shared directory",
        };
        write!(f, "{what} {}", self.path)
    }
}

impl Definition {
    /// Returns all storage that has to be fenced. Read-only media are left out.
    pub fn storage(&self) -> Result<Vec<StorageUse>, Error> {
        let uses = self.read(|domain| {
            refuse_hidden_storage(domain)?;
            let mut uses = Vec::new();
            for disk in writable_disks(domain) {
                add_image(&mut uses, disk, Purpose::Disk, attribute(disk, "driver", "type"))?;
            }
            uses.extend(uefi_variables(domain)?);
            for backend in emulated_tpms(domain) {
                let path = attribute(backend, "source", "path").map(str::to_owned);
                uses.push(plain(Purpose::TpmState, path.unwrap_or_else(|| tpm::default_directory(&self.uuid))));
            }
            for shared in select(domain, "devices/filesystem").into_iter().filter(|it| !has(*it, "readonly")) {
                uses.push(plain(
                    Purpose::Directory,
                    attribute(shared, "source", "dir").unwrap_or("of another program"),
                ));
            }
            for memory in select(domain, "devices/memory/source/path") {
                uses.push(plain(Purpose::Disk, text(memory)));
            }
            Ok::<_, Error>(uses)
        })?;
        match uses.iter().find(|used| !used.path.starts_with('/') || used.path.contains('\n')) {
            Some(used) => Err(Error::unusable(format!("{used} has no absolute path; give it one in the XML"))),
            None => Ok(uses),
        }
    }

    /// Returns the paths of the disks to which the guest writes, sorted.
    pub fn written_disks(&self) -> Vec<String> {
        self.read(|domain| {
            let sources = writable_disks(domain).into_iter().flat_map(|disk| select(disk, "source"));
            let paths =
                sources.filter_map(|source| ["file", "dev", "name"].iter().find_map(|it| source.attribute(*it)));
            let mut paths: Vec<String> = paths.map(str::to_owned).collect();
            paths.sort();
            paths
        })
    }
}

fn plain(purpose: Purpose, path: impl Into<String>) -> StorageUse {
    StorageUse { purpose, path: path.into(), is_qcow2: false }
}

/// Adds the source of a `disk`, `backingStore`, `dataStore` or `nvram` element, and all that is below it.
fn add_image(uses: &mut Vec<StorageUse>, image: Node, purpose: Purpose, format: Option<&str>) -> Result<(), Error> {
    let name = attribute(image, "target", "dev").map_or("an image".to_owned(), |name| format!("the disk {name}"));
    let refuse = |why: String| Err(Error::unusable(format!("{name} {why}")));
    for source in select(image, "source") {
        let path = match image.attribute("type") {
            None | Some("file") => source.attribute("file"),
            Some("block") => source.attribute("dev"),
            Some("volume") => {
                return refuse("is in a storage pool; name it by the path that `virsh vol-path` prints".into());
            }
            Some(kind) => {
                return refuse(format!(
                    "has the type {kind}, which the cluster cannot fence; use a file or a block device"
                ));
            }
        };
        if has(source, "reservations") {
            return refuse("lets the guest change the reservation that fences it; remove <reservations>".into());
        }
        if image.attribute("rawio") == Some("yes") || image.attribute("sgio") == Some("unfiltered") {
            return refuse("lets the guest change the reservation that fences it; remove rawio and sgio".into());
        }
        if let Some(format) = format.filter(|format| !["raw", "qcow2"].contains(format)) {
            return refuse(format!("has the format {format}; make it raw or qcow2 with `qemu-img convert`"));
        }
        // A drive without a medium has no path.
        uses.extend(path.map(|path| StorageUse { purpose, path: path.to_owned(), is_qcow2: format == Some("qcow2") }));
        for data in select(source, "dataStore") {
            add_image(uses, data, purpose, None)?;
        }
    }
    let add_backing = |backing| add_image(uses, backing, Purpose::BackingFile, attribute(backing, "format", "type"));
    select(image, "backingStore").into_iter().try_for_each(add_backing)
}

fn uefi_variables(domain: Node) -> Result<Vec<StorageUse>, Error> {
    let mut uses = Vec::new();
    for nvram in select(domain, "os/nvram") {
        add_image(&mut uses, nvram, Purpose::UefiVariables, nvram.attribute("format"))?;
        uses.extend(Some(text(nvram)).filter(|path| !path.is_empty()).map(|path| plain(Purpose::UefiVariables, path)));
    }
    let loader = |name| attribute(domain, "os/loader", name);
    let is_flash = loader("type") == Some("pflash");
    if is_flash && loader("readonly") != Some("yes") {
        uses.extend(select(domain, "os/loader").into_iter().map(|it| plain(Purpose::UefiVariables, text(it))));
    }
    let is_automatic = attribute(domain, "os", "firmware") == Some("efi");
    let has_variables =
        (is_flash || is_automatic) && loader("stateless") != Some("yes") && loader("type") != Some("rom");
    if has_variables && uses.is_empty() {
        return Err(Error::unusable(
            "libvirt keeps the UEFI variables in /var/lib/libvirt/qemu/nvram, which the cluster cannot fence; move them \
             to a shared volume or a disk that the domain depends on, and name that file in <nvram>",
        ));
    }
    Ok(uses)
}

fn refuse_hidden_storage(domain: Node) -> Result<(), Error> {
    let is_scsi = |device: &Node| matches!(device.attribute("type"), Some("scsi" | "scsi_host"));
    if select(domain, "devices/hostdev").into_iter().filter(is_scsi).any(|device| !has(device, "readonly")) {
        return Err(Error::unusable("a SCSI <hostdev> cannot be fenced; make it a <disk> of the type block"));
    }
    if select(domain, "devices/tpm/backend").len() > emulated_tpms(domain).len() {
        return Err(Error::unusable("a TPM of the node cannot move with the domain; use <backend type='emulator'>"));
    }
    let options = select(domain, "commandline/arg").into_iter().filter_map(|argument| argument.attribute("value"));
    let is_reserved =
        |option: &&str| option.starts_with('-') && RESERVED_OPTIONS.contains(&option.trim_start_matches('-'));
    match options.into_iter().find(is_reserved) {
        Some(option) => Err(Error::unusable(format!(
            "the cluster cannot check what {option} does; remove it from <qemu:commandline>"
        ))),
        None => Ok(()),
    }
}
