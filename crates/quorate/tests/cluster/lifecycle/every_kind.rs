//! Takes a running cluster with every kind of object through each way of saving and changing its configuration.

use crate::support::shell::Shell;
use crate::support::{bootstrap, unconfigured};
use api::classification::{DataClass, RECORD_KEYS};

const POPULATE: &str = r#"
quorate cluster set Description=mine AddEvictDelay=0
echo sesame | quorate secret set db
quorate fault-domain create Site --type site
quorate node-check create alive --command true
quorate role create application Shop --command 'echo $PW >received; exec sleep 1000' --directory $PWD Shell=/bin/sh Environment='PW=${secret:db}'
quorate group set Shop NodeChecks=alive:5
quorate group owners Shop n1 n2
echo first >app.conf; quorate resource checkpoint Shop --add $PWD/app.conf
app Cache 'sleep 1000'; quorate group set Cache Copies=all; quorate group online Cache
quorate group depend Shop --add Cache
quorate task create nightly --schedule @yearly --command true; quorate task run nightly
quorate group-set create Jobs; quorate group-set add Jobs nightly
quorate affinity create together --type same-fault-domain Shop nightly
quorate alert create ops --for Shop --command true
quorate db set App note kept
"#;

/// Fails for a kind of object or record that the cluster lacks, and so for a new one until it is added above.
fn assert_has_every_kind(sh: &Shell<'_>) {
    let kinds = api::keys::CLASSES.iter().chain(RECORD_KEYS);
    for kind in kinds.filter(|kind| DataClass::of_key(kind) == DataClass::Configuration) {
        assert!(sh.json(&format!("quorate db list {kind}"))["keys"][0].is_string(), "the cluster has no {kind}");
    }
    let (schema, export) = (sh.json("quorate apply --schema"), sh.json("quorate export"));
    for section in schema["properties"].as_object().unwrap().keys().filter(|section| *section != "scope") {
        assert!(!export[section].is_null(), "the export has no {section}");
    }
}

#[test]
fn configuration_survives_every_way_of_saving_it() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok(POPULATE);
    assert_has_every_kind(&sh);
    let export = sh.ok("quorate export | tee saved.yaml");
    let history = |sh: &Shell<'_>| sh.json("quorate history --limit 0").as_array().unwrap().len();
    sh.eventually("quorate -o json resource checkpoint Shop | grep 'bytes.: 6'");
    sh.ok("quorate cluster backup saved; cp node1/state/node.key key; quorate task run nightly");
    sh.prints("quorate apply saved.yaml", "No changes");

    let spoil = "quorate group rename Shop Store; quorate group rename nightly Shop; quorate resource rename Cache-app cache; quorate group-set rename Jobs Work
        quorate resource set Shop RestartDelay=9; quorate affinity delete together; quorate alert delete ops
        quorate node-check set alive --command 'true again'; quorate fault-domain remove Site; quorate db set App note lost";
    sh.ok(spoil);
    let changes = history(&sh);
    sh.prints("quorate cluster restore saved --force --plan", "Store");
    assert_eq!(history(&sh), changes);
    sh.ok("quorate cluster restore saved --force");
    assert_eq!((sh.ok("quorate export"), history(&sh)), (export.clone(), changes + 1));
    sh.prints("quorate db get App note", "kept");
    assert_eq!(sh.json("quorate task show nightly")["runs"].as_array().unwrap().len(), 2);

    sh.ok("quorate cluster backup again; echo second >app.conf; quorate group offline Shop");
    sh.prints("quorate cluster restore again; quorate group online Shop; cat app.conf", "first");

    sh.ok("quorate affinity delete together; quorate alert delete ops; quorate fault-domain remove Site; quorate apply saved.yaml");
    assert_eq!(sh.ok("quorate export"), export);

    // Each revert gives its objects new ids, which the next one has to follow.
    let latest = "$(quorate -o json history --limit 1 | sed -n 's/.*\"number\": \\([0-9]*\\).*/\\1/p')";
    sh.ok(&format!(
        "quorate group delete Shop --force; shop={latest}; quorate group delete Cache --force; cache={latest}
        quorate revert $cache; quorate revert $shop; quorate group online Cache; quorate group online Shop"
    ));
    assert_eq!(sh.ok("quorate export"), export);

    sh.ok("quorate cluster backup later");
    sh.ok("echo x | quorate secret set new; app New 'sleep 1000' Environment='PW=${secret:new}'");
    sh.ok(
        "quorate group delete Shop --force; quorate group delete Cache --force; quorate cluster restore later --force",
    );
    sh.ok("quorate group online New; quorate role delete New --force; quorate group online Cache; quorate group online Shop");
    assert_eq!(sh.ok("quorate export"), export);
    drop(services);

    (1..=3).for_each(|id| std::fs::remove_dir_all(dir.path().join(format!("node{id}"))).unwrap());
    let services = unconfigured(dir.path(), 3);
    let (sh, address) = (Shell(&services), |id: usize| &services.nodes[id - 1].arguments[1]);
    sh.ok(&format!("rm received; quorate cluster rebuild saved --key key --others-are-off --address {}", address(1)));
    sh.eventually("grep -x sesame received");
    for id in [2, 3] {
        let code = format!("$(quorate --cluster $PWD/node{id}/quorate.sock node join-code | head -1)");
        sh.ok(&format!("quorate node evict n{id}; quorate node add n{id} --address {} --code {code}", address(id)));
    }
    assert_eq!(sh.ok("quorate export"), export);
    sh.ok("quorate wait Cache@n2 Cache@n3 nightly");
}
