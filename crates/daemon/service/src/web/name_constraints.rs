//! Limits the cluster's certificate authority to the cluster's own names (RFC 5280, 4.2.1.10). A browser that has
//! imported it then trusts the cluster's administrators for nothing else.

use rcgen::{CidrSubnet, GeneralSubtree, NameConstraints};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::collections::BTreeSet;
use std::net::IpAddr;
use x509_parser::extensions::GeneralName;

/// A kind of name that is not listed has no constraint at all, so these are always there.
const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

/// Spells a host name or an address in one way.
fn normalized(name: &str) -> String {
    name.parse::<IpAddr>().map_or_else(|_| name.trim_end_matches('.').to_ascii_lowercase(), |it| it.to_string())
}

pub(super) fn constraints<'a>(names: impl Iterator<Item = &'a str>) -> NameConstraints {
    let names = BTreeSet::from_iter(names.chain(LOOPBACK).map(normalized));
    let permitted = names.iter().map(|name| match name.parse::<IpAddr>() {
        Ok(address) => {
            GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(address, if address.is_ipv4() { 32 } else { 128 }))
        }
        Err(_) => GeneralSubtree::DnsName(name.clone()),
    });
    // A name includes all below it, so a cluster called "dev" would get that whole top-level domain.
    let below = names.iter().filter(|name| name.parse::<IpAddr>().is_err()).map(|name| format!(".{name}"));
    let excluded = below.filter(|suffix| !names.iter().any(|name| name.ends_with(suffix)));
    NameConstraints {
        permitted_subtrees: permitted.collect(),
        excluded_subtrees: excluded.map(GeneralSubtree::DnsName).collect(),
    }
}

/// The names for which an authority may issue certificates.
pub struct PermittedNames(Option<BTreeSet<String>>);

impl PermittedNames {
    pub fn of(authority: &str) -> PermittedNames {
        let read = || {
            let der = CertificateDer::from_pem_slice(authority.as_bytes()).ok()?;
            let (_, certificate) = x509_parser::parse_x509_certificate(&der).ok()?;
            let subtrees = certificate.name_constraints().ok()??.value.permitted_subtrees.as_ref()?;
            let name = |name: &GeneralName<'_>| match name {
                // The second half is the mask.
                GeneralName::IPAddress(bytes) => name_text(&GeneralName::IPAddress(&bytes[..bytes.len() / 2])),
                other => name_text(other),
            };
            Some(subtrees.iter().filter_map(|subtree| name(&subtree.base)).collect())
        };
        PermittedNames(read())
    }

    pub fn includes(&self, name: &str) -> bool {
        self.0.as_ref().is_none_or(|names| names.contains(&normalized(name)))
    }

    pub(super) fn is_unlimited(&self) -> bool {
        self.0.is_none()
    }
}

pub(super) fn name_text(name: &GeneralName<'_>) -> Option<String> {
    match name {
        GeneralName::DNSName(name) => Some((*name).to_owned()),
        GeneralName::IPAddress(bytes) => {
            let address =
                <[u8; 4]>::try_from(*bytes).map(IpAddr::from).or(<[u8; 16]>::try_from(*bytes).map(IpAddr::from));
            Some(address.ok()?.to_string())
        }
        _ => None,
    }
}
