//! Keeps udev from activating LVM volumes and RAID arrays on the cluster's disks, also at boot.
//!
//! The cluster marks its own volume groups on the disk. It must not do that to one that belongs to a virtual machine,
//! which would no longer boot.

use std::collections::BTreeSet;
use std::fmt::Write;

/// Sorts after the rules that probe a device (13, 60), and before those of mdadm (64) and LVM (69).
pub const PATH: &str = "/etc/udev/rules.d/63-quorate-disks.rules";

/// Returns the content of the file for the disks with these ids; empty if there is nothing to say.
pub fn render(ids: &BTreeSet<String>) -> String {
    let mut rules = String::new();
    for id in ids {
        // The kernel pads vendor strings with spaces, which an id has as `_`. Other characters could end the string.
        let pattern = |text: &str| text.replace(|c: char| !c.is_ascii_alphanumeric() && !".-:".contains(c), "*");
        let number = id.split_once('.').map_or(id.as_str(), |(_, number)| number);
        let by_id = format!(r#"ATTRS{{wwid}}=="{}""#, pattern(id));
        let by_map = format!(r#"ENV{{DM_UUID}}=="mpath-*{0}|part*-mpath-*{0}""#, pattern(number));
        for device in [by_id, by_map] {
            let members = r#"ENV{ID_FS_TYPE}=="LVM2_member|linux_raid_member""#;
            let _ = writeln!(rules, r#"SUBSYSTEM=="block", {members}, {device}, ENV{{ID_FS_TYPE}}="quorate_member""#);
        }
    }
    match rules.is_empty() {
        true => rules,
        false => format!("# Written by quorate: only the cluster activates volumes on these disks.\n{rules}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_cannot_add_to_a_rule() {
        assert_eq!(render(&BTreeSet::new()), "");
        let rules = render(&["t10.A_\"\nRUN+=\"x".to_owned()].into());
        assert_eq!(rules.lines().count(), 3);
        assert!(rules.contains(r#"ATTRS{wwid}=="t10.A***RUN***x","#), "{rules}");
    }
}
