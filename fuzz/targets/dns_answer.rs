//! Fuzzes responses to a DNS update, which may come from the name server, or from anything on the path or posing as it.

#![no_main]

use dns::{NameServer, Zone};
use libfuzzer_sys::fuzz_target;
use std::sync::LazyLock;

static ZONE: LazyLock<Zone> = LazyLock::new(|| {
    let server = NameServer { address: "192.0.2.1".into(), zone: "example.org".into(), key: None };
    Zone::new(&server).expect("a server can be so")
});

fuzz_target!(|data: &[u8]| {
    ZONE.is_valid_response(data);
});
