//! Reads the mount table of a process (`proc_pid_mountinfo(5)`).

use std::ffi::OsString;
use std::io;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Mount {
    /// The kernel's id of the mount, which is unique across namespaces.
    pub id: u32,
    /// Major and minor device number, such as `8:17`.
    pub major_minor: String,
    /// The type of the file system: `xfs`, `cgroup2`.
    pub file_system: String,
    /// The source as passed to `mount`: `/dev/sdb1`, `proc`. Invalid UTF-8 is replaced.
    pub source: String,
    /// The directory of the file system that appears at the mount point.
    pub root: PathBuf,
    pub point: PathBuf,
    pub is_read_only: bool,
}

impl Mount {
    /// Returns the device name if the source is in `/dev`.
    pub fn device(&self) -> Option<&str> {
        self.source.strip_prefix("/dev/")
    }
}

/// Returns the mounts of this process, in the order in which they were mounted. Accesses none of them.
pub fn read() -> io::Result<Vec<Mount>> {
    read_from(Path::new("/proc/self/mountinfo"))
}

pub fn read_from(mountinfo: &Path) -> io::Result<Vec<Mount>> {
    let mounts = std::fs::read(mountinfo).and_then(|table| parse(&table));
    mounts.map_err(|error| io::Error::new(error.kind(), format!("{} cannot be read: {error}", mountinfo.display())))
}

/// Fails on a malformed line, because it may be the very mount that the caller is looking for.
pub fn parse(table: &[u8]) -> io::Result<Vec<Mount>> {
    let malformed = |line: &[u8]| {
        io::Error::new(io::ErrorKind::InvalidData, format!("`{}` does not describe a mount", line.escape_ascii()))
    };
    let lines = table.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
    lines.map(|line| parse_line(line).ok_or_else(|| malformed(line))).collect()
}

/// Returns the mounts stacked at `point`. The last one is the visible one.
pub fn at<'a>(mounts: &'a [Mount], point: &Path) -> Vec<&'a Mount> {
    mounts.iter().filter(|mount| mount.point == point).collect()
}

/// Returns the closest mount at or above `path`. Of several at one point, that is the last, which hides the others.
pub fn containing<'a>(mounts: &'a [Mount], path: &Path) -> Option<&'a Mount> {
    mounts.iter().filter(|mount| path.starts_with(&mount.point)).max_by_key(|mount| mount.point.components().count())
}

/// Returns the mount points in the text of `/etc/fstab`.
pub fn fstab_points(table: &[u8]) -> Vec<PathBuf> {
    let point = |line: &[u8]| {
        let mut fields = line.split(u8::is_ascii_whitespace).filter(|field| !field.is_empty());
        fields.next().filter(|device| !device.starts_with(b"#"))?;
        Some(unescape(fields.next()?).into())
    };
    table.split(|byte| *byte == b'\n').filter_map(point).collect()
}

fn parse_line(line: &[u8]) -> Option<Mount> {
    let fields: Vec<&[u8]> = line.split(|byte| *byte == b' ').collect();
    let [id, _parent, major_minor, root, point, options, rest @ ..] = &fields[..] else { return None };
    let separator = rest.iter().position(|field| *field == b"-")?;
    let [file_system, source, super_options @ ..] = &rest[separator + 1..] else { return None };
    let is_read_only = |options: &&[u8]| options.split(|byte| *byte == b',').any(|option| option == b"ro");
    let text = |field| unescape(field).to_string_lossy().into_owned();
    Some(Mount {
        id: str::from_utf8(id).ok()?.parse().ok()?,
        major_minor: text(major_minor),
        file_system: text(file_system),
        source: text(source),
        root: unescape(root).into(),
        point: unescape(point).into(),
        is_read_only: is_read_only(options) || super_options.first().is_some_and(is_read_only),
    })
}

/// Decodes the octal escapes for whitespace and backslashes, such as `\040`.
fn unescape(mut field: &[u8]) -> OsString {
    let mut bytes = Vec::with_capacity(field.len());
    loop {
        field = match field {
            [b'\\', high @ b'0'..=b'3', middle @ b'0'..=b'7', low @ b'0'..=b'7', rest @ ..] => {
                bytes.push((high - b'0') * 64 + (middle - b'0') * 8 + (low - b'0'));
                rest
            }
            [byte, rest @ ..] => {
                bytes.push(*byte);
                rest
            }
            [] => return OsString::from_vec(bytes),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::ffi::OsStrExt;

    #[test]
    fn mount_points_keep_their_bytes() {
        let table = b"36 25 8:17 /sub /srv/a\\040b\\134040 rw,noatime shared:1 - xfs /dev/sdb1 rw,attr2\n\
                      37 25 8:18 / /srv/B\xfcro rw - ext4 /dev/sdb2 ro,errors=remount-ro\n\
                      38 25 0:5 / /srv rw master:2 shared:3 - tmpfs  rw\n";
        let mounts = parse(table).unwrap();
        let seen: Vec<_> =
            mounts.iter().map(|it| (it.device(), it.point.as_os_str().as_bytes(), it.is_read_only)).collect();
        let expected: [(_, &[u8], _); 3] =
            [(Some("sdb1"), b"/srv/a b\\040", false), (Some("sdb2"), b"/srv/B\xfcro", true), (None, b"/srv", false)];
        assert_eq!(seen, expected);
        assert_eq!((mounts[0].root.as_path(), mounts[0].file_system.as_str()), (Path::new("/sub"), "xfs"));
        assert_eq!(at(&mounts, Path::new("/srv")), [&mounts[2]]);
        assert_eq!(containing(&mounts, &mounts[1].point.join("file")), Some(&mounts[1]));
    }

    #[test]
    fn unreadable_table_is_not_empty() {
        assert_eq!(containing(&read().unwrap(), Path::new("/proc/self")).unwrap().file_system, "proc");
        parse(b"38 25 0:5 / /proc rw - proc proc rw\nnonsense\n").unwrap_err();
        read_from(Path::new("/proc/self/missing")).unwrap_err();
    }
}
