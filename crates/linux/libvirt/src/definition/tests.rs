use super::*;
use model::{Attempt, Incarnation, ResourceId};

const UUID: &str = "64deab22-0399-4184-92ee-fdf59163e462";
const CAPABILITIES: &str = "<domainCapabilities><machine>pc-q35-7.2</machine><cpu>
    <mode name='host-passthrough' supported='yes'/>
    <mode name='host-model' supported='yes'><model fallback='forbid'>EPYC</model><vendor>AMD</vendor>
      <maxphysaddr mode='passthrough' limit='48'/>
      <feature policy='require' name='pku'/><feature policy='require' name='invtsc'/><feature policy='require' name='svm'/>
    </mode></cpu></domainCapabilities>";
const DISK: &str = "<disk type='file'><driver type='qcow2' cache='writeback'/><source file='/srv/a&amp;b'/></disk>";

fn domain(top: &str, devices: &str) -> Definition {
    let xml =
        format!("<domain type='kvm'><name>web</name><uuid>{UUID}</uuid>{top}<devices>{devices}</devices></domain>");
    Definition::parse(&xml).unwrap()
}

fn partition(attempt: u8) -> Partition {
    Partition::new(ResourceId(Guid([1; 16])), Incarnation(2), Attempt(attempt.into()))
}

fn storage(top: &str, devices: &str) -> Result<Vec<String>, String> {
    let uses = domain(top, devices).storage().map_err(|error| error.to_string())?;
    Ok(uses.iter().map(ToString::to_string).collect())
}

#[test]
fn anything_but_a_named_qemu_domain_is_refused() {
    let nested = format!("<domain type='kvm'>{}", "<a>".repeat(100_000));
    let chain = format!("<domain type='kvm'>{}{}</domain>", "<a>".repeat(60_000), "</a>".repeat(60_000));
    for (xml, why) in [
        ("", "not well-formed"),
        ("<domain type='kvm'>", "not well-formed"),
        (&nested, "not well-formed"),
        (&chain, "levels deep"),
        ("<!DOCTYPE domain [<!ENTITY a 'b'>]><domain/>", "not well-formed"),
        ("<network/>", "not that of a domain"),
        ("<domain type='lxc'/>", "kvm or qemu"),
        ("<domain type='kvm'><name>../a</name></domain>", "<name>"),
        ("<domain type='kvm'><name>a</name></domain>", "<uuid>"),
    ] {
        let refused = Definition::parse(xml).unwrap_err().to_string();
        assert!(refused.contains(why), "{refused}");
    }
}

#[test]
fn all_written_storage_is_listed() {
    let devices = "<disk type='block'><source dev='/dev/mapper/a'/>
          <backingStore type='file'><format type='raw'/><source file='/srv/base'/><backingStore/></backingStore></disk>
        <disk type='file' device='cdrom'><source file='/iso'/></disk>
        <disk type='network'><source protocol='rbd' name='pool/image'/><readonly/></disk>
        <disk type='file' device='floppy'/>
        <tpm><backend type='emulator'/></tpm>
        <filesystem><source dir='/srv/files'/></filesystem>
        <memory model='nvdimm'><source><path>/srv/pmem</path></source></memory>";
    let expected = [
        "the disk /dev/mapper/a",
        "the backing file /srv/base",
        "the file of UEFI variables /srv/vars.fd",
        &format!("the TPM state /var/lib/libvirt/swtpm/{UUID}"),
        "the shared directory /srv/files",
        "the disk /srv/pmem",
    ];
    assert_eq!(storage("<os firmware='efi'><nvram>/srv/<!-- -->vars.fd</nvram></os>", devices).unwrap(), expected);
    assert_eq!(storage("<os firmware='efi'><loader stateless='yes'/></os>", ""), Ok(Vec::new()));
}

#[test]
fn storage_that_cannot_be_checked_is_refused() {
    let option =
        "<q:commandline xmlns:q='http://libvirt.org/schemas/domain/qemu/1.0'><q:arg value='--drive'/></q:commandline>";
    for (top, devices, why) in [
        ("", "<disk type='network'><source protocol='nbd'/><target dev='vdb'/></disk>", "vdb has the type network"),
        ("", "<disk type='volume'><source pool='a' volume='b'/></disk>", "virsh vol-path"),
        ("", "<disk><driver type='vmdk'/><source file='/a'/></disk>", "qemu-img convert"),
        ("", "<disk><source file='-a'/></disk>", "no absolute path"),
        ("", "<disk type='block'><source dev='/a'><reservations managed='yes'/></source></disk>", "<reservations>"),
        ("", "<disk><source file='/a'/><backingStore type='network'><source/></backingStore></disk>", "network"),
        ("", "<disk type='block' device='lun' rawio='yes'><source dev='/a'/></disk>", "remove rawio"),
        ("", "<hostdev mode='subsystem' type='scsi'/>", "<hostdev>"),
        ("", "<tpm><backend type='passthrough'/></tpm>", "TPM of the node"),
        ("", "<filesystem><source socket='/run/a'/></filesystem>", "of another program"),
        ("<os firmware='efi'/>", "", "<nvram>"),
        ("<os><loader readonly='yes' type='pflash'>/code</loader><nvram template='/a'/></os>", "", "<nvram>"),
        (option, "", "--drive"),
    ] {
        let refused = storage(top, devices).expect_err(why);
        assert!(refused.contains(why), "{refused}");
    }
}

