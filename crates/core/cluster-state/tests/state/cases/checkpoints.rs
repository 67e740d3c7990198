//! Case syntax for checkpoint files, which move with a resource: `/etc/web.conf=port 80` for a saved file, and
//! `/etc/web.conf it is no file` for one that could not be saved.

use cluster_state::command::{ReportStatus, Reports};
use model::checkpoint::{Checkpoint, FileImage, SavedFile};

/// Parses the message of each Saved report as its file.
pub(crate) fn with_files(mut reports: Reports) -> Reports {
    for report in reports.reports.iter_mut().filter(|report| report.status == ReportStatus::Saved) {
        report.file = Some(parse_file(&std::mem::take(&mut report.message)).into());
    }
    reports
}

fn parse_file(text: &str) -> SavedFile {
    if let Some((path, content)) = text.split_once('=') {
        let content = content.to_owned().into();
        let image = FileImage { content, mode: 0o640, owner: "root".into(), group: "web".into() };
        return SavedFile { path: path.into(), image: Ok(image) };
    }
    let (path, why) = text.split_once(' ').unwrap_or((text, "it is no file"));
    SavedFile { path: path.into(), image: Err(why.into()) }
}

/// Formats a checkpoint as the resource host receives it.
pub(crate) fn describe(checkpoint: &Checkpoint) -> String {
    let origin = if checkpoint.is_own { "of this node" } else { "of another node" };
    match &checkpoint.image {
        None => format!("file {}, never saved", checkpoint.path),
        Some(FileImage { content, mode, owner, group }) => {
            let text = String::from_utf8_lossy(content);
            format!("file {} {origin}, {mode:o} {owner}:{group}: {text}", checkpoint.path)
        }
    }
}
