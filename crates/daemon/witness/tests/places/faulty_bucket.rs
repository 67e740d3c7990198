//! Buckets that misbehave as real ones do.

use crate::held;
use crate::kinds::{Kind, runtime};
use consensus::io::{Record, WitnessAnswer, WitnessStep};
use lab::bucket::{self, FakeBucket};
use std::net::TcpListener;
use witness::{Bucket, Cloud, Provider, Secret, perform};

/// A witness that was created there.
fn start() -> (Cloud, FakeBucket) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let server = FakeBucket::default();
    let served = server.clone();
    std::thread::spawn(move || served.serve(&listener));
    let (account, name, region, secret) = ("id".into(), bucket::NAME.into(), "here".into(), Secret::Key("key".into()));
    let bucket = Bucket { provider: Provider::S3, account, name, endpoint, region, secret };
    let mut place = Cloud::new(&bucket, Kind::CLUSTER, 1, runtime()).unwrap();
    perform(&mut place, WitnessStep::Create(Record::default())).unwrap();
    (place, server)
}

#[test]
fn a_bucket_that_ignores_conditions_is_refused_every_time() {
    let (mut place, server) = start();
    server.behavior().ignores_conditions = true;
    for _ in 0..3 {
        let error = perform(&mut place, WitnessStep::Find).unwrap_err().to_string();
        assert!(error.contains("If-None-Match"), "{error}");
    }
}

#[test]
fn a_write_that_the_service_asks_to_repeat_is_repeated() {
    for failure in [(503, false), (409, false), (429, false), (500, true)] {
        let (mut place, server) = start();
        server.behavior().failures.push_back(failure);
        let step = WitnessStep::Replace { version: 2, before: Record::default(), record: held(1, 5) };
        assert_eq!(perform(&mut place, step).unwrap(), WitnessAnswer::Written, "{failure:?}");
    }
}

#[test]
fn a_record_that_was_just_read_is_replaced_with_one_request() {
    let (mut place, server) = start();
    let mut before = Record::default();
    // On a busy machine the read may be too old by the time of the write.
    let is_saved = (2..20).any(|version| {
        perform(&mut place, WitnessStep::Read).unwrap();
        server.behavior().requests = 0;
        let record = held(1, version);
        perform(&mut place, WitnessStep::Replace { version, before, record }).unwrap();
        before = record;
        server.behavior().requests == 1
    });
    assert!(is_saved);
}
