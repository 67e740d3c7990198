//! Fuzzes what reaches a disk from users and from its subprocess: requests to grow, replies, and ids in udev rules.

#![no_main]

use block_device::{ScannedDisk, operation, udev_rules};
use libfuzzer_sys::fuzz_target;
use model::disk_controls::GrowRequest;

fuzz_target!(|text: &str| {
    if let Some(request) = GrowRequest::read(text.as_bytes()) {
        assert!(!request.size.starts_with('-'));
        assert_eq!(GrowRequest::read(&request.to_bytes()), Some(request));
    }
    drop(operation::parse_reply::<Vec<ScannedDisk>>(text));
    let quotes = |id: &str| udev_rules::render(&[id.to_owned()].into()).matches(['"', '\n']).count();
    assert_eq!(quotes(text), quotes("naa.1"));
});
