//! The interface of `quorate resource-disk`: its operations, their encoding as command-line arguments, and its exit
//! statuses.

use crate::Key;
use crate::reservation::Claimant;
use model::BootTime;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DiskOperation {
    /// Prints this machine's disks as one line of JSON, an array of [`crate::ScannedDisk`].
    List,
    /// Reserves the disk for this machine. Without a claimant, only checks that nothing on this machine uses it.
    Acquire { disk: String, claimant: Option<Claimant>, until: BootTime },
    /// Mounts a disk or partition with `mount` from util-linux. Creates the directory if necessary.
    Mount { device: String, directory: String, options: String },
    /// Checks that the disk is still reserved with this key and that its mount points are readable.
    Check { disk: String, key: Option<Key>, directories: Vec<String> },
    /// Unmounts the disk from these directories in reverse order, then releases it.
    Release { paths: Vec<String>, reserved: ReleaseMode, directories: Vec<String> },
    /// Labels an empty disk as this owner's witness disk, or verifies that it already is.
    Claim { disk: String, owner: String },
    /// Prints a block of the disk with this id ([`crate::Blocks`]).
    ReadBlock { id: String, block: u64 },
    /// Replaces a block if it still contains `before`.
    ReplaceBlock { id: String, block: u64, before: String, after: String },
}

/// Selects what happens to the reservation when the owner releases a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReleaseMode {
    /// There is no reservation, so nothing on this machine may still use the disk.
    Unreserved,
    /// Clear the reservation of this key, after which any node may write.
    Clear(Key),
    /// Keep the reservation until the next owner preempts it, because a previous owner may still be writing.
    Keep,
}

/// Exit status of the subprocess. The error message is on stderr.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskExit {
    Done,
    Failed,
    NoLease,
    ReservedByOthers,
    Unsupported,
    InUse,
    Changed,
}

/// Exit codes. The specific ones lie above those of `mount`.
const EXIT_CODES: [(DiskExit, u8); 7] = [
    (DiskExit::Done, 0),
    (DiskExit::Failed, 1),
    (DiskExit::NoLease, 70),
    (DiskExit::ReservedByOthers, 71),
    (DiskExit::Unsupported, 72),
    (DiskExit::InUse, 73),
    (DiskExit::Changed, 74),
];

const NO_KEY_ARG: &str = "-";
const KEEP_ARG: &str = "still";

impl DiskExit {
    pub fn status(self) -> u8 {
        EXIT_CODES.iter().find(|(known, _)| *known == self).map_or(1, |(_, status)| *status)
    }

    pub fn from_status(status: i32) -> DiskExit {
        let known = EXIT_CODES.iter().find(|(_, known)| i32::from(*known) == status);
        known.map_or(DiskExit::Failed, |(exit, _)| *exit)
    }
}

impl DiskOperation {
    pub fn to_args(&self) -> Vec<String> {
        let key_arg = |key: &Option<Key>| key.map_or(NO_KEY_ARG.to_owned(), |key| key.to_string());
        let args = |args: &[&str], more: &[String]| {
            args.iter().map(|arg| (*arg).to_owned()).chain(more.iter().cloned()).collect()
        };
        match self {
            DiskOperation::List => args(&["list"], &[]),
            DiskOperation::Acquire { disk, claimant, until } => {
                let key = key_arg(&claimant.map(|claimant| claimant.key));
                let from_others = claimant.is_some_and(|claimant| claimant.from_others).to_string();
                args(&["take", disk, &key, &from_others, &until.0.to_string()], &[])
            }
            DiskOperation::Mount { device, directory, options } => args(&["mount", device, directory, options], &[]),
            DiskOperation::Check { disk, key, directories } => args(&["check", disk, &key_arg(key)], directories),
            DiskOperation::Release { paths, reserved, directories } => {
                let reserved = match reserved {
                    ReleaseMode::Unreserved => NO_KEY_ARG.to_owned(),
                    ReleaseMode::Clear(key) => key.to_string(),
                    ReleaseMode::Keep => KEEP_ARG.to_owned(),
                };
                args(&["let-go", &paths.join(","), &reserved], directories)
            }
            DiskOperation::Claim { disk, owner } => args(&["claim", disk, owner], &[]),
            DiskOperation::ReadBlock { id, block } => args(&["read-block", id, &block.to_string()], &[]),
            DiskOperation::ReplaceBlock { id, block, before, after } => {
                args(&["replace-block", id, &block.to_string(), before, after], &[])
            }
        }
    }

