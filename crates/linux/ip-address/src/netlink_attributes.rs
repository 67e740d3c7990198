//! Strips unused attributes from netlink messages about links and `tc(8)` filters before they are decoded. A link has
//! more than a hundred attributes, new kernels add more, and a decoder that fails on one of them loses the whole link.

use netlink_packet_core::{DefaultNla, Nla, NlasIterator};
use std::borrow::Cow;

/// The type of a used attribute, and the types of the nested attributes to keep. An empty list keeps the whole value.
type UsedAttribute = (u16, &'static [u16]);

/// `IFLA_ADDRESS`, `IFLA_IFNAME`, `IFLA_MASTER`, `IFLA_LINKINFO` with `IFLA_INFO_KIND` and `IFLA_INFO_SLAVE_KIND`
const LINK_ATTRIBUTES: &[UsedAttribute] = &[(1, &[]), (3, &[]), (10, &[]), (18, &[1, 4])];
/// `TCA_KIND`, `TCA_OPTIONS` with `TCA_BPF_NAME`
const FILTER_ATTRIBUTES: &[UsedAttribute] = &[(1, &[]), (2, &[7])];

/// Messages to strip: the type, the length of `struct nlmsghdr` plus the header that follows it, and the attributes to
/// keep.
const STRIPPED_MESSAGES: [(u16, usize, &[UsedAttribute]); 3] = [
    // RTM_NEWLINK, RTM_DELLINK with `struct ifinfomsg`, RTM_NEWTFILTER with `struct tcmsg`.
    (16, 32, LINK_ATTRIBUTES),
    (17, 32, LINK_ATTRIBUTES),
    (44, 36, FILTER_ATTRIBUTES),
];

/// Returns the message without its unused attributes.
pub(crate) fn strip_unused_attributes(message: &[u8]) -> Cow<'_, [u8]> {
    let entry = STRIPPED_MESSAGES.iter().find(|(kind, ..)| message.get(4..6) == Some(&kind.to_ne_bytes()));
    let Some((headers, attributes, used)) = entry.and_then(|(_, headers, used)| {
        let (headers, attributes) = message.split_at_checked(*headers)?;
        Some((headers, attributes, used))
    }) else {
        return message.into();
    };
    let mut stripped = headers.to_vec();
    append_used(&mut stripped, attributes, used);
    let length = stripped.len() as u32;
    stripped[..4].copy_from_slice(&length.to_ne_bytes());
    stripped.into()
}

fn append_used(output: &mut Vec<u8>, attributes: &[u8], used: &[UsedAttribute]) {
    for attribute in NlasIterator::new(attributes).into_iter().flatten() {
        let Some((kind, nested)) = used.iter().find(|(kind, _)| *kind == attribute.kind_bare()) else { continue };
        let mut value = Vec::new();
        if nested.is_empty() {
            value.extend_from_slice(attribute.value());
        } else {
            let nested: Vec<UsedAttribute> = nested.iter().map(|kind| (*kind, &[][..])).collect();
            append_used(&mut value, attribute.value(), &nested);
        }
        DefaultNla::new(*kind, value).emit(output).expect("no longer than the attribute that was read");
    }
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
        let decoded = NetlinkMessage::<RouteNetlinkMessage>::deserialize(strip_unused_attributes(&bytes)).unwrap();
        link.attributes = vec![LinkAttribute::IfName("bond0".into()), kind()];
        assert_eq!(decoded.payload, RouteNetlinkMessage::NewLink(link).into());
    }
}
