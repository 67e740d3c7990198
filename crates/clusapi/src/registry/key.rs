//! Keys of the cluster database: open, create, delete and enumerate.

use super::secrets;
use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::{file_time, handle, marshal};
use crate::session::{Cluster, Group, NetInterface, Network, Node, ObjectHandle, Resource, close, map_deleted};
use crate::sys::*;
use client::Key;
use model::Value;
use model::hive::join;
use model::{Refusal, Win32Code};
use std::sync::Arc;

/// The object behind an HKEY.
pub struct OpenKey {
    pub cluster: Cluster,
    /// Path from the database root; empty for the root itself.
    pub path: String,
    /// The KEY_* rights that the key was opened with.
    rights: u32,
}

impl OpenKey {
    /// Checks that the key was opened with `right`. Write rights also require full access to the cluster.
    pub fn require(&self, right: REG_SAM_FLAGS) -> Win32Result<()> {
        if right & (KEY_SET_VALUE | KEY_CREATE_SUB_KEY) != 0 {
            self.cluster.access.require_full()?;
        }
        if self.rights & right == right { Ok(()) } else { Err(Fail(Win32Code::ERROR_ACCESS_DENIED)) }
    }

    pub fn read(&self) -> Win32Result<Key> {
        let found = self.cluster.query(async |client| client.key(&self.path).await);
        let mut key = found.map_err(|Fail(code)| match code {
            Win32Code::ERROR_FILE_NOT_FOUND => Fail(Win32Code::ERROR_KEY_DELETED),
            code => Fail(code),
        })?;
        key.values.iter_mut().try_for_each(|(name, value)| secrets::reveal(self, name, value))?;
        Ok(key)
    }

    pub fn value(&self, name: &str) -> Win32Result<Value> {
        let mut value = self.check_deleted(self.cluster.query(async |client| client.value(&self.path, name).await))?;
        secrets::reveal(self, name, &mut value).map(|()| value)
    }

    pub fn set_value(&self, name: &str, mut value: Value) -> Win32Result<()> {
        secrets::conceal(self, name, &mut value);
        self.check_deleted(self.cluster.change(async |client| client.set_value(&self.path, name, value).await))
    }

    /// Passes a result through, but turns ERROR_FILE_NOT_FOUND into ERROR_KEY_DELETED if this key itself no longer
    /// exists.
    pub fn check_deleted<T>(&self, result: Win32Result<T>) -> Win32Result<T> {
        if matches!(result, Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND))) {
            self.read()?;
        }
        result
    }
}

pub fn get(key: HKEY) -> Win32Result<Arc<OpenKey>> {
    handle::get_by_pointer(key)
}

/// Resolves a key handle and checks that it has `right`.
pub fn get_with(key: HKEY, right: REG_SAM_FLAGS) -> Win32Result<Arc<OpenKey>> {
    let key = get(key)?;
    key.require(right)?;
    Ok(key)
}