#[test]
fn machine_type_and_processor_are_fixed() {
    let top = "<os><type machine='q35'>hvm</type></os><!-- kept --><cpu mode='host-passthrough' migratable='on'>
        <topology cores='2'/><cache mode='passthrough'/><feature policy='disable' name='svm'/></cpu>";
    let pinned = domain(top, DISK).pinned(CAPABILITIES).unwrap();
    let expected =
        "<type machine='pc-q35-7.2'>hvm</type></os><!-- kept --><cpu mode='custom' match='exact' check='partial'>
    <model fallback='forbid'>EPYC</model>
    <vendor>AMD</vendor>
    <feature policy='require' name='pku'/>
    <topology cores='2'/>
    <feature policy='disable' name='svm'/>
  </cpu>";
    assert!(pinned.xml().contains(expected), "{}", pinned.xml());
    assert_eq!(pinned.pinned(&CAPABILITIES.replace("EPYC", "Skylake")).unwrap(), pinned);
    assert!(domain("", "<interface/>").pinned(CAPABILITIES).unwrap_err().to_string().contains("<mac"));
}

#[test]
fn launch_sets_partition_cache_owner_and_tpm() {
    let top = "<resource><partition>/machine</partition></resource><os><nvram template='/t'>/srv/vars</nvram></os>";
    let stored = domain(top, &format!("{DISK}<disk><source file='/b'/></disk><tpm><backend type='emulator'/></tpm>"));
    let stored = stored.without_relabelling().unwrap();
    let launched = stored.for_launch(&partition(1)).unwrap();
    for part in [
        "<driver type='qcow2' cache='none'/><source file='/srv/a&amp;b'><seclabel model='dac' relabel='no'/></source>",
        "</source><driver name='qemu' type='raw' cache='none'/></disk>",
        "<nvram type='file' template='/t'><source file='/srv/vars'><seclabel model='dac' relabel='no'/></source></nvram>",
        "<backend persistent_state='yes' type='emulator'/>",
    ] {
        assert!(launched.xml().contains(part), "{part}: {}", launched.xml());
    }
    assert_eq!(launched.storage().unwrap(), stored.storage().unwrap());
    assert_eq!(launched.partition(), Some(partition(1)));
    assert_eq!(launched.for_launch(&partition(2)).unwrap(), stored.for_launch(&partition(2)).unwrap());
}

#[test]
fn block_device_gets_native_io_unless_it_names_another() {
    let launched = |disk: &str| domain("", disk).for_launch(&partition(1)).unwrap().xml().to_owned();
    let device = |io| launched(&format!("<disk type='block'><driver type='raw'{io}/><source dev='/dev/a'/></disk>"));
    assert!(device("").contains("<driver cache='none' io='native' type='raw'/>"), "{}", device(""));
    assert!(!device(" io='threads'").contains("native") && !launched(DISK).contains("native"));
}

#[test]
fn xml_of_a_running_domain_can_be_stored() {
    let stored = domain("", DISK)
        .without_relabelling()
        .unwrap()
        .for_launch(&partition(1))
        .unwrap()
        .pinned(CAPABILITIES)
        .unwrap();
    assert!(!stored.xml().contains("resource") && !stored.xml().contains("seclabel"), "{}", stored.xml());
}

#[test]
fn pool_volumes_get_their_paths() {
    let disk = |source: &str| format!("<disk type='volume'><source {source}/></disk>");
    let sources = ["pool='a' volume='b'", "pool='c' volume='d' mode='direct'", "pool='e' volume='f' mode='host'"];
    let defined = domain("", &sources.map(disk).concat());
    assert_eq!(defined.pool_volumes(), [["a", "b"], ["e", "f"]]);
    let volume = |kind, path| format!("<volume type='{kind}'><target><path>{path}</path></target></volume>");
    let resolved = defined.with_volume_paths(&[volume("file", "/srv/a&amp;b"), volume("block", "/dev/f")]).unwrap();
    let [file, block] = ["'file'><source file='/srv/a&amp;b'", "'block'><source dev='/dev/f'"];
    assert_eq!(
        resolved,
        domain("", &format!("<disk type={file}/></disk>{}<disk type={block}/></disk>", disk(sources[1])))
    );
}

