//! Tracks which addresses are guarded, and which of them a renewal opens.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;

/// The user-space record of guarded addresses. Only the kernel's own record affects packets.
#[derive(Default)]
pub struct GuardedAddresses {
    /// The value is true if `open_until` opens the address.
    addresses: BTreeMap<IpAddr, bool>,
}

impl GuardedAddresses {
    /// Returns the canonical form of the address if it can be guarded and is not guarded yet.
    pub fn check_new(&self, address: IpAddr) -> io::Result<IpAddr> {
        let address = address.to_canonical();
        let broadcast = matches!(address, IpAddr::V4(v4) if v4.is_broadcast());
        if address.is_unspecified() || address.is_multicast() || address.is_loopback() || broadcast {
            let message = format!("{address} is not an address that clients can reach over a network");
            return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        }
        if self.addresses.contains_key(&address) {
            return Err(io::Error::new(io::ErrorKind::AlreadyExists, format!("{address} is already guarded")));
        }
        Ok(address)
    }

    /// Returns the canonical form of the address if it is guarded.
    pub fn check_guarded(&self, address: IpAddr) -> io::Result<IpAddr> {
        let address = address.to_canonical();
        if self.addresses.contains_key(&address) {
            return Ok(address);
        }
        Err(io::Error::new(io::ErrorKind::NotFound, format!("{address} is not guarded")))
    }

    pub fn add(&mut self, address: IpAddr) {
        self.addresses.insert(address, true);
    }

    pub fn shut(&mut self, address: IpAddr) {
        if let Some(renewable) = self.addresses.get_mut(&address) {
            *renewable = false;
        }
    }

    pub fn shut_all(&mut self) {
        self.addresses.values_mut().for_each(|renewable| *renewable = false);
    }

    pub fn remove(&mut self, address: IpAddr) {
        self.addresses.remove(&address);
    }

    /// Returns the addresses that `open_until` opens.
    pub fn renewable(&self) -> impl Iterator<Item = IpAddr> + '_ {
        self.addresses.iter().filter(|(_, renewable)| **renewable).map(|(address, _)| *address)
    }
}
