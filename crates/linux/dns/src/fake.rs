//! A fake name server for tests. It serves one zone and the reverse zones for IPv4 and fd00::/8, accepts RFC 2136
//! updates, and handles one connection at a time.

use crate::Key;
use crate::client::{create_signer, now_s};
use crate::owner::DHCID;
use crate::update::{address_rdata, reverse_name};
use hickory_proto::op::{Message, OpCode, ResponseCode, UpdateMessage};
use hickory_proto::rr::rdata::SOA;
use hickory_proto::rr::{DNSClass, Name, RData, Record, RecordType, TSigResponseContext, TSigner};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

const REVERSE: [&str; 2] = ["in-addr.arpa.", "d.f.ip6.arpa."];

/// Records by name and type.
type Records = BTreeMap<(Name, u16), Vec<RData>>;

#[derive(Clone)]
pub struct FakeNameServer {
    address: SocketAddr,
    records: Arc<Mutex<Records>>,
}

/// State of the server thread.
struct ServerState {
    zones: Vec<Name>,
    signer: Option<TSigner>,
    records: Arc<Mutex<Records>>,
}

impl FakeNameServer {
    /// Starts a server that runs until the test process exits. With a key, it accepts only updates signed with that
    /// key.
    pub fn start(zone: &str, key: Option<&Key>) -> FakeNameServer {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("it is bound");
        let records = Arc::<Mutex<Records>>::default();
        let zones = std::iter::once(zone).chain(REVERSE).map(name).collect();
        let signer = key.map(|key| create_signer(key).expect("a key that can be used"));
        let state = ServerState { zones, signer, records: Arc::clone(&records) };
        std::thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                // The client may disconnect before it gets the response.
                let _ = state.handle_connection(connection);
            }
        });
        FakeNameServer { address, records }
    }

    /// Returns the server's address as `HOST:PORT`.
    pub fn address(&self) -> String {
        self.address.to_string()
    }

    fn records(&self) -> MutexGuard<'_, Records> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the addresses of a name, sorted.
    pub fn addresses_of(&self, fqdn: &str) -> Vec<IpAddr> {
        let records = self.records();
        let record_type =
            |record_type: RecordType| records.get(&(name(fqdn), record_type.into())).into_iter().flatten();
        let mut found: Vec<IpAddr> = record_type(RecordType::A)
            .chain(record_type(RecordType::AAAA))
            .filter_map(|data| match data {
                RData::A(address) => Some(IpAddr::V4(address.0)),
                RData::AAAA(address) => Some(IpAddr::V6(address.0)),
                _ => None,
            })
            .collect();
        found.sort();
        found
    }

    /// Returns the PTR name of an address, without the trailing dot.
    pub fn name_of(&self, address: IpAddr) -> Option<String> {
        match self.records().get(&(reverse_name(address), RecordType::PTR.into()))?.first()? {
            RData::PTR(name) => Some(name.to_ascii().trim_end_matches('.').to_owned()),
            _ => None,
        }
    }

    /// Returns true if the name has a DHCID record.
    pub fn is_owned(&self, fqdn: &str) -> bool {
        self.records().contains_key(&(name(fqdn), DHCID.into()))
    }

    /// Adds an address record without an owner, as an administrator would by hand.
    pub fn add_record(&self, fqdn: &str, address: IpAddr) {
        let data = address_rdata(address);
        self.records().entry((name(fqdn), data.record_type().into())).or_default().push(data);
    }
}

fn name(text: &str) -> Name {
    let mut name = Name::from_ascii(text).expect("a name").to_lowercase();
    name.set_fqdn(true);
    name
}

impl ServerState {
    fn handle_connection(&self, mut connection: TcpStream) -> io::Result<()> {
        let mut length = [0; 2];
        connection.read_exact(&mut length)?;
        let mut request = vec![0; u16::from_be_bytes(length).into()];
        connection.read_exact(&mut request)?;
        let response = self.respond(&request).ok_or(io::ErrorKind::InvalidData)?;
        let length = u16::try_from(response.len()).expect("a short answer").to_be_bytes();
        connection.write_all(&[&length[..], &response].concat())
    }

