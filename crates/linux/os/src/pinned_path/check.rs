//! Checks a path that another program of root is going to open by its name.

use super::PinnedPath;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PathCheck {
    /// The path leads through no link that other users can have made.
    Links,
    /// The path is a directory whose entries only root can change. It is created with this mode if it is missing.
    OwnDirectory(u32),
    /// Only root can put something else at the path.
    Parents,
    /// Only root can change the file, or put another one in its place.
    File,
}

impl PathCheck {
    pub fn run(self, path: &Path) -> io::Result<()> {
        match self {
            PathCheck::Links => PinnedPath::resolve(path).map(drop),
            PathCheck::OwnDirectory(mode) => {
                let pinned = PinnedPath::create_parents(path)?;
                pinned.require_trusted()?;
                pinned.create_directory(mode)?;
                PathCheck::Parents.run(&path.join("entry"))
            }
            PathCheck::Parents => PinnedPath::resolve(path)?.require_trusted(),
            PathCheck::File => PinnedPath::resolve(path)?.require_trusted_file(),
        }
    }
}
