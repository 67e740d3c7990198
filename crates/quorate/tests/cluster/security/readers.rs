//! Plants a mark in every place that can hold a secret, and reads everything with each right.

use super::secrets::READ_EVERYTHING;
use crate::support::shell::Shell;
use crate::support::{DEADLINE, stdout};
use crate::web::fixture::Https;
use client::{AccessChange, BatchRecord, BatchStep, Client, Endpoint, Rights, Value, Win32Code};
use std::collections::BTreeSet;
use tokio::time::timeout;

/// Each mark is a name between `MARK` and `KRAM`. Programs put theirs together, so that it is in no command line.
const PLANT: &str = r#"
    say() { echo "echo error: MARK$(echo '$(echo' $1')')KRAM >&2; exit 1"; }
    echo MARKsecretKRAM | quorate secret set db
    quorate alert create log --on all --at-most 50 --command 'true MARKalertKRAM'
    quorate alert create broken --on failover --command "$(say alertOutput)"
    quorate alert test broken || true
    quorate node-check create probe --command "$(say checkOutput) # MARKcheckKRAM" --fall 1
    quorate node-check create page --http http://127.0.0.1:1/MARKurlKRAM
    echo MARKfileKRAM >key
    app G 'exec sleep 1000 # MARKreplacedKRAM' 'Environment=DB_PASS=MARKvariableKRAM,PW=${secret:db}' HealthCheck='true MARKhealthKRAM'
    quorate resource set G-app CommandLine='exec sleep 1000 # MARKcommandKRAM'
    quorate resource set G-app --private --type sz Dsn=MARKpropertyKRAM
    quorate resource checkpoint G-app --add $PWD/key
    quorate group set G OnActiveCommand="$(say hookOutput) # MARKhookKRAM"
    quorate group set G --private --type sz Dsn=MARKgroupKRAM
    quorate node set n1 --private --type sz Dsn=MARKnodeKRAM
    quorate cluster set --private --type sz Dsn=MARKclusterKRAM
    quorate resource-type set 'Generic Script' --private --type sz Dsn=MARKtypeKRAM
    quorate db set 'Shop\Settings' Dsn MARKdataKRAM
    quorate db set '' Dsn MARKrootKRAM
    quorate db set Public Motto for-everybody; quorate db set Public ClusterReadable 1 --type dword
    quorate task create dump --schedule '30 2 1 1 *' --command "$(say taskOutput) # MARKtaskKRAM"
    quorate task run dump || true
    quorate alert create page --on failover --webhook http://127.0.0.1:1/MARKsealedKRAM
    quorate resource create box --group G --type Container Image=shop Options=--env=MARKoptionsKRAM Command=MARKargumentKRAM
    quorate resource delete box
    app Dying "$(say output)" RestartAction=0
    quorate group online G
    quorate group online Dying || true"#;

const MORE_COMMANDS: &str = r#"for line in 'explain Dying' 'resource show Dying-app' 'group show Dying' 'search MARK' 'events G' \
    'resource checkpoint G-app --list' 'task show dump' 'node-check show probe' 'resource set G-app CommandLine=true --plan' \
    'group online Dying --plan' 'revert last --plan' 'db get Shop\Settings Dsn' 'explain n1' 'export G'
do for format in human json; do quorate $line -o $format || true; done; done 2>&1"#;

fn marks(text: &str) -> BTreeSet<String> {
    let names = text.split("MARK").skip(1).filter_map(|rest| Some(rest.split_once("KRAM")?.0));
    let found = names.filter(|name| name.chars().all(|c| c.is_ascii_alphabetic())).map(String::from);
    // Binary values are printed in hexadecimal.
    found.chain(text.replace(' ', "").contains("4d41524b66696c65").then(|| "file".into())).collect()
}

fn read_routes(https: &Https, token: &str) -> String {
    // One connection for all, because a handshake takes longer than most answers.
    let mut curl = https.curl(1, token, "GET /status");
    for (path, _) in https.expect(200, "GET /openapi.json")["paths"].as_object().unwrap() {
        for name in ["G", "G-app", "Dying", "Dying-app", "n1", "probe", "log", "dump"] {
            let parts = Vec::from_iter(path.split('/').map(|part| if part.starts_with('{') { name } else { part }));
            if path != "/events/stream" && (name == "G" || path.contains('{')) {
                curl.arg(format!("https://127.0.0.1:{}/api/v1{}", https.port, parts.join("/")));
            }
        }
    }
    stdout(&curl.output().unwrap())
}

