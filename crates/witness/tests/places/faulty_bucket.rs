//! Buckets that misbehave as real ones do.

use crate::held;
use crate::kinds::{Kind, runtime};
use consensus::io::{Record, WitnessAnswer, WitnessStep};
use std::collections::{BTreeMap, VecDeque};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use witness::{Bucket, Cloud, Provider, Secret, perform};

/// What an S3 server has, and how it fails.
#[derive(Default)]
struct Server {
    objects: BTreeMap<String, Vec<u8>>,
    ignores_conditions: bool,
    /// For the next writes: the status, and whether the object is stored all the same.
    failures: VecDeque<(u16, bool)>,
    requests: usize,
}

impl Server {
    fn answer(&mut self, method: &str, path: &str, body: Vec<u8>) -> (u16, Vec<u8>) {
        self.requests += 1;
        if method == "PUT" {
            let is_refused = self.objects.contains_key(path) && !self.ignores_conditions;
            let (status, stores) =
                self.failures.pop_front().unwrap_or((if is_refused { 412 } else { 200 }, !is_refused));
            if stores {
                self.objects.insert(path.to_owned(), body);
            }
            return (status, Vec::new());
        }
        if !path.contains("list-type") {
            return self.objects.get(path).map_or((404, Vec::new()), |body| (200, body.clone()));
        }
        let rest = "<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>";
        let keys = self.objects.keys().map(|path| path.trim_start_matches("/votes/"));
        let list: String = keys.map(|key| format!("<Contents><Key>{key}</Key>{rest}</Contents>")).collect();
        (200, format!("<ListBucketResult>{list}</ListBucketResult>").into_bytes())
    }
}

fn serve_one(mut stream: TcpStream, server: &Mutex<Server>) {
    let mut reader = BufReader::new(&stream);
    let head: Vec<String> = reader.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body).unwrap();
    let words: Vec<&str> = head[0].split(' ').collect();
    let (status, body) = server.lock().unwrap().answer(words[0], words[1], body);
    let headers = "ETag: \"1\"\r\nLast-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r\nConnection: close";
    write!(stream, "HTTP/1.1 {status} -\r\n{headers}\r\nContent-Length: {}\r\n\r\n", body.len()).unwrap();
    stream.write_all(&body).unwrap();
}

/// A witness that was created there.
fn start() -> (Cloud, Arc<Mutex<Server>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let server = Arc::new(Mutex::new(Server::default()));
    let served = Arc::clone(&server);
    std::thread::spawn(move || listener.incoming().for_each(|stream| serve_one(stream.unwrap(), &served)));
    let (account, name, region, secret) = ("id".into(), "votes".into(), "here".into(), Secret::Key("key".into()));
    let bucket = Bucket { provider: Provider::S3, account, name, endpoint, region, secret };
    let mut place = Cloud::new(&bucket, Kind::CLUSTER, 1, runtime()).unwrap();
    perform(&mut place, WitnessStep::Create(Record::default())).unwrap();
    (place, server)
}

#[test]
fn a_bucket_that_ignores_conditions_is_refused_every_time() {
    let (mut place, server) = start();
    server.lock().unwrap().ignores_conditions = true;
    for _ in 0..3 {
        let error = perform(&mut place, WitnessStep::Find).unwrap_err().to_string();
        assert!(error.contains("If-None-Match"), "{error}");
    }
}

#[test]
fn a_write_that_the_service_asks_to_repeat_is_repeated() {
    for failure in [(503, false), (409, false), (429, false), (500, true)] {
        let (mut place, server) = start();
        server.lock().unwrap().failures.push_back(failure);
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
        server.lock().unwrap().requests = 0;
        let record = held(1, version);
        perform(&mut place, WitnessStep::Replace { version, before, record }).unwrap();
        before = record;
        server.lock().unwrap().requests == 1
    });
    assert!(is_saved);
}
