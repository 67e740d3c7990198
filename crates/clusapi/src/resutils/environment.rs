//! Environments for processes that take the name of a Network Name for that of their machine.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, marshal};
use crate::objects::resource_dependencies::network_name;
use crate::properties::encoding;
use crate::session::Resource;
use crate::sys::*;
use crate::win32::system::quorate_LocalFree;
use core::ffi::c_void;
use model::Win32Code;
use resource_types::NetworkNames;
use std::collections::BTreeMap;
use std::ffi::OsString;

exported! {
    /// The environment of this process, with the name that GetClusterResourceNetworkName has for the resource: texts of the form NAME=VALUE
    /// in the order of their names, each with its NUL, and one NUL more. ERROR_DEPENDENCY_NOT_FOUND when there is no such name.
    /// ResUtilFreeEnvironment frees it.
    fn ResUtilGetEnvironmentWithNetName(hresource: HRESOURCE) -> pointer *mut c_void {
        let resource = handle::get::<Resource>(hresource)?;
        Ok(marshal::LocalMem::copy(&environment_block(std::env::vars_os(), network_names(&resource)?.variables()))?.into_raw())
    }

    /// Null is fine.
    fn ResUtilFreeEnvironment(lpenvironment: *mut c_void) -> code u32 {
        quorate_LocalFree(lpenvironment);
        Ok(())
    }
}

/// Those that the resource has by the Network Name that it depends on; ERROR_DEPENDENCY_NOT_FOUND for none.
pub fn network_names(resource: &Resource) -> Win32Result<NetworkNames> {
    let properties = network_name(resource)?;
    let names = NetworkNames::read(|name| encoding::find_string(&properties, name));
    let names = names.ok_or(Fail(Win32Code::ERROR_DEPENDENCY_NOT_FOUND))?;
    let server = resource.query(async |client, _| client.name_server().await)?;
    Ok(names.with_default_domain(server.domain()))
}

/// A variable that is no text has no form in UTF-16, and is left out.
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
