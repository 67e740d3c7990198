//! Account functions: the cluster's access list and its name account. There is no directory service, so the name
//! account is a record in the cluster database that describes what WSFC would create the account for. It contains no
//! secrets.

use crate::boundary::{Fail, Win32Result, check_not_null, check_parameter};
use crate::cluster::lifecycle::progress_listener;
use crate::ffi::{handle, marshal};
use crate::session::Cluster;
use crate::sys::*;
use client::lifecycle::{Course, Phase};
use client::{AccessChange, BatchStep, Sid};
use core::ffi::c_void;
use model::{Value, Win32Code, fold};

/// Registry key of the name account record.
const ACCOUNT_KEY: &str = "ClusterNameAccount";

exported! {
    /// Records the cluster's identity and the type of its management point. A user name, password or domain would need
    /// a directory service and yields ERROR_NOT_SUPPORTED; they are never stored or logged.
    fn CreateClusterNameAccount(
        hcluster: HCLUSTER,
        pconfig: *const CREATE_CLUSTER_NAME_ACCOUNT,
        pfnprogresscallback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
        pvcallbackarg: *const c_void,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let (name, mut steps) = read_config(pconfig)?;
        cluster.access.require_full()?;
        let current_name = cluster.query(async |client| Ok(client.cluster().await?.name))?;
        check_parameter(name.is_none_or(|name| name.is_empty() || fold::equals(&name, &current_name)))?;
        let mut listener = progress_listener(pfnprogresscallback, pvcallbackarg);
        let mut course = Course::new(&mut listener);
        course.start(Phase::Initialize, &current_name)?;
        steps.push(BatchStep::SetValue { name: "Name".into(), value: Value::Sz(current_name.as_str().into()) });
        let recorded = cluster.change(async |client| {
            client.create_key(ACCOUNT_KEY).await?;
            Ok(client.batch(ACCOUNT_KEY, steps).await)
        })?;
        Ok(course.ended(Phase::Initialize, &current_name, recorded)?)
    }

    /// Removes the record, or fails with ERROR_FILE_NOT_FOUND. There are no computer objects to delete.
    fn RemoveClusterNameAccount(hcluster: HCLUSTER, _bdeletecomputerobjects: BOOL) -> code u32 {
        handle::get::<Cluster>(hcluster)?.change(async |client| client.delete_key(ACCOUNT_KEY, true).await)
    }
}

exported! {
    /// Adds an entry for an account to the cluster's access list, or deletes all entries of the account.
    ///
    /// `szaccountsid` is a SID or a name ([`client::account_sid`]). `dwaccess`: read 1, change 2, both 3, none 4.
    /// `dwcontroltype`: allow 0, deny 1, delete 2. Any other number or a missing account yields
    /// ERROR_INVALID_PARAMETER; an account unknown on this machine yields ERROR_NONE_MAPPED.
    fn ClusterSetAccountAccess(hcluster: HCLUSTER, szaccountsid: PCWSTR, dwaccess: u32, dwcontroltype: u32) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        cluster.access.require_full()?;
        let account = marshal::read_str(szaccountsid)?;
        let (account, change) = parse_access_change(&account, dwaccess, dwcontroltype)?;
        cluster.change(async |client| client.set_account_access(&account, change).await)
    }
}

/// Parses a change to the access list. Fails with ERROR_INVALID_PARAMETER for undefined numbers and with
/// ERROR_NONE_MAPPED for an account unknown on this machine.
pub fn parse_access_change(account: &str, access: u32, control: u32) -> Win32Result<(Sid, AccessChange)> {
    let change = AccessChange::from_numbers(access, control)?;
    Ok((client::account_sid(account)?, change))
}

/// Returns the cluster name in `config` and the registry writes that record it.
unsafe fn read_config(config: *const CREATE_CLUSTER_NAME_ACCOUNT) -> Win32Result<(Option<String>, Vec<BatchStep>)> {
    check_not_null(config)?;
    // SAFETY: the caller guarantees that `config` is valid. Fields are read one by one, because a C boolean may hold
    // any value.
    unsafe {
        super::version::check_struct_version((*config).dwVersion)?;
        // The structure of Windows Server 2016 ends before this member.
        let has_name_type = (*config).dwVersion != CLUSAPI_VERSION_WINTHRESHOLD;
        let name_type = if has_name_type { (*config).managementPointResType } else { CLUSTER_MGMT_POINT_RESTYPE_AUTO };
        let point = (*config).managementPointType;
        let known = (CLUSTER_MGMT_POINT_TYPE_NONE..=CLUSTER_MGMT_POINT_TYPE_CNO_ONLY).contains(&point)
            && (CLUSTER_MGMT_POINT_RESTYPE_AUTO..=CLUSTER_MGMT_POINT_RESTYPE_DNN).contains(&name_type);
        check_parameter(known)?;
        let credentials = [(*config).pszUserName, (*config).pszPassword, (*config).pszDomain];
        if credentials.iter().any(|text| !text.is_null() && **text != 0) {
            return Err(Fail(Win32Code::ERROR_NOT_SUPPORTED));
        }
        let number = |name: &str, number: i32| BatchStep::SetValue {
            name: name.into(),
            value: Value::Dword(number.cast_unsigned()),
        };
        let steps = vec![number("ManagementPointType", point), number("ManagementPointResourceType", name_type)];
        Ok((marshal::read_opt_str((*config).lpszClusterName)?, steps))
    }
}
