//! Builds and sends dynamic updates. Each states its prerequisites and is applied atomically (RFC 2136 2.4, 3.2).

use crate::client::{Zone, display_name, parse};
use crate::error::DnsError;
use crate::owner::{DHCID, Owner};
use hickory_proto::op::{Message, OpCode, Query, ResponseCode, UpdateMessage};
use hickory_proto::rr::rdata::{A, AAAA, PTR};
use hickory_proto::rr::{DNSClass, Name, RData, Record, RecordType};
use model::Win32Code;
use std::net::{IpAddr, Ipv4Addr};

/// The address that a test update registers briefly, from the documentation range (RFC 5737).
const TEST_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
const ADDRESS_RECORD_TYPES: [RecordType; 2] = [RecordType::A, RecordType::AAAA];

/// The prerequisites and changes of one update.
#[derive(Default)]
struct Update {
    prerequisites: Vec<Record>,
    changes: Vec<Record>,
}

impl Zone {
    /// Sets the name's addresses to exactly these. Fails with DNS_ERROR_RECORD_ALREADY_EXISTS if the name has another
    /// owner, or unowned records that differ.
    pub async fn register(&self, name: &str, owner: Owner, addresses: &[IpAddr], ttl_s: u32) -> Result<(), DnsError> {
        let name = self.name_in_zone(name)?;
        let dhcid = owner.dhcid(&name);
        let is_owned = present(&name, dhcid.clone());
        let unowned = [RecordType::CNAME, DHCID].map(|record_type| absent(&name, record_type));
        let no_addresses = ADDRESS_RECORD_TYPES.map(|record_type| absent(&name, record_type));
        // Adopt identical records, which an administrator may have created by hand.
        let same_addresses = ADDRESS_RECORD_TYPES.iter().flat_map(|record_type| {
            let desired = addresses
                .iter()
                .map(|address| address_rdata(*address))
                .filter(|data| data.record_type() == *record_type);
            let desired: Vec<Record> = desired.map(|data| present(&name, data)).collect();
            if desired.is_empty() { vec![absent(&name, *record_type)] } else { desired }
        });
        let alternatives = [
            vec![is_owned],
            unowned.iter().cloned().chain(no_addresses).collect(),
            unowned.iter().cloned().chain(same_addresses).collect(),
        ];
        let mut changes: Vec<Record> =
            ADDRESS_RECORD_TYPES.iter().map(|record_type| delete_all(&name, *record_type)).collect();
        changes
            .extend(addresses.iter().map(|address| Record::from_rdata(name.clone(), ttl_s, address_rdata(*address))));
        changes.push(Record::from_rdata(name.clone(), ttl_s, dhcid));
        for prerequisites in alternatives {
            if self.update(&self.name, Update { prerequisites, changes: changes.clone() }).await? {
                return Ok(());
            }
        }
        let message = format!(
            "{} already exists in the zone, with records that this cluster did not create",
            display_name(&name)
        );
        Err(DnsError::new(Win32Code::DNS_ERROR_RECORD_ALREADY_EXISTS, message))
    }

    /// Removes the records that [`Zone::register`] created for this owner. Leaves other owners' records alone.
    pub async fn remove(&self, name: &str, owner: Owner) -> Result<(), DnsError> {
        let name = self.name_in_zone(name)?;
        let prerequisites = vec![present(&name, owner.dhcid(&name))];
        let changes =
            ADDRESS_RECORD_TYPES.into_iter().chain([DHCID]).map(|record_type| delete_all(&name, record_type)).collect();
        self.update(&self.name, Update { prerequisites, changes }).await.map(drop)
    }

    /// Returns true if the name is valid and lies within the zone.
    pub fn contains(&self, name: &str) -> bool {
        self.name_in_zone(name).is_ok()
    }

