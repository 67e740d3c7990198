//! Expansion of `%NAME%` environment variable references, as in EXPAND_SZ values.

use crate::ffi::marshal;
use crate::sys::*;
use model::fold;

exported! {
    /// Returns a copy with references expanded from this process's environment. Names are case-insensitive.
    fn ResUtilExpandEnvironmentStrings(pszsrc: PCWSTR) -> pointer PWSTR {
        Ok(marshal::LocalMem::text(&expand(&marshal::read_str(pszsrc)?))?.into_raw())
    }
}

/// Expands each `%NAME%`. Unknown names are left as they are.
pub fn expand(text: &str) -> String {
    let value = |name: &str| {
        let has_name = |(other, _): &(std::ffi::OsString, _)| fold::equals(&other.to_string_lossy(), name);
        // An exact match takes precedence over one that differs in case.
        let value = std::env::var_os(name).or_else(|| std::env::vars_os().find(has_name).map(|(_, value)| value));
        value.map(|value| value.to_string_lossy().into_owned())
    };
    expand_with(text, value)
}

fn expand_with(text: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let (mut expanded, mut rest) = (String::with_capacity(text.len()), text);
    while let Some((before, after)) = rest.split_once('%') {
        expanded.push_str(before);
        let name = after.split_once('%').filter(|(name, _)| !name.is_empty());
        // Unless this `%` starts a reference, the next one may.
        let (text, after) = name.and_then(|(name, after)| Some((value(name)?, after))).unwrap_or(("%".into(), after));
        expanded.push_str(&text);
        rest = after;
    }
    expanded + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_names_are_expanded() {
        let value = |name: &str| (name == "A").then(|| "%A% and more".to_owned());
        for (text, expanded) in [
            ("", ""),
            ("%A%", "%A% and more"),
            ("x%A%%A%y", "x%A% and more%A% and morey"),
            ("%B%A%", "%B%A% and more"),
            ("100 %", "100 %"),
            ("%%", "%%"),
            ("%B%", "%B%"),
        ] {
            assert_eq!(expand_with(text, value), expanded, "{text}");
        }
    }

    #[test]
    fn names_are_case_insensitive() {
        let path = std::env::var("PATH").expect("there is one");
        assert_eq!(expand("<%PATH%:%pAtH%>"), format!("<{path}:{path}>"));
    }
}
