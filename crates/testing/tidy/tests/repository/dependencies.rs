//! Allowed dependencies between crates. Adding one is a design decision, to be recorded here and in ARCHITECTURE.md.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

/// Each crate with the only workspace crates that it may depend on, lower layers first.
const ALLOWED: &[(&str, &[&str])] = &[
    ("model", &[]),
    ("os", &[]),
    ("api", &["model"]),
    ("resource-schema", &["model"]),
    ("resource-types", &["os", "model", "replication", "resource-schema", "libvirt"]),
    ("libvirt", &["os", "model", "block-device", "shared-volume"]),
    ("config-file", &["model", "api", "resource-schema"]),
    ("role-planner", &["model", "api", "resource-schema"]),
    ("config-import", &["model", "config-file", "replication", "resource-schema"]),
    ("cluster-state", &["model", "replication", "api", "resource-schema"]),
    ("replication", &[]),
    ("postgresql", &["model", "os", "replication", "resource-schema"]),
    ("membership", &["model"]),
    ("consensus", &["model"]),
    ("raft-log", &["os", "model", "consensus"]),
    ("proto-build", &[]),
    // Clients know the commands and their wire format, but none of the cluster's internals.
    ("proto", &["model", "api"]),
    ("tls", &["model"]),
    ("quorate-client", &["model", "api", "config-file", "resource-schema", "role-planner", "proto", "tls"]),
    ("systemd", &["os", "model"]),
    ("ocf", &["os", "model", "resource-schema"]),
    ("clusapi", &["os", "model", "proto", "quorate-client", "resource-schema", "systemd"]),
    ("drbd", &["os", "model", "quorate-client", "resource-types"]),
    ("replica", &["model", "replication", "postgresql", "resource-schema", "resource-types", "quorate-client"]),
    ("quorate-windows-core", &[]),
    ("quorate-windows", &["quorate-windows-core", "clusapi"]),
    ("host-proto", &["model", "proto", "resource-schema"]),
    ("resource-abi", &[]),
    ("quorate-resource", &["resource-abi"]),
    ("library-host", &["model", "os", "host-proto", "resource-abi"]),
    ("peer-proto", &["model", "api", "proto", "membership", "consensus"]),
    ("store-proto", &["model", "replication", "api", "proto", "cluster-state"]),
    ("node", &["model", "resource-schema", "cluster-state", "membership", "consensus", "store-proto"]),
    ("transport", &["model", "proto", "peer-proto", "store-proto", "tls"]),
    ("ip-address", &["model"]),
    ("gate", &["model", "ip-address"]),
    ("dns", &["model"]),
    ("sys", &["model"]),
    ("block-device", &["os", "model"]),
    ("witness", &["os", "model", "consensus", "block-device"]),
    ("shared-volume", &["os", "ip-address", "gate", "model"]),
    (
        "resource-host",
        &[
            "os",
            "model",
            "proto",
            "host-proto",
            "resource-schema",
            "resource-types",
            "resource-abi",
            "library-host",
            "gate",
            "ip-address",
            "block-device",
            "sys",
            "shared-volume",
            "systemd",
            "dns",
        ],
    ),
    (
        "service",
        &[
            "os",
            "postgresql",
            "model",
            "replication",
            "api",
            "resource-schema",
            "resource-types",
            "cluster-state",
            "membership",
            "consensus",
            "node",
            "raft-log",
            "witness",
            "tls",
            "transport",
            "proto",
            "host-proto",
            "peer-proto",
            "store-proto",
            "resource-host",
            "ip-address",
            "sys",
            "block-device",
            "shared-volume",
            "systemd",
            "ocf",
            "libvirt",
            "dns",
        ],
    ),
    (
        "quorate",
        &[
            "os",
            "sys",
            "model",
            "replication",
            "replica",
            "api",
            "resource-schema",
            "resource-types",
            "config-file",
            "role-planner",
            "config-import",
            "block-device",
            "ocf",
            "drbd",
            "libvirt",
            "proto",
            "quorate-client",
            "service",
            "resource-host",
        ],
    ),
    (
        "simulator",
        &[
            "model",
            "resource-schema",
            "cluster-state",
            "membership",
            "consensus",
            "node",
            "raft-log",
            "peer-proto",
            "store-proto",
        ],
    ),
    // For tests and benchmarks only, so other crates may use it only as a dev-dependency.
    ("lab", &[]),
    ("bench-chaos", &["quorate-client", "lab"]),
    ("state-fixture", &["model", "cluster-state"]),
    // Examples use only the public crates, as a user would.
    ("roles", &["quorate-windows"]),
    ("greeter", &["quorate-resource"]),
    ("tidy", &["model", "resource-schema", "cluster-state"]),
];

#[test]
fn crates_have_only_allowed_dependencies() {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--format-version", "1", "--no-deps", "--offline"])
        .current_dir(tidy::root())
        .output()
        .expect("cargo runs");
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).expect("cargo metadata is JSON");
    let allowed: BTreeMap<&str, BTreeSet<&str>> =
        ALLOWED.iter().map(|(name, edges)| (*name, edges.iter().copied().collect())).collect();
    let mut errors = Vec::new();
    for package in metadata["packages"].as_array().expect("packages") {
        let name = package["name"].as_str().expect("a name");
        let Some(permitted) = allowed.get(name) else {
            errors.push(format!("the crate {name} is not in the table of layers"));
            continue;
        };
        for dependency in package["dependencies"].as_array().expect("dependencies") {
            let other = dependency["name"].as_str().expect("a name");
            let is_dev = dependency["kind"].as_str() == Some("dev");
            if allowed.contains_key(other) && !permitted.contains(other) && !is_dev {
                errors.push(format!("{name} must not know {other}"));
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn core_crates_use_no_hash_order_clocks_or_io() {
    const CORE: &[&str] =
        &["model", "core/cluster-state", "core/membership", "core/consensus", "core/node", "core/resource-schema"];
    const FORBIDDEN: &[&str] = &[
        "HashMap",
        "HashSet",
        "Instant::now",
        "SystemTime",
        "std::fs",
        "std::net",
        "std::thread",
        "tokio::",
        "rand::",
        "getrandom",
    ];
    let mut errors = Vec::new();
    for name in CORE {
        let sources = tidy::files_below(&format!("crates/{name}/src"), "rs");
        assert!(!sources.is_empty(), "there is no crate {name}");
        for path in sources {
            let (file, text) = tidy::read(&path);
            for (number, line) in text.lines().enumerate() {
                let code = line.split("//").next().unwrap_or("");
                for word in FORBIDDEN.iter().filter(|word| code.contains(**word)) {
                    errors.push(format!("{file}:{}: {word} has no place in the core", number + 1));
                }
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}
