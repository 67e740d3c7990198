//! A file that names its own inode, and so shows whether it is a copy, such as a restore from a backup makes. A copy of
//! the whole disk looks like the original.

use crate::file::{self, Durability};
use crate::identity;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Stamp {
    pub is_copy: bool,
    /// What the writer has added.
    pub note: String,
}

impl Stamp {
    pub fn write(path: &Path, note: &str) -> io::Result<()> {
        file::replace_shared(path, b"", 0o644, Durability::Durable, |mut new| {
            let numbers = Vec::from_iter(identity::numbers(new)?.iter().map(u128::to_string));
            write!(new, "{}\n{note}", numbers.join(" "))
        })
    }

    pub fn read(path: &Path) -> io::Result<Option<Stamp>> {
        let opened = match File::open(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            opened => opened?,
        };
        let text = io::read_to_string(&opened)?;
        let (recorded, note) = text.split_once('\n').unwrap_or((&text, ""));
        let is_copy =
            recorded.split_whitespace().zip(identity::numbers(&opened)?).any(|(then, now)| then.parse() != Ok(now));
        Ok(Some(Stamp { is_copy, note: note.to_owned() }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_is_noticed_and_a_renamed_file_is_none() {
        let directory = tempfile::tempdir().unwrap();
        let [first, renamed, copy] = ["first", "renamed", "copy"].map(|name| directory.path().join(name));
        Stamp::write(&first, "note").unwrap();
        std::fs::rename(&first, &renamed).unwrap();
        std::fs::copy(&renamed, &copy).unwrap();
        let stamp = |is_copy| Some(Stamp { is_copy, note: "note".into() });
        assert_eq!([first, renamed, copy].map(|path| Stamp::read(&path).unwrap()), [None, stamp(false), stamp(true)]);
    }
}
