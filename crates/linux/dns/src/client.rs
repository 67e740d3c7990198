//! The DNS client: one request and one response per TCP connection. UDP is not used because an update with a few
//! addresses exceeds a datagram, and a retransmitted update could be applied twice.

use crate::error::DnsError;
use hickory_proto::op::{Message, MessageType, Query, ResponseCode};
use hickory_proto::rr::rdata::tsig::TsigAlgorithm;
use hickory_proto::rr::{Name, RecordType, TSigVerifier, TSigner};
use model::Win32Code;
use std::fmt;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

const PORT: u16 = 53;
/// Timeout for one DNS request, including the connection.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Permitted clock skew in seconds, the TSIG "fudge" (RFC 8945 10).
const CLOCK_SKEW_MAX_S: u16 = 300;
const ALGORITHMS: [(&str, TsigAlgorithm); 3] = [
    ("hmac-sha256", TsigAlgorithm::HmacSha256),
    ("hmac-sha384", TsigAlgorithm::HmacSha384),
    ("hmac-sha512", TsigAlgorithm::HmacSha512),
];

/// Settings of the server that accepts updates for a zone.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NameServer {
    /// `HOST` or `HOST:PORT`.
    pub address: String,
    pub zone: String,
    /// The TSIG key, or `None` to send unsigned updates.
    pub key: Option<Key>,
}

/// A TSIG key shared with the server.
#[derive(Clone, PartialEq, Eq)]
pub struct Key {
    pub name: String,
    /// The algorithm's name, such as `hmac-sha256`.
    pub algorithm: String,
    pub secret: Vec<u8>,
}

/// Omits the secret.
impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.algorithm, self.name)
    }
}

/// A client for one zone on its server. Creating it sends nothing.
pub struct Zone {
    host: String,
    port: u16,
    pub(crate) name: Name,
    signer: Option<TSigner>,
    timeout: Duration,
}

impl Zone {
    /// Validates the settings and creates the client.
    pub fn new(server: &NameServer) -> Result<Zone, DnsError> {
        let (host, port) = host_and_port(server.address.trim()).ok_or_else(|| {
            invalid(format!("`{}` is not the address of a server, HOST or HOST:PORT", server.address))
        })?;
        let name = parse(&server.zone)?;
        if name.is_root() {
            return Err(invalid("no zone is set".to_owned()));
        }
        let signer = server.key.as_ref().map(create_signer).transpose()?;
        Ok(Zone { host, port, name, signer, timeout: REQUEST_TIMEOUT })
    }

    /// Sets the timeout for each request.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Zone {
        Zone { timeout, ..self }
    }

    /// Checks that the server responds, accepts the key and has the zone. Changes nothing.
    pub async fn check(&self) -> Result<(), DnsError> {
        match self.zone_of(&self.name).await? {
            Some(zone) if zone == self.name => Ok(()),
            _ => Err(DnsError::from_response_code(ResponseCode::NotAuth, &display_name(&self.name))),
        }
    }

    /// Returns the zone that contains `name`, if the server is authoritative for it.
    pub(crate) async fn zone_of(&self, name: &Name) -> Result<Option<Name>, DnsError> {
        let mut request = Message::query();
        request.add_query(Query::query(name.clone(), RecordType::SOA));
        let response = self.send(request).await?;
        match response.response_code {
            ResponseCode::NoError | ResponseCode::NXDomain => {}
            // Servers respond with REFUSED for zones that they do not have.
            ResponseCode::Refused => return Ok(None),
            other => return Err(DnsError::from_response_code(other, &display_name(name))),
        }
        let mut records = response.answers.iter().chain(&response.authorities);
        let found = records.find(|record| record.record_type() == RecordType::SOA);
        Ok(found.filter(|_| response.authoritative).map(|record| record.name.clone()))
    }

    /// Sends a request and returns the response, whatever its code. If a key is set, a successful response must carry a
    /// valid signature.
    pub(crate) async fn send(&self, mut request: Message) -> Result<Message, DnsError> {
        let unusable = |error: &dyn fmt::Display| {
            DnsError::new(Win32Code::DNS_ERROR_BAD_PACKET, format!("cannot encode the request: {error}"))
        };
        let verifier = match &self.signer {
            Some(signer) => request.finalize(signer, now_s()).map_err(|error| unusable(&error))?,
            None => None,
        };
        let bytes = request.to_vec().map_err(|error| unusable(&error))?;
        let server = format!("the name server {}", self.display_address());
        let response = match timeout(self.timeout, self.exchange(&bytes)).await {
            Ok(Ok(response)) => response,
            Ok(Err(error)) => {
                return Err(DnsError::new(
                    Win32Code::ERROR_NETWORK_NOT_AVAILABLE,
                    format!("{server} does not answer: {error}"),
                ));
            }
            Err(_) => {
                let message = format!("{server} does not answer within {} ms", self.timeout.as_millis());
                return Err(DnsError::new(Win32Code::ERROR_TIMEOUT, message));
            }
        };
        self.parse_response(&response, request.id, verifier)
    }

    /// Returns true if the bytes parse as a response, without verifying a signature. For the fuzzer.
    #[doc(hidden)]
    pub fn is_valid_response(&self, bytes: &[u8]) -> bool {
        let id = bytes.first_chunk().map_or(0, |id| u16::from_be_bytes(*id));
        self.parse_response(bytes, id, None).is_ok()
    }

    fn parse_response(&self, bytes: &[u8], id: u16, verifier: Option<TSigVerifier>) -> Result<Message, DnsError> {
        let bad_response = |why: &str| {
            DnsError::new(
                Win32Code::DNS_ERROR_BAD_PACKET,
                format!("invalid response from {}: {why}", self.display_address()),
            )
        };
        let response = Message::from_vec(bytes).map_err(|error| bad_response(&error.to_string()))?;
        if response.id != id || response.message_type != MessageType::Response {
            return Err(bad_response("it does not match the request"));
        }
        if let Some(error) = response.signature().and_then(|signature| signature.data.error) {
            let key = self.signer.as_ref().map_or_else(String::new, |signer| display_name(signer.signer_name()));
            return Err(DnsError::from_tsig_error(error, &key));
        }
        if let Some(mut verifier) = verifier
            && response.response_code == ResponseCode::NoError
        {
            verifier.verify(bytes).map_err(|error| bad_response(&format!("it is not signed with the key: {error}")))?;
        }
        Ok(response)
    }

    async fn exchange(&self, request: &[u8]) -> io::Result<Vec<u8>> {
        let length = u16::try_from(request.len()).map_err(|_| io::Error::other("the request is too long"))?;
        let mut connection = TcpStream::connect((self.host.as_str(), self.port)).await?;
        connection.write_all(&[&length.to_be_bytes()[..], request].concat()).await?;
        let length = connection.read_u16().await?;
        let mut response = vec![0; length.into()];
        connection.read_exact(&mut response).await?;
        Ok(response)
    }

    fn display_address(&self) -> String {
        if self.host.contains(':') {
            format!("[{}]:{}", self.host, self.port)
        } else {
            format!("{}:{}", self.host, self.port)
        }
    }
}

