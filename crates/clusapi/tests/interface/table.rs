//! Checks that the function table is complete, and generates `docs/functions.md` from it.

use clusapi::table::{AREAS, FUNCTIONS};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::PathBuf;

#[test]
fn table_lists_every_wsfc_function_once() {
    let listed: Vec<&str> = AREAS.iter().flat_map(|area| area.functions).copied().collect();
    let expected: BTreeSet<&str> = FUNCTIONS.iter().map(|(name, _)| *name).collect();
    assert_eq!(listed.len(), 405);
    assert_eq!(listed.into_iter().collect::<BTreeSet<_>>(), expected);
    let count = |library| FUNCTIONS.iter().filter(|(_, owner)| *owner == library).count();
    assert_eq!([count("clusapi"), count("resutils"), count("ntlanman")], [280, 120, 5]);
}

#[test]
fn functions_page_is_up_to_date() {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/functions.md");
    let page = page();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &page).expect("the page can be written");
    }
    let written = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(written == page, "docs/functions.md is not that of crates/clusapi/src/table.rs: ./fix");
}

fn page() -> String {
    let mut page = String::from(
        "# Functions of the C interface\n\n\
         All 280 functions of clusapi, 120 of resutils and 5 of ntlanman. Made from `crates/clusapi/src/table.rs`.\n",
    );
    for area in AREAS {
        let names: Vec<String> = area.functions.iter().map(|name| format!("`{name}`")).collect();
        write!(page, "\n## {}\n\n{}.\n", area.name, names.join(", ")).expect("a String takes all");
    }
    page
}
