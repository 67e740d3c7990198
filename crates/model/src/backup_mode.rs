//! Backup mode, which freezes writes to a shared volume during a backup.

/// CLUSCTL_RESOURCE_SET_SHARED_VOLUME_BACKUP_MODE, with a [`BackupMode`].
pub const SET_BACKUP_MODE: u32 = 0x0140_029A;

/// Size of a name field in WSFC structures: 260 UTF-16 characters.
const NAME_BYTES: usize = 520;

/// CLUS_SHARED_VOLUME_BACKUP_MODE: suspends or resumes writes to a shared volume, so that a snapshot of its disk is
/// consistent.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BackupMode {
    pub on: bool,
    /// Time after which backup mode ends automatically; 0 for the volume's default.
    pub seconds: u32,
    /// The name of the volume.
    pub volume: String,
}

impl BackupMode {
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = [u32::from(self.on).to_le_bytes(), self.seconds.to_le_bytes()].concat();
        bytes.extend(self.volume.encode_utf16().flat_map(u16::to_le_bytes).take(NAME_BYTES - 2));
        bytes.resize(8 + NAME_BYTES, 0);
        bytes
    }

    pub fn read(bytes: &[u8]) -> Option<BackupMode> {
        let (on, rest) = bytes.split_first_chunk()?;
        let (seconds, name) = rest.split_first_chunk()?;
        let on = u32::from_le_bytes(*on);
        let units = name.as_chunks::<2>().0.iter().map(|unit| u16::from_le_bytes(*unit)).take_while(|unit| *unit != 0);
        let volume: Vec<u16> = units.collect();
        let is_terminated = 2 * volume.len() < NAME_BYTES;
        let volume = String::from_utf16(&volume).ok()?;
        (on <= 1 && name.len() == NAME_BYTES && is_terminated).then(|| BackupMode {
            on: on == 1,
            seconds: u32::from_le_bytes(*seconds),
            volume,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backup_mode_round_trips() {
        for (on, seconds, volume) in [(true, 60, "Volume1"), (false, 0, "")] {
            let mode = BackupMode { on, seconds, volume: volume.into() };
            let bytes = mode.to_bytes();
            assert_eq!((bytes.len(), BackupMode::read(&bytes)), (528, Some(mode)));
        }
        let mut bytes = BackupMode { on: true, seconds: 1, volume: "A".into() }.to_bytes();
        assert_eq!(BackupMode::read(&bytes[1..]), None);
        assert_eq!(BackupMode::read(&[&bytes[..8], &[b'A'; NAME_BYTES]].concat()), None, "a name without an end");
        bytes[0] = 2;
        assert_eq!(BackupMode::read(&bytes), None);
    }
}
