//! Wire conversions of file checkpoints, used in resource reports and by resource hosts.

use crate::error::{DecodeError, required};
use crate::log as wire;
use model::checkpoint::{FileImage, SavedFile};

pub fn image_to_wire(image: &FileImage) -> wire::FileImage {
    let FileImage { content, mode, owner, group } = image.clone();
    wire::FileImage { content, mode, owner, group }
}

pub fn image_from_wire(image: wire::FileImage) -> FileImage {
    let wire::FileImage { content, mode, owner, group } = image;
    FileImage { content, mode, owner, group }
}

pub fn saved_to_wire(file: &SavedFile) -> wire::SavedFile {
    let (image, problem) = match &file.image {
        Ok(image) => (Some(image_to_wire(image)), String::new()),
        Err(why) => (None, why.clone()),
    };
    wire::SavedFile { path: file.path.clone(), image, problem }
}

pub fn saved_from_wire(file: wire::SavedFile) -> Result<SavedFile, DecodeError> {
    let wire::SavedFile { path, image, problem } = file;
    let image = match problem.is_empty() {
        true => Ok(image_from_wire(required(image, "saved.image")?)),
        false => Err(problem),
    };
    Ok(SavedFile { path, image })
}
