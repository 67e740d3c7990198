//! Tests that map `quorate role create` arguments to the planned objects.

use super::*;
use crate::args::workloads::role::RoleCommand;
use crate::args::{Cli, Command};
use clap::Parser;
use role_planner::{PlannedResource, RolePlan};

fn planned(args: &[&str]) -> Result<RolePlan, Failure> {
    let all = [&["quorate", "role", "create"], args].concat();
    let cli = Cli::try_parse_from(all).unwrap_or_else(|error| panic!("{args:?}: {error}"));
    let Command::Role(RoleCommand::Create(kind)) = cli.command else { panic!("it is another command") };
    Ok(role_planner::plan(&spec(&kind)?)?)
}

/// Formats each planned resource as `NAME: TYPE PROPERTY=VALUE ... after EXPRESSION`.
fn lines(args: &[&str]) -> Vec<String> {
    let plan = planned(args).unwrap();
    let line = |resource: &PlannedResource| {
        let text = |set: &Assignment| format!(" {}={}", set.name, set.input.to_text().unwrap());
        let properties: String = resource.properties.iter().map(text).collect();
        let after = plan.expression(resource, |index| plan.resources[index].name.clone());
        let after = if after.is_empty() { String::new() } else { format!(" after {after}") };
        format!("{}: {}{properties}{after}", resource.name, resource.type_name)
    };
    plan.resources.iter().map(line).collect()
}

#[test]
fn application_depends_on_its_address() {
    let args = ["application", "Web", "--command", "python3 -m http.server 80", "--address", "10.0.0.80"];
    let expected = [
        "Web-address: IP Address Address=10.0.0.80",
        "Web: Generic Application CommandLine=python3 -m http.server 80 CurrentDirectory= after [Web-address]",
    ];
    assert_eq!(lines(&args), expected);
    let alone = ["application", "Web", "--command", "x", "User=www-data", "currentdirectory=/srv"];
    assert_eq!(lines(&alone), ["Web: Generic Application CommandLine=x User=www-data currentdirectory=/srv"]);
}

#[test]
fn network_name_depends_on_any_one_address() {
    let args = [
        "service",
        "nginx",
        "--address",
        "10.0.0.80/24",
        "--address",
        "fd77::80/64",
        "--network-name",
        "web",
        "--disk",
        "wwn-1",
        "--mount",
        "/srv",
    ];
    let expected = [
        "nginx-disk: Physical Disk DiskId=wwn-1 MountPoints=/srv",
        "nginx-address-1: IP Address Address=10.0.0.80 SubnetMask=255.255.255.0",
        "nginx-address-2: IPv6 Address Address=fd77::80 PrefixLength=64",
        "nginx-name: Network Name Name=web after ([nginx-address-1] or [nginx-address-2])",
        "nginx: Generic Service ServiceName=nginx after [nginx-name] and [nginx-disk]",
    ];
    assert_eq!(lines(&args), expected);
}

#[test]
fn script_container_and_vm_have_one_resource() {
    assert_eq!(lines(&["script", "Time", "--script", "/x"]), ["Time: Generic Script ScriptFilepath=/x"]);
    assert_eq!(
        lines(&["container", "Cache", "--image", "redis:7", "Options=--publish 6379:6379"]),
        ["Cache: Container Image=redis:7 Options=--publish 6379:6379"]
    );
    assert_eq!(
        lines(&["virtual-machine", "Mail", "--image", "/srv/mail.qcow2", "--memory", "2048", "--bridge", "br0"]),
        ["Mail: Virtual Machine Image=/srv/mail.qcow2 Memory=2048 Processors=1 Bridge=br0"]
    );
}

#[test]
fn database_binaries_match_the_data_version() {
    let plan = planned(&["database", "DB", "--data", "/srv/pg", "--address", "10.0.0.50"]).unwrap();
    let server = plan.resources.last().unwrap();
    let property = |name: &str| {
        let found = server.properties.iter().find(|set| set.name == name).and_then(|set| set.input.to_text());
        found.unwrap_or_else(|| panic!("there is no {name}"))
    };
    assert_eq!((property("CurrentDirectory"), property("User")), ("/srv/pg".into(), "postgres".into()));
    let line = property("CommandLine");
    assert!(line.contains("/usr/lib/postgresql/$v/bin:/usr/pgsql-$v/bin:/usr/lib/postgresql$v/bin:$PATH"), "{line}");
    assert!(line.ends_with("-c listen_addresses=localhost,10.0.0.50"), "{line}");
    let own = planned(&["database", "DB", "--data", "/srv/pg", "--config", "/etc/my pg.conf"]).unwrap();
    let line = own.resources[0].properties[0].input.to_text().unwrap();
    assert!(line.contains("c='/etc/my pg.conf'") && !line.contains("listen_addresses"), "{line}");
}

