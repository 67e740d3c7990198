//! Generates Rust code from the protobuf schemas. The output is checked in, so that a normal build need not compile a
//! protobuf compiler first. `./fix` regenerates it, and a test checks that it is up to date.
//!
//! The schemas are compiled with protox, so protoc need not be installed.

use std::error::Error;
use std::path::Path;

/// Messages that the client crate exports, and that may gain fields. A released message cannot be added here.
const NON_EXHAUSTIVE: &[&str] = &[
    "ReplicaView",
    "NodeCheckView",
    "NodeCheckResult",
    "TrendsReply",
    "TimeSeries",
    "OnlinePeriod",
    "SearchReply",
    "SearchMatch",
    "Assessment",
    "Problem",
    "Freshness",
];

/// A crate with schemas in `proto/`, and the protobuf packages whose types it imports from another crate.
pub struct Schemas {
    pub package: &'static str,
    pub extern_paths: &'static [(&'static str, &'static str)],
}

const LOG: (&str, &str) = (".quorate.log.v1", "::proto::log");

pub const ALL: &[Schemas] = &[
    Schemas { package: "proto", extern_paths: &[] },
    Schemas { package: "wire/host-proto", extern_paths: &[LOG] },
    Schemas { package: "wire/peer-proto", extern_paths: &[LOG, (".quorate.client.v1", "::proto::client")] },
    Schemas { package: "wire/store-proto", extern_paths: &[LOG, (".quorate.hive.v1", "::proto::hive")] },
];

/// Generates the code for one crate's schemas into the directory `into`. `crates` is the repository's directory of
/// crates.
pub fn generate(crates: &Path, schemas: &Schemas, into: &Path) -> Result<(), Box<dyn Error>> {
    let own = crates.join(schemas.package).join("proto");
    // Schemas of the client API, which the other crates import.
    let shared = crates.join("proto/proto");
    let mut files = Vec::new();
    for entry in std::fs::read_dir(&own)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "proto") {
            files.push(path);
        }
    }
    files.sort();
    let mut descriptors = protox::compile(&files, [&own, &shared])?;
    let is_own = |name: &str| files.iter().any(|file| file.file_name() == Path::new(name).file_name());
    for file in &mut descriptors.file {
        if !is_own(file.name()) {
            file.service.clear();
        }
    }
    // Use `BTreeMap`, so that maps are encoded in key order and a state has the same bytes on every node.
    let mut builder = tonic_prost_build::configure().bytes(".").btree_map(".").build_transport(false);
    builder = builder.include_file("generated.rs").out_dir(into);
    for (package, path) in schemas.extern_paths {
        builder = builder.extern_path(*package, *path);
    }
    for message in NON_EXHAUSTIVE {
        builder = builder.type_attribute(format!(".quorate.client.v1.{message}"), "#[non_exhaustive]");
    }
    builder.compile_fds(descriptors)?;
    Ok(())
}
