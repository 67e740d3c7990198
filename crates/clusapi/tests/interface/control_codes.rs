//! Checks that the control code tables are complete, and generates `docs/control-codes.md` from them.

use clusapi::control::code::{CODES, Code, Support};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::PathBuf;

/// The declarations generated from the Windows metadata.
const METADATA: &str = include_str!(concat!(env!("OUT_DIR"), "/sys.rs"));
/// Prefixes of CLUSCTL_ constants that are not control codes.
const NON_CODE_PREFIXES: &[&str] =
    &["CLUSCTL_ACCESS_", "CLUSCTL_CONTROL_", "CLUSCTL_FUNCTION_", "CLUSCTL_GET_", "CLUSCTL_OBJECT_"];

/// Returns the metadata's control codes, by name without the prefix.
fn published() -> BTreeMap<&'static str, u32> {
    let lines = METADATA.split(';').filter_map(|line| line.trim().strip_prefix("pub const CLUSCTL_"));
    let read = |line: &'static str| {
        let (name, rest) = line.split_once(':')?;
        let (kind, value) = rest.split_once('=')?;
        let value = value.trim().strip_suffix("i32")?.parse::<i32>().ok()?;
        kind.trim().ends_with("_CODES").then_some((name, value.cast_unsigned()))
    };
    lines.filter_map(read).collect()
}

fn rows() -> impl Iterator<Item = (u32, &'static Code)> {
    CODES.iter().flat_map(|codes| codes.codes.iter().map(|code| (codes.object_type, code)))
}

#[test]
fn tables_contain_every_wsfc_code() {
    let published = published();
    assert!(published.len() > 250, "{}", published.len());
    let known: BTreeSet<(&str, u32)> = rows().map(|(_, code)| (code.name, code.value)).collect();
    let is_code = |name: &str| !NON_CODE_PREFIXES.iter().any(|prefix| format!("CLUSCTL_{name}").starts_with(prefix));
    let missing: Vec<_> = published
        .iter()
        .filter(|(name, value)| is_code(name) && !known.contains(&(**name, **value)))
        .map(|(name, value)| format!("{name} {value:#010X}"))
        .collect();
    assert!(missing.is_empty(), "{}", missing.join("\n"));
    let names: BTreeSet<&str> = known.iter().map(|(name, _)| *name).collect();
    assert!(published.keys().all(|name| names.contains(name) || !is_code(name)));
}

#[test]
fn codes_carry_their_object_type() {
    // WSFC's own exceptions.
    let is_exception = |code: &Code| code.name.starts_with("GROUP_GET_PROVIDER_") || code.value == 0x0940_2DDD;
    for (number, code) in rows().filter(|(_, code)| !is_exception(code)) {
        assert_eq!(code.value >> 24, number, "{}", code.name);
    }
}

#[test]
fn names_for_one_code_agree() {
    let handler =
        |code: &Code| if let Support::Handler(handler) = code.support { Some(handler as usize) } else { None };
    for (object_type, code) in rows() {
        let mut same = rows().filter(|(other_type, other)| (*other_type, other.value) == (object_type, code.value));
        assert!(same.all(|(_, other)| handler(other) == handler(code)), "{}", code.name);
    }
}

#[test]
fn modifying_codes_need_full_access() {
    let needing: Vec<&str> = rows().filter(|(_, code)| code.needs_full_access()).map(|(_, code)| code.name).collect();
    assert!(needing.contains(&"GROUP_SET_COMMON_PROPERTIES") && needing.contains(&"RESOURCE_SET_MAINTENANCE_MODE"));
    assert!(needing.contains(&"CLUSTER_SHUTDOWN"));
    assert!(needing.iter().all(|name| !name.contains("_GET_COMMON_") && !name.contains("VALIDATE_COMMON")));
}

#[test]
fn control_codes_page_is_up_to_date() {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/control-codes.md");
    let page = page();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &page).expect("the page can be written");
    }
    let written = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(written == page, "docs/control-codes.md is not that of crates/clusapi/src/control: ./fix");
}

fn page() -> String {
    let is_supported = |code: &Code| matches!(code.support, Support::Handler(_));
    let supported = rows().filter(|(_, code)| is_supported(code)).count();
    let sent = rows().filter(|(_, code)| code.is_notification()).count();
    let mut page = format!(
        "# Control codes of the C interface\n\n\
         Made from the tables in `crates/clusapi/src/control/`, which have every code of WSFC; {supported} of {} are answered, and the cluster\n\
         sends {sent} to resource libraries. A code that is not answered, is unknown or belongs to another kind of object returns\n\
         ERROR_INVALID_FUNCTION (1). A code with the access *all* returns ERROR_ACCESS_DENIED (5) when the handle is for reading only.\n\n\
         The other codes belong to parts of Windows that have no counterpart here:\n\n| part | codes |\n| --- | --- |\n",
        rows().count()
    );
    let mut missing = BTreeMap::<&str, usize>::new();
    for (_, code) in rows().filter(|(_, code)| !code.is_notification()) {
        if let Support::Unsupported(reason) = code.support {
            *missing.entry(reason).or_default() += 1;
        }
    }
    page.extend(missing.iter().map(|(reason, count)| format!("| {reason} | {count} |\n")));
    for codes in CODES {
        writeln!(
            page,
            "\n## {} ({})\n\n| CLUSCTL_ | value | access | answer |\n| --- | --- | --- | --- |",
            codes.title, codes.object_type
        )
        .expect("a String takes all");
        for code in codes.codes {
            let access = if code.needs_full_access() { "all" } else { "read" };
            let support = match code.support {
                Support::Handler(_) => "supported".to_owned(),
                Support::Unsupported(reason) if code.is_notification() => reason.to_owned(),
                Support::Unsupported(reason) => format!("not supported: {reason}"),
            };
            writeln!(page, "| {} | 0x{:08X} | {access} | {support} |", code.name, code.value)
                .expect("a String takes all");
        }
    }
    page
}
