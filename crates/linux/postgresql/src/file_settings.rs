//! What follows from the entries of the configuration files: the last configuration that worked, and checksums by which
//! the replicas compare theirs.

use crate::config_files::lines;
use resource_schema::types::postgresql::MANAGED_SETTINGS;
use std::collections::BTreeMap;

/// These rightly differ between nodes, or have no effect.
const NOT_COMPARED: [&str; 4] = ["cluster_name", "ident_file", "listen_addresses", "recovery_target"];
const CHECKSUMS_MAX: usize = 200;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Origin {
    Generated,
    /// The property Settings.
    Property,
    /// `postgresql.conf`, and what it includes.
    Administrator,
    AlterSystem,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Entry {
    pub origin: Origin,
    /// In lower case.
    pub name: String,
    pub value: String,
}

/// Of several entries for one setting, the last one counts.
fn effective<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> BTreeMap<&'a str, &'a Entry> {
    entries.into_iter().map(|entry| (entry.name.as_str(), entry)).collect()
}

/// Returns the texts that replace `postgresql.conf` and the file of ALTER SYSTEM. A value is known to work only once the
/// server has started with it, so for the `unproven` settings the entries of that start count.
pub(crate) fn last_working(entries: &[Entry], at_start: &[Entry], unproven: &[String]) -> [String; 2] {
    // A reload ignores a certificate that it cannot load, but a start does not.
    let is_unproven = |entry: &&Entry| entry.name.starts_with("ssl_") || unproven.contains(&entry.name);
    // The main file overrides the administrator's addresses.
    let is_overridden = |entry: &&Entry| entry.origin == Origin::Administrator && entry.name == "listen_addresses";
    let working = entries.iter().filter(|entry| !is_unproven(entry)).chain(at_start.iter().filter(is_unproven));
    let text = |origins: &[Origin]| {
        let own = effective(working.clone().filter(|entry| origins.contains(&entry.origin) && !is_overridden(entry)));
        lines(own.into_iter().map(|(name, entry)| (name, entry.value.as_str())))
    };
    [text(&[Origin::Administrator, Origin::Property]), text(&[Origin::AlterSystem])]
}

/// Returns whether the file of ALTER SYSTEM has other settings than the last one that worked, whatever their quoting.
pub(crate) fn has_other_settings(altered: &str, working: &str) -> bool {
    let normalize = |line: &str| {
        let (name, value) = line.split_once('=').unwrap_or((line, ""));
        let value = value.trim();
        let unquoted = value.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\'')).unwrap_or(value);
        (name.trim().to_lowercase(), unquoted.replace("\\'", "''"))
    };
    let settings = |text: &str| {
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
        BTreeMap::from_iter(lines.map(normalize))
    };
    settings(altered) != settings(working)
}

pub(crate) fn certificate_files(entries: &[Entry]) -> impl Iterator<Item = &str> {
    let is_file =
        |entry: &&Entry| entry.name.starts_with("ssl_") && entry.name.ends_with("_file") && !entry.value.is_empty();
    effective(entries).into_values().filter(is_file).map(|entry| entry.value.as_str())
}

/// Leaves out what all replicas get from the cluster.
pub(crate) fn checksums(entries: &[Entry], client_rules: &str) -> BTreeMap<String, u32> {
    let is_compared = |entry: &&Entry| {
        matches!(entry.origin, Origin::Administrator | Origin::AlterSystem)
            && (entry.name == "synchronous_commit" || !MANAGED_SETTINGS.contains(&entry.name.as_str()))
            && !NOT_COMPARED.iter().any(|prefix| entry.name.starts_with(prefix))
    };
    let settings = effective(entries).into_values().filter(is_compared).take(CHECKSUMS_MAX);
    let rules = client_rules.lines().flat_map(|line| line.split('#').next().unwrap_or_default().split_whitespace());
    let rules = Vec::from_iter(rules).join(" ");
    let texts = settings.map(|entry| (entry.name.as_str(), entry.value.as_str())).chain([("pg_hba.conf", &*rules)]);
    texts.map(|(name, text)| (name.into(), crc32c::crc32c(text.as_bytes()))).collect()
}

