//! A link has more than a hundred attributes, and kernels add to them; a decoder that stumbles over one loses the link. So it is given only those
//! that are used here. The same for filters of `tc(8)`.

use netlink_packet_core::{DefaultNla, Emitable, NlasIterator};
use std::borrow::Cow;

/// An attribute that is looked at, and which of those inside it; all of it where none is named.
type Wanted = (u16, &'static [u16]);

/// `IFLA_ADDRESS`, `IFLA_IFNAME`, `IFLA_MASTER`, `IFLA_LINKINFO` with `IFLA_INFO_KIND` and `IFLA_INFO_SLAVE_KIND`
const OF_LINKS: &[Wanted] = &[(1, &[]), (3, &[]), (10, &[]), (18, &[1, 4])];
/// `TCA_KIND`, `TCA_OPTIONS` with `TCA_BPF_NAME`
const OF_FILTERS: &[Wanted] = &[(1, &[]), (2, &[7])];

/// Message types, the length of `struct nlmsghdr` with the header that follows it, and what is looked at.
const SHORTENED: [(u16, usize, &[Wanted]); 3] = [
    // RTM_NEWLINK, RTM_DELLINK with `struct ifinfomsg`, RTM_NEWTFILTER with `struct tcmsg`.
    (16, 32, OF_LINKS),
    (17, 32, OF_LINKS),
    (44, 36, OF_FILTERS),
];

/// The message without the attributes that are not used here.
pub(crate) fn sparing(message: &[u8]) -> Cow<'_, [u8]> {
    let shortened = SHORTENED.iter().find(|(kind, ..)| message.get(4..6) == Some(&kind.to_ne_bytes()));
    let Some((headers, attributes, wanted)) = shortened.and_then(|(_, headers, wanted)| {
        let (headers, attributes) = message.split_at_checked(*headers)?;
        Some((headers, attributes, wanted))
    }) else {
        return message.into();
    };
    let mut shorter = headers.to_vec();
    append_wanted(&mut shorter, attributes, wanted);
    let length = shorter.len() as u32;
    shorter[..4].copy_from_slice(&length.to_ne_bytes());
    shorter.into()
}

fn append_wanted(to: &mut Vec<u8>, attributes: &[u8], wanted: &[Wanted]) {
    for attribute in NlasIterator::new(attributes).map_while(Result::ok) {
        let Some((kind, inside)) = wanted.iter().find(|(kind, _)| *kind == attribute.kind()) else { continue };
        let mut value = Vec::new();
        if inside.is_empty() {
            value.extend_from_slice(attribute.value());
        } else {
            let inside: Vec<Wanted> = inside.iter().map(|kind| (*kind, &[][..])).collect();
            append_wanted(&mut value, attribute.value(), &inside);
        }
        let attribute = DefaultNla::new(*kind, value);
        let start = to.len();
        to.resize(start + attribute.buffer_len(), 0);
        attribute.emit(&mut to[start..]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use netlink_packet_core::NetlinkMessage;
    use netlink_packet_route::RouteNetlinkMessage;
    use netlink_packet_route::link::{InfoKind, LinkAttribute, LinkInfo, LinkMessage};

    #[test]
    fn a_link_is_read_whatever_else_is_said_of_it() {
        let mut link = LinkMessage::default();
        let kind = || LinkAttribute::LinkInfo(vec![LinkInfo::Kind(InfoKind::Bond)]);
        // An MTU of three bytes, and data of a bond that are none.
        let (mtu, data) = (DefaultNla::new(4, vec![1, 2, 3]), DefaultNla::new(2, vec![9, 0, 0]));
        link.attributes = vec![LinkAttribute::IfName("bond0".into()), LinkAttribute::Other(mtu), kind()];
        let LinkAttribute::LinkInfo(info) = &mut link.attributes[2] else { unreachable!() };
        info.push(LinkInfo::Other(data));
        let mut message = NetlinkMessage::from(RouteNetlinkMessage::NewLink(link.clone()));
        message.finalize();
        let mut bytes = vec![0; message.buffer_len()];
        message.serialize(&mut bytes);
        assert!(NetlinkMessage::<RouteNetlinkMessage>::deserialize(&bytes).is_err(), "the decoder stumbles over it");
        let read = NetlinkMessage::<RouteNetlinkMessage>::deserialize(&sparing(&bytes)).unwrap();
        link.attributes = vec![LinkAttribute::IfName("bond0".into()), kind()];
        assert_eq!(read.payload, RouteNetlinkMessage::NewLink(link).into());
    }
}
