//! Fuzzes the certificate of a TLS client, which is parsed before the client has proved that it holds the key.

#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    if let Some(key) = tls::key_of_certificate(data) {
        assert!(data.windows(key.len()).any(|part| part == key), "the key is that of the certificate");
    }
});
