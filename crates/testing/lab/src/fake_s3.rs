//! A fake S3 server with one bucket, which can misbehave as real ones do. It implements the three requests that a
//! witness uses and does not check signatures.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

pub const NAME: &str = "votes";

/// The server's injected faults, request count and stored objects.
#[derive(Default)]
pub struct Behavior {
    /// Overwrite existing objects despite `If-None-Match`.
    pub ignores_conditions: bool,
    /// Look whether an object exists when a write arrives, but store it only after half of the latency.
    pub checks_early: bool,
    /// Scripted results of the next writes: the HTTP status, and whether the object is stored anyway.
    pub failures: VecDeque<(u16, bool)>,
    /// Percentage of requests that fail with 503.
    pub failure_percent: u8,
    pub latency_ms: Option<RangeInclusive<u64>>,
    pub requests: usize,
    objects: BTreeMap<String, Vec<u8>>,
}

#[derive(Clone, Default)]
pub struct FakeBucket(Arc<Mutex<Behavior>>);

impl FakeBucket {
    pub fn behavior(&self) -> MutexGuard<'_, Behavior> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Serves requests forever.
    pub fn serve(&self, listener: &TcpListener) {
        for stream in listener.incoming().flatten() {
            let bucket = self.clone();
            // An error means that the client has given up.
            thread::spawn(move || drop(bucket.serve_request(stream)));
        }
    }

    fn serve_request(&self, mut stream: TcpStream) -> io::Result<()> {
        let mut request = Request::read(&stream)?;
        if let behavior = self.behavior()
            && behavior.checks_early
        {
            request.is_conditional &= behavior.objects.contains_key(&request.target);
        }
        // Spend half of the latency on the request and half on the response.
        let one_way = Duration::from_millis(self.behavior().latency_ms.clone().map_or(0, fastrand::u64)) / 2;
        thread::sleep(one_way);
        let (status, body) = self.behavior().respond(request);
        thread::sleep(one_way);
        let headers = "ETag: \"1\"\r\nLast-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r\nConnection: close";
        let head = format!("HTTP/1.1 {status} -\r\n{headers}\r\nContent-Length: {}\r\n\r\n", body.len());
        stream.write_all(&[head.as_bytes(), &body].concat())
    }
}

struct Request {
    method: String,
    target: String,
    is_conditional: bool,
    body: Vec<u8>,
}

impl Request {
    fn read(stream: &TcpStream) -> io::Result<Request> {
        let mut reader = BufReader::new(stream);
        let lines = reader.by_ref().lines().take_while(|line| !line.as_ref().is_ok_and(String::is_empty));
        let head: Vec<String> = lines.collect::<io::Result<_>>()?;
        let header = |name: &str| head.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        let mut body = vec![0; header("content-length").and_then(|length| length.parse().ok()).unwrap_or(0)];
        reader.read_exact(&mut body)?;
        let mut fields = head.first().ok_or(io::ErrorKind::UnexpectedEof)?.split(' ').map(str::to_owned);
        let (method, target) = (fields.next().unwrap_or_default(), fields.next().unwrap_or_default());
        Ok(Request { method, target, is_conditional: header("if-none-match").is_some(), body })
    }
}

impl Behavior {
    fn respond(&mut self, request: Request) -> (u16, Vec<u8>) {
        self.requests += 1;
        if fastrand::u8(..100) < self.failure_percent {
            return (503, Vec::new());
        }
        match (request.method.as_str(), request.target.split_once("prefix=")) {
            ("PUT", _) => (self.put(request), Vec::new()),
            (_, Some((_, query))) => (200, self.list(query.split('&').next().unwrap_or_default())),
            _ => self.objects.get(&request.target).map_or((404, Vec::new()), |body| (200, body.clone())),
        }
    }

    fn put(&mut self, request: Request) -> u16 {
        let is_refused =
            request.is_conditional && !self.ignores_conditions && self.objects.contains_key(&request.target);
        let (status, stores) = self.failures.pop_front().unwrap_or((if is_refused { 412 } else { 200 }, !is_refused));
        if stores {
            self.objects.insert(request.target, request.body);
        }
        status
    }

    fn list(&self, prefix: &str) -> Vec<u8> {
        let (root, prefix) = (format!("/{NAME}/"), prefix.replace("%2F", "/"));
        let keys =
            self.objects.keys().filter_map(|path| path.strip_prefix(&root)).filter(|key| key.starts_with(&prefix));
        let rest = "<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>";
        let list: String = keys.map(|key| format!("<Contents><Key>{key}</Key>{rest}</Contents>")).collect();
        format!("<ListBucketResult>{list}</ListBucketResult>").into_bytes()
    }
}