#[test]
fn media_and_networks_are_needed_on_every_node() {
    let devices = "<disk device='cdrom'><source file='/a.iso'/></disk><disk device='cdrom'/>
        <disk device='cdrom'><source file='/b.iso' startupPolicy='optional'/></disk>
        <interface type='network'><source network='default' bridge='virbr0'/></interface>
        <interface type='bridge'><source bridge='br0'/></interface>";
    let defined = domain("<os><loader>/code.fd</loader></os>", &format!("{DISK}{devices}"));
    assert_eq!(defined.read_only_files(), ["/a.iso", "/code.fd"]);
    let needs = |it: Definition| Vec::from_iter(it.node_needs().iter().map(|(kind, name)| format!("{kind} {name}")));
    assert_eq!(needs(defined), ["network default", "bridge br0"]);
    let devices = "<interface type='direct'><source dev='eth1'/><filterref filter='web'/></interface>
        <graphics listen='10.0.0.1'/><graphics listen='::'/><disk><encryption><secret uuid='ab'/></encryption></disk>";
    let special = domain("<memoryBacking><hugepages/></memoryBacking>", devices);
    let shared = domain("", "<disk type='file'><source file='/ClusterStorage/Volume1/a.img'/></disk>");
    assert_eq!(needs(shared), ["SELinux boolean virt_use_nfs"]);
    assert_eq!(needs(special), ["interface eth1", "filter web", "address 10.0.0.1", "secret ab", "pool of huge pages"]);
}

#[test]
fn reference_to_a_secret_is_not_a_password() {
    assert!(domain("", "<graphics passwd='x'/>").has_password());
    assert!(!domain("", "<graphics passwd='${secret:vnc}'/>").has_password());
}

#[test]
fn any_earlier_image_leads_to_the_current_one() {
    let with =
        |path: &str| domain("", &format!("<disk><source file='{path}'/><backingStore/><target dev='vda'/></disk>"));
    let mut record = ImageRecord::default();
    let mut starts_with = |stored: &str, live: &str, typed: &str| {
        record.follow(&with(stored), &with(live), |path| Some(path.replace("mpatha", "wwn-1")));
        with(typed).with_images(&ImageRecord::parse(&record.to_items())).unwrap().written_disks().concat()
    };
    assert_eq!(starts_with("/base", "/top", "/base"), "/top");
    assert_eq!(starts_with("/top", "/top", "/base"), "/top", "the XML is reverted");
    assert_eq!(starts_with("/top", "/base", "/top"), "/base", "the overlay is committed");
    for night in 0..100 {
        assert_eq!(starts_with("/base", &format!("/{night}"), "/base"), format!("/{night}"));
    }
    assert_eq!(starts_with("/other", "/99", "/other"), "/other", "a change that waits for a restart");
    assert_eq!(starts_with("/other", "/other", "/base"), "/base");
    assert_eq!(starts_with("/mpatha", "/mpatha", "/mpatha"), "/wwn-1");
    assert_eq!(starts_with("/mpatha", "/wwn-1", "/mpatha"), "/wwn-1");
}

#[test]
fn snapshot_is_stored_without_password_and_reverts_into_the_present_attempt() {
    let current = domain("", "<disk><source file='/srv/later'/></disk><graphics passwd='new'/>");
    for console in ["", "<graphics passwd='swordfish'/>"] {
        let taken = domain("", &format!("{DISK}{console}")).for_launch(&partition(1)).unwrap();
        let xml = format!("<domainsnapshot><name>a</name>{}</domainsnapshot>", taken.xml());
        let stored = Snapshot::parse(&xml).unwrap().to_stored(false).unwrap();
        assert!(!stored.contains("swordfish") && !stored.contains("<partition>"), "{stored}");
        let xml = Snapshot::parse(&stored).unwrap().to_defined(&current, Some(&partition(2))).unwrap();
        let inner = Definition::parse(&xml[xml.find("<domain ").unwrap()..xml.rfind("</").unwrap()]).unwrap();
        assert_eq!((inner.partition(), inner.written_disks()), (Some(partition(2)), taken.written_disks()));
        assert_eq!(inner.has_password(), !console.is_empty());
    }
}

#[test]
fn disk_in_the_slot_of_a_detached_one_is_no_successor() {
    let with = |path: &str| domain("", &format!("<disk><source file='{path}'/><target dev='vda'/></disk>"));
    let mut record = ImageRecord::default();
    let mut starts_with = |stored: &str, live: Definition| {
        record.follow(&with(stored), &live, |path| Some(path.into()));
        with(stored).with_images(&record).unwrap().written_disks().concat()
    };
    assert_eq!([with("/a"), domain("", ""), with("/c")].map(|live| starts_with("/a", live)), ["/a"; 3]);
    assert_eq!([with("/c"), with("/top")].map(|live| starts_with("/c", live)), ["/c", "/top"]);
}
