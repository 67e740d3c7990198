//! Validates and normalizes service names: `web` means `web.service`.

use crate::UnitError;

const SUFFIX: &str = ".service";
/// Maximum length of a unit name: systemd's UNIT_NAME_MAX less the terminator.
const BYTES_MAX: usize = 255;

/// Returns the full unit name of a service, or [`UnitError::Unknown`] if the name is invalid.
pub fn unit_name(service: &str) -> Result<String, UnitError> {
    let name = match service.ends_with(SUFFIX) {
        true => service.to_owned(),
        false => format!("{service}{SUFFIX}"),
    };
    // See systemd.unit(5). A template without an instance cannot be started.
    let stem = &name[..name.len() - SUFFIX.len()];
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || ":-_.\\@".contains(c);
    let is_name = !stem.is_empty() && !stem.ends_with('@') && !stem.starts_with('@') && stem.chars().all(is_allowed);
    match is_name && name.len() <= BYTES_MAX {
        true => Ok(name),
        false => Err(UnitError::Unknown(format!("{service:?}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suffix_is_optional_and_invalid_names_are_rejected() {
        for (given, name) in [
            ("nginx", "nginx.service"),
            ("nginx.service", "nginx.service"),
            ("postgresql@15-main", "postgresql@15-main.service"),
            ("my.app", "my.app.service"),
        ] {
            assert_eq!(unit_name(given).as_deref(), Ok(name));
        }
        for bad in ["", ".service", "a b", "../etc/passwd", "a/b", "getty@", "@x", "größe", "a\nb", &"x".repeat(260)]
        {
            assert!(matches!(unit_name(bad), Err(UnitError::Unknown(_))), "{bad}");
        }
    }
}
