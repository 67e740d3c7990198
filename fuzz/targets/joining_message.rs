//! Fuzzes what any caller can send to a machine that is waiting to join: the request, its proof, and the configuration
//! in it.

#![no_main]

use libfuzzer_sys::fuzz_target;
use prost::Message;
use proto::join::{ConfigureRequest, NodeConfiguration};
use proto::joining::{JoinCode, Said};

fuzz_target!(|data: &[u8]| {
    let Ok(request) = ConfigureRequest::decode(data) else { return };
    let ConfigureRequest { nonce, client_nonce, configuration, proof } = &request;
    let code = JoinCode::from_random([7; 16]);
    assert!(!code.check(&Said { nonce, client_nonce, configuration }, proof), "a proof cannot be guessed");
    if let Ok(configuration) = NodeConfiguration::decode(configuration.clone()) {
        assert_eq!(NodeConfiguration::decode(&configuration.encode_to_vec()[..]), Ok(configuration));
    }
});
