//! Fuzzes property lists as WSFC API clients send them. Whatever decodes must re-encode to stable bytes. The raw
//! iterators, which find a property or read the value at an offset, must agree with the decoder and stay in bounds.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::property_list::{RawProperties, decode_property_list, encode_property_list, raw_values};

fuzz_target!(|data: &[u8]| {
    let decoded = decode_property_list(data);
    if let Ok(mut properties) = RawProperties::new(data) {
        let walked: Result<Vec<_>, _> = properties.by_ref().collect();
        assert!(properties.position() <= data.len());
        if let Ok(list) = &decoded {
            let walked = walked.as_ref().expect("what can be read can be walked over");
            assert!(walked.iter().map(|property| &property.name).eq(list.iter().map(|property| &property.name)));
        }
    }
    if let Ok((values, length)) = raw_values(data) {
        assert!(length <= data.len());
        for value in values {
            let _ = value.read();
        }
    }
    if let Ok(list) = decoded {
        let written = encode_property_list(&list);
        let again = decode_property_list(&written).expect("what is written can be read");
        assert_eq!(encode_property_list(&again), written);
    }
});