    /// Sets the PTR record of an address, in the matching reverse zone of the same server.
    pub async fn register_reverse(&self, address: IpAddr, name: &str, ttl_s: u32) -> Result<(), DnsError> {
        let reverse = reverse_name(address);
        let zone = self.zone_of(&reverse).await?.ok_or_else(|| {
            let message = format!("the server has no reverse zone for {address}");
            DnsError::new(Win32Code::DNS_ERROR_RCODE_NOTZONE, message)
        })?;
        let added = Record::from_rdata(reverse.clone(), ttl_s, RData::PTR(PTR(parse(name)?)));
        let changes = vec![delete_all(&reverse, RecordType::PTR), added];
        self.update(&zone, Update { changes, ..Update::default() }).await.map(drop)
    }

    /// Removes the PTR record of an address if it points to this name.
    pub async fn remove_reverse(&self, address: IpAddr, name: &str) -> Result<(), DnsError> {
        let reverse = reverse_name(address);
        // Without the reverse zone there is nothing to remove.
        let Some(zone) = self.zone_of(&reverse).await? else { return Ok(()) };
        let mut deletion = Record::from_rdata(reverse, 0, RData::PTR(PTR(parse(name)?)));
        deletion.dns_class = DNSClass::NONE;
        self.update(&zone, Update { changes: vec![deletion], ..Update::default() }).await.map(drop)
    }

    /// Tests that updates work by registering a name and removing it again.
    pub async fn try_update(&self, label: &str) -> Result<(), DnsError> {
        let (name, owner) = (format!("{label}.{}", self.name), Owner([0; 16]));
        self.register(&name, owner, &[TEST_ADDRESS], 0).await?;
        self.remove(&name, owner).await
    }

    fn name_in_zone(&self, name: &str) -> Result<Name, DnsError> {
        let name = parse(name)?;
        if self.name.zone_of(&name) && name != self.name {
            return Ok(name);
        }
        let message = format!("{} is not in the zone {}", display_name(&name), display_name(&self.name));
        Err(DnsError::new(Win32Code::DNS_ERROR_RCODE_NOTZONE, message))
    }

    /// Sends an update. Returns true if its prerequisites held and it was applied.
    async fn update(&self, zone: &Name, update: Update) -> Result<bool, DnsError> {
        let mut message = Message::query();
        message.metadata.op_code = OpCode::Update;
        message.add_zone(Query::query(zone.clone(), RecordType::SOA));
        message.add_pre_requisites(update.prerequisites);
        message.add_updates(update.changes);
        match self.send(message).await?.response_code {
            ResponseCode::NoError => Ok(true),
            ResponseCode::NXDomain | ResponseCode::YXDomain | ResponseCode::NXRRSet | ResponseCode::YXRRSet => {
                Ok(false)
            }
            other => Err(DnsError::from_response_code(other, &display_name(zone))),
        }
    }
}

/// Returns the reverse-lookup name of an address.
pub(crate) fn reverse_name(address: IpAddr) -> Name {
    let mut reverse = Name::from(address);
    reverse.set_fqdn(true);
    reverse
}

pub(crate) fn address_rdata(address: IpAddr) -> RData {
    match address {
        IpAddr::V4(address) => RData::A(A(address)),
        IpAddr::V6(address) => RData::AAAA(AAAA(address)),
    }
}

/// Prerequisite: the record set consists of exactly this record and the others of its type that the update lists (RFC
/// 2136 2.4.2).
fn present(name: &Name, data: RData) -> Record {
    Record::from_rdata(name.clone(), 0, data)
}

/// Prerequisite: no record of this type exists (RFC 2136 2.4.3).
fn absent(name: &Name, record_type: RecordType) -> Record {
    let mut record = Record::update0(name.clone(), 0, record_type);
    record.dns_class = DNSClass::NONE;
    record
}

/// Change: delete all records of this type (RFC 2136 2.5.2).
fn delete_all(name: &Name, record_type: RecordType) -> Record {
    let mut record = Record::update0(name.clone(), 0, record_type);
    record.dns_class = DNSClass::ANY;
    record
}
