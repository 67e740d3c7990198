//! Sends every kind of request below, at and above each limit, while an application runs and one node stays the leader.

use crate::support::bootstrap;
use crate::support::shell::Shell;
use client::{BatchStep, Client, Endpoint, Object, PropertyChange, PropertyScope, Refusal, Transaction, Value};
use model::budget::{DATABASE_BYTES, KEY_BYTES, MIB, OBJECT_BYTES, PROPERTIES_BYTES};
use model::hive::VALUE_BYTES;
use proto::command::types::{BATCH_STEPS_MAX, TRANSACTION_STEPS_MAX};
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
enum Kind {
    SetValue,
    Batch,
    SetProperty,
    Transaction,
}

const REGISTRY: [Kind; 2] = [Kind::SetValue, Kind::Batch];
const ALL: [Kind; 4] = [Kind::SetValue, Kind::Batch, Kind::SetProperty, Kind::Transaction];

struct Writer {
    client: Client,
    random: fastrand::Rng,
}

impl Writer {
    /// Properties are those of the group Data.
    async fn write(&self, kind: Kind, path: &str, name: &str, bytes: usize) -> Result<(), Refusal> {
        let (name, value) = (name.to_owned(), Value::Binary(vec![7; bytes].into()));
        let (group, scope) = (Object::Group("Data"), PropertyScope::Private);
        match kind {
            Kind::SetValue => self.client.set_value(path, &name, value).await,
            Kind::Batch => self.client.batch(path, vec![BatchStep::SetValue { name, value }]).await,
            Kind::SetProperty => self.client.set_property(group, scope, &name, Some(value)).await.map(drop),
            Kind::Transaction => {
                let mut transaction = Transaction::new();
                transaction.set_properties(group, scope, vec![PropertyChange { name, value: Some(value) }]);
                self.client.commit(transaction).await.map(drop)
            }
        }
    }

    /// Fills the keys in turn, finds the last size that fits, and tries its neighbours with each kind.
    async fn fill(&mut self, kinds: &[Kind], paths: &[String], limit: usize) {
        for path in paths {
            self.client.create_key(path).await.unwrap();
        }
        self.write(kinds[0], &paths[0], "last", 4).await.unwrap();
        let mut written = Vec::new();
        for path in paths.iter().cycle() {
            let (kind, bytes) = (*self.random.choice(kinds).unwrap(), self.random.usize(MIB / 2..MIB - 1_000));
            match self.write(kind, path, &written.len().to_string(), bytes).await {
                Ok(()) => written.push(bytes),
                Err(_) => break,
            }
        }
        let (mut fits, mut exceeds) = (4, VALUE_BYTES);
        while exceeds - fits > 1 {
            let middle = usize::midpoint(fits, exceeds);
            let is_accepted = self.write(kinds[0], &paths[0], "last", middle).await.is_ok();
            *(if is_accepted { &mut fits } else { &mut exceeds }) = middle;
        }
        let total = written.iter().sum::<usize>() + fits;
        assert!((limit - limit / 100..=limit).contains(&total), "{total} of {limit}");
        for kind in kinds {
            self.write(*kind, &paths[0], "last", fits - 1).await.unwrap();
            self.write(*kind, &paths[0], "last", fits).await.unwrap();
            let refusal = self.write(*kind, &paths[0], "last", fits + 1).await.unwrap_err();
            assert!(refusal.message.contains(&format!(" {} MiB", limit / MIB)), "{kind:?}: {refusal}");
        }
        let mut read = 0;
        for path in paths {
            read += self.client.key(path).await.unwrap().values.iter().map(|(_, value)| value.size()).sum::<usize>();
            if !path.ends_with("Parameters") {
                self.client.delete_key(path, true).await.unwrap();
            }
        }
        assert_eq!(read, total);
    }

    async fn one_value(&self, path: &str) {
        self.client.create_key(path).await.unwrap();
        for kind in ALL {
            for bytes in [VALUE_BYTES - 1, VALUE_BYTES, VALUE_BYTES + 1] {
                assert_eq!(
                    self.write(kind, path, "one", bytes).await.is_ok(),
                    bytes <= VALUE_BYTES,
                    "{kind:?} {bytes}"
                );
            }
        }
        self.client.delete_value(path, "one").await.unwrap();
    }

    async fn one_request(&self) {
        self.client.create_key("Steps").await.unwrap();
        for count in [BATCH_STEPS_MAX - 1, BATCH_STEPS_MAX, BATCH_STEPS_MAX + 1] {
            let steps = (0..count).map(|it| BatchStep::SetValue { name: it.to_string(), value: Value::Dword(1) });
            assert_eq!(self.client.batch("Steps", steps.collect()).await.is_ok(), count <= BATCH_STEPS_MAX);
        }
        for count in [TRANSACTION_STEPS_MAX - 1, TRANSACTION_STEPS_MAX, TRANSACTION_STEPS_MAX + 1] {
            let mut transaction = Transaction::new();
            for step in 0..count {
                let change = PropertyChange { name: "Step".into(), value: Some(Value::Dword(step as u32)) };
                transaction.set_properties(Object::Group("Data"), PropertyScope::Private, vec![change]);
            }
            assert_eq!(self.client.commit(transaction).await.is_ok(), count <= TRANSACTION_STEPS_MAX);
        }
        self.client.delete_value(&self.group_key("Parameters").await, "Step").await.unwrap();
        for (bytes, is_accepted) in [(MIB - 1_000, true), (MIB, false)] {
            let step = BatchStep::SetValue { name: "same".into(), value: Value::Binary(vec![0; bytes].into()) };
            assert_eq!(self.client.batch("Steps", vec![step; 16]).await.is_ok(), is_accepted);
        }
        self.client.delete_key("Steps", true).await.unwrap();
    }

    async fn group_key(&self, subkey: &str) -> String {
        format!("Groups\\{}\\{subkey}", self.client.group("Data").await.unwrap().id)
    }
}

#[tokio::test]
#[ignore = "slow: ./check full ignored"]
async fn no_request_near_a_limit_harms_the_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok("app Mail 'echo >>starts; exec sleep 10000'; quorate group online Mail; quorate group create Data");
    let client = Client::connect(&Endpoint::unix(services.socket(2))).await.unwrap();
    let client = client.with_request_timeout(Duration::from_secs(120));
    let term = client.cluster().await.unwrap().term;
    let seed = std::env::var("PROPTEST_RNG_SEED").map_or(0, |seed| seed.parse().unwrap());
    let mut writer = Writer { client, random: fastrand::Rng::with_seed(seed) };

    let object = [writer.group_key("A").await, writer.group_key("B").await];
    let properties = [writer.group_key("Parameters").await];
    writer.one_value(&properties[0]).await;
    writer.one_request().await;
    writer.fill(&REGISTRY, &["Key".into()], KEY_BYTES).await;
    writer.fill(&REGISTRY, &object, OBJECT_BYTES).await;
    writer.fill(&REGISTRY, &Vec::from_iter((0..32).map(|it| format!("Shop\\{it}"))), DATABASE_BYTES).await;
    writer.fill(&ALL, &properties, PROPERTIES_BYTES).await;

    assert_eq!(writer.client.cluster().await.unwrap().term, term);
    sh.ok("quorate wait group:Mail --for online; test $(wc -l <starts) = 1");
}