/// Returns the settings that need a restart. PostgreSQL's own flag stays set after a change has been taken back.
pub(crate) fn pending_restart<'a>(
    entries: &[Entry],
    at_start: &[Entry],
    flagged: impl Iterator<Item = &'a str>,
    commit_level: &str,
) -> Vec<&'a str> {
    let value = |entries: &[Entry], name: &str| entries.iter().rfind(|it| it.name == name).map(|it| it.value.clone());
    let wanted_level = safe_commit_level(&value(entries, "synchronous_commit").unwrap_or_default());
    let changed = flagged.filter(|name| value(entries, name) != value(at_start, name));
    changed.chain((wanted_level != commit_level).then_some("synchronous_commit")).collect()
}

/// Returns the value of `synchronous_commit` for the command line.
pub(crate) fn safe_commit_level(configured: &str) -> &'static str {
    if configured.eq_ignore_ascii_case("remote_apply") { "remote_apply" } else { "on" }
}

#[cfg(test)]
mod tests {
    use super::Origin::*;
    use super::*;

    fn entries(all: &[(Origin, &str, &str)]) -> Vec<Entry> {
        all.iter()
            .map(|(origin, name, value)| Entry { origin: *origin, name: (*name).into(), value: (*value).into() })
            .collect()
    }

    #[test]
    fn last_working_has_only_values_that_the_server_has_used() {
        let at_start = entries(&[(Administrator, "shared_buffers", "1GB"), (Administrator, "work_mem", "1MB")]);
        let now = entries(&[
            (Administrator, "work_mem", "2MB"),
            (Administrator, "ssl_cert_file", "missing"),
            (Property, "work_mem", "3MB"),
            (Property, "shared_preload_libraries", "misspelt"),
            (AlterSystem, "shared_buffers", "1TB"),
            (AlterSystem, "archive_command", "echo 'a'"),
        ]);
        let [main, altered] =
            last_working(&now, &at_start, &["shared_buffers".into(), "shared_preload_libraries".into()]);
        assert_eq!(main, "shared_buffers = '1GB'\nwork_mem = '3MB'\n");
        assert_eq!(altered, "archive_command = 'echo \\'a\\''\n");
    }

    #[test]
    fn file_of_alter_system_is_suspect_only_if_its_settings_differ() {
        let working = lines([("archive_command", r"echo 'a' \b"), ("datestyle", "iso"), ("work_mem", "3MB")]);
        for (last_lines, is_suspect) in [
            ("work_mem = '3MB'\n", false),
            ("\nwork_mem=3MB\n", false),
            ("work_mem = '4MB'\n", true),
            ("work_mem = '3MB\n", true),
            ("work_mem = '3MB'\ngarbage\n", true),
            ("", true),
        ] {
            let altered =
                format!("# Do not edit\nDateStyle = 'iso'\narchive_command = 'echo ''a'' \\\\b'\n{last_lines}");
            assert_eq!(has_other_settings(&altered, &working), is_suspect, "{altered}");
        }
    }

    #[test]
    fn restart_is_pending_only_for_a_change() {
        let at_start = entries(&[(Administrator, "hba_file", "/etc/hba"), (Administrator, "shared_buffers", "1GB")]);
        for (added, pending) in [
            ((AlterSystem, "shared_buffers", "1GB"), ""),
            ((AlterSystem, "shared_buffers", "2GB"), "shared_buffers"),
            ((AlterSystem, "synchronous_commit", "off"), ""),
            ((Property, "synchronous_commit", "remote_apply"), "synchronous_commit"),
        ] {
            let now = [at_start.clone(), entries(&[added])].concat();
            assert_eq!(
                pending_restart(&now, &at_start, ["hba_file", "shared_buffers"].into_iter(), "on").concat(),
                pending
            );
        }
    }

    #[test]
    fn checksums_differ_only_where_a_failover_would_change_something() {
        let base = [(Administrator, "work_mem", "2MB"), (Administrator, "jit", "on"), (Property, "jit", "off")];
        let own = checksums(&entries(&base), "host all all all trust\n");
        for (added, rules, is_same) in [
            ((AlterSystem, "work_mem", "2MB"), "# all\nhost  all all all trust # of them", true),
            ((Administrator, "cluster_name", "n2"), "host all all all trust", true),
            ((AlterSystem, "recovery_target_time", "2024-01-01"), "host all all all trust", true),
            ((Administrator, "port", "1"), "host all all all reject", false),
            ((AlterSystem, "work_mem", "3MB"), "host all all all trust", false),
            ((AlterSystem, "jit", "on"), "host all all all trust", false),
        ] {
            assert_eq!(checksums(&entries(&[&base[..], &[added]].concat()), rules) == own, is_same, "{added:?}");
        }
    }
}
