//! Tests that large data harms neither the service nor other applications.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn resource_that_has_outgrown_a_message_fails_alone() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app Mail 'echo >>starts; exec sleep 1000'; app Shop 'exec sleep 1000' RestartAction=0; quorate group online Mail");
    let pages = |count: usize| {
        let page = |number| (format!("Page{number}"), "x".repeat(450_000).into());
        let shop = serde_json::json!({ "privateProperties": serde_json::Map::from_iter((0..count).map(page)) });
        let file = serde_json::json!({ "apiVersion": "quorate/v1", "groups": { "Shop": { "resources": { "Shop-app": shop } } } });
        std::fs::write(dir.path().join("file"), file.to_string()).unwrap();
        "quorate apply file"
    };
    sh.fails(pages(5), "at most 2 MiB");
    sh.ok(pages(4));
    sh.ok(
        "for n in $(seq 15); do echo small | quorate secret set s$n; done; head -c 65000 /dev/zero | tr '\\0' x >large",
    );
    sh.ok("quorate resource set Shop-app $(for n in $(seq 15); do echo Environment=V$n='${secret:'s$n'}'; done)");
    let grow = "for n in $(seq 15); do quorate secret set s$n <large; done";
    sh.fails(grow, "at most 2 MiB");
    // The host also gets the properties of the type, and each secret again in order to mask it.
    sh.ok("for n in $(seq 25); do quorate resource-type set 'Generic Application' --private Text$n=$(cat large); done");
    sh.ok(&format!("quorate resource set Shop-app --private Page0=x Page1=x Page2=x Page3=x; {grow}"));
    sh.fails("quorate group online Shop", "more than 4 MiB");
    sh.ok("quorate group offline Shop; quorate resource set Shop-app Environment=A=1");
    sh.fails("quorate resource set Shop-app --private Many=$(printf '${secret:s1}%.0s' $(seq 5000))", "at most 2 MiB");
    sh.ok("quorate wait group:Mail --for online; test $(wc -l <starts) = 1");
}

#[test]
fn snapshot_without_room_is_postponed() {
    let Some(()) = lab::root_or_skip("mount a small disk") else { return };
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let step =
        |number| serde_json::json!({ "set_value": { "name": format!("{number}"), "value": "x".repeat(500_000) } });
    let steps = Vec::from_iter([serde_json::json!({ "create_key": "KEY" })].into_iter().chain((0..10).map(step)));
    std::fs::write(dir.path().join("batch"), serde_json::to_string(&steps).unwrap()).unwrap();
    let script = r#"
        mkdir small; mount -t tmpfs -o size=600m,mode=700 small small
        export QUORATE_CLUSTER=$PWD/small
        quorate dev --nodes 1 --no-demo --dir small >dev.log 2>&1 &
        trap "tail small/node1/*.log >&2; kill $!; wait" EXIT
        until grep -q Ctrl-C dev.log; do kill -0 $!; sleep 0.1; done
        test -d small/node1/state/log
        write() { sed s/KEY/$1/ batch | quorate db batch -; }
        for key in 1 2 3 4 5 6 7 8 9 10 11 12; do write $key; done
        # A nearly full disk takes no new key.
        quorate db set Test tick 1
        pid=$(quorate -o json node status | grep '"pid"')
        free() { df --output=avail small | tail -1; }
        fill() {
            size=$(( $(du -k small/other | cut -f1) + $(free) - 55000 ))K
            truncate -s $size small/other && fallocate -l $size small/other
        }
        # A snapshot that is under way has been promised its room, and frees that of the one before.
        is_full() { ! ls small/node1/state/log | grep -q '[.]new$' && [ $(free) -le 56000 ]; }
        touch small/other
        until grep -rqs 'snapshot is postponed' small/node1/*.log; do
            until fill && is_full; do sleep 0.1; done
            write 1
        done
        quorate db delete 1 --tree
        test "$pid" = "$(quorate -o json node status | grep '"pid"')""#;
    std::fs::write(dir.path().join("script"), script).unwrap();
    Shell(&services).ok("timeout 300 unshare --mount sh -e script");
}

#[test]
fn applications_may_use_huge_pages() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'grep THP_enabled /proc/self/status >theirs; exec sleep 1000'; quorate group online G");
    sh.eventually("grep THP_enabled /proc/1/status | cmp - theirs");
    sh.prints_no(&format!("grep THP_enabled /proc/{}/status", sh.json("quorate node status")["pid"]), "1");
}
