//! Fuzzes the format detection of disk images. Nothing that a guest writes to the start of its disk may make QEMU open
//! another file on the node.

#![no_main]

use libfuzzer_sys::fuzz_target;
use resource_types::types::virtual_machine::disk_image::{Format, judge};

fuzz_target!(|header: &[u8]| {
    assert!(!matches!(judge("a.raw", header), Ok(Format::Qcow2(_))));
    assert_ne!(judge("a.qcow2", header), Ok(Format::Raw));
    if let Ok(Format::Qcow2(_)) = judge("a.img", header) {
        assert_eq!(header[8..16], [0; 8], "it has a backing file");
    }
});
