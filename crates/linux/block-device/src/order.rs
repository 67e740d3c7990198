//! What `quorate resource-disk` can be asked, as the words of its command line, and how it ends.

use crate::Key;
use crate::reservation::Taker;
use model::BootTime;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Order {
    /// Prints what this machine sees: a line of JSON, an array of [`crate::Seen`].
    List,
    /// Has the disk for this machine alone. Without a taker it is only made sure that nothing here uses it.
    Take { disk: String, taker: Option<Taker>, until: BootTime },
    /// Mounts a disk or partition, by `mount` of util-linux. The folder is made if there is none.
    Mount { device: String, folder: String, options: String },
    /// Whether the disk is still that of the key, and what is mounted there can be read.
    Check { disk: String, key: Option<Key>, folders: Vec<String> },
    /// Unmounts what of the disk is mounted at these folders, the last one first, and gives it up.
    LetGo { paths: Vec<String>, reserved: Reserved, folders: Vec<String> },
    /// Has an empty disk belong to this owner's witness, or makes sure that it does.
    Claim { disk: String, owner: String },
    /// Prints a block of the disk with this id ([`crate::Blocks`]).
    ReadBlock { id: String, block: u64 },
    /// Replaces a block, unless it has changed.
    ReplaceBlock { id: String, block: u64, before: String, after: String },
}

/// What becomes of the reservation of a disk that its owner gives up.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reserved {
    /// There is none, so nothing here may use the disk any more.
    Never,
    /// It ends, and everyone may write.
    Until(Key),
    /// It stays until the next owner takes it: an earlier one may still write.
    Still,
}

/// The exit statuses. What went wrong stands on standard error.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Ended {
    Done,
    Failed,
    NoLease,
    OfOthers,
    Unsupported,
    InUse,
    Changed,
}

/// Beyond those of `mount`.
const STATUSES: [(Ended, u8); 7] = [
    (Ended::Done, 0),
    (Ended::Failed, 1),
    (Ended::NoLease, 70),
    (Ended::OfOthers, 71),
    (Ended::Unsupported, 72),
    (Ended::InUse, 73),
    (Ended::Changed, 74),
];

const NONE: &str = "-";
const STILL: &str = "still";

impl Ended {
    pub fn status(self) -> u8 {
        STATUSES.iter().find(|(known, _)| *known == self).map_or(1, |(_, status)| *status)
    }

    pub fn of_status(status: i32) -> Ended {
        let known = STATUSES.iter().find(|(_, known)| i32::from(*known) == status);
        known.map_or(Ended::Failed, |(ended, _)| *ended)
    }
}

impl Order {
    pub fn to_words(&self) -> Vec<String> {
        let key_word = |key: &Option<Key>| key.map_or(NONE.to_owned(), |key| key.to_string());
        let words = |words: &[&str], more: &[String]| {
            words.iter().map(|word| (*word).to_owned()).chain(more.iter().cloned()).collect()
        };
        match self {
            Order::List => words(&["list"], &[]),
            Order::Take { disk, taker, until } => {
                let key = key_word(&taker.map(|taker| taker.key));
                let from_others = taker.is_some_and(|taker| taker.from_others).to_string();
                words(&["take", disk, &key, &from_others, &until.0.to_string()], &[])
            }
            Order::Mount { device, folder, options } => words(&["mount", device, folder, options], &[]),
            Order::Check { disk, key, folders } => words(&["check", disk, &key_word(key)], folders),
            Order::LetGo { paths, reserved, folders } => {
                let reserved = match reserved {
                    Reserved::Never => NONE.to_owned(),
                    Reserved::Until(key) => key.to_string(),
                    Reserved::Still => STILL.to_owned(),
                };
                words(&["let-go", &paths.join(","), &reserved], folders)
            }
            Order::Claim { disk, owner } => words(&["claim", disk, owner], &[]),
            Order::ReadBlock { id, block } => words(&["read-block", id, &block.to_string()], &[]),
            Order::ReplaceBlock { id, block, before, after } => {
                words(&["replace-block", id, &block.to_string(), before, after], &[])
            }
        }
    }

    pub(crate) fn of_words(words: &[String]) -> Option<Order> {
        let read_key = |word: &str| match word {
            NONE => Some(None),
            word => word.parse().ok().map(Some),
        };
        let (verb, rest) = words.split_first()?;
        match (verb.as_str(), rest) {
            ("list", []) => Some(Order::List),
            ("take", [disk, key, from_others, until]) => {
                let from_others = from_others.parse().ok()?;
                let taker = read_key(key)?.map(|key| Taker { key, from_others });
                Some(Order::Take { disk: disk.clone(), taker, until: BootTime(until.parse().ok()?) })
            }
            ("mount", [device, folder, options]) => {
                Some(Order::Mount { device: device.clone(), folder: folder.clone(), options: options.clone() })
            }
            ("check", [disk, key, folders @ ..]) => {
                Some(Order::Check { disk: disk.clone(), key: read_key(key)?, folders: folders.to_vec() })
            }
            ("let-go", [paths, reserved, folders @ ..]) => {
                let paths = paths.split(',').filter(|path| !path.is_empty()).map(str::to_owned).collect();
                let reserved = match reserved.as_str() {
                    STILL => Reserved::Still,
                    word => read_key(word)?.map_or(Reserved::Never, Reserved::Until),
                };
                Some(Order::LetGo { paths, reserved, folders: folders.to_vec() })
            }
            ("claim", [disk, owner]) => Some(Order::Claim { disk: disk.clone(), owner: owner.clone() }),
            ("read-block", [id, block]) => Some(Order::ReadBlock { id: id.clone(), block: block.parse().ok()? }),
            ("replace-block", [id, block, before, after]) => {
                let (id, before, after) = (id.clone(), before.clone(), after.clone());
                Some(Order::ReplaceBlock { id, block: block.parse().ok()?, before, after })
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_are_read_as_written() {
        let (disk, folders) = ("sdb".to_owned(), vec!["/srv/a b".to_owned(), "/srv/c".to_owned()]);
        let taker = Some(Taker { key: Key(0x51), from_others: true });
        let orders = [
            Order::List,
            Order::Take { disk: disk.clone(), taker, until: BootTime(7) },
            Order::Take { disk: disk.clone(), taker: None, until: BootTime(u64::MAX) },
            Order::Mount { device: "sdb1".into(), folder: "/srv/a b".into(), options: String::new() },
            Order::Check { disk: disk.clone(), key: None, folders: folders.clone() },
            Order::LetGo {
                paths: vec![disk, "sdc".into()],
                reserved: Reserved::Until(Key(1)),
                folders: folders.clone(),
            },
            Order::LetGo { paths: Vec::new(), reserved: Reserved::Never, folders: folders.clone() },
            Order::LetGo { paths: Vec::new(), reserved: Reserved::Still, folders },
            Order::Claim { disk: "sdb".into(), owner: "me".into() },
            Order::ReadBlock { id: "naa.5".into(), block: 7 },
            Order::ReplaceBlock { id: "naa.5".into(), block: 7, before: String::new(), after: "a\nb".into() },
        ];
        for order in orders {
            assert_eq!(Order::of_words(&order.to_words()), Some(order));
        }
        assert_eq!(Order::of_words(&["take".into(), "sdb".into()]), None);
        assert_eq!(Order::of_words(&[]), None);
    }

    #[test]
    fn an_end_is_known_by_its_status_and_that_of_mount_is_a_failure() {
        for (ended, _) in STATUSES {
            assert_eq!(Ended::of_status(ended.status().into()), ended);
        }
        assert_eq!(Ended::of_status(32), Ended::Failed);
    }
}
