//! Parses the mount table of a process (proc_pid_mountinfo(5)).

use std::path::{Path, PathBuf};

#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Mount {
    /// The kernel's id of the mount, which is unique across namespaces.
    pub id: u32,
    /// Major and minor device number, such as `8:17`.
    pub major_minor: String,
    /// The source as passed to `mount`: `/dev/sdb1`, `proc`.
    pub source: String,
    pub point: PathBuf,
    pub is_read_only: bool,
}

impl Mount {
    /// Returns the device name if the source is in `/dev`.
    pub fn device(&self) -> Option<&str> {
        self.source.strip_prefix("/dev/")
    }
}

/// Parses `mountinfo`. Mounts are returned in the order in which they were mounted.
pub(crate) fn parse(text: &str) -> Vec<Mount> {
    text.lines().filter_map(line).collect()
}

/// Returns the mounts stacked at `point`. The last one is the visible one.
pub(crate) fn at<'a>(mounts: &'a [Mount], point: &Path) -> Vec<&'a Mount> {
    mounts.iter().filter(|mount| mount.point == point).collect()
}

fn line(line: &str) -> Option<Mount> {
    let (mount_fields, fs_fields) = line.split_once(" - ")?;
    let mut mount_fields = mount_fields.split(' ');
    let (id, _parent) = (mount_fields.next()?.parse().ok()?, mount_fields.next()?);
    let (major_minor, _, point, options) =
        (mount_fields.next()?, mount_fields.next()?, mount_fields.next()?, mount_fields.next()?);
    let mut fs_fields = fs_fields.split(' ').skip(1);
    let (source, super_options) = (fs_fields.next()?, fs_fields.next().unwrap_or_default());
    let is_read_only = [options, super_options].iter().any(|options| options.split(',').any(|option| option == "ro"));
    Some(Mount {
        id,
        major_minor: major_minor.into(),
        source: unescape(source),
        point: unescape(point).into(),
        is_read_only,
    })
}

/// Decodes the octal escapes for whitespace and similar characters, such as `\040`.
fn unescape(field: &str) -> String {
    let mut parts = field.split('\\');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.get(..3).and_then(|digits| u8::from_str_radix(digits, 8).ok()) {
            Some(character) if character.is_ascii() => {
                text.push(character.into());
                text.push_str(&part[3..]);
            }
            _ => {
                text.push('\\');
                text.push_str(part);
            }
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_mountinfo() {
        let text = "36 25 8:17 / /srv/a\\040b rw,noatime shared:1 - xfs /dev/sdb1 rw,attr2\n\
                    37 25 8:18 / /srv/c rw - ext4 /dev/sdb2 ro,errors=remount-ro\n\
                    38 25 0:5 / /proc rw master:2 shared:3 - proc proc rw\nnonsense\n";
        let mounts = parse(text);
        let seen: Vec<_> =
            mounts.iter().map(|mount| (mount.device(), mount.point.to_str().unwrap(), mount.is_read_only)).collect();
        let expected = [(Some("sdb1"), "/srv/a b", false), (Some("sdb2"), "/srv/c", true), (None, "/proc", false)];
        assert_eq!(seen, expected);
        assert_eq!(at(&mounts, Path::new("/srv/c")), [&mounts[1]]);
    }
}