exported! {
    /// Opens the root of the database.
    fn GetClusterKey(hcluster: HCLUSTER, samdesired: u32) -> key HKEY {
        let cluster = handle::get::<Cluster>(hcluster)?;
        open(Cluster::clone(&cluster), String::new(), samdesired)
    }

    fn GetClusterNodeKey(hnode: HNODE, samdesired: u32) -> key HKEY {
        open_object_key::<Node>(hnode, "Nodes", samdesired)
    }

    fn GetClusterGroupKey(hgroup: HGROUP, samdesired: u32) -> key HKEY {
        open_object_key::<Group>(hgroup, "Groups", samdesired)
    }

    fn GetClusterResourceKey(hresource: HRESOURCE, samdesired: u32) -> key HKEY {
        open_object_key::<Resource>(hresource, "Resources", samdesired)
    }

    fn GetClusterNetworkKey(hnetwork: HNETWORK, samdesired: u32) -> key HKEY {
        open_object_key::<Network>(hnetwork, "Networks", samdesired)
    }

    fn GetClusterNetInterfaceKey(hnetinterface: HNETINTERFACE, samdesired: u32) -> key HKEY {
        open_object_key::<NetInterface>(hnetinterface, "NetworkInterfaces", samdesired)
    }

    fn GetClusterResourceTypeKey(hcluster: HCLUSTER, lpsztypename: PCWSTR, samdesired: u32) -> key HKEY {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(lpsztypename)?;
        let view = cluster.query(async |client| { client.resource_type(&name).await })?;
        open(Cluster::clone(&cluster), join("ResourceTypes", &view.name), samdesired)
    }

    fn ClusterRegCloseKey(hkey: HKEY) -> long i32 {
        close::<OpenKey>(handle::from_pointer(hkey)).map(|_| ())
    }

    /// Opens an existing subkey. An empty path reopens the same key.
    fn ClusterRegOpenKey(hkey: HKEY, lpszsubkey: PCWSTR, samdesired: u32, phkresult: *mut HKEY) -> long i32 {
        let key = get(hkey)?;
        let path = subkey_path(&key, &marshal::read_str(lpszsubkey)?)?;
        marshal::put_required(phkresult, std::ptr::null_mut())?;
        let opened = key.check_deleted(open(key.cluster.clone(), path, samdesired))?;
        marshal::put_required(phkresult, handle::to_pointer(opened))
    }

    /// Opens a key, creating it and any missing parents. Options and security attributes are ignored, as in WSFC.
    fn ClusterRegCreateKey | ClusterRegCreateKeyEx(
        hkey: HKEY,
        lpszsubkey: PCWSTR,
        _dwoptions: u32,
        samdesired: u32,
        _lpsecurityattributes: *const SECURITY_ATTRIBUTES,
        phkresult: *mut HKEY,
        lpdwdisposition: *mut u32,
    ) -> long i32 {
        let key = get(hkey)?;
        let path = subkey_path(&key, &marshal::read_str(lpszsubkey)?)?;
        marshal::put_required(phkresult, std::ptr::null_mut())?;
        let existed = key.cluster.query(async |client| { exists(client.key(&path).await) })?;
        if !existed {
            key.require(KEY_CREATE_SUB_KEY)?;
            key.read()?;
            key.cluster.change(async |client| { client.create_key(&path).await })?;
        }
        let opened = open(key.cluster.clone(), path, samdesired)?;
        marshal::put(lpdwdisposition, if existed { REG_OPENED_EXISTING_KEY } else { REG_CREATED_NEW_KEY });
        marshal::put_required(phkresult, handle::to_pointer(opened))
    }

    /// Deletes a key that has no subkeys, with its values.
    fn ClusterRegDeleteKey | ClusterRegDeleteKeyEx(hkey: HKEY, lpszsubkey: PCWSTR) -> long i32 {
        let key = get(hkey)?;
        let name = marshal::read_str(lpszsubkey)?;
        let path = subkey_path(&key, &name)?;
        check_parameter(!name.is_empty())?;
        key.require(KEY_CREATE_SUB_KEY)?;
        key.check_deleted(key.cluster.change(async |client| { client.delete_key(&path, false).await }))
    }

    /// Deletes a key recursively. A missing key is an error only if `treatnokeyaserror` is set.
    fn ResUtilsDeleteKeyTree(key: HKEY, keyname: PCWSTR, treatnokeyaserror: BOOL) -> code u32 {
        let key = get_with(key, KEY_CREATE_SUB_KEY)?;
        let name = marshal::read_str(keyname)?;
        let path = subkey_path(&key, &name)?;
        check_parameter(!name.is_empty())?;
        match key.check_deleted(key.cluster.change(async |client| { client.delete_key(&path, true).await })) {
            Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND)) if treatnokeyaserror == 0 => Ok(()),
            result => result,
        }
    }

    /// Returns the name and last write time of one subkey.
    fn ClusterRegEnumKey(
        hkey: HKEY,
        dwindex: u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
        lpftlastwritetime: *mut FILETIME,
    ) -> long i32 {
        let key = get_with(hkey, KEY_ENUMERATE_SUB_KEYS)?;
        let found = key.read()?;
        let name = found.keys.get(dwindex as usize).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
        if !lpftlastwritetime.is_null() {
            let path = join(&key.path, name);
            let view = key.cluster.query(async |client| { client.key(&path).await })?;
            lpftlastwritetime.write(file_time::from_rfc3339(&view.last_write));
        }
        marshal::write_str(name, lpszname, lpcchname)
    }

    /// Returns counts and maximum lengths: of names in characters, of values in bytes. Each output pointer may be null.
    fn ClusterRegQueryInfoKey(
        hkey: HKEY,
        lpcsubkeys: *const u32,
        lpcchmaxsubkeylen: *const u32,
        lpcvalues: *const u32,
        lpcchmaxvaluenamelen: *const u32,
        lpcbmaxvaluelen: *const u32,
        lpcbsecuritydescriptor: *const u32,
        lpftlastwritetime: *const FILETIME,
    ) -> long i32 {
        let key = get_with(hkey, KEY_QUERY_VALUE)?;
        let found = key.read()?;
        let units = |name: &String| name.encode_utf16().count();
        let longest = |lengths: &mut dyn Iterator<Item = usize>| marshal::len_u32(lengths.max().unwrap_or(0));
        // WSFC declares these output pointers as const.
        marshal::put(lpcsubkeys.cast_mut(), marshal::len_u32(found.keys.len())?);
        marshal::put(lpcchmaxsubkeylen.cast_mut(), longest(&mut found.keys.iter().map(units))?);
        marshal::put(lpcvalues.cast_mut(), marshal::len_u32(found.values.len())?);
        marshal::put(lpcchmaxvaluenamelen.cast_mut(), longest(&mut found.values.iter().map(|(name, _)| units(name)))?);
        marshal::put(lpcbmaxvaluelen.cast_mut(), longest(&mut found.values.iter().map(|(_, value)| value.size()))?);
        marshal::put(lpcbsecuritydescriptor.cast_mut(), marshal::len_u32(found.effective_security.len())?);
        marshal::put(lpftlastwritetime.cast_mut(), file_time::from_rfc3339(&found.last_write));
        Ok(())
    }
}