#[test]
fn share_dependency_order_differs_for_smb_and_nfs() {
    let smb = ["file-server", "Files", "--address", "10.0.0.90", "--share", "Data=/srv/data", "--share", "/srv/old"];
    let expected = [
        "Files-address: IP Address Address=10.0.0.90",
        "Files-Data: File Share ShareName=Data Path=/srv/data after [Files-address]",
        "Files-old: File Share ShareName=old Path=/srv/old after [Files-address]",
    ];
    assert_eq!(lines(&smb), expected);
    let nfs = [&smb[..], &["--protocol", "nfs", "--client", "10.0.0.0/24", "--client", "ada"]].concat();
    let expected = [
        "Files-address: IP Address Address=10.0.0.90 after [Files-Data] and [Files-old]",
        "Files-Data: File Share ShareName=Data Path=/srv/data Protocol=NFS Clients=10.0.0.0/24,ada",
        "Files-old: File Share ShareName=old Path=/srv/old Protocol=NFS Clients=10.0.0.0/24,ada",
    ];
    assert_eq!(lines(&nfs), expected);
    for bad in ["srv", "Data=srv", "=/", "global=/srv"] {
        assert!(planned(&["file-server", "Files", "--address", "10.0.0.90", "--share", bad]).is_err(), "{bad}");
    }
    assert!(planned(&["file-server", "Files", "--share", "/srv"]).is_err(), "clients would not find it");
    planned(&["file-server", "Files", "--share", "/srv", "addresses=10.0.0.90"]).unwrap();
}

#[test]
fn missing_or_invalid_arguments_are_refused() {
    for args in [
        &["application", "Web"][..],
        &["database", "DB"],
        &["file-server", "Files"],
        &["file-server", "Files", "--share", "/srv", "--protocol", "nfs"],
        &["script", "Time", "--script", "/x", "--disk", "wwn-1"],
        &["script", "Time", "--script", "/x", "--network-name", "time"],
        &["virtual-machine", "Mail", "--image", "/x", "--address", "10.0.0.1"],
        &["virtual-machine", "Mail", "--image", "mail.qcow2"],
        &["script", "Time", "--script", "clock"],
        &["application", "Web", "--command", " "],
        &["database", "DB", "--data", "data"],
    ] {
        let all = [&["quorate", "role", "create"], args].concat();
        assert!(Cli::try_parse_from(all).is_err(), "{args:?}");
    }
}

#[test]
fn role_of_a_domain_has_its_name_unless_another_is_given() {
    let named = |args: &[&str]| {
        let all = [&["quorate", "role", "create", "virtual-machine", "--domain", "web"], args].concat();
        let Command::Role(RoleCommand::Create(kind)) = Cli::try_parse_from(all).unwrap().command else { panic!() };
        let role = named_after_domain(kind.role(), "web");
        (role.name, role.properties.into_iter().map(|property| property.name).collect::<Vec<_>>().join(" "))
    };
    assert_eq!(named(&["--disk", "naa.1"]), ("web".into(), String::new()));
    assert_eq!(named(&["A=1", "B=2"]), ("web".into(), "A B".into()));
    assert_eq!(named(&["Web", "A=1"]), ("Web".into(), "A".into()));
}

#[test]
fn machine_is_either_a_domain_or_an_image() {
    for args in ["--image /a", "A", "A --domain a --image /a", "--domain a --memory 1", "--domain a --mount /srv"] {
        let all = ["quorate", "role", "create", "virtual-machine"].into_iter().chain(args.split(' '));
        assert!(Cli::try_parse_from(all).is_err(), "{args}");
    }
    assert!(planned(&["virtual-machine", "A", "--image", "/a", "--disk", "naa.1"]).is_err());
}
