//! Environment blocks for processes that use a Network Name as their host name.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, marshal};
use crate::objects::resource_dependencies::network_name;
use crate::properties::encoding;
use crate::session::Resource;
use crate::sys::*;
use crate::win32::system::quorate_LocalFree;
use core::ffi::c_void;
use model::Win32Code;
use resource_schema::NetworkNames;
use std::collections::BTreeMap;
use std::ffi::OsString;

exported! {
    /// Returns this process's environment with the resource's network name (see GetClusterResourceNetworkName), as a
    /// MULTI_SZ of NAME=VALUE strings sorted by name. Fails with ERROR_DEPENDENCY_NOT_FOUND if there is no such name.
    /// Free it with ResUtilFreeEnvironment.
    fn ResUtilGetEnvironmentWithNetName(hresource: HRESOURCE) -> pointer *mut c_void {
        let resource = handle::get::<Resource>(hresource)?;
        Ok(marshal::LocalMem::copy(&environment_block(std::env::vars_os(), network_names(&resource)?.variables()))?.into_raw())
    }

    /// Frees an environment block. Accepts null.
    fn ResUtilFreeEnvironment(lpenvironment: *mut c_void) -> code u32 {
        quorate_LocalFree(lpenvironment);
        Ok(())
    }
}

/// Returns the names of the Network Name that the resource depends on, or ERROR_DEPENDENCY_NOT_FOUND.
pub fn network_names(resource: &Resource) -> Win32Result<NetworkNames> {
    let properties = network_name(resource)?;
    let names = NetworkNames::read(|name| encoding::find_string(&properties, name));
    let names = names.ok_or(Fail(Win32Code::ERROR_DEPENDENCY_NOT_FOUND))?;
    let server = resource.query(async |client, _| client.name_server().await)?;
    Ok(names.with_default_domain(server.domain()))
}

/// Builds the environment block. Variables that are not valid UTF-8 have no UTF-16 form and are omitted.
fn environment_block(
    inherited: impl Iterator<Item = (OsString, OsString)>,
    names: [(&'static str, String); 5],
) -> Vec<u8> {
    let texts = inherited.filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    let mut variables: BTreeMap<String, String> = texts.collect();
    variables.extend(names.map(|(name, value)| (name.to_owned(), value)));
    marshal::multi_sz_bytes(variables.iter().map(|(name, value)| format!("{name}={value}")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::ffi::OsStringExt;

    #[test]
    fn network_names_replace_host_names() {
        let names = NetworkNames { name: "SHOP".into(), host: "shop".into(), domain: "example.org".into() };
        let inherited =
            [("PATH", "/bin"), ("HOSTNAME", "n1"), ("a", "=")].map(|(name, value)| (name.into(), value.into()));
        let unreadable = (OsString::from("RAW"), OsString::from_vec(vec![0xFF]));
        let block = environment_block(inherited.into_iter().chain([unreadable]), names.variables());
        let units: Vec<u16> = block.chunks(2).map(|unit| u16::from_le_bytes([unit[0], unit[1]])).collect();
        let text = String::from_utf16(&units).expect("text");
        let expected = [
            "COMPUTERNAME=SHOP",
            "HOSTNAME=shop",
            "PATH=/bin",
            "_CLUSTER_NETWORK_FQDN_=shop.example.org",
            "_CLUSTER_NETWORK_HOSTNAME_=shop",
            "_CLUSTER_NETWORK_NAME_=SHOP",
            "a==",
            "",
            "",
        ];
        assert_eq!(text.split('\0').collect::<Vec<_>>(), expected);
    }
}
