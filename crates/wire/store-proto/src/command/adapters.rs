//! Wire conversions of the network adapters that nodes report.

use bytes::Bytes;
use cluster_state::command::Adapter;
use model::Subnet;
use proto::error::decode_all;
use proto::{DecodeError, log as wire};
use std::net::IpAddr;

pub fn adapters_to_wire(adapters: &[Adapter]) -> Vec<wire::Adapter> {
    let adapter = |adapter: &Adapter| wire::Adapter {
        name: adapter.name.clone(),
        id: adapter.id.clone(),
        ready: adapter.ready,
        dhcp: adapter.dhcp,
        addresses: adapter.addresses.iter().map(subnet_to_wire).collect(),
    };
    adapters.iter().map(adapter).collect()
}

pub fn adapters_from_wire(adapters: Vec<wire::Adapter>) -> Result<Vec<Adapter>, DecodeError> {
    decode_all(adapters, |adapter| {
        Ok(Adapter {
            name: adapter.name,
            id: adapter.id,
            ready: adapter.ready,
            dhcp: adapter.dhcp,
            addresses: decode_all(adapter.addresses, subnet_from_wire)?,
        })
    })
}

fn subnet_to_wire(subnet: &Subnet) -> wire::Subnet {
    let address = match subnet.address {
        IpAddr::V4(address) => Bytes::copy_from_slice(&address.octets()),
        IpAddr::V6(address) => Bytes::copy_from_slice(&address.octets()),
    };
    wire::Subnet { address, prefix: subnet.prefix.into() }
}

/// Decodes a subnet. Fails if the address is neither 4 nor 16 bytes long, or the prefix is longer than the address.
fn subnet_from_wire(subnet: wire::Subnet) -> Result<Subnet, DecodeError> {
    let v4 = <[u8; 4]>::try_from(&subnet.address[..]).map(IpAddr::from).ok();
    let v6 = <[u8; 16]>::try_from(&subnet.address[..]).map(IpAddr::from).ok();
    let address = v4.or(v6).ok_or(DecodeError::Invalid("subnet.address"))?;
    let bits = if address.is_ipv4() { 32 } else { 128 };
    let prefix = u8::try_from(subnet.prefix).ok().filter(|prefix| *prefix <= bits);
    Ok(Subnet { address, prefix: prefix.ok_or(DecodeError::Invalid("subnet.prefix"))? })
}
