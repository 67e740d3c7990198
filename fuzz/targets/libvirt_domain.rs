//! Fuzzes what is read from libvirt and QEMU: the XML of a domain, the description of an image, and RPC messages. The
//! XML with which a domain starts has the cluster's partition, and no storage that was not checked.

#![no_main]

use libfuzzer_sys::fuzz_target;
use libvirt::status::Status;
use libvirt::{Definition, ImageRecord, Partition, Purpose, Snapshot, StorageUse, rpc, snapshots, storage};
use model::{Attempt, Guid, Incarnation, ResourceId};

const START: &str = "<domain type='kvm'><name>a</name><uuid>64deab22-0399-4184-92ee-fdf59163e462</uuid>";
const CAPABILITIES: &str = "<c><machine>pc</machine><cpu><mode name='host-model'><model>EPYC</model></mode></cpu></c>";
const VOLUME: &str = "<volume type='file'><target><path>/a</path></target></volume>";

fuzz_target!(|bytes: &[u8]| {
    bytes.first_chunk().and_then(|start| rpc::message_length(*start));
    rpc::finishes_migration(bytes);
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    drop(storage::references(&StorageUse { purpose: Purpose::Disk, path: "/a".into(), is_qcow2: true }, text));
    let partition = Partition::new(ResourceId(Guid([1; 16])), Incarnation(1), Attempt(1));
    for xml in [text, &format!("{START}{text}</domain>"), &format!("{START}<devices>{text}</devices></domain>")] {
        let Ok(definition) = Definition::parse(xml) else { continue };
        drop((definition.pinned(CAPABILITIES), definition.storage(), definition.read_only_files()));
        drop(definition.with_volume_paths(&[VOLUME.to_owned(), text.to_owned()]));
        let mut record = ImageRecord::parse(&[text.to_owned()]);
        record.follow(&definition, &definition, |path| Some(format!("{path}'")));
        drop((definition.with_images(&record), definition.node_needs(), Status::parse(&format!("<s>{xml}</s>"))));
        let snapshot = format!("<domainsnapshot><name>a</name>{xml}</domainsnapshot>");
        for stored in snapshots::to_stored(&[snapshot], bytes.len().is_multiple_of(2)).into_iter().flatten() {
            drop(Snapshot::parse(&stored).and_then(|it| it.to_defined(&definition, Some(&partition))));
        }
        let launched = definition.for_launch(&partition).expect("it stays well-formed");
        assert_eq!(launched.partition().as_ref(), Some(&partition));
        assert_eq!(launched.written_disks(), definition.written_disks());
    }
});
