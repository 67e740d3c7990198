//! Follows a file that other processes append to, as `tail -f` does.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::PathBuf;

pub struct Tail {
    path: PathBuf,
    offset: u64,
}

impl Tail {
    /// Starts at the beginning of the file, which need not exist yet.
    pub fn new(path: PathBuf) -> Tail {
        Tail { path, offset: 0 }
    }

    /// Returns the lines that were completed since the last call.
    pub fn read(&mut self) -> io::Result<String> {
        let mut file = match File::open(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound && self.offset == 0 => return Ok(String::new()),
            opened => opened?,
        };
        file.seek(SeekFrom::Start(self.offset))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        let complete = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        self.offset += complete as u64;
        Ok(String::from_utf8_lossy(&bytes[..complete]).into_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn returns_each_line_once_when_it_is_complete() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("log");
        let mut tail = Tail::new(path.clone());
        assert_eq!(tail.read().unwrap(), "");
        std::fs::write(&path, "one\ntw").unwrap();
        assert_eq!(tail.read().unwrap(), "one\n");
        std::fs::write(&path, "one\ntwo\n").unwrap();
        assert_eq!(tail.read().unwrap(), "two\n");
        std::fs::remove_file(&path).unwrap();
        assert!(tail.read().is_err());
    }
}
