//! Tests that a resource starts only on the data that it has last run on.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn other_data_needs_a_consent_that_is_used_up() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("mkdir data; app G 'echo >>starts; exec sleep 1000' DataDirectory=$PWD/data RestartAction=0; quorate group online G");
    sh.eventually("quorate resource properties G-app --private | grep generation=1");
    sh.ok("quorate group move G n2");
    sh.eventually("quorate resource properties G-app --private | grep generation=2 && test $(wc -l <starts) = 2");

    sh.ok("quorate group offline G; mv data original; mkdir data");
    sh.fails("quorate group online G", "GiveUpData=2");
    sh.ok("test $(wc -l <starts) = 2; quorate resource set G-app GiveUpData=2; quorate group online G");
    sh.eventually("quorate resource properties G-app --private | grep generation=3");
    sh.ok("quorate group offline G; rmdir data; mv original data");
    sh.fails("quorate group online G", "GiveUpData=3");
    sh.ok("quorate resource set G-app GiveUpData=4294967295; quorate group online G");
}

#[test]
fn record_survives_another_spelling_and_a_restore() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("mkdir data; app G 'exec sleep 1000' DataDirectory=$PWD/data RestartAction=0; quorate group online G");
    sh.eventually("quorate resource properties G-app --private | grep generation=1");
    sh.ok("quorate group offline G; quorate cluster backup saved; mv data original; mkdir data");
    sh.fails("quorate resource set G-app DataDirectory=$PWD//data/.; quorate group online G", "GiveUpData=1");
    sh.ok("quorate group offline G; quorate group delete G --force; quorate cluster restore saved --force");
    sh.fails("quorate group online G", "GiveUpData=1");
}

#[test]
fn data_that_appears_after_the_start_is_recorded() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'exec sleep 1000' DataDirectory=$PWD/data RestartAction=0; quorate group online G");
    sh.ok("mkdir data");
    sh.eventually("quorate resource properties G-app --private | grep generation=1");
    sh.fails("quorate group offline G; rmdir data; quorate group online G", "is missing");
}
