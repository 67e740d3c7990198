//! The Rust of the protobuf schemas is in the repository: `UPDATE_DOCS=1` writes it.

use std::collections::BTreeMap;
use std::path::Path;

fn files(folder: &Path) -> BTreeMap<String, String> {
    let Ok(entries) = std::fs::read_dir(folder) else { return BTreeMap::new() };
    let files = entries.map(|entry| entry.expect("it can be listed"));
    files
        .map(|file| {
            let text = std::fs::read_to_string(file.path()).expect("it is text");
            (file.file_name().to_string_lossy().into_owned(), text)
        })
        .collect()
}

#[test]
fn generated_code_is_what_the_schemas_say() {
    let crates = tidy::root().join("crates");
    for schemas in proto_build::ALL {
        let made = tempfile::tempdir().expect("a folder");
        proto_build::generate(&crates, schemas, made.path()).expect("the schemas can be compiled");
        let (made, kept) = (files(made.path()), crates.join(schemas.package).join("src/generated"));
        if std::env::var_os("UPDATE_DOCS").is_some() {
            drop(std::fs::remove_dir_all(&kept));
            std::fs::create_dir_all(&kept).expect("the folder can be made");
            for (name, text) in &made {
                std::fs::write(kept.join(name), text).expect("the file can be written");
            }
        }
        assert!(files(&kept) == made, "{} is not what its schemas say: run ./fix", kept.display());
    }
}
