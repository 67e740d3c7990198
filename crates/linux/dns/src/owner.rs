//! Marks the owner of a name with a DHCID record next to its addresses (RFC 4701), as DHCP servers do. The record is
//! opaque to others and differs for each name.

use hickory_proto::rr::rdata::NULL;
use hickory_proto::rr::{Name, RData, RecordType};
use ring::digest::{SHA256, digest};

/// The DHCID record type.
pub(crate) const DHCID: RecordType = RecordType::Unknown(49);
/// Identifier type: the digest covers a DUID (RFC 4701 3.3), here one made from a UUID (RFC 6355).
const IDENTIFIER_DUID: [u8; 2] = [0, 2];
const DUID_UUID: [u8; 2] = [0, 4];
/// Digest type: SHA-256 (RFC 4701 3.4).
const DIGEST_SHA256: u8 = 1;

/// The id of the resource that owns a name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Owner(pub [u8; 16]);

impl Owner {
    /// Returns the data of this owner's DHCID record for `name`.
    pub(crate) fn dhcid(self, name: &Name) -> RData {
        let mut identity = [&DUID_UUID[..], &self.0].concat();
        for label in name.to_lowercase().iter() {
            identity.push(u8::try_from(label.len()).expect("a label has at most 63 bytes"));
            identity.extend_from_slice(label);
        }
        identity.push(0);
        let data = [&IDENTIFIER_DUID[..], &[DIGEST_SHA256], digest(&SHA256, &identity).as_ref()].concat();
        RData::Unknown { code: DHCID, rdata: NULL::with(data) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dhcid_depends_on_owner_and_name() {
        let name = |text: &str| Name::from_ascii(text).unwrap();
        let dhcid = |owner: u8, text: &str| Owner([owner; 16]).dhcid(&name(text));
        assert_eq!(dhcid(1, "shop.example.org."), dhcid(1, "SHOP.example.org."));
        assert_ne!(dhcid(1, "shop.example.org."), dhcid(2, "shop.example.org."));
        assert_ne!(dhcid(1, "shop.example.org."), dhcid(1, "shop2.example.org."));
        let RData::Unknown { rdata, .. } = dhcid(1, "shop.example.org.") else { panic!("of no type that is known") };
        assert_eq!((rdata.anything.len(), &rdata.anything[..3]), (35, &[0, 2, 1][..]));
    }
}
