//! Tests the recovery from the loss of all machines.

use crate::support::shell::Shell;
use crate::support::{bootstrap, unconfigured};

#[test]
fn rebuilt_cluster_has_the_same_export_and_secrets() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok("echo sesame | quorate secret set db; app G 'echo $PW >received; exec sleep 1000' Environment='PW=${secret:db}'");
    sh.ok("app Off 'sleep 1000'; quorate group owners G n2 n1; quorate group forbid G n3; quorate resource owners Off-app --remove n2");
    sh.ok("quorate alert create ops --for G --command true; quorate resource checkpoint G-app --add $PWD/app.conf");
    sh.ok("umask 077; quorate access token leaked full >leaked; quorate access block nobody");
    sh.ok("quorate cluster set Description=mine AddEvictDelay=0; quorate group online G; quorate cluster backup saved; cp node1/state/node.key key");
    let (export, epoch) = (sh.ok("quorate export"), sh.json("quorate group show G")["epoch"].as_u64());
    assert!(["ops", "app.conf", "mine", "online: true"].iter().all(|part| export.contains(part)), "{export}");
    let spare_dir = tempfile::tempdir().unwrap();
    let spare = unconfigured(spare_dir.path(), 1);
    let (old, address) = (dir.path().display(), &spare.nodes[0].arguments[1]);
    let rehearsal = format!("quorate cluster rebuild {old}/saved --key {old}/key --others-are-off --address {address}");
    Shell(&spare).fails(&rehearsal, "n1 is not off");
    drop((spare, services));
    (1..=3).for_each(|id| std::fs::remove_dir_all(dir.path().join(format!("node{id}"))).unwrap());

    let services = unconfigured(dir.path(), 3);
    let (sh, address) = (Shell(&services), |id: usize| &services.nodes[id - 1].arguments[1]);
    let rebuild = |files: &str| format!("quorate cluster rebuild {files} --others-are-off --address {}", address(1));
    sh.ok("rm -f received; head -c 32 saved >wrong");
    sh.fails(&rebuild("saved --key wrong"), "the key of no node");
    sh.fails(&rebuild("wrong --key key"), "not a valid backup");
    sh.prints(&format!("{} 2>&1", rebuild("saved --key key")), "quorate access grant key:leaked full");
    assert_eq!(sh.json("quorate access list").as_array().unwrap().len(), 1, "only the block is left");
    sh.prints("quorate access grant key:leaked full; quorate access list", "key:leaked");
    sh.eventually("grep -x sesame received");
    assert!(sh.json("quorate group show G")["epoch"].as_u64() > epoch);
    assert_eq!(sh.ok("quorate export"), export);

    for id in [2, 3] {
        let code = format!("$(quorate --cluster $PWD/node{id}/quorate.sock node join-code | head -1)");
        sh.ok(&format!("quorate node evict n{id}; quorate node add n{id} --address {} --code {code}", address(id)));
    }
    assert_eq!(sh.ok("quorate export"), export);
    sh.ok("rm received; quorate group move G n2");
    sh.eventually("grep -x sesame received");
    sh.ok("quorate group set G Priority=1000; quorate cluster restore saved");
    assert_eq!(sh.ok("quorate export"), export);
}
