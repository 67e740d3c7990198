//! Cloud witness: a bucket of S3 or a compatible service, or a container of Azure Blob Storage. Each version is a
//! separate object, created only if it does not exist. No version is overwritten or deleted.

use crate::encoding::{COMMITTED, Owner, apply_committed, decode, encode, encode_committed};
use crate::resolver::LastKnownAddresses;
use crate::{WitnessStore, WitnessStoreError, run_on};
use consensus::io::{LogEnd, Record};
use futures_util::TryStreamExt;
use futures_util::future::{join, try_join, try_join_all};
use model::Guid;
use object_store::aws::AmazonS3Builder;
use object_store::azure::{AzureConfigKey, MicrosoftAzureBuilder};
use object_store::path::Path;
use object_store::{
    BackoffConfig, ClientOptions, Error, ObjectStore, ObjectStoreExt, PutMode, PutOptions, RetryConfig,
};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::runtime::Handle;

/// Timeout for one request. No request is retried after this time.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of retries. S3 asks clients to retry after 409, 500 or 503. A lease is running out in the meantime,
/// so the backoff is short.
const RETRIES: usize = 3;
const BACKOFF: BackoffConfig =
    BackoffConfig { init_backoff: Duration::from_millis(5), max_backoff: Duration::from_millis(50), base: 2.0 };
/// A version that was read within this time is not read again before it is replaced.
const CACHE_TTL: Duration = Duration::from_secs(1);
/// Name of the object, next to the versions, that is used to test conditional writes.
const CHECK_OBJECT: &str = "check";
/// The first round also opens the connections, so that the writes of the others arrive together.
const RACE_ROUNDS: usize = 3;
const RACE_WRITERS: usize = 4;
const AZURE_DOMAIN: &str = "core.windows.net";

/// The cloud storage provider.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Provider {
    S3,
    Azure,
}

/// Location and credentials of a bucket or container.
#[derive(Clone, PartialEq, Eq)]
pub struct Bucket {
    pub provider: Provider,
    /// The name of the storage account, or the id of an access key.
    pub account: String,
    pub name: String,
    /// A URL, or for Azure also the domain of a national cloud. Empty selects the provider's default.
    pub endpoint: String,
    pub region: String,
    pub secret: Secret,
}

#[derive(Clone, PartialEq, Eq)]
pub enum Secret {
    Key(String),
    /// A shared access signature.
    Token(String),
}

/// Omits the secret.
impl fmt::Debug for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {} {}", self.provider, self.endpoint, self.name)
    }
}

#[derive(Clone, Debug)]
pub struct Cloud {
    owner: Owner,
    store: Arc<dyn ObjectStore>,
    directory: Path,
    runtime: Handle,
    /// Cache shared between clones. It saves requests, each of which may take a tenth of a lease.
    cache: Arc<Mutex<Cache>>,
}

#[derive(Debug)]
struct Cache {
    /// The latest version that was read or written.
    version: u64,
    /// That version's record and the time at which it was read. Cleared by the next write.
    read: Option<(Record, Instant)>,
}

impl Cloud {
    /// See [`crate::FileShare::new`]. Calls run on `runtime` and block on it, so never make them from one of its own
    /// threads.
    pub fn new(bucket: &Bucket, cluster: Guid, number: u32, runtime: Handle) -> Result<Cloud, WitnessStoreError> {
        let directory = Path::from(format!("quorate-{cluster}-{number}"));
        let store = open(bucket, url_of(bucket)?, &directory)?;
        let cache = Arc::new(Mutex::new(Cache { version: 1, read: None }));
        Ok(Cloud { owner: Owner { cluster, number }, store, directory, runtime, cache })
    }

