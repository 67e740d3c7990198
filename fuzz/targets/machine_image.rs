//! Fuzzes the format detection of disk images. Nothing that a guest writes to the start of its disk may make QEMU open
//! another file on the node.

#![no_main]

use libfuzzer_sys::fuzz_target;
use resource_types::types::virtual_machine::disk_image::{ImageFormat, detect_format};

fuzz_target!(|header: &[u8]| {
    assert!(!matches!(detect_format("a.raw", header), Ok(ImageFormat::Qcow2(_))));
    assert_ne!(detect_format("a.qcow2", header), Ok(ImageFormat::Raw));
    if let Ok(ImageFormat::Qcow2(_)) = detect_format("a.img", header) {
        assert_eq!(header[8..16], [0; 8], "it has a backing file");
    }
});
