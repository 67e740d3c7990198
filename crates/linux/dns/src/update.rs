//! The updates: each says first what has to be in the zone, and is done as a whole or not at all (RFC 2136 2.4, 3.2).

use crate::error::DnsError;
use crate::owner::{DHCID, Owner};
use crate::server::{Zone, parse, shown};
use hickory_proto::op::{Message, OpCode, Query, ResponseCode, UpdateMessage};
use hickory_proto::rr::rdata::{A, AAAA, PTR};
use hickory_proto::rr::{DNSClass, Name, RData, Record, RecordType};
use model::Win32Code;
use std::net::{IpAddr, Ipv4Addr};

/// What a test registers for a moment: an address for documentation (RFC 5737).
const NOBODY: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
const ADDRESSES: [RecordType; 2] = [RecordType::A, RecordType::AAAA];

/// What has to be there, and what is to be done then.
#[derive(Default)]
struct Update {
    conditions: Vec<Record>,
    changes: Vec<Record>,
}

impl Zone {
    /// Gives the name these addresses and no others. Refused with DNS_ERROR_RECORD_ALREADY_EXISTS when another owner has it with others.
    pub async fn register(&self, name: &str, owner: Owner, addresses: &[IpAddr], ttl_s: u32) -> Result<(), DnsError> {
        let name = self.name_in_zone(name)?;
        let mark = owner.mark(&name);
        let has_own = present(&name, mark.clone());
        let nothing = [RecordType::CNAME, DHCID].map(|of_type| absent(&name, of_type));
        let no_addresses = ADDRESSES.map(|of_type| absent(&name, of_type));
        // As an administrator may have written them by hand.
        let the_same = ADDRESSES.iter().flat_map(|of_type| {
            let wanted = addresses.iter().map(|address| data(*address)).filter(|data| data.record_type() == *of_type);
            let wanted: Vec<Record> = wanted.map(|data| present(&name, data)).collect();
            if wanted.is_empty() { vec![absent(&name, *of_type)] } else { wanted }
        });
        let known = [
            vec![has_own],
            nothing.iter().cloned().chain(no_addresses).collect(),
            nothing.iter().cloned().chain(the_same).collect(),
        ];
        let mut changes: Vec<Record> = ADDRESSES.iter().map(|of_type| removed(&name, *of_type)).collect();
        changes.extend(addresses.iter().map(|address| Record::from_rdata(name.clone(), ttl_s, data(*address))));
        changes.push(Record::from_rdata(name.clone(), ttl_s, mark));
        for conditions in known {
            if self.update(&self.name, Update { conditions, changes: changes.clone() }).await? {
                return Ok(());
            }
        }
        let message = format!("{} is in the zone already, with records that this cluster did not make", shown(&name));
        Err(DnsError::new(Win32Code::DNS_ERROR_RECORD_ALREADY_EXISTS, message))
    }

    /// Removes what [`Zone::register`] has made for the owner; nothing of other owners.
    pub async fn remove(&self, name: &str, owner: Owner) -> Result<(), DnsError> {
        let name = self.name_in_zone(name)?;
        let conditions = vec![present(&name, owner.mark(&name))];
        let changes = ADDRESSES.into_iter().chain([DHCID]).map(|of_type| removed(&name, of_type)).collect();
        self.update(&self.name, Update { conditions, changes }).await.map(drop)
    }

    /// Whether the name could be in the zone.
    pub fn holds(&self, name: &str) -> bool {
        self.name_in_zone(name).is_ok()
    }

    /// The name of an address, in the zone of the same server that has it.
    pub async fn register_reverse(&self, address: IpAddr, name: &str, ttl_s: u32) -> Result<(), DnsError> {
        let reverse = reverse_of(address);
        let zone = self.zone_of(&reverse).await?.ok_or_else(|| {
            let message = format!("the server has no zone for the names of addresses such as {address}");
            DnsError::new(Win32Code::DNS_ERROR_RCODE_NOTZONE, message)
        })?;
        let added = Record::from_rdata(reverse.clone(), ttl_s, RData::PTR(PTR(parse(name)?)));
        let changes = vec![removed(&reverse, RecordType::PTR), added];
        self.update(&zone, Update { changes, ..Update::default() }).await.map(drop)
    }

    /// Removes the name of an address if it is this one.
    pub async fn remove_reverse(&self, address: IpAddr, name: &str) -> Result<(), DnsError> {
        let reverse = reverse_of(address);
        // A server without its zone has nothing of it.
        let Some(zone) = self.zone_of(&reverse).await? else { return Ok(()) };
        let mut gone = Record::from_rdata(reverse, 0, RData::PTR(PTR(parse(name)?)));
        gone.dns_class = DNSClass::NONE;
        self.update(&zone, Update { changes: vec![gone], ..Update::default() }).await.map(drop)
    }

    /// Makes a name and removes it again.
    pub async fn try_update(&self, label: &str) -> Result<(), DnsError> {
        let (name, owner) = (format!("{label}.{}", self.name), Owner([0; 16]));
        self.register(&name, owner, &[NOBODY], 0).await?;
        self.remove(&name, owner).await
    }

    fn name_in_zone(&self, name: &str) -> Result<Name, DnsError> {
        let name = parse(name)?;
        if self.name.zone_of(&name) && name != self.name {
            return Ok(name);
        }
        let message = format!("{} is not in the zone {}", shown(&name), shown(&self.name));
        Err(DnsError::new(Win32Code::DNS_ERROR_RCODE_NOTZONE, message))
    }

    /// Whether the conditions were fulfilled, and so it was done.
    async fn update(&self, zone: &Name, update: Update) -> Result<bool, DnsError> {
        let mut message = Message::query();
        message.metadata.op_code = OpCode::Update;
        message.add_zone(Query::query(zone.clone(), RecordType::SOA));
        message.add_pre_requisites(update.conditions);
        message.add_updates(update.changes);
        match self.ask(message).await?.response_code {
            ResponseCode::NoError => Ok(true),
            ResponseCode::NXDomain | ResponseCode::YXDomain | ResponseCode::NXRRSet | ResponseCode::YXRRSet => {
                Ok(false)
            }
            other => Err(DnsError::refused(other, &shown(zone))),
        }
    }
}

/// Where the name of an address is.
fn reverse_of(address: IpAddr) -> Name {
    let mut reverse = Name::from(address);
    reverse.set_fqdn(true);
    reverse
}

fn data(address: IpAddr) -> RData {
    match address {
        IpAddr::V4(address) => RData::A(A(address)),
        IpAddr::V6(address) => RData::AAAA(AAAA(address)),
    }
}

/// A record with exactly these data, and no other of its type but those named beside it (RFC 2136 2.4.2).
fn present(name: &Name, data: RData) -> Record {
    Record::from_rdata(name.clone(), 0, data)
}

/// No record of the type (RFC 2136 2.4.3).
fn absent(name: &Name, of_type: RecordType) -> Record {
    let mut record = Record::update0(name.clone(), 0, of_type);
    record.dns_class = DNSClass::NONE;
    record
}

/// All records of the type are deleted (RFC 2136 2.5.2).
fn removed(name: &Name, of_type: RecordType) -> Record {
    let mut record = Record::update0(name.clone(), 0, of_type);
    record.dns_class = DNSClass::ANY;
    record
}
