//! LVM, iSCSI and NFS.

use crate::*;
use serde_json::json;

fn group(members: &[String]) -> String {
    format!("<group id='g'>{}</group>", members.concat())
}

#[test]
fn volume_group_and_its_mounts_become_one_disk() {
    let members = [
        agent("login", "iscsi", "target=t"),
        agent("vg", "LVM-activate", "vgname=a-b|vg_access_mode=system_id"),
        agent("data", "Filesystem", "device=/dev/mapper/a--b-data|directory=/srv|options=noatime"),
        agent("log", "Filesystem", "device=/dev/a-b/log|directory=/srv/log|options=ro"),
    ];
    let resources = &groups(&import(&group(&members), ""))["g"]["resources"];
    let disk = json!({
        "DiskId": "naa.1", "MountPoints": ["a-b/data=/srv"], "MountOptions": "noatime", "LogicalVolumes": ["a-b/log", "a-b/raw"],
    });
    assert_eq!(resources["vg"], json!({"type": "Physical Disk", "properties": disk}));
    assert_eq!(resources["log"]["dependsOn"], json!(["vg"]));
    assert_eq!(resources.as_object().unwrap().len(), 2);
}

#[test]
fn volume_group_has_one_owner() {
    let volumes = ["x", "y"].map(|it| agent(it, "LVM-activate", &format!("vgname=far|lvname={it}")));
    assert_refuses(&import(&volumes.concat(), ""), 2, "one owner");
    assert_refuses(&import(&clone("all", "", &volumes[0]), ""), 2, "two nodes");
    let together = import(&group(&volumes), "");
    assert_eq!(groups(&together)["g"]["resources"]["x"]["properties"], json!({"LogicalVolumes": ["far/x", "far/y"]}));
    assert_says(&together, "until you set DiskId");
}

#[test]
fn exports_file_becomes_shares() {
    let members = [agent("fs", "Filesystem", "directory=/srv"), agent("nfs", "nfsserver", ""), dummies("next")];
    let cib = cib(&group(&members), "", "");
    let exports = "# a\n/srvx *\n\"/srv/a b\" -sync h1(rw) \\\r\n h2(rw) h3 # h4\n";
    let resources = &groups(&import_with_exports(cib.as_bytes(), exports).unwrap())["g"]["resources"];
    let share = |name: &str| {
        Value::from_iter(["Path", "Clients", "ReadOnly", "Options"].map(|it| resources[name]["properties"][it].clone()))
    };
    assert_eq!(share("nfs-1"), json!(["/srv/a b", ["h3"], 1, ["sync"]]));
    assert_eq!(share("nfs-2"), json!(["/srv/a b", ["h1", "h2"], 0, ["sync"]]));
    assert_eq!(resources["next"]["dependsOn"], json!(["fs", "nfs-1", "nfs-2"]));
    assert_says(&import_bytes(cib).unwrap(), "until you set Clients");
    assert_refuses(&import(&members[1], ""), 2, "/etc/exports");
}
