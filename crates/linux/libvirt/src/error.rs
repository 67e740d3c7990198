//! Errors of this crate.

use std::io;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the XML is not well-formed: {0}")]
    Xml(#[from] roxmltree::Error),
    /// The cluster cannot run the domain as it is. Holds the reason, and what to do.
    #[error("{0}")]
    Unusable(String),
    #[error("this machine has no {0}")]
    NotInstalled(String),
    #[error("{program} has not answered within {seconds} s")]
    TimedOut { program: String, seconds: u64 },
    /// Holds what the program has printed about its failure.
    #[error("{0}")]
    Failed(String),
    #[error("cannot read the output of qemu-img: {0}")]
    ImageInfo(#[from] serde_json::Error),
    #[error("{}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
}

impl Error {
    /// Creates the error for a program that has failed, from its standard error.
    pub fn from_stderr(program: &str, stderr: &str) -> Error {
        let own_name = format!("{program}: ");
        let lines = stderr.lines().map(|line| line.trim().trim_start_matches("error: ").trim_start_matches(&own_name));
        let lines: Vec<&str> = lines.filter(|line| !line.is_empty()).collect();
        Error::Failed(if lines.is_empty() { format!("{program} has failed") } else { lines.join(": ") })
    }

    pub(crate) fn unusable(why: impl Into<String>) -> Error {
        Error::Unusable(why.into())
    }

    pub(crate) fn file(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Error {
        |source| Error::File { path: path.into(), source }
    }
}
