//! Detects from the firmware's DMI tables which cloud this machine runs in.

use proto::join::CloudType;
use std::path::Path;

/// Directory in which the kernel exposes the firmware's tables (sysfs-firmware-dmi).
const DMI: &str = "/sys/class/dmi/id";
/// Chassis asset tag of Azure machines; elsewhere the tag is empty or different.
const AZURE_CHASSIS: &str = "7783-7084-3265-9085-8269-3286-77";
const AZURE_VENDOR: &str = "Microsoft Corporation";

/// Returns the cloud type. Not cached, since it reads only two small files.
pub fn cloud_type() -> CloudType {
    from_dmi(Path::new(DMI))
}

/// Reads the cloud type from a DMI directory; it is unknown if the tables are missing.
fn from_dmi(dmi: &Path) -> CloudType {
    let read = |name: &str| std::fs::read_to_string(dmi.join(name)).ok().map(|text| text.trim().to_owned());
    match (read("sys_vendor"), read("chassis_asset_tag")) {
        (None, None) => CloudType::Unknown,
        (Some(vendor), Some(chassis)) if vendor == AZURE_VENDOR && chassis == AZURE_CHASSIS => CloudType::Azure,
        _ => CloudType::None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cloud_type_is_read_from_dmi() {
        let detect = |files: &[(&str, &str)]| {
            let directory = tempfile::tempdir().unwrap();
            for (name, text) in files {
                std::fs::write(directory.path().join(name), text).unwrap();
            }
            from_dmi(directory.path())
        };
        assert_eq!(detect(&[]), CloudType::Unknown);
        let vendor = ("sys_vendor", "Microsoft Corporation\n");
        let chassis = ("chassis_asset_tag", "7783-7084-3265-9085-8269-3286-77\n");
        assert_eq!(detect(&[vendor, chassis]), CloudType::Azure);
        // A Hyper-V guest outside Azure.
        assert_eq!(detect(&[vendor, ("chassis_asset_tag", "1234\n")]), CloudType::None);
        assert_eq!(detect(&[("sys_vendor", "QEMU\n"), chassis]), CloudType::None);
        assert_eq!(detect(&[("sys_vendor", "Amazon EC2\n")]), CloudType::None);
    }
}
