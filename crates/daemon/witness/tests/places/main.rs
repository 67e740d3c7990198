//! Contract tests for every witness store, run on a directory, a disk, and servers compatible with S3 and Azure Blob
//! Storage.

mod disks;
mod faulty_bucket;
mod kinds;

use consensus::io::{Record, WitnessRequest, WitnessResponse, WitnessVote};
use disks::Disk;
use kinds::Kind;
use model::{NodeId, VoterId};
use std::thread;
use witness::{FileShare, WitnessStore, execute};

/// A backend under test. Dropping it deletes its contents.
trait TestBackend {
    fn store(&self, number: u32) -> Box<dyn WitnessStore + Send>;

    /// Deletes the latest version, as an administrator might.
    fn delete(&self, number: u32, version: u64);
}

impl TestBackend for Kind {
    fn store(&self, number: u32) -> Box<dyn WitnessStore + Send> {
        self.store(number)
    }

    fn delete(&self, number: u32, version: u64) {
        self.delete(number, version);
    }
}

fn kinds() -> Vec<Box<dyn TestBackend>> {
    let disks = Disk::all().into_iter().map(|disk| Box::new(disk) as Box<dyn TestBackend>);
    kinds::kinds().into_iter().map(|kind| Box::new(kind) as Box<dyn TestBackend>).chain(disks).collect()
}

fn held(node: u32, term: u64) -> Record {
    Record { term, vote: WitnessVote::Held(VoterId { node: NodeId(node), storage: 1 }) }
}

#[test]
fn record_is_created_once_and_only_on_request() {
    for kind in kinds() {
        let mut store = kind.store(1);
        assert!(execute(&mut *store, WitnessRequest::Read).is_err(), "nothing was ever there");
        for _ in 0..2 {
            assert_eq!(execute(&mut *store, WitnessRequest::Find).unwrap(), WitnessResponse::Missing);
        }
        let record = Record { term: 4, vote: WitnessVote::Free((4, 90)) };
        assert_eq!(execute(&mut *store, WitnessRequest::Create(record)).unwrap(), WitnessResponse::Written);
        assert!(execute(&mut *store, WitnessRequest::Create(Record::default())).is_err());
        assert_eq!(execute(&mut *store, WitnessRequest::Find).unwrap(), WitnessResponse::Found { version: 1, record });
        assert!(execute(&mut *kind.store(2), WitnessRequest::Read).is_err(), "each witness has its own");
    }
}

#[test]
fn each_version_has_one_winner() {
    for kind in kinds() {
        execute(&mut *kind.store(1), WitnessRequest::Create(Record::default())).unwrap();
        let mut before = Record::default();
        for version in 2..50 {
            let race = |node: u32| {
                let mut store = kind.store(1);
                let request = WitnessRequest::Replace { version, before, record: held(node, version) };
                move || (node, execute(&mut *store, request).unwrap())
            };
            let racers: Vec<_> = (1..=4).map(|node| thread::spawn(race(node))).collect();
            let responses: Vec<_> = racers.into_iter().map(|racer| racer.join().unwrap()).collect();
            let winners: Vec<u32> = responses
                .iter()
                .filter(|(_, response)| *response == WitnessResponse::Written)
                .map(|(node, _)| *node)
                .collect();
            assert_eq!(winners.len(), 1, "version {version}: {responses:?}");
            let record = held(winners[0], version);
            let lost = responses.iter().filter(|(node, _)| *node != winners[0]);
            lost.for_each(|(_, response)| assert_eq!(*response, WitnessResponse::Found { version, record }));
            before = record;
        }
    }
}

#[test]
fn free_vote_advances_and_held_vote_does_not() {
    for kind in kinds() {
        execute(&mut *kind.store(1), WitnessRequest::Create(Record::default())).unwrap();
        for index in [40, 90] {
            execute(&mut *kind.store(1), WitnessRequest::Advance((3, index))).unwrap();
        }
        let mut store = kind.store(1);
        let (version, free) = store.read().unwrap().unwrap();
        assert_eq!(free, Record { term: 0, vote: WitnessVote::Free((3, 90)) });
        assert!(store.write(version + 1, free, held(2, 4)).unwrap());
        execute(&mut *store, WitnessRequest::Advance((3, 95))).unwrap();
        assert_eq!(store.read().unwrap(), Some((version + 1, held(2, 4))));
    }
}

#[test]
fn deleted_versions_cause_errors() {
    for kind in kinds() {
        let mut store = kind.store(1);
        execute(&mut *store, WitnessRequest::Create(Record::default())).unwrap();
        assert!(store.write(2, Record::default(), held(1, 5)).unwrap());
        kind.delete(1, 2);
        let request = WitnessRequest::Replace { version: 3, before: held(1, 5), record: held(1, 6) };
        let response = execute(&mut *store, request);
        assert!(response.is_err(), "the version before is gone: {response:?}");
        kind.delete(1, 1);
        assert!(execute(&mut *store, WitnessRequest::Read).is_err());
        let request = WitnessRequest::Replace { version: 2, before: Record::default(), record: held(1, 6) };
        assert!(execute(&mut *store, request).is_err());
    }
}

/// An older copy was restored and another node has continued from it. A node that knew the overwritten versions must
/// adopt the new ones.
#[test]
fn rewritten_version_rejects_stale_writer() {
    for kind in kinds() {
        let mut store = kind.store(1);
        execute(&mut *store, WitnessRequest::Create(Record::default())).unwrap();
        let (stale, current) = (held(1, 5), held(2, 6));
        assert!(store.write(2, Record::default(), stale).unwrap());
        kind.delete(1, 2);
        assert!(store.write(2, Record::default(), current).unwrap());
        let request = WitnessRequest::Replace { version: 3, before: stale, record: held(1, 7) };
        assert_eq!(execute(&mut *store, request).unwrap(), WitnessResponse::Found { version: 2, record: current });
    }
}

#[test]
fn unreachable_store_returns_error() {
    for kind in kinds() {
        let mut store = kind.store(1);
        execute(&mut *store, WitnessRequest::Create(Record::default())).unwrap();
        drop(kind);
        let error = execute(&mut *store, WitnessRequest::Read).unwrap_err().to_string();
        assert!(error.contains("quorate-") || error.contains("/tmp"), "{error}");
        assert!(!error.contains(kinds::SECRET), "{error}");
    }
}

#[test]
fn damaged_record_returns_error() {
    let share = tempfile::tempdir().unwrap();
    let mut store = FileShare::new(share.path(), Kind::CLUSTER, 1);
    execute(&mut store, WitnessRequest::Create(Record::default())).unwrap();
    let directory = std::fs::read_dir(share.path()).unwrap().next().unwrap().unwrap().path();
    let file = directory.join(format!("{:020}", 1));
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("\"term\": 0", "\"term\": 9")).unwrap();
    let error = execute(&mut store, WitnessRequest::Read).unwrap_err();
    assert_eq!(error.to_string(), "version 1 of the witness's record is damaged");
}
