//! Strips unused attributes from netlink messages about links, addresses and `tc(8)` filters before they are decoded. A
//! link has more than a hundred attributes, new kernels add more, and a decoder that fails on one of them loses the
//! whole link.

use netlink_packet_core::{DecodeError, DefaultNla, Nla, NlasIterator};
use std::borrow::Cow;

/// What to keep of an attribute.
enum Keep {
    Value,
    /// The kernel allows almost any bytes in a name, and the decoder only UTF-8.
    Name,
    Nested(UsedAttributes),
}

/// The used attributes, by their types.
type UsedAttributes = &'static [(u16, Keep)];

/// `IFLA_ADDRESS`, `IFLA_IFNAME`, `IFLA_MASTER`, `IFLA_LINKINFO` with `IFLA_INFO_KIND` and `IFLA_INFO_SLAVE_KIND`
const LINK_ATTRIBUTES: UsedAttributes =
    &[(1, Keep::Value), (3, Keep::Name), (10, Keep::Value), (18, Keep::Nested(&[(1, Keep::Value), (4, Keep::Value)]))];
/// `IFA_ADDRESS`, `IFA_LOCAL`, `IFA_CACHEINFO`, `IFA_FLAGS`
const ADDRESS_ATTRIBUTES: UsedAttributes = &[(1, Keep::Value), (2, Keep::Value), (6, Keep::Value), (8, Keep::Value)];
/// `TCA_KIND`, `TCA_OPTIONS` with `TCA_BPF_NAME`
const FILTER_ATTRIBUTES: UsedAttributes = &[(1, Keep::Value), (2, Keep::Nested(&[(7, Keep::Name)]))];

/// Messages to strip: the type, the length of `struct nlmsghdr` plus the header that follows it, and the attributes to
/// keep.
const STRIPPED_MESSAGES: [(u16, usize, UsedAttributes); 5] = [
    // RTM_NEWLINK and RTM_DELLINK, with `struct ifinfomsg`.
    (16, 32, LINK_ATTRIBUTES),
    (17, 32, LINK_ATTRIBUTES),
    // RTM_NEWADDR and RTM_DELADDR, with `struct ifaddrmsg`.
    (20, 24, ADDRESS_ATTRIBUTES),
    (21, 24, ADDRESS_ATTRIBUTES),
    // RTM_NEWTFILTER, with `struct tcmsg`.
    (44, 36, FILTER_ATTRIBUTES),
];

/// Returns the message without its unused attributes.
pub(crate) fn strip_unused_attributes(message: &[u8]) -> Result<Cow<'_, [u8]>, DecodeError> {
    let entry = STRIPPED_MESSAGES.iter().find(|(kind, ..)| message.get(4..6) == Some(&kind.to_ne_bytes()));
    let Some((headers, attributes, used)) = entry.and_then(|(_, headers, used)| {
        let (headers, attributes) = message.split_at_checked(*headers)?;
        Some((headers, attributes, used))
    }) else {
        return Ok(message.into());
    };
    let mut stripped = [headers, &keep_used(attributes, used)?].concat();
    let length = stripped.len() as u32;
    stripped[..4].copy_from_slice(&length.to_ne_bytes());
    Ok(stripped.into())
}

fn keep_used(attributes: &[u8], used: UsedAttributes) -> Result<Vec<u8>, DecodeError> {
    let mut kept = Vec::new();
    for attribute in NlasIterator::new(attributes)? {
        let Some((kind, keep)) = used.iter().find(|(kind, _)| *kind == attribute.kind_bare()) else { continue };
        let value = match keep {
            Keep::Value => attribute.value().to_vec(),
            Keep::Name => String::from_utf8_lossy(attribute.value()).into_owned().into_bytes(),
            Keep::Nested(nested) => keep_used(attribute.value(), nested)?,
        };
        DefaultNla::new(*kind, value).emit(&mut kept).expect("names are short, and no other value grows");
    }
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use super::*;
    use netlink_packet_core::{Emitable, NetlinkMessage};
    use netlink_packet_route::RouteNetlinkMessage;
    use netlink_packet_route::link::{InfoKind, LinkAttribute, LinkInfo, LinkMessage};

    #[test]
    fn link_decodes_despite_malformed_unused_attributes() {
        let mut link = LinkMessage::default();
        let kind = || LinkAttribute::LinkInfo(vec![LinkInfo::Kind(InfoKind::Bond)]);
        // A three-byte MTU and malformed bond data.
        let (mtu, data) = (DefaultNla::new(4, vec![1, 2, 3]), DefaultNla::new(2, vec![9, 0, 0]));
        link.attributes = vec![LinkAttribute::IfName("bond0".into()), LinkAttribute::Other(mtu), kind()];
        let LinkAttribute::LinkInfo(info) = &mut link.attributes[2] else { unreachable!() };
        info.push(LinkInfo::Other(data));
        let mut bytes = Vec::new();
        NetlinkMessage::from(RouteNetlinkMessage::NewLink(link.clone())).emit(&mut bytes).unwrap();
        assert!(NetlinkMessage::<RouteNetlinkMessage>::deserialize(&bytes).is_err(), "the decoder stumbles over it");
        let decoded =
            NetlinkMessage::<RouteNetlinkMessage>::deserialize(strip_unused_attributes(&bytes).unwrap()).unwrap();
        link.attributes = vec![LinkAttribute::IfName("bond0".into()), kind()];
        assert_eq!(decoded.payload, RouteNetlinkMessage::NewLink(link).into());
    }
}