    /// Runs requests about `path`, and waits for their result.
    fn request<T: Send + 'static, F>(
        &self,
        path: &Path,
        send: impl FnOnce(Cloud, Path) -> F,
    ) -> Result<T, WitnessStoreError>
    where
        F: Future<Output = Result<T, Error>> + Send + 'static,
    {
        run_on(&self.runtime, send(self.clone(), path.clone()))?.map_err(|error| store_error(path, &error))
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn path(&self, version: u64) -> Path {
        self.directory.clone().join(format!("{version:020}"))
    }

    async fn latest_version(&self) -> Result<Option<u64>, Error> {
        let version = |path: &Path| path.filename().filter(|name| name.len() == 20)?.parse::<u64>().ok();
        let all = self.store.list(Some(&self.directory));
        all.try_fold(None, |latest, object| std::future::ready(Ok(version(&object.location).max(latest)))).await
    }

    async fn read_object(&self, path: &Path) -> Result<Vec<u8>, Error> {
        Ok(self.store.get(path).await?.bytes().await?.to_vec())
    }

    async fn committed_text(&self) -> Result<Option<Vec<u8>>, Error> {
        match self.read_object(&self.directory.clone().join(COMMITTED)).await {
            Err(Error::NotFound { .. }) => Ok(None),
            found => found.map(Some),
        }
    }

    /// Returns false if the service refuses because the object exists or another node is creating it.
    async fn put_if_absent(&self, path: &Path, text: &str) -> Result<bool, Error> {
        let only_new = PutOptions { mode: PutMode::Create, ..PutOptions::default() };
        match self.store.put_opts(path, text.to_owned().into(), only_new).await {
            Ok(_) => Ok(true),
            Err(Error::AlreadyExists { .. } | Error::Precondition { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Tries to create the object several times at once, and returns how many of these writes succeed.
    fn count_creations(&self, path: &Path, writers: usize) -> Result<usize, WitnessStoreError> {
        let created = self.request(path, |cloud, path| async move {
            try_join_all((0..writers).map(|_| cloud.put_if_absent(&path, CHECK_OBJECT))).await
        })?;
        Ok(created.into_iter().filter(|was_created| *was_created).count())
    }

    /// Creates the object. Returns false if another node created it.
    async fn create(&self, path: &Path, text: &str) -> Result<bool, Error> {
        let mut retries = 0..RETRIES;
        loop {
            if self.put_if_absent(path, text).await? {
                return Ok(true);
            }
            match self.read_object(path).await {
                // The conflict (409) was with a write that also failed.
                Err(Error::NotFound { .. }) if retries.next().is_some() => {}
                // The response to an earlier attempt may have been lost. Comparing the text is safe, because no two
                // drafts are identical.
                found => return Ok(found? == text.as_bytes()),
            }
        }
    }

    /// Returns the latest version and its text. Reads the expected version concurrently with the listing.
    async fn latest_text(&self) -> Result<Option<(u64, Vec<u8>)>, Error> {
        let expected = self.cache().version;
        let (latest, text) = join(self.latest_version(), self.read_object(&self.path(expected))).await;
        Ok(match (latest?, text) {
            (None, _) => None,
            (Some(version), Ok(text)) if version == expected => Some((version, text)),
            (Some(version), _) => Some((version, self.read_object(&self.path(version)).await?)),
        })
    }

    fn record(&self, version: u64) -> Result<Record, WitnessStoreError> {
        let cached = {
            let mut cache = self.cache();
            cache.read.take().filter(|(_, at)| cache.version == version && at.elapsed() < CACHE_TTL)
        };
        if let Some((record, _)) = cached {
            return Ok(record);
        }
        let path = self.path(version);
        let text = self.request(&path, |cloud, path| async move { cloud.read_object(&path).await })?;
        decode(self.owner, version, &text)
    }
}

/// Returns the URL of the service, or `None` for Amazon's own. A configured endpoint is either used or refused, never
/// ignored: the key must not be sent to another provider.
fn url_of(bucket: &Bucket) -> Result<Option<String>, WitnessStoreError> {
    let endpoint = bucket.endpoint.trim();
    let text = match (bucket.provider, endpoint) {
        (Provider::S3, "") => return Ok(None),
        (Provider::Azure, "") => format!("https://{}.blob.{AZURE_DOMAIN}", bucket.account),
        (_, url) if url.contains("://") => url.to_owned(),
        (Provider::S3, host) => format!("https://{host}"),
        (Provider::Azure, domain) => format!("https://{}.blob.{domain}", bucket.account),
    };
    match reqwest::Url::parse(&text) {
        Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(Some(url.as_str().trim_end_matches('/').to_owned())),
        _ => Err(WitnessStoreError::new(format!("the endpoint {text} is not an HTTP or HTTPS URL"))),
    }
}

fn open(bucket: &Bucket, url: Option<String>, directory: &Path) -> Result<Arc<dyn ObjectStore>, WitnessStoreError> {
    // The process may already have installed a provider.
    #[allow(deprecated, reason = "the other one needs more tools to build")]
    drop(rustls::crypto::ring::default_provider().install_default());
    let is_plain_http = url.as_ref().is_some_and(|url| url.starts_with("http://"));
    let client = ClientOptions::new()
        .with_timeout(REQUEST_TIMEOUT)
        .with_connect_timeout(REQUEST_TIMEOUT)
        .with_dns_resolver(Arc::new(LastKnownAddresses))
        .with_allow_http(is_plain_http);
    // Building a client with system certificates fails on a machine that has none. Plain HTTP needs them only for a
    // proxy.
    build(bucket, url.clone(), client.clone()).or_else(|error| {
        match build(bucket, url, client.with_no_system_certificates(true)) {
            Ok(store) if is_plain_http => Ok(store),
            Ok(_) => {
                Err(WitnessStoreError::new("this machine has no CA certificates for HTTPS (install ca-certificates)"))
            }
            Err(_) => Err(store_error(directory, &error)),
        }
    })
}

fn build(bucket: &Bucket, url: Option<String>, client: ClientOptions) -> Result<Arc<dyn ObjectStore>, Error> {
    let retry = RetryConfig { backoff: BACKOFF, max_retries: RETRIES, retry_timeout: REQUEST_TIMEOUT };
    Ok(match bucket.provider {
        Provider::S3 => {
            let (Secret::Key(secret) | Secret::Token(secret)) = &bucket.secret;
            let mut store = AmazonS3Builder::new()
                .with_bucket_name(&bucket.name)
                .with_region(&bucket.region)
                .with_access_key_id(&bucket.account)
                .with_secret_access_key(secret)
                .with_client_options(client)
                .with_retry(retry);
            if let Some(url) = url {
                store = store.with_endpoint(url);
            }
            Arc::new(store.build()?)
        }
        Provider::Azure => {
            let store = MicrosoftAzureBuilder::new()
                .with_account(&bucket.account)
                .with_container_name(&bucket.name)
                .with_endpoint(url.unwrap_or_default())
                .with_client_options(client)
                .with_retry(retry);
            Arc::new(match &bucket.secret {
                Secret::Key(key) => store.with_access_key(key).build()?,
                Secret::Token(token) => store.with_config(AzureConfigKey::SasKey, token).build()?,
            })
        }
    })
}

fn store_error(path: &Path, error: &Error) -> WitnessStoreError {
    let text = format!("{path}: {error}");
    // Only the root cause tells a refused connection from an untrusted certificate.
    let causes = std::iter::successors(std::error::Error::source(error), |cause| cause.source());
    match causes.last().map(ToString::to_string).filter(|cause| !text.contains(cause)) {
        Some(cause) => WitnessStoreError::new(format!("{text}: {cause}")),
        None => WitnessStoreError::new(text),
    }
}

fn created_twice(why: &str) -> WitnessStoreError {
    WitnessStoreError::new(format!("the same object can be created twice there: {why}"))
}

impl WitnessStore for Cloud {
    fn read(&mut self) -> Result<Option<(u64, Record)>, WitnessStoreError> {
        self.cache().read = None;
        let (latest, committed) = self.request(&self.directory, |cloud, _| async move {
            try_join(cloud.latest_text(), cloud.committed_text()).await
        })?;
        let Some((version, text)) = latest else { return Ok(None) };
        let record = decode(self.owner, version, &text)?;
        *self.cache() = Cache { version, read: Some((record, Instant::now())) };
        Ok(Some((version, apply_committed(self.owner, record, committed.as_deref()))))
    }

    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, WitnessStoreError> {
        // Require the previous version: if it is gone, others could have been deleted too.
        if version > 1 && !self.record(version - 1)?.is_seen_as(before) {
            return Ok(false);
        }
        *self.cache() = Cache { version, read: None };
        let (path, text) = (self.path(version), encode(self.owner, version, record));
        self.request(&path, |cloud, path| async move { cloud.create(&path, &text).await })
    }

    fn advance(&mut self, committed: LogEnd) -> Result<(), WitnessStoreError> {
        let path = self.directory.clone().join(COMMITTED);
        let text = encode_committed(self.owner, committed);
        self.request(&path, |cloud, path| async move { cloud.store.put(&path, text.into()).await.map(drop) })
    }

    fn check_exclusive_create(&mut self) -> Result<(), WitnessStoreError> {
        let path = self.directory.clone().join(CHECK_OBJECT);
        match self.count_creations(&path, 1)? == 1 && self.count_creations(&path, 1)? == 1 {
            true => Err(created_twice("the service ignores If-None-Match")),
            false => Ok(()),
        }
    }

    fn check_deserves_vote(&mut self) -> Result<(), WitnessStoreError> {
        self.check_exclusive_create()?;
        let mut has_winner = false;
        for _ in 0..RACE_ROUNDS {
            // Writes cannot race for an object that an earlier check has left.
            let path = self.directory.clone().join(format!("{CHECK_OBJECT}-{:016x}", fastrand::u64(..)));
            match self.count_creations(&path, RACE_WRITERS)? {
                0 => {}
                1 => has_winner = true,
                _ => return Err(created_twice("the service does not check If-None-Match atomically")),
            }
        }
        has_winner.ok_or_else(|| WitnessStoreError::new("the service refuses all writes of an object that race"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoint_is_used_or_refused() {
        let url = |provider, endpoint: &str| {
            let (account, name, region) = ("acme".into(), "votes".into(), String::new());
            let secret = Secret::Key(String::new());
            url_of(&Bucket { provider, account, name, endpoint: endpoint.into(), region, secret }).map_err(drop)
        };
        assert_eq!(url(Provider::S3, ""), Ok(None));
        for (provider, endpoint, expected) in [
            (Provider::S3, "minio.example:9000", "https://minio.example:9000"),
            (Provider::S3, " HTTP://minio:9000/ ", "http://minio:9000"),
            (Provider::Azure, "", "https://acme.blob.core.windows.net"),
            (Provider::Azure, "core.chinacloudapi.cn", "https://acme.blob.core.chinacloudapi.cn"),
            (Provider::Azure, "http://azurite:10000/acme", "http://azurite:10000/acme"),
        ] {
            assert_eq!(url(provider, endpoint), Ok(Some(expected.into())));
        }
        for invalid in ["s3://minio", "htp://minio", "http://", "minio:port", "two words"] {
            assert_eq!(url(Provider::S3, invalid), Err(()), "{invalid}");
        }
    }
}
