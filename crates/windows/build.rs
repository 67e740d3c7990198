//! Generates the bindings from the metadata that ships with windows-bindgen.

use std::path::Path;

const NAME_LISTS: [&str; 2] = ["../clusapi/bindings.txt", "bindings.txt"];

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    NAME_LISTS.iter().for_each(|list| println!("cargo:rerun-if-changed={list}"));
    if std::env::var_os("CARGO_CFG_WINDOWS").is_some() {
        return;
    }
    let out = Path::new(&std::env::var_os("OUT_DIR").expect("cargo sets it")).join("bindings.rs");
    let names = NAME_LISTS.map(|list| std::fs::read_to_string(list).expect("it is in this repository")).concat();
    let names = names.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let out = out.to_str().expect("cargo's folders have names of text");
    let options = ["--in", "default", "--out", out, "--no-deps", "--no-allow", "--no-comment", "--filter"];
    let warnings = windows_bindgen::bindgen(options.into_iter().chain(names));
    assert!(warnings.is_empty(), "something is missing in the bindings:\n{warnings}");
    let bindings = std::fs::read_to_string(out).expect("it was just written");
    std::fs::write(Path::new(out).with_file_name("aliases.rs"), aliases(&bindings))
        .expect("cargo's folder can be written");
}

/// Generates aliases such as `CLUSTER_CHANGE_GROUP_V2_STATE` for `CLUSTER_CHANGE_GROUP_STATE_V2`, because published
/// samples use both spellings.
fn aliases(bindings: &str) -> String {
    let constants = bindings.split("pub const ").skip(1).filter_map(|rest| rest.split_once(':'));
    let changes = constants.filter_map(|(name, rest)| {
        let kind = rest.split(['=', ';']).next()?.trim();
        let object = kind.strip_prefix("CLUSTER_CHANGE_")?.strip_suffix("_V2")?;
        let change = name
            .trim()
            .strip_prefix("CLUSTER_CHANGE_")?
            .strip_prefix(object)?
            .strip_prefix('_')?
            .strip_suffix("_V2")?;
        Some(format!("pub const {kind}_{change}: {kind} = {};\n", name.trim()))
    });
    changes.collect()
}
