//! Wrappers for the functions whose callback has an extra `Option` in windows-rs 0.59: `Some(Some(callback))`. With the
//! feature `callbacks_0_59` they replace the functions of the same name. They are always compiled, so that every build
//! checks them.

#![allow(non_snake_case, reason = "as windows-rs has it")]
#![allow(clippy::missing_safety_doc, reason = "as the functions that they call")]

use crate::bindings::Windows::Win32::Networking::Clustering as since_0_60;
use core::ffi::c_void;
use since_0_60::{
    CREATE_CLUSTER_CONFIG, CREATE_CLUSTER_NAME_ACCOUNT, HCLUSTER, HNODE, PCLUSTER_SETUP_PROGRESS_CALLBACK,
    PCLUSTER_UPGRADE_PROGRESS_CALLBACK,
};
use windows_core::{PCWSTR, Param};

pub unsafe fn AddClusterNode<Name: Param<PCWSTR>>(
    cluster: HCLUSTER,
    node: Name,
    callback: Option<PCLUSTER_SETUP_PROGRESS_CALLBACK>,
    argument: Option<*const c_void>,
) -> HNODE {
    // SAFETY: here and below, the caller upholds the contract of the wrapped function.
    unsafe { since_0_60::AddClusterNode(cluster, node, callback.flatten(), argument) }
}

pub unsafe fn AddClusterNodeEx<Name: Param<PCWSTR>>(
    cluster: HCLUSTER,
    node: Name,
    flags: u32,
    callback: Option<PCLUSTER_SETUP_PROGRESS_CALLBACK>,
    argument: Option<*const c_void>,
) -> HNODE {
    unsafe { since_0_60::AddClusterNodeEx(cluster, node, flags, callback.flatten(), argument) }
}

pub unsafe fn AddClusterStorageNode<Name: Param<PCWSTR>, Description: Param<PCWSTR>, Location: Param<PCWSTR>>(
    cluster: HCLUSTER,
    node: Name,
    callback: Option<PCLUSTER_SETUP_PROGRESS_CALLBACK>,
    argument: Option<*const c_void>,
    description: Description,
    location: Location,
) -> u32 {
    unsafe { since_0_60::AddClusterStorageNode(cluster, node, callback.flatten(), argument, description, location) }
}

pub unsafe fn ClusterUpgradeFunctionalLevel(
    cluster: HCLUSTER,
    perform: bool,
    callback: Option<PCLUSTER_UPGRADE_PROGRESS_CALLBACK>,
    argument: Option<*const c_void>,
) -> u32 {
    unsafe { since_0_60::ClusterUpgradeFunctionalLevel(cluster, perform, callback.flatten(), argument) }
}

pub unsafe fn CreateCluster(
    config: *const CREATE_CLUSTER_CONFIG,
    callback: Option<PCLUSTER_SETUP_PROGRESS_CALLBACK>,
    argument: Option<*const c_void>,
) -> HCLUSTER {
    unsafe { since_0_60::CreateCluster(config, callback.flatten(), argument) }
}

pub unsafe fn CreateClusterNameAccount(
    cluster: HCLUSTER,
    config: *const CREATE_CLUSTER_NAME_ACCOUNT,
    callback: Option<PCLUSTER_SETUP_PROGRESS_CALLBACK>,
    argument: Option<*const c_void>,
) -> u32 {
    unsafe { since_0_60::CreateClusterNameAccount(cluster, config, callback.flatten(), argument) }
}

pub unsafe fn DestroyCluster(
    cluster: HCLUSTER,
    callback: Option<PCLUSTER_SETUP_PROGRESS_CALLBACK>,
    argument: Option<*const c_void>,
    deletes_accounts: bool,
) -> u32 {
    unsafe { since_0_60::DestroyCluster(cluster, callback.flatten(), argument, deletes_accounts) }
}
