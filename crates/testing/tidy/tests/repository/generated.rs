//! Checks that the generated protobuf code matches the schemas. `UPDATE_DOCS=1` regenerates it.

use std::collections::BTreeMap;
use std::path::Path;

fn files(directory: &Path) -> BTreeMap<String, String> {
    let Ok(entries) = std::fs::read_dir(directory) else { return BTreeMap::new() };
    let files = entries.map(|entry| entry.expect("it can be listed"));
    files
        .map(|file| {
            let text = std::fs::read_to_string(file.path()).expect("it is text");
            (file.file_name().to_string_lossy().into_owned(), text)
        })
        .collect()
}

#[test]
fn generated_code_is_up_to_date() {
    let crates = tidy::root().join("crates");
    for schemas in proto_build::ALL {
        let generated = tempfile::tempdir().expect("a folder");
        proto_build::generate(&crates, schemas, generated.path()).expect("the schemas can be compiled");
        let (generated, checked_in) = (files(generated.path()), crates.join(schemas.package).join("src/generated"));
        if std::env::var_os("UPDATE_DOCS").is_some() {
            drop(std::fs::remove_dir_all(&checked_in));
            std::fs::create_dir_all(&checked_in).expect("the folder can be made");
            for (name, text) in &generated {
                std::fs::write(checked_in.join(name), text).expect("the file can be written");
            }
        }
        assert!(files(&checked_in) == generated, "{} is not what its schemas say: run ./fix", checked_in.display());
    }
}
