//! Fuzzes the frames that any machine on a link can send: ARP, neighbour discovery and DHCP replies.

#![no_main]

use libfuzzer_sys::fuzz_target;

/// Headers for Ethernet, IPv4 without options, and UDP to the DHCP client port.
const HEADERS: [u8; 42] = {
    let mut headers = [0; 42];
    (headers[12], headers[14], headers[23]) = (8, 0x45, 17);
    headers[37] = 68;
    headers
};

fuzz_target!(|data: &[u8]| {
    ip_address::is_address_claim(data);
    let number = data.get(4..8).and_then(|number| number.try_into().ok()).map_or(0, u32::from_be_bytes);
    ip_address::is_dhcp_reply(data, number);
    ip_address::is_dhcp_reply(&[&HEADERS, data].concat(), number);
});