    fn respond(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        let request = Message::from_vec(bytes).ok()?;
        let mut response = Message::response(request.id, request.op_code);
        response.queries.clone_from(&request.queries);
        let (id, now) = (request.id, now_s());
        let signed = match (&self.signer, request.signature()) {
            (Some(signer), Some(signature)) if signature.name != *signer.signer_name() => {
                Err(TSigResponseContext::unknown_key(id, now, signature.name.clone()))
            }
            (Some(signer), Some(_)) => match signer.verify_message_byte(bytes, None, true) {
                Ok((mac, ..)) => Ok(Some(TSigResponseContext::new(id, now, signer.clone(), mac, None))),
                Err(_) => Err(TSigResponseContext::bad_signature(id, now, signer.clone())),
            },
            _ => Ok(None),
        };
        let context = match signed {
            Err(context) => {
                response.metadata.response_code = ResponseCode::NotAuth;
                Some(context)
            }
            Ok(context) => {
                let is_authorized = self.signer.is_none() || context.is_some();
                self.execute(&request, is_authorized, &mut response);
                context
            }
        };
        if let Some(context) = context {
            let signature = context.sign(&response.to_vec().ok()?).ok()?;
            response.set_signature(signature);
        }
        response.to_vec().ok()
    }

    fn execute(&self, request: &Message, is_authorized: bool, response: &mut Message) {
        let queried = request.queries.first().map(|query| query.name().to_lowercase());
        let zone = queried.as_ref().and_then(|name| self.zones.iter().find(|zone| zone.zone_of(name)));
        let (Some(queried), Some(zone)) = (&queried, zone) else {
            response.metadata.response_code = ResponseCode::Refused;
            return;
        };
        if request.op_code != OpCode::Update {
            response.metadata.authoritative = true;
            let soa = SOA::new(zone.clone(), zone.clone(), 1, 60, 60, 60, 60);
            response.add_authority(Record::from_rdata(zone.clone(), 60, RData::SOA(soa)));
            return;
        }
        response.metadata.response_code = match is_authorized {
            _ if queried != zone => ResponseCode::NotAuth,
            true => {
                let mut records = self.records.lock().unwrap_or_else(PoisonError::into_inner);
                update(&mut records, request).err().unwrap_or(ResponseCode::NoError)
            }
            false => ResponseCode::Refused,
        };
    }
}

fn key_of(record: &Record) -> (Name, u16) {
    (record.name.to_lowercase(), record.record_type().into())
}

fn update(records: &mut Records, message: &Message) -> Result<(), ResponseCode> {
    // Record sets that must exist with exactly this data (RFC 2136 3.2.3).
    let mut exactly: Records = BTreeMap::new();
    for record in message.prerequisites() {
        let has = records.contains_key(&key_of(record));
        match record.dns_class {
            DNSClass::ANY if !has => return Err(ResponseCode::NXRRSet),
            DNSClass::NONE if has => return Err(ResponseCode::YXRRSet),
            DNSClass::IN => exactly.entry(key_of(record)).or_default().push(record.data.clone()),
            _ => {}
        }
    }
    for (key, expected) in exactly {
        let has = records.get(&key).map_or(&[][..], Vec::as_slice);
        if has.len() != expected.len() || !expected.iter().all(|data| has.contains(data)) {
            return Err(ResponseCode::NXRRSet);
        }
    }
    for record in message.updates() {
        let key = key_of(record);
        match record.dns_class {
            DNSClass::ANY => drop(records.remove(&key)),
            DNSClass::NONE => {
                let stored = records.entry(key.clone()).or_default();
                stored.retain(|data| *data != record.data);
                if stored.is_empty() {
                    records.remove(&key);
                }
            }
            _ => {
                let stored = records.entry(key).or_default();
                if !stored.contains(&record.data) {
                    stored.push(record.data.clone());
                }
            }
        }
    }
    Ok(())
}
