//! The secrets of one attempt, and the properties that must not have any.

use crate::types::{
    container, drbd, file_share, generic_application, libvirt_domain, physical_disk, scheduled_task, virtual_machine,
};
use model::secret::MASK;

#[derive(Clone, PartialEq, Default, Debug)]
pub struct Secrets {
    pub values: Vec<String>,
    /// Why a secret is not available; empty if all are.
    pub error: String,
}

impl Secrets {
    /// Masks the secrets in a text. Output arrives line by line, so each line of a secret is masked on its own.
    pub fn redact(&self, text: &str) -> String {
        let lines = self.values.iter().flat_map(|value| value.lines()).map(str::trim).filter(|line| !line.is_empty());
        let mut found: Vec<(usize, &str)> = lines.flat_map(|line| text.match_indices(line)).collect();
        found.sort_unstable();
        let (mut redacted, mut end) = (String::new(), 0);
        for (start, secret) in found {
            if start >= end {
                redacted.extend([&text[end..start], MASK]);
            }
            end = end.max(start + secret.len());
        }
        redacted + &text[end..]
    }
}

/// The properties that become arguments of a program, which every user of the machine can see.
const COMMAND_LINES: [(&str, &[&str]); 8] = [
    (container::TYPE.name, &["Command", "HealthCheck", "Image", "Options"]),
    (drbd::TYPE.name, &["MountPoints", "MountOptions"]),
    (file_share::TYPE.name, &["Options"]),
    (generic_application::TYPE.name, &["CommandLine", "HealthCheck"]),
    (libvirt_domain::TYPE.name, &["HealthCheck", "TpmState"]),
    (physical_disk::TYPE.name, &["AdditionalDisks", "DiskId", "LogicalVolumes", "MountPoints", "MountOptions"]),
    (scheduled_task::TYPE.name, &["CommandLine"]),
    (virtual_machine::TYPE.name, &["HealthCheck", "Image", "Options"]),
];

pub fn is_command_line(type_name: &str, property: &str) -> bool {
    let of_type = COMMAND_LINES.iter().filter(|(name, _)| name.eq_ignore_ascii_case(type_name));
    of_type.flat_map(|(_, names)| *names).any(|name| name.eq_ignore_ascii_case(property))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_and_multi_line_secrets_are_masked() {
        let secrets =
            Secrets { values: ["abc", "bcde", "first\n\nsecret\n"].map(String::from).into(), error: String::new() };
        assert_eq!(secrets.redact("xabcdey secret ü"), "x(secret)y (secret) ü");
    }
}
