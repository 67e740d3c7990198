//! Describes a disk in the structures of WSFC.

use block_device::{Disk, Layout, Volume};
use model::ResourceId;
use model::value_list::{dwords, encode_value_list, wide, wide_array};
use ring::digest::{SHA256, digest};
use uuid::Uuid;

// CLUSPROP_SYNTAX_*.
const DISK_SIGNATURE: u32 = 0x0005_0002;
const SCSI_ADDRESS: u32 = 0x0006_0002;
const DISK_NUMBER: u32 = 0x0007_0002;
const PARTITION_INFO: u32 = 0x0008_0001;
const DISK_SERIALNUMBER: u32 = 0x000A_0003;
const DISK_GUID: u32 = 0x000B_0003;
const DISK_SIZE: u32 = 0x000C_0006;
const PARTITION_INFO_EX: u32 = 0x000D_0001;
const PARTITION_INFO_EX2: u32 = 0x000E_0001;

// CLUSPROP_PIFLAG_*.
const STICKY: u32 = 0x1;
const USABLE: u32 = 0x4;
const USABLE_FOR_CSV: u32 = 0x10;
const RAW: u32 = 0x40;

/// FILE_CASE_SENSITIVE_SEARCH, FILE_CASE_PRESERVED_NAMES and FILE_UNICODE_ON_DISK.
const FILE_SYSTEM_FLAGS: u32 = 0x7;
const FILE_NAME_BYTES_MAX: u32 = 255;
const MAX_PATH: usize = 260;
const FILE_SYSTEM_UNITS: usize = 32;
/// Size of a CLUSDSK_DISKID: its kind, and a union of a signature and a GUID.
const DISK_ID_BYTES: usize = 20;

pub(super) struct DiskInfo {
    /// Position among the disks of this node.
    pub(super) number: u32,
    pub(super) disk: Disk,
    pub(super) layout: Layout,
    pub(super) resource: Option<ResourceId>,
    /// The cluster could take the disk.
    pub(super) is_available: bool,
}

/// Selects the structures that describe a partition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    Basic,
    Ex,
    Ex2,
}

enum TableId {
    Mbr(u32),
    Gpt(Uuid),
}

impl DiskInfo {
    /// Programs expect a signature or a GUID, so a disk without a partition table gets a GUID that is derived from its
    /// device id.
    fn table_id(&self) -> TableId {
        if let Ok(signature) = u32::from_str_radix(&self.layout.table_id, 16) {
            return TableId::Mbr(signature);
        }
        let name = if self.disk.id.is_empty() { &self.disk.name } else { &self.disk.id };
        let derived = || Uuid::from_slice(&digest(&SHA256, name.as_bytes()).as_ref()[..16]).expect("it has 16 bytes");
        TableId::Gpt(self.layout.table_id.parse().unwrap_or_else(|_| derived()))
    }

    fn unpadded_id(&self) -> Vec<u8> {
        match self.table_id() {
            TableId::Mbr(signature) => dwords(&[1, signature]),
            TableId::Gpt(guid) => [&dwords(&[2])[..], &guid.to_bytes_le()].concat(),
        }
    }

    /// Encodes a CLUSDSK_DISKID.
    pub(super) fn encode_id(&self) -> Vec<u8> {
        let mut id = self.unpadded_id();
        id.resize(DISK_ID_BYTES, 0);
        id
    }

    pub(super) fn has_id(&self, encoded: &[u8]) -> bool {
        encoded.starts_with(&self.unpadded_id())
    }

