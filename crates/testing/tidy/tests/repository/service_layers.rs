//! Imports between the top-level modules of the service run one way, in the order that its `lib.rs` lists.

const SOURCES: &str = "crates/daemon/service/src";

/// Returns the modules that the section "Layers" names, lowest first.
fn layers(lib: &str) -> Vec<&str> {
    let list = lib.split_once("//! 1. ").and_then(|(_, rest)| rest.split_once("//!\n"));
    list.expect("lib.rs lists the layers").0.split('`').skip(1).step_by(2).collect()
}

#[test]
fn modules_import_only_from_lower_layers() {
    let (_, lib) = tidy::read(&tidy::root().join(SOURCES).join("lib.rs"));
    let layers = layers(&lib);
    let mut errors = Vec::new();
    for path in tidy::files_below(SOURCES, "rs") {
        let (file, text) = tidy::read(&path);
        let module = file[SOURCES.len() + 1..].split(['/', '.']).next().unwrap_or_default();
        if module == "lib" {
            continue;
        }
        let Some(rank) = layers.iter().position(|layer| *layer == module) else {
            errors.push(format!("{file}: add `{module}` to the layers in lib.rs"));
            continue;
        };
        for (line, number) in text.lines().zip(1..) {
            for import in tidy::imports(line).filter(|import| !layers[..=rank].contains(import)) {
                errors.push(format!("{file}:{number}: `crate::{import}` is not a module below `{module}`"));
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}