fn open_object_key<T: ObjectHandle>(object: isize, class: &str, desired: u32) -> Win32Result<isize> {
    let object = handle::get::<T>(object)?;
    let cluster = object.cluster.with_access(object.access);
    match open(cluster, join(class, &object.id), desired) {
        Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND)) => Err(map_deleted(Fail(match class {
            "Groups" => Win32Code::ERROR_GROUP_NOT_FOUND,
            "Resources" => Win32Code::ERROR_RESOURCE_NOT_FOUND,
            "Networks" => Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND,
            "NetworkInterfaces" => Win32Code::ERROR_CLUSTER_NETINTERFACE_NOT_FOUND,
            _ => Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND,
        }))),
        opened => opened,
    }
}

/// Opens an existing key and returns its handle.
fn open(cluster: Cluster, path: String, desired: u32) -> Win32Result<isize> {
    // Generic rights are limited by the access level of the connection.
    let rights = match desired {
        0 => return Err(INVALID),
        desired if desired & (GENERIC_ALL | MAXIMUM_ALLOWED) != 0 => KEY_ALL_ACCESS,
        desired if desired & GENERIC_READ != 0 => KEY_READ | desired,
        desired => desired,
    };
    if rights & (KEY_SET_VALUE | KEY_CREATE_SUB_KEY) != 0 && desired & MAXIMUM_ALLOWED == 0 {
        cluster.access.require_full()?;
    }
    let rights = if cluster.access.require_full().is_ok() { rights } else { rights & KEY_READ };
    cluster.query(async |client| client.key(&path).await)?;
    Ok(handle::insert(OpenKey { cluster, path, rights }))
}

/// Returns the full path of a subkey.
fn subkey_path(key: &OpenKey, path: &str) -> Win32Result<String> {
    check_parameter(!path.starts_with('\\'))?;
    Ok(if path.is_empty() { key.path.clone() } else { join(&key.path, path) })
}

fn exists(found: Result<Key, Refusal>) -> Result<bool, Refusal> {
    match found {
        Ok(_) => Ok(true),
        Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => Ok(false),
        Err(refusal) => Err(refusal),
    }
}