#[test]
fn only_full_access_shows_passwords_files_and_output() {
    let Some(mut https) = Https::start(1) else { return };
    // Another test may have the default port.
    let (address, settings) = (lab::services::free_address(), https.services.files(1).join("node.toml"));
    std::fs::write(&settings, format!("web_listen = '{address}'\n{}", std::fs::read_to_string(&settings).unwrap()))
        .unwrap();
    https.services.node(1).stop();
    https.services.node(1).start();
    https.services.wait_all_up();
    let sh = Shell(&https.services);
    sh.ok(PLANT);
    sh.eventually("quorate events | grep MARKcheckOutputKRAM && quorate events | grep MARKhookOutputKRAM");
    sh.eventually("quorate alert log | grep MARKalertOutputKRAM");
    sh.eventually("quorate db tree Resources | grep Content");
    let read = |rights: &str| {
        sh.ok(&format!("umask 077; quorate access token {rights} {rights} >{rights}"));
        let commands = sh.ok(&format!("export QUORATE_CLUSTER=$PWD/{rights}\n{READ_EVERYTHING}\n{MORE_COMMANDS}"));
        commands + &read_routes(&https, &https.token(&format!("{rights}-http"), rights))
    };
    let mut planted = marks(PLANT);
    planted.extend(["output", "alertOutput", "checkOutput", "hookOutput", "taskOutput"].map(String::from));
    planted.retain(|mark| mark != "secret" && mark != "sealed");
    assert_eq!(marks(&read("full")), planted);
    let refused_to_all = sh.ok("sort -u refused");
    for rights in ["read", "operate"] {
        let seen = read(rights);
        let leaks = Vec::from_iter(seen.lines().filter(|line| !marks(line).is_empty()));
        assert!(leaks.is_empty(), "{rights}: {leaks:#?}");
        assert!(["for-everybody", "PW=${secret:db}", "30 2 1 1 *"].iter().all(|harmless| seen.contains(harmless)));
    }
    let refused = sh.ok("sort -u refused");
    let refused = refused.lines().filter(|line| !refused_to_all.lines().any(|other| other == *line));
    assert_eq!(Vec::from_iter(refused), ["resource log G-app"]);
    assert_eq!(marks(&sh.ok("quorate report report.tgz; tar -xOf report.tgz")), BTreeSet::new());

    // Every user of the node can read these.
    let metrics = sh.ok(&format!("curl --silent --fail --noproxy '*' http://{address}/metrics"));
    assert!(metrics.contains("G-app") && marks(&metrics).is_empty(), "{metrics}");
    let logs =
        sh.ok("cat /proc/[0-9]*/cmdline 2>/dev/null || true; quorate report --private all.tgz; tar -xOf all.tgz");
    assert!(["secret", "sealed"].iter().all(|mark| !marks(&logs).contains(*mark)));

    let as_reader = "export QUORATE_CLUSTER=$PWD/read";
    for listing in ["node list", "network list", "access list", "quorum show", "resource-type list", "web show"] {
        let cut = "grep -v '_ms\"\\|index'";
        let line = format!("quorate {listing} -o json | {cut}");
        assert_eq!(sh.ok(&format!("{as_reader}; {line}")), sh.ok(&line));
    }
    sh.prints(&format!("{as_reader}; quorate db tree 'Cryptography\\Passes'"), "(secret)");
    sh.prints(&format!("{as_reader}; quorate node-check list"), "page");
    sh.fails(&format!("quorate export >all.yaml; {as_reader}; quorate diff all.yaml"), "needs full access");
}

/// The C interface and the console have no other way to the cluster than these calls.
#[tokio::test]
async fn programs_get_no_value_by_a_watch_or_a_condition() {
    let dir = tempfile::tempdir().unwrap();
    let services = crate::support::bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("umask 077; quorate access token ada read >ada; quorate group create G; quorate db set Shop Dsn MARKoldKRAM");
    let client = Client::connect(&Endpoint::parse(dir.path().join("ada").to_str().unwrap()).unwrap()).await.unwrap();
    let (mut watch, mut batches) = (client.watch(&[]).await.unwrap(), client.watch_batches("Shop").await.unwrap());

    assert_eq!(client.value("Shop", "Dsn").await.unwrap_err().code, Win32Code::ERROR_ACCESS_DENIED);
    let read = client.read_batch("Shop", &[(String::new(), "Dsn".into())]).await.unwrap();
    assert_eq!(marks(&format!("{read:?}")), BTreeSet::new());
    let guess = BatchStep::ValueEquals { name: "Dsn".into(), value: "MARKoldKRAM".into() };
    let refusal = client.clone().planning().batch("Shop", vec![guess]).await.unwrap_err();
    assert_eq!(refusal.code, Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED, "{refusal}");

    sh.ok("quorate group set G OnActiveCommand=MARKhookKRAM");
    let buffer = loop {
        let buffer =
            String::from_iter(watch.next().await.unwrap().buffer.iter().filter(|it| **it != 0).map(|it| *it as char));
        if buffer.contains("OnActiveCommand") {
            break buffer;
        }
    };
    assert!(buffer.contains("(secret)") && marks(&buffer).is_empty(), "{buffer}");
    let root = Client::connect(&Endpoint::unix(services.socket(1))).await.unwrap();
    root.batch("Shop", vec![BatchStep::SetValue { name: "Dsn".into(), value: "MARKnewKRAM".into() }]).await.unwrap();
    let (name, value) = ("Dsn".to_owned(), Value::from("(secret)"));
    let old = BatchRecord::ValueDeleted { name: name.clone(), value: value.clone() };
    assert_eq!(batches.next().await.unwrap(), [old, BatchRecord::SetValue { name, value }]);

    // A stream that is not filtered ends with the right to change, although nothing happens below its key.
    sh.ok("umask 077; quorate access token bob full >bob");
    let client = Client::connect(&Endpoint::parse(dir.path().join("bob").to_str().unwrap()).unwrap()).await.unwrap();
    let mut batches = client.watch_batches("Shop").await.unwrap();
    let bob = root.account("key:bob").await.unwrap();
    root.set_account_access(&bob, AccessChange::Deny(Rights::CHANGE)).await.unwrap();
    assert_eq!(timeout(DEADLINE, batches.next()).await.unwrap().unwrap_err().code, Win32Code::ERROR_ACCESS_DENIED);
}