    pub(crate) fn from_args(args: &[String]) -> Option<DiskOperation> {
        let parse_key = |arg: &str| match arg {
            NO_KEY_ARG => Some(None),
            arg => arg.parse().ok().map(Some),
        };
        let (verb, rest) = args.split_first()?;
        match (verb.as_str(), rest) {
            ("list", []) => Some(DiskOperation::List),
            ("take", [disk, key, from_others, until]) => {
                let from_others = from_others.parse().ok()?;
                let claimant = parse_key(key)?.map(|key| Claimant { key, from_others });
                Some(DiskOperation::Acquire { disk: disk.clone(), claimant, until: BootTime(until.parse().ok()?) })
            }
            ("mount", [device, directory, options]) => Some(DiskOperation::Mount {
                device: device.clone(),
                directory: directory.clone(),
                options: options.clone(),
            }),
            ("check", [disk, key, directories @ ..]) => Some(DiskOperation::Check {
                disk: disk.clone(),
                key: parse_key(key)?,
                directories: directories.to_vec(),
            }),
            ("let-go", [paths, reserved, directories @ ..]) => {
                let paths = paths.split(',').filter(|path| !path.is_empty()).map(str::to_owned).collect();
                let reserved = match reserved.as_str() {
                    KEEP_ARG => ReleaseMode::Keep,
                    arg => parse_key(arg)?.map_or(ReleaseMode::Unreserved, ReleaseMode::Clear),
                };
                Some(DiskOperation::Release { paths, reserved, directories: directories.to_vec() })
            }
            ("claim", [disk, owner]) => Some(DiskOperation::Claim { disk: disk.clone(), owner: owner.clone() }),
            ("read-block", [id, block]) => {
                Some(DiskOperation::ReadBlock { id: id.clone(), block: block.parse().ok()? })
            }
            ("replace-block", [id, block, before, after]) => {
                let (id, before, after) = (id.clone(), before.clone(), after.clone());
                Some(DiskOperation::ReplaceBlock { id, block: block.parse().ok()?, before, after })
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operations_round_trip_through_args() {
        let (disk, directories) = ("sdb".to_owned(), vec!["/srv/a b".to_owned(), "/srv/c".to_owned()]);
        let claimant = Some(Claimant { key: Key(0x51), from_others: true });
        let operations = [
            DiskOperation::List,
            DiskOperation::Acquire { disk: disk.clone(), claimant, until: BootTime(7) },
            DiskOperation::Acquire { disk: disk.clone(), claimant: None, until: BootTime(u64::MAX) },
            DiskOperation::Mount { device: "sdb1".into(), directory: "/srv/a b".into(), options: String::new() },
            DiskOperation::Check { disk: disk.clone(), key: None, directories: directories.clone() },
            DiskOperation::Release {
                paths: vec![disk, "sdc".into()],
                reserved: ReleaseMode::Clear(Key(1)),
                directories: directories.clone(),
            },
            DiskOperation::Release {
                paths: Vec::new(),
                reserved: ReleaseMode::Unreserved,
                directories: directories.clone(),
            },
            DiskOperation::Release { paths: Vec::new(), reserved: ReleaseMode::Keep, directories },
            DiskOperation::Claim { disk: "sdb".into(), owner: "me".into() },
            DiskOperation::ReadBlock { id: "naa.5".into(), block: 7 },
            DiskOperation::ReplaceBlock { id: "naa.5".into(), block: 7, before: String::new(), after: "a\nb".into() },
        ];
        for operation in operations {
            assert_eq!(DiskOperation::from_args(&operation.to_args()), Some(operation));
        }
        assert_eq!(DiskOperation::from_args(&["take".into(), "sdb".into()]), None);
        assert_eq!(DiskOperation::from_args(&[]), None);
    }

    #[test]
    fn exit_codes_round_trip_and_unknown_ones_are_failures() {
        for (exit, _) in EXIT_CODES {
            assert_eq!(DiskExit::from_status(exit.status().into()), exit);
        }
        assert_eq!(DiskExit::from_status(32), DiskExit::Failed);
    }
}
