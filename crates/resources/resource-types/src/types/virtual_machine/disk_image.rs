//! Detects the format of a virtual machine's disk image.
//!
//! QEMU must not guess the format. It would boot a qcow2 image that has lost its header as a raw disk. A guest could
//! also write a qcow2 header to its raw disk that names a file on the node, and then read that file.

use crate::config_error::ConfigError;
use crate::context::Context;
use crate::exec::user_path::{PathError, UserPath};
use os::PathCheck;
use std::path::Path;

/// The number of qcow2 header bytes that are read, followed by the magic and the field offsets (QEMU's
/// `docs/interop/qcow2`).
const HEADER_BYTES: usize = 80;
const MAGIC: &[u8] = b"QFI\xFB";
const VERSION: usize = 7;
const BACKING_FILE: usize = 8;
const BACKING_FILE_SIZE: usize = 16;
const L1_TABLE: usize = 40;
const REFCOUNT_TABLE: usize = 48;
/// Present since version 3.
const INCOMPATIBLE_FEATURES: usize = 72;
const EXTERNAL_DATA_FILE: u64 = 1 << 2;
/// The format's limit for the name of a backing file.
const NAME_BYTES_MAX: usize = 1023;
/// Ends a chain of backing files that refers to itself.
const CHAIN_MAX: usize = 256;

/// The format of a disk image.
#[derive(PartialEq, Eq, Debug)]
pub enum ImageFormat {
    Raw,
    /// Holds the offset of the last table that the header refers to.
    Qcow2(u64),
}

/// Returns QEMU's name for the image's format, or the reason why the image is unusable.
pub(crate) async fn read_format(context: &Context, image: &str) -> Result<&'static str, ConfigError> {
    let file = UserPath::new(context, image, context.start.call_timeout());
    let header = file.read_bytes(0, HEADER_BYTES).await.map_err(ConfigError::UnreadableImage)?;
    let unusable = |why| ConfigError::invalid(format!("Image {image} {why}"));
    let ImageFormat::Qcow2(table) = detect_format(image, &header).map_err(unusable)? else {
        return Ok("raw");
    };
    // QEMU reads zeros past the end of the file, and would treat a truncated image as an empty disk.
    match file.read_bytes(table, 1).await {
        Ok(bytes) if !bytes.is_empty() => Ok("qcow2"),
        Err(error @ PathError::TimedOut { .. }) => Err(ConfigError::UnreadableImage(error)),
        _ => Err(ConfigError::invalid(format!("Image {image} is damaged: it ends before its tables"))),
    }
}

/// QEMU opens the image as root, and every file that a qcow2 header names. So only root may be able to change a header.
pub(crate) async fn check_paths(context: &Context, image: &str, format: &str) -> Result<(), ConfigError> {
    let mut paths = vec![(image.to_owned(), PathCheck::Parents)];
    while let Some((file, check)) = paths.last_mut().filter(|_| format == "qcow2") {
        let image = UserPath::new(context, &file, context.start.call_timeout());
        let header = image.read_bytes(0, HEADER_BYTES).await.map_err(ConfigError::UnreadableImage)?;
        // QEMU probes the format of a backing file, unless the header names it.
        *check = if file.starts_with("/dev/") { PathCheck::Parents } else { PathCheck::File };
        let Some((offset, size)) = backing_name(&header) else { break };
        let name = image.read_bytes(offset, size).await.map_err(ConfigError::UnreadableImage)?;
        let name = String::from_utf8_lossy(&name);
        // With a protocol, as in nbd:, it is not a file.
        if name.split('/').next().is_some_and(|first| first.contains(':')) {
            break;
        }
        let next = Path::new(file).with_file_name(&*name).display().to_string();
        paths.push((next, PathCheck::Parents));
        if paths.len() > CHAIN_MAX {
            return Err(ConfigError::invalid(format!("Image {} has too many backing files", paths[0].0)));
        }
    }
    context.disks().check_paths(context, paths).await.map_err(|failure| ConfigError::invalid(failure.message))
}

/// Returns where the name of the backing file is, and its length.
fn backing_name(header: &[u8]) -> Option<(u64, usize)> {
    let offset = u64::from_be_bytes(*header.get(BACKING_FILE..)?.first_chunk()?);
    let size = u32::from_be_bytes(*header.get(BACKING_FILE_SIZE..)?.first_chunk()?) as usize;
    (header.starts_with(MAGIC) && offset != 0 && size != 0).then_some((offset, size.min(NAME_BYTES_MAX)))
}

/// Determines the format from an image's name and first bytes, or returns the reason why it is unusable.
pub fn detect_format(image: &str, header: &[u8]) -> Result<ImageFormat, &'static str> {
    let has_extension = |format| Path::new(image).extension().is_some_and(|end| end.eq_ignore_ascii_case(format));
    if header.len() < HEADER_BYTES {
        return Err("is empty or truncated");
    }
    if has_extension("raw") || !header.starts_with(MAGIC) {
        return if has_extension("qcow2") { Err("is damaged: it has no qcow2 header") } else { Ok(ImageFormat::Raw) };
    }
    let field = |at: usize| header[at..].first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes));
    let has_data_file = header[VERSION] >= 3 && field(INCOMPATIBLE_FEATURES) & EXTERNAL_DATA_FILE != 0;
    if (field(BACKING_FILE) != 0 || has_data_file) && !has_extension("qcow2") {
        return Err("refers to another file of the node, which only an image whose name ends in .qcow2 may do");
    }
    Ok(ImageFormat::Qcow2(field(L1_TABLE).max(field(REFCOUNT_TABLE))))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn qcow2(fields: &[(usize, u64)]) -> Vec<u8> {
        let mut header = b"QFI\xFB\0\0\0\x03".to_vec();
        header.resize(HEADER_BYTES, 0);
        for (at, value) in fields {
            header[*at..at + 8].copy_from_slice(&value.to_be_bytes());
        }
        header
    }

    #[test]
    fn header_decides_format_unless_extension_does() {
        let header = qcow2(&[(L1_TABLE, 0x3_0000), (REFCOUNT_TABLE, 0x1_0000)]);
        assert_eq!(detect_format("/srv/a.img", &header), Ok(ImageFormat::Qcow2(0x3_0000)));
        assert_eq!(detect_format("/srv/a.raw", &header), Ok(ImageFormat::Raw));
        assert_eq!(detect_format("/dev/sdb", &[0; HEADER_BYTES]), Ok(ImageFormat::Raw));
        assert!(detect_format("/srv/a.QCOW2", &[0; HEADER_BYTES]).is_err());
        assert!((0..HEADER_BYTES).all(|length| detect_format("/srv/a.qcow2", &header[..length]).is_err()));
    }

    #[test]
    fn guest_cannot_point_its_disk_at_a_node_file() {
        for field in [(BACKING_FILE, 0x200), (INCOMPATIBLE_FEATURES, EXTERNAL_DATA_FILE)] {
            assert!(detect_format("/srv/a.img", &qcow2(&[field])).is_err());
            assert!(detect_format("/srv/a.qcow2", &qcow2(&[field])).is_ok());
        }
    }
}
