//! Fuzzes heartbeat datagrams, which any machine can send. Whatever decodes must round-trip, and is never a resource
//! host's release message.

#![no_main]

use libfuzzer_sys::fuzz_target;
use peer_proto::datagram::{decode_datagram, encode_datagram};

fuzz_target!(|data: &[u8]| {
    if let Ok(datagram) = decode_datagram(data) {
        let bytes = encode_datagram(&datagram).expect("no last word comes out of a heartbeat datagram");
        assert_eq!(decode_datagram(&bytes), Ok(datagram));
    }
});
