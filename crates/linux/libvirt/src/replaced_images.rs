//! Marks an image that a domain has stopped writing to, with a link to its successor. The mark is on the same storage,
//! so it outlasts what the cluster forgets in a rebuild or a forced quorum. It ends when the successor is deleted.

use crate::{Error, Programs};
use model::shell_word;
use std::time::Duration;

/// A block device has no place for a mark.
pub fn can_be_marked(image: &str) -> bool {
    image.starts_with('/') && !image.starts_with("/dev/")
}

fn link_of(image: &str) -> Option<String> {
    can_be_marked(image).then(|| format!("{image}.replaced-by"))
}

pub async fn mark(programs: &impl Programs, old: &str, new: &str, timeout: Duration) -> Result<(), Error> {
    if let Some(link) = link_of(new) {
        programs.run("rm", &["-f", &link], timeout).await?;
    }
    if let Some(link) = link_of(old) {
        programs.run("ln", &["-sfT", "--", new, &link], timeout).await?;
    }
    Ok(())
}

/// Refuses an image that has a successor.
pub async fn check(programs: &impl Programs, image: &str, timeout: Duration) -> Result<(), Error> {
    let Some(link) = link_of(image) else { return Ok(()) };
    // The two paths may be names of one file. A device that this node lacks has not been deleted.
    let script = r#"[ -L "$1" ] && ! [ "$0" -ef "$1" ] || exit 0
        new=$(readlink "$1") || exit
        if [ -e "$1" ] || [ "${new#/dev/}" != "$new" ]; then printf %s "$new"; fi"#;
    match programs.run("sh", &["-c", script, image, &link], timeout).await?.trim() {
        "" => Ok(()),
        new => Err(Error::Unusable(format!(
            "its image {image} has been replaced by {new}; name that one with `quorate domain set`, or go back to the \
             old data with `rm {}`",
            shell_word(&link)
        ))),
    }
}
