//! Validates the property tables, and checks that docs/properties.md matches them. `UPDATE_DOCS=1` regenerates it.

use model::ObjectKind;
use model::fold;
use model::property::{Access, Property, Range, Syntax, check, default_value, markdown, table};
use resource_schema::BUILT_IN_TYPES;
use std::fmt::Write;

fn every_table() -> impl Iterator<Item = (&'static str, &'static [Property])> {
    let common = ObjectKind::ALL.into_iter().map(|kind| (kind.name(), table(kind)));
    let private = BUILT_IN_TYPES
        .iter()
        .flat_map(|built_in| [built_in.private, built_in.optional].map(|table| (built_in.name, table)));
    common.chain(private)
}

#[test]
fn property_definitions_are_valid() {
    for (owner, table) in every_table() {
        let folded: Vec<_> = table.iter().map(|property| fold::fold(property.name)).collect();
        let mut sorted = folded.clone();
        sorted.sort();
        sorted.dedup();
        assert_eq!(folded.len(), sorted.len(), "{owner}: a name stands twice");
        for property in table {
            let name = property.name;
            let default = default_value(property);
            assert_eq!(default.type_name(), property.syntax.value_type_name(), "{owner} {name}");
            assert!(!property.meaning.is_empty(), "{owner} {name}");
            let settable = Property { access: Access::ReadWrite, ..*property };
            assert_eq!(check(&settable, &default), Ok(()), "{owner} {name}: the default is out of range");
            assert!(
                matches!(property.syntax, Syntax::Dword | Syntax::Qword) || property.range == Range::Any,
                "{owner} {name}"
            );
        }
    }
}

#[test]
fn property_tables_are_sorted_by_name() {
    for (owner, table) in every_table() {
        let names: Vec<String> = table.iter().map(|property| property.name.to_lowercase()).collect();
        assert!(names.is_sorted(), "{owner}");
    }
}

#[test]
fn properties_page_is_up_to_date() {
    let mut page = String::from(
        "# Properties\n\nMade from the tables in `crates/model/src/property/` and `crates/core/resource-schema/src/types/`; change those, then run `./fix`. The same tables check \
         values and make\nthe help of `quorate ... set`. Set one with `quorate group set NAME Property=value`.\n",
    );
    for kind in ObjectKind::ALL {
        let _ = write!(page, "\n## {}\n\n{}", kind.name(), markdown(table(kind)));
    }
    for built_in in BUILT_IN_TYPES {
        let mut properties: Vec<Property> = built_in.properties().copied().collect();
        properties.sort_by_key(|property| property.name.to_lowercase());
        let _ = write!(page, "\n## Private properties of {}\n\n{}", built_in.name, markdown(&properties));
    }
    let path = tidy::root().join("docs/properties.md");
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &page).expect("the page can be written");
    }
    let written = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(written == page, "docs/properties.md is not made of these tables; ./fix writes it");
}

#[test]
fn property_is_used_or_says_that_it_has_no_effect() {
    let is_user = |file: &str| {
        let others =
            ["tests", "/property/tables", "crates/testing", "crates/windows", "config-import", "objects/properties.rs"];
        !others.iter().any(|part| file.contains(part))
    };
    let sources = tidy::rust_sources().into_iter().map(|path| tidy::read(&path));
    let source = String::from_iter(sources.filter(|(file, _)| is_user(file)).map(|(_, text)| text));
    // The tables of the resource types are among the sources, and a row is no use, unless it is a named constant.
    let rows = ["dword(", "qword(", "text(", "list(", "binary(", "file_time("];
    let is_row = |before: &str| {
        rows.iter().any(|row| {
            before.trim_end().strip_suffix(row).is_some_and(|it| it.ends_with("  ") && !it.trim_end().ends_with('='))
        })
    };
    let is_used = |name: &str| source.match_indices(&format!("\"{name}\"")).any(|(at, _)| !is_row(&source[..at]));
    let constants = ["EnableSharedVolumes"];
    let effective = every_table().flat_map(|(_, table)| table).filter(|row| row.has_effect());
    let unused = effective.filter(|row| !constants.contains(&row.name) && !is_used(row.name));
    assert_eq!(Vec::from_iter(unused.map(|row| row.name)), Vec::<&str>::new());
}
