//! Files that move with a resource, in the words of a step: `/etc/web.conf=port 80` as it was saved, `/etc/web.conf it is no file` for one
//! that is not.

use cluster_state::command::{ReportStatus, Reports};
use model::checkpoint::{Checkpoint, FileImage, SavedFile};

/// The message of a report is its file.
pub(crate) fn with_files(mut reports: Reports) -> Reports {
    for report in reports.reports.iter_mut().filter(|report| report.status == ReportStatus::Saved) {
        report.file = Some(file(&std::mem::take(&mut report.message)).into());
    }
    reports
}

fn file(text: &str) -> SavedFile {
    if let Some((path, content)) = text.split_once('=') {
        let content = content.to_owned().into();
        let image = FileImage { content, mode: 0o640, owner: "root".into(), group: "web".into() };
        return SavedFile { path: path.into(), image: Ok(image) };
    }
    let (path, why) = text.split_once(' ').unwrap_or((text, "it is no file"));
    SavedFile { path: path.into(), image: Err(why.into()) }
}

/// As a resource host is told it.
pub(crate) fn in_words(file: &Checkpoint) -> String {
    let whose = if file.is_own { "of this node" } else { "of another node" };
    match &file.image {
        None => format!("file {}, never saved", file.path),
        Some(FileImage { content, mode, owner, group }) => {
            let text = String::from_utf8_lossy(content);
            format!("file {} {whose}, {mode:o} {owner}:{group}: {text}", file.path)
        }
    }
}
