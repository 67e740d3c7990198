//! Witness stores for the tests: a directory, moto in place of S3, and Azurite in place of Azure. The last two are
//! skipped if they are not installed, except in CI.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use model::Guid;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};
use tempfile::TempDir;
use tokio::runtime::{Handle, Runtime};
use witness::{Bucket, Cloud, FileShare, Provider, Secret, WitnessStore};

/// Azurite's well-known public account key.
pub const SECRET: &str = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";
const ACCOUNT: &str = "devstoreaccount1";
const NAME: &str = "witness";
const DEADLINE: Duration = Duration::from_secs(60);

/// A test backend. Dropping it stops its server and deletes its contents.
pub enum Kind {
    Share(TempDir),
    Cloud { bucket: Bucket, server: Child, _folder: TempDir },
}

impl Drop for Kind {
    fn drop(&mut self) {
        if let Kind::Cloud { server, .. } = self {
            server.kill().unwrap();
            server.wait().unwrap();
        }
    }
}

pub fn runtime() -> Handle {
    static RUNTIME: LazyLock<Runtime> =
        LazyLock::new(|| tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap());
    RUNTIME.handle().clone()
}

pub fn kinds() -> Vec<Kind> {
    let cloud = [(Provider::S3, "moto_server"), (Provider::Azure, "azurite-blob")];
    let cloud = cloud.into_iter().filter_map(|(provider, program)| Kind::cloud(provider, program));
    std::iter::once(Kind::Share(tempfile::tempdir().unwrap())).chain(cloud).collect()
}

impl Kind {
    pub const CLUSTER: Guid = Guid([9; 16]);

    fn cloud(provider: Provider, program: &str) -> Option<Kind> {
        let port = lab::services::free_ports(1);
        let directory = tempfile::tempdir().unwrap();
        let program = lab::program_or_skip(program)?;
        let mut command = Command::new(if provider == Provider::S3 { lab::FAKE_S3.into() } else { program });
        match provider {
            Provider::S3 => command.arg(port.to_string()),
            Provider::Azure => command
                .args(["--blobHost", "127.0.0.1", "--blobPort", &port.to_string(), "--silent"])
                .args(["--skipApiVersionCheck", "--inMemoryPersistence", "--disableTelemetry"]),
        };
        let started = command.current_dir(directory.path()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let server = started.unwrap();
        let (account, endpoint) = match provider {
            Provider::S3 => ("key", format!("http://127.0.0.1:{port}")),
            Provider::Azure => (ACCOUNT, format!("http://127.0.0.1:{port}/{ACCOUNT}")),
        };
        create_bucket(provider, port);
        let secret = Secret::Key(SECRET.into());
        let region = "us-east-1".into();
        let bucket = Bucket { provider, account: account.into(), name: NAME.into(), endpoint, region, secret };
        Some(Kind::Cloud { bucket, server, _folder: directory })
    }

    pub fn store(&self, number: u32) -> Box<dyn WitnessStore + Send> {
        match self {
            Kind::Share(share) => Box::new(FileShare::new(share.path(), Kind::CLUSTER, number)),
            Kind::Cloud { bucket, .. } => Box::new(Cloud::new(bucket, Kind::CLUSTER, number, runtime()).unwrap()),
        }
    }

    /// Deletes a version, as an administrator might.
    pub fn delete(&self, number: u32, version: u64) {
        let directory = format!("quorate-{}-{number}", Kind::CLUSTER);
        let name = format!("{version:020}");
        match self {
            Kind::Share(share) => std::fs::remove_file(share.path().join(directory).join(name)).unwrap(),
            Kind::Cloud { bucket, .. } => {
                let port = bucket.endpoint.split([':', '/']).nth(4).unwrap().parse().unwrap();
                let response =
                    http_request(bucket.provider, port, "DELETE", &format!("{NAME}/{directory}/{name}"), "").unwrap();
                assert!(response.starts_with("HTTP/1.1 20"), "{response}");
            }
        }
    }
}

fn create_bucket(provider: Provider, port: u16) {
    let query = if provider == Provider::Azure { "restype=container" } else { "" };
    // A connection alone proves nothing: a child process of another test may still hold the socket that was used to
    // probe the port.
    let response =
        lab::wait::until("the server answers", DEADLINE, || http_request(provider, port, "PUT", NAME, query).ok());
    assert!(response.starts_with("HTTP/1.1 20"), "{response}");
}

/// Sends a raw HTTP request, for operations that the product's libraries never perform: creating buckets and deleting
/// objects.
fn http_request(provider: Provider, port: u16, method: &str, path: &str, query: &str) -> io::Result<String> {
    // moto does not verify the signature.
    let scope = "Credential=key/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=none";
    let mut head = format!("Authorization: AWS4-HMAC-SHA256 {scope}\r\n");
    let mut root = "";
    if provider == Provider::Azure {
        root = "/devstoreaccount1";
        let now: jiff::Timestamp = SystemTime::now().try_into().unwrap();
        let date = now.strftime("%a, %d %b %Y %H:%M:%S GMT");
        let headers = format!("x-ms-date:{date}\nx-ms-version:2021-08-06\n");
        let query = if query.is_empty() { String::new() } else { format!("\n{}", query.replace('=', ":")) };
        let signed = format!("{method}{}{headers}/{ACCOUNT}/{ACCOUNT}/{path}{query}", "\n".repeat(12));
        let key = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, &BASE64_STANDARD.decode(SECRET).unwrap());
        let signature = BASE64_STANDARD.encode(ring::hmac::sign(&key, signed.as_bytes()));
        head = headers.replace('\n', "\r\n") + &format!("Authorization: SharedKey {ACCOUNT}:{signature}\r\n");
    }
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    let rest = "Content-Length: 0\r\nConnection: close\r\n\r\n";
    write!(stream, "{method} {root}/{path}?{query} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n{head}{rest}")?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response)
}