/// Parses `HOST` or `HOST:PORT`. Returns `None` if the text is neither.
fn host_and_port(text: &str) -> Option<(String, u16)> {
    if let Ok(ip) = text.parse::<IpAddr>() {
        return Some((ip.to_string(), PORT));
    }
    if let Ok(address) = text.parse::<SocketAddr>() {
        return Some((address.ip().to_string(), address.port()));
    }
    let (host, port) = text.rsplit_once(':').map_or((text, Some(PORT)), |(host, port)| (host, port.parse().ok()));
    let is_host = !host.is_empty() && host.bytes().all(|c| c.is_ascii_alphanumeric() || b"-._".contains(&c));
    is_host.then_some((host.to_owned(), port.filter(|port| *port != 0)?))
}

pub(crate) fn create_signer(key: &Key) -> Result<TSigner, DnsError> {
    let known = ALGORITHMS.iter().find(|(name, _)| key.algorithm.trim_end_matches('.').eq_ignore_ascii_case(name));
    let Some((_, algorithm)) = known else {
        let message = format!("{} keys are not supported: create one with hmac-sha256", key.algorithm);
        return Err(invalid(message));
    };
    let unusable = |error: &dyn fmt::Display| invalid(format!("the key {} cannot be used: {error}", key.name));
    let name = parse(&key.name)?;
    TSigner::new(key.secret.clone(), algorithm.clone(), name, CLOCK_SKEW_MAX_S).map_err(|error| unusable(&error))
}

/// Parses a fully qualified name, with or without the trailing dot. Internationalized names are converted to Punycode.
pub(crate) fn parse(text: &str) -> Result<Name, DnsError> {
    let mut name = Name::from_str_relaxed(text.trim()).map_err(|error| {
        DnsError::new(Win32Code::DNS_ERROR_INVALID_NAME_CHAR, format!("`{text}` is not a valid DNS name: {error}"))
    })?;
    name.set_fqdn(true);
    Ok(name)
}

/// Formats a name without its trailing dot.
pub(crate) fn display_name(name: &Name) -> String {
    name.to_utf8().trim_end_matches('.').to_owned()
}

fn invalid(message: String) -> DnsError {
    DnsError::new(Win32Code::ERROR_INVALID_PARAMETER, message)
}

pub(crate) fn now_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_host_and_port() {
        let read = |text| host_and_port(text).map(|(host, port)| format!("{host} {port}"));
        assert_eq!(read("10.0.0.53").as_deref(), Some("10.0.0.53 53"));
        assert_eq!(read("10.0.0.53:5353").as_deref(), Some("10.0.0.53 5353"));
        assert_eq!(read("fd00::53").as_deref(), Some("fd00::53 53"));
        assert_eq!(read("[fd00::53]:5353").as_deref(), Some("fd00::53 5353"));
        assert_eq!(read("ns1.example.org").as_deref(), Some("ns1.example.org 53"));
        assert_eq!(read("ns1.example.org:5353").as_deref(), Some("ns1.example.org 5353"));
        for wrong in ["", ":53", "ns1:0", "ns1:dns", "ns1 ", "udp://ns1", "10.0.0.53:70000"] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn invalid_settings_are_rejected_with_reason() {
        let key = Key { name: "k".into(), algorithm: "hmac-md5".into(), secret: vec![1] };
        let good = NameServer { address: "ns1".into(), zone: "example.org".into(), key: None };
        let why = |server: NameServer| Zone::new(&server).err().map(|error| error.message).unwrap_or_default();
        assert_eq!(why(good.clone()), "");
        assert!(why(NameServer { address: "n 1".into(), ..good.clone() }).contains("HOST:PORT"));
        assert!(why(NameServer { zone: " ".into(), ..good.clone() }).contains("zone"));
        assert!(why(NameServer { key: Some(key.clone()), ..good.clone() }).contains("hmac-sha256"));
        assert_eq!(format!("{key:?}"), "hmac-md5:k");
        assert_eq!(why(NameServer { key: Some(Key { algorithm: "HMAC-SHA256.".into(), ..key }), ..good }), "");
    }
}
