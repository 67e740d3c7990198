//! The way to a name server: one question, one answer, over TCP. An update is longer than a datagram may be as soon as a name has a few
//! addresses, and what is repeated after a lost datagram could be done twice.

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
/// For one question, with the way there.
const PATIENCE: Duration = Duration::from_secs(5);
/// What two clocks may differ by, in seconds (RFC 8945 10).
const CLOCKS_S: u16 = 300;
const ALGORITHMS: [(&str, TsigAlgorithm); 3] = [
    ("hmac-sha256", TsigAlgorithm::HmacSha256),
    ("hmac-sha384", TsigAlgorithm::HmacSha384),
    ("hmac-sha512", TsigAlgorithm::HmacSha512),
];

/// The server that takes the updates of a zone.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NameServer {
    /// `HOST` or `HOST:PORT`.
    pub address: String,
    pub zone: String,
    /// `None`: updates are not signed.
    pub key: Option<Key>,
}

/// Shared with the server.
#[derive(Clone, PartialEq, Eq)]
pub struct Key {
    pub name: String,
    /// `hmac-sha256` ...
    pub algorithm: String,
    pub secret: Vec<u8>,
}

/// Without the secret.
impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.algorithm, self.name)
    }
}

/// A zone whose server is known. Nothing is sent before it is asked something.
pub struct Zone {
    host: String,
    port: u16,
    pub(crate) name: Name,
    signer: Option<TSigner>,
    patience: Duration,
}

impl Zone {
    /// An error says what is wrong with the settings.
    pub fn of(server: &NameServer) -> Result<Zone, DnsError> {
        let (host, port) = host_and_port(server.address.trim()).ok_or_else(|| {
            invalid(format!("`{}` is not the address of a server, HOST or HOST:PORT", server.address))
        })?;
        let name = parse(&server.zone)?;
        if name.is_root() {
            return Err(invalid("the zone is not named".to_owned()));
        }
        let signer = server.key.as_ref().map(signer_of).transpose()?;
        Ok(Zone { host, port, name, signer, patience: PATIENCE })
    }

    /// Waits so long for an answer.
    #[must_use]
    pub fn with_patience(self, patience: Duration) -> Zone {
        Zone { patience, ..self }
    }

    /// Asks for the zone, and changes nothing: whether the server answers, knows the key and has the zone.
    pub async fn look(&self) -> Result<(), DnsError> {
        match self.zone_of(&self.name).await? {
            Some(zone) if zone == self.name => Ok(()),
            _ => Err(DnsError::refused(ResponseCode::NotAuth, &shown(&self.name))),
        }
    }

    /// The zone of the server that a name is in.
    pub(crate) async fn zone_of(&self, name: &Name) -> Result<Option<Name>, DnsError> {
        let mut question = Message::query();
        question.add_query(Query::query(name.clone(), RecordType::SOA));
        let answer = self.ask(question).await?;
        match answer.response_code {
            ResponseCode::NoError | ResponseCode::NXDomain => {}
            // What servers say of zones that they do not have.
            ResponseCode::Refused => return Ok(None),
            other => return Err(DnsError::refused(other, &shown(name))),
        }
        let mut records = answer.answers.iter().chain(&answer.authorities);
        let found = records.find(|record| record.record_type() == RecordType::SOA);
        Ok(found.filter(|_| answer.authoritative).map(|record| record.name.clone()))
    }

