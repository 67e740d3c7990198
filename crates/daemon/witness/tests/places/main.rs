//! What every place has to do, tried on a directory, on a disk, and on servers that speak like S3 and Azure Blob Storage.

mod disks;
mod faulty_bucket;
mod kinds;

use consensus::io::{Record, WitnessAnswer, WitnessStep, WitnessVote};
use disks::Disk;
use kinds::Kind;
use model::{NodeId, VoterId};
use std::thread;
use witness::{FileShare, Place, perform};

/// A kind of places; what it has is gone when this is dropped.
trait Tried {
    fn place(&self, number: u32) -> Box<dyn Place + Send>;

    /// The latest version, as an administrator might.
    fn delete(&self, number: u32, version: u64);
}

impl Tried for Kind {
    fn place(&self, number: u32) -> Box<dyn Place + Send> {
        self.place(number)
    }

    fn delete(&self, number: u32, version: u64) {
        self.delete(number, version);
    }
}

fn kinds() -> Vec<Box<dyn Tried>> {
    let disks = Disk::all().into_iter().map(|disk| Box::new(disk) as Box<dyn Tried>);
    kinds::kinds().into_iter().map(|kind| Box::new(kind) as Box<dyn Tried>).chain(disks).collect()
}

fn held(node: u32, term: u64) -> Record {
    Record { term, vote: WitnessVote::Held(VoterId { node: NodeId(node), storage: 1 }) }
}

#[test]
fn a_record_is_created_once_and_only_on_request() {
    for kind in kinds() {
        let mut place = kind.place(1);
        assert!(perform(&mut *place, WitnessStep::Read).is_err(), "nothing was ever there");
        for _ in 0..2 {
            assert_eq!(perform(&mut *place, WitnessStep::Find).unwrap(), WitnessAnswer::Missing);
        }
        let record = Record { term: 4, vote: WitnessVote::Free((4, 90)) };
        assert_eq!(perform(&mut *place, WitnessStep::Create(record)).unwrap(), WitnessAnswer::Written);
        assert!(perform(&mut *place, WitnessStep::Create(Record::default())).is_err());
        assert_eq!(perform(&mut *place, WitnessStep::Find).unwrap(), WitnessAnswer::Found { version: 1, record });
        assert!(perform(&mut *kind.place(2), WitnessStep::Read).is_err(), "each witness has its own");
    }
}

#[test]
fn each_version_has_one_winner() {
    for kind in kinds() {
        perform(&mut *kind.place(1), WitnessStep::Create(Record::default())).unwrap();
        let mut before = Record::default();
        for version in 2..50 {
            let race = |node: u32| {
                let mut place = kind.place(1);
                let step = WitnessStep::Replace { version, before, record: held(node, version) };
                move || (node, perform(&mut *place, step).unwrap())
            };
            let racers: Vec<_> = (1..=4).map(|node| thread::spawn(race(node))).collect();
            let answers: Vec<_> = racers.into_iter().map(|racer| racer.join().unwrap()).collect();
            let winners: Vec<u32> =
                answers.iter().filter(|(_, answer)| *answer == WitnessAnswer::Written).map(|(node, _)| *node).collect();
            assert_eq!(winners.len(), 1, "version {version}: {answers:?}");
            let record = held(winners[0], version);
            let lost = answers.iter().filter(|(node, _)| *node != winners[0]);
            lost.for_each(|(_, answer)| assert_eq!(*answer, WitnessAnswer::Found { version, record }));
            before = record;
        }
    }
}

#[test]
fn a_free_vote_advances_and_a_held_one_stays() {
    for kind in kinds() {
        perform(&mut *kind.place(1), WitnessStep::Create(Record::default())).unwrap();
        for index in [40, 90] {
            perform(&mut *kind.place(1), WitnessStep::Advance((3, index))).unwrap();
        }
        let mut place = kind.place(1);
        let (version, free) = place.read().unwrap().unwrap();
        assert_eq!(free, Record { term: 0, vote: WitnessVote::Free((3, 90)) });
        assert!(place.write(version + 1, free, held(2, 4)).unwrap());
        perform(&mut *place, WitnessStep::Advance((3, 95))).unwrap();
        assert_eq!(place.read().unwrap(), Some((version + 1, held(2, 4))));
    }
}

#[test]
fn what_was_deleted_is_no_new_witness() {
    for kind in kinds() {
        let mut place = kind.place(1);
        perform(&mut *place, WitnessStep::Create(Record::default())).unwrap();
        assert!(place.write(2, Record::default(), held(1, 5)).unwrap());
        kind.delete(1, 2);
        let step = WitnessStep::Replace { version: 3, before: held(1, 5), record: held(1, 6) };
        let answer = perform(&mut *place, step);
        assert!(answer.is_err(), "the version before is gone: {answer:?}");
        kind.delete(1, 1);
        assert!(perform(&mut *place, WitnessStep::Read).is_err());
        let step = WitnessStep::Replace { version: 2, before: Record::default(), record: held(1, 6) };
        assert!(perform(&mut *place, step).is_err());
    }
}

/// An older copy was put back, and somebody has gone on from there: who knows the versions that were there before goes by the new ones.
#[test]
fn a_version_that_was_written_anew_is_another_one() {
    for kind in kinds() {
        let mut place = kind.place(1);
        perform(&mut *place, WitnessStep::Create(Record::default())).unwrap();
        let (known, now) = (held(1, 5), held(2, 6));
        assert!(place.write(2, Record::default(), known).unwrap());
        kind.delete(1, 2);
        assert!(place.write(2, Record::default(), now).unwrap());
        let step = WitnessStep::Replace { version: 3, before: known, record: held(1, 7) };
        assert_eq!(perform(&mut *place, step).unwrap(), WitnessAnswer::Found { version: 2, record: now });
    }
}

#[test]
fn a_server_that_is_gone_gives_no_answer() {
    for kind in kinds() {
        let mut place = kind.place(1);
        perform(&mut *place, WitnessStep::Create(Record::default())).unwrap();
        drop(kind);
        let error = perform(&mut *place, WitnessStep::Read).unwrap_err().to_string();
        assert!(error.contains("quorate-") || error.contains("/tmp"), "{error}");
        assert!(!error.contains(kinds::SECRET), "{error}");
    }
}

#[test]
fn a_damaged_record_gives_no_answer() {
    let share = tempfile::tempdir().unwrap();
    let mut place = FileShare::new(share.path(), Kind::CLUSTER, 1);
    perform(&mut place, WitnessStep::Create(Record::default())).unwrap();
    let directory = std::fs::read_dir(share.path()).unwrap().next().unwrap().unwrap().path();
    let file = directory.join(format!("{:020}", 1));
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("\"term\": 0", "\"term\": 9")).unwrap();
    let error = perform(&mut place, WitnessStep::Read).unwrap_err();
    assert_eq!(error.to_string(), "version 1 of the witness's record is damaged");
}
