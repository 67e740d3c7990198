//! Tests that root neither runs nor writes what another user controls.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn root_runs_a_users_program_only_if_asked() {
    let Some(()) = lab::root_or_skip("give files away") else { return };
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("mkdir home; printf '#!/bin/sh\\ntouch %s/ran; exec sleep 1000' $PWD >home/run; chmod +x home/run; chown nobody home");
    sh.ok(
        "app G \"exec $PWD/home/run\" RestartAction=0; quorate alert create log --on failover --command $PWD/home/run",
    );
    sh.fails("quorate group online G", "other users can change it");
    sh.fails("quorate alert test log", "users other than root can change");
    sh.ok("quorate resource set G-app Shell= CommandLine='sh home/run'");
    sh.fails("quorate group online G", "other users can change it");
    sh.ok("quorate node-check create probe --command \"$PWD/home/run now\" --fall 1");
    sh.eventually("quorate node-check show probe | grep 'root does not run'");
    sh.ok(
        "quorate node-check delete probe; test ! -e ran; quorate resource set G-app User=root; quorate group online G",
    );
    sh.eventually("test -e ran");
}

#[test]
fn commands_write_private_files_and_lose_none() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("mkdir closed; mkdir -m 777 open; ln -s ../closed open/link");
    for command in ["cluster backup", "export --file", "report"] {
        sh.fails(&format!("quorate {command} open/link/file"), "symbolic link");
        let saved = sh
            .ok(&format!("echo mine >open/file; cd open; quorate {command} ../open/file; cat file~; stat -c %a file"));
        assert!(saved.ends_with("mine\n600\n"), "{command}: {saved}");
    }
    assert_eq!(sh.ok("ls closed; umask 022; quorate access token ada read >ada; stat -c %a ada"), "600\n");
}
