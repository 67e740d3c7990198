//! A program that reads an object again only when a notification names it stays up to date, also while services restart.
//! The tests of `cluster-state` check the flags and the contents of the notifications, for every command.

use crate::support::shell::Shell;
use crate::support::{DEADLINE, bootstrap};
use client::{Client, Endpoint, ItemsQuery, Object, ObjectKind, PropertyScope, Refusal, Watch, object_type};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// The facts and properties of each object, by ID.
type Snapshot = BTreeMap<String, BTreeSet<String>>;

const COMMANDS: &[&str] = &[
    "app $G 'sleep 1000'",
    "app $G 'sleep 1000'; quorate group online $G",
    "quorate group online $G --no-wait",
    "quorate group offline $G",
    "quorate group move $G $N --no-wait",
    "quorate group set $G Copies=all",
    "quorate group set $G Description=$N",
    "quorate resource set $G-app RestartDelay=1${N#n}",
    "quorate resource fail $G-app",
    "quorate role delete $G",
    "quorate node drain $N --no-wait",
    "quorate node resume $N",
    "quorate revert last",
    "quorate cluster rename lab-$N",
];

async fn read(client: &Client) -> Result<Snapshot, Refusal> {
    let mut snapshot = Snapshot::new();
    for kind in [ObjectKind::Node, ObjectKind::Group, ObjectKind::Resource] {
        for item in client.items(&ItemsQuery { kinds: vec![kind], facts: true, ..ItemsQuery::default() }).await?.items {
            let (object, owner) = match kind {
                ObjectKind::Node => (Object::Node(&item.id), ""),
                ObjectKind::Group => (Object::Group(&item.id), item.owner.as_str()),
                _ => (Object::Resource(&item.id), ""),
            };
            let mut facts = BTreeSet::from([format!("{} {:?} {owner}", item.name, item.state)]);
            for scope in [PropertyScope::Common, PropertyScope::Private] {
                let properties = client.properties(object, scope).await?;
                facts.extend(properties.iter().map(|it| format!("{} {:?}", it.name, it.value)));
            }
            snapshot.insert(item.id, facts);
        }
    }
    Ok(snapshot)
}

/// Follows the notifications until the mirror equals a fresh read. An error means that some may be lost.
async fn catch_up(client: &Client, watch: &mut Watch, mirror: &mut Snapshot) -> Result<(), Refusal> {
    let started = Instant::now();
    loop {
        let mut named = BTreeSet::new();
        while let Ok(notification) = tokio::time::timeout(Duration::from_millis(50), watch.next()).await {
            named.insert(notification?.object_id);
        }
        let fresh = read(client).await?;
        mirror.retain(|id, _| !named.contains(id));
        mirror.extend(fresh.clone().into_iter().filter(|(id, _)| named.contains(id)));
        let Some(id) = fresh.keys().chain(mirror.keys()).find(|id| fresh.get(*id) != mirror.get(*id)) else {
            return Ok(());
        };
        let [known, actual] = [&*mirror, &fresh].map(|it| it.get(id).cloned().unwrap_or_default());
        assert!(started.elapsed() < DEADLINE, "unannounced for {id}: {:?}", &known ^ &actual);
    }
}

async fn subscribe(client: &Client) -> (Watch, Snapshot) {
    let started = Instant::now();
    loop {
        let types = [object_type::CLUSTER, object_type::NODE, object_type::GROUP, object_type::RESOURCE];
        match async { Ok::<_, Refusal>((client.watch(&types).await?, read(client).await?)) }.await {
            Ok(subscription) => return subscription,
            Err(refusal) => assert!(started.elapsed() < DEADLINE, "{refusal}"),
        }
    }
}

#[tokio::test]
async fn mirror_equals_a_fresh_read_after_random_commands_and_restarts() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    let client = Client::connect(&Endpoint::unix(services.socket(1))).await.unwrap();
    let mut random = fastrand::Rng::with_seed(std::env::var("SEED").map_or(1, |seed| seed.parse().unwrap()));
    let ((mut watch, mut mirror), mut followed) = (subscribe(&client).await, 0);
    for round in 1..=60 {
        let command = random.choice(COMMANDS).unwrap();
        Shell(&services).run(&format!("G=g{} N=n{}; {command}", random.u8(1..=2), random.u8(1..=3)));
        if round % 20 == 10 {
            let service = services.node(round / 20 + 1);
            service.kill();
            service.start();
            Shell(&services).eventually("[ $(quorate node list | grep -cE 'Up|Paused') = 3 ]");
        }
        match catch_up(&client, &mut watch, &mut mirror).await {
            Ok(()) => followed += 1,
            Err(_) => (watch, mirror) = subscribe(&client).await,
        }
    }
    assert!((30..60).contains(&followed), "the restart of its own service ends a watch, but little else: {followed}");
}