    pub(super) fn value_list(&self, detail: Detail) -> Vec<u8> {
        let mut values = vec![match self.table_id() {
            TableId::Mbr(signature) => (DISK_SIGNATURE, dwords(&[signature])),
            TableId::Gpt(guid) => (DISK_GUID, wide(&guid.braced().to_string())),
        }];
        values.extend(self.layout.scsi_address.map(|address| (SCSI_ADDRESS, address.to_vec())));
        values.push((DISK_NUMBER, dwords(&[self.number])));
        values.push((DISK_SERIALNUMBER, wide(&self.disk.id)));
        values.push((DISK_SIZE, self.disk.size_bytes.to_le_bytes().to_vec()));
        for volume in &self.layout.volumes {
            values.push(match detail {
                Detail::Basic => (PARTITION_INFO, self.partition_info(volume)),
                Detail::Ex | Detail::Ex2 => (PARTITION_INFO_EX, self.partition_info_ex(volume)),
            });
            if detail == Detail::Ex2 {
                let info = [guid(&volume.partition_uuid), wide_array(&volume.partition_name, MAX_PATH), dwords(&[0])];
                values.push((PARTITION_INFO_EX2, info.concat()));
            }
        }
        encode_value_list(values)
    }

    /// Encodes a CLUS_PARTITION_INFO. A mount point takes the place of the drive letter.
    fn partition_info(&self, volume: &Volume) -> Vec<u8> {
        let is_formatted = |volume: &&Volume| !volume.file_system.kind.is_empty();
        let usability = match self.layout.volumes.iter().filter(is_formatted).count() {
            _ if !is_formatted(&volume) => RAW,
            1 => USABLE | USABLE_FOR_CSV,
            _ => USABLE,
        };
        let (flags, name) = match volume.mount_points.first() {
            Some(point) => (usability | STICKY, point.display().to_string()),
            None => (usability, format!("/dev/{}", volume.device)),
        };
        let found = &volume.file_system;
        let serial = found.uuid.replace('-', "").get(..8).and_then(|digits| u32::from_str_radix(digits, 16).ok());
        [
            dwords(&[flags]),
            wide_array(&name, MAX_PATH),
            wide_array(&found.label, MAX_PATH),
            dwords(&[serial.unwrap_or(0), FILE_NAME_BYTES_MAX, FILE_SYSTEM_FLAGS]),
            wide_array(&found.kind, FILE_SYSTEM_UNITS),
        ]
        .concat()
    }

    fn partition_info_ex(&self, volume: &Volume) -> Vec<u8> {
        let sizes = [volume.size_bytes, volume.free_bytes].map(u64::to_le_bytes).concat();
        let numbers = dwords(&[self.number, volume.file_system.partition]);
        [self.partition_info(volume), sizes, numbers, guid(&volume.file_system.uuid)].concat()
    }
}

/// Encodes a GUID, which is zero if the text is none.
fn guid(text: &str) -> Vec<u8> {
    text.parse::<Uuid>().unwrap_or_default().to_bytes_le().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::property_list::raw_values;

    fn disk(id: &str, table_id: &str) -> DiskInfo {
        let layout = Layout { table_id: table_id.into(), volumes: vec![Volume::default()], ..Layout::default() };
        DiskInfo {
            number: 3,
            disk: Disk { id: id.into(), ..Disk::default() },
            layout,
            resource: None,
            is_available: true,
        }
    }

    #[test]
    fn every_disk_has_a_signature_or_a_guid() {
        assert_eq!(disk("naa.1", "0a0b0c0d").encode_id(), dwords(&[1, 0x0a0b_0c0d, 0, 0, 0]));
        let gpt = disk("naa.1", "01020304-0506-0708-090a-0b0c0d0e0f10");
        assert_eq!(gpt.encode_id(), dwords(&[2, 0x0102_0304, 0x0708_0506, 0x0c0b_0a09, 0x100f_0e0d]));
        let blank = disk("naa.1", "").encode_id();
        assert!(disk("naa.1", "").has_id(&blank) && !disk("naa.2", "").has_id(&blank) && !gpt.has_id(&[]));
    }

    #[test]
    fn partitions_have_the_sizes_of_the_sdk() {
        let sizes = |detail| {
            let list = disk("naa.1", "1").value_list(detail);
            Vec::from_iter(raw_values(&list).unwrap().0.iter().skip(4).map(|value| value.data.len()))
        };
        assert_eq!([Detail::Basic, Detail::Ex, Detail::Ex2].map(sizes), [vec![1120], vec![1160], vec![1160, 540]]);
    }
}