    /// Whatever the server says, if it has said it: an answer that claims success is believed only with its signature.
    pub(crate) async fn ask(&self, mut question: Message) -> Result<Message, DnsError> {
        let unusable = |error: &dyn fmt::Display| {
            DnsError::new(Win32Code::DNS_ERROR_BAD_PACKET, format!("no question can be made of this: {error}"))
        };
        let verifier = match &self.signer {
            Some(signer) => question.finalize(signer, now_s()).map_err(|error| unusable(&error))?,
            None => None,
        };
        let bytes = question.to_vec().map_err(|error| unusable(&error))?;
        let server = format!("the name server {}", self.shown_address());
        let answer = match timeout(self.patience, self.exchange(&bytes)).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(error)) => {
                return Err(DnsError::new(
                    Win32Code::ERROR_NETWORK_NOT_AVAILABLE,
                    format!("{server} does not answer: {error}"),
                ));
            }
            Err(_) => {
                let message = format!("{server} does not answer within {} ms", self.patience.as_millis());
                return Err(DnsError::new(Win32Code::ERROR_TIMEOUT, message));
            }
        };
        self.read(&answer, question.id, verifier)
    }

    /// Whether these bytes are an answer that claims nothing: for the fuzzer.
    #[doc(hidden)]
    pub fn is_answer(&self, bytes: &[u8]) -> bool {
        let id = bytes.first_chunk().map_or(0, |id| u16::from_be_bytes(*id));
        self.read(bytes, id, None).is_ok()
    }

    fn read(&self, bytes: &[u8], id: u16, verifier: Option<TSigVerifier>) -> Result<Message, DnsError> {
        let wrong = |why: &str| {
            DnsError::new(
                Win32Code::DNS_ERROR_BAD_PACKET,
                format!("the answer of {} cannot be used: {why}", self.shown_address()),
            )
        };
        let answer = Message::from_vec(bytes).map_err(|error| wrong(&error.to_string()))?;
        if answer.id != id || answer.message_type != MessageType::Response {
            return Err(wrong("it answers another question"));
        }
        if let Some(error) = answer.signature().and_then(|signature| signature.data.error) {
            let key = self.signer.as_ref().map_or_else(String::new, |signer| shown(signer.signer_name()));
            return Err(DnsError::of_key(error, &key));
        }
        if let Some(mut verifier) = verifier
            && answer.response_code == ResponseCode::NoError
        {
            verifier.verify(bytes).map_err(|error| wrong(&format!("it is not signed with the key: {error}")))?;
        }
        Ok(answer)
    }

    async fn exchange(&self, question: &[u8]) -> io::Result<Vec<u8>> {
        let length = u16::try_from(question.len()).map_err(|_| io::Error::other("the question is too long"))?;
        let mut connection = TcpStream::connect((self.host.as_str(), self.port)).await?;
        connection.write_all(&[&length.to_be_bytes()[..], question].concat()).await?;
        let length = connection.read_u16().await?;
        let mut answer = vec![0; length.into()];
        connection.read_exact(&mut answer).await?;
        Ok(answer)
    }

    fn shown_address(&self) -> String {
        if self.host.contains(':') {
            format!("[{}]:{}", self.host, self.port)
        } else {
            format!("{}:{}", self.host, self.port)
        }
    }
}

/// `None` for what is no address.
fn host_and_port(text: &str) -> Option<(String, u16)> {
    if let Ok(ip) = text.parse::<IpAddr>() {
        return Some((ip.to_string(), PORT));
    }
    if let Ok(address) = text.parse::<SocketAddr>() {
        return Some((address.ip().to_string(), address.port()));
    }
    let (host, port) = text.rsplit_once(':').map_or((text, Some(PORT)), |(host, port)| (host, port.parse().ok()));
    let is_host = !host.is_empty() && host.bytes().all(|c| c.is_ascii_alphanumeric() || b"-._".contains(&c));
    Some((host.to_owned(), port.filter(|port| *port != 0)?)).filter(|_| is_host)
}

pub(crate) fn signer_of(key: &Key) -> Result<TSigner, DnsError> {
    let known = ALGORITHMS.iter().find(|(name, _)| key.algorithm.trim_end_matches('.').eq_ignore_ascii_case(name));
    let Some((_, algorithm)) = known else {
        let message = format!("keys of {} are not used here: make one with hmac-sha256", key.algorithm);
        return Err(invalid(message));
    };
    let unusable = |error: &dyn fmt::Display| invalid(format!("the key {} cannot be used: {error}", key.name));
    let name = parse(&key.name)?;
    TSigner::new(key.secret.clone(), algorithm.clone(), name, CLOCKS_S).map_err(|error| unusable(&error))
}

/// A whole name, also when its last stop is not written. Names in other scripts become what the DNS has for them.
pub(crate) fn parse(text: &str) -> Result<Name, DnsError> {
    let mut name = Name::from_str_relaxed(text.trim()).map_err(|error| {
        DnsError::new(Win32Code::DNS_ERROR_INVALID_NAME_CHAR, format!("`{text}` cannot be a name in the DNS: {error}"))
    })?;
    name.set_fqdn(true);
    Ok(name)
}

/// Without its last stop.
pub(crate) fn shown(name: &Name) -> String {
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
    fn addresses_are_read_as_people_write_them() {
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
    fn what_is_wrong_with_the_settings_is_said() {
        let key = Key { name: "k".into(), algorithm: "hmac-md5".into(), secret: vec![1] };
        let good = NameServer { address: "ns1".into(), zone: "example.org".into(), key: None };
        let why = |server: NameServer| Zone::of(&server).err().map(|error| error.message).unwrap_or_default();
        assert_eq!(why(good.clone()), "");
        assert!(why(NameServer { address: "n 1".into(), ..good.clone() }).contains("HOST:PORT"));
        assert!(why(NameServer { zone: " ".into(), ..good.clone() }).contains("zone"));
        assert!(why(NameServer { key: Some(key.clone()), ..good.clone() }).contains("hmac-sha256"));
        assert_eq!(format!("{key:?}"), "hmac-md5:k");
        assert_eq!(why(NameServer { key: Some(Key { algorithm: "HMAC-SHA256.".into(), ..key }), ..good }), "");
    }
}
