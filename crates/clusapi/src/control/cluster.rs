//! Control codes of the cluster.

use super::call::{Call, Output};
use super::code::{Code, code, unsupported};
use super::{fault_domain, object_info, properties, reasons, volume};
use crate::boundary::{Fail, INVALID, Win32Result};
use crate::cluster::account;
use crate::cluster::lifecycle;
use crate::cluster::version::WSFC_MAJOR_VERSION;
use crate::objects::node::DRAIN_TIMEOUT;
use crate::properties::encoding;
use client::{ClusterView, Reply};
use model::flags::UpgradeAction;
use model::value_list::{read_wide, wide};
use model::{Value, Win32Code, fold};
use resource_schema::NetworkNames;

/// The control codes, in the order of the WSFC reference.
pub const CODES: &[Code] = &[
    code("CLUSTER_UNKNOWN", 0x0700_0000, object_info::no_op),
    code("CLUSTER_GET_FQDN", 0x0700_003D, fqdn),
    code("CLUSTER_CHECK_VOTER_EVICT", 0x0700_0045, check_voter_evict),
    code("CLUSTER_CHECK_VOTER_DOWN", 0x0700_0049, check_voter_down),
    code("CLUSTER_SHUTDOWN", 0x0700_004D, shut_down),
    code("CLUSTER_ENUM_COMMON_PROPERTIES", 0x0700_0051, properties::enum_common),
    code("CLUSTER_GET_RO_COMMON_PROPERTIES", 0x0700_0055, properties::read_only_common),
    code("CLUSTER_GET_COMMON_PROPERTIES", 0x0700_0059, properties::common),
    code("CLUSTER_VALIDATE_COMMON_PROPERTIES", 0x0700_0061, properties::validate_common),
    code("CLUSTER_GET_COMMON_PROPERTY_FMTS", 0x0700_0065, properties::common_formats),
    code("CLUSTER_CHECK_VOTER_EVICT_WITNESS", 0x0700_006D, check_witness),
    code("CLUSTER_CHECK_VOTER_DOWN_WITNESS", 0x0700_0071, check_witness),
    code("CLUSTER_ENUM_PRIVATE_PROPERTIES", 0x0700_0079, properties::enum_private),
    code("CLUSTER_GET_RO_PRIVATE_PROPERTIES", 0x0700_007D, properties::read_only_private),
    code("CLUSTER_GET_PRIVATE_PROPERTIES", 0x0700_0081, properties::private),
    code("CLUSTER_VALIDATE_PRIVATE_PROPERTIES", 0x0700_0089, properties::validate_private),
    code("CLUSTER_GET_PRIVATE_PROPERTY_FMTS", 0x0700_008D, properties::private_formats),
    code("CLUSTER_IS_READY_FOR_UPGRADE", 0x0700_00D5, is_ready_for_upgrade),
    unsupported("CLUSTER_GET_CLMUSR_TOKEN", 0x0700_016D, reasons::LOCAL_ACCOUNTS),
    unsupported("CLUSTER_BATCH_BLOCK_KEY", 0x0700_023E, reasons::UPDATE_PROTOCOL),
    unsupported("CLUSTER_BATCH_UNBLOCK_KEY", 0x0700_0241, reasons::UPDATE_PROTOCOL),
    code("CLUSTER_GET_SHARED_VOLUME_ID", 0x0700_0291, volume::id_of_path),
    code("CLUSTER_GET_CLUSDB_TIMESTAMP", 0x0700_02A9, database_timestamp),
    code("CLUSTER_GET_GUM_LOCK_OWNER", 0x0700_02B9, update_lock_owner),
    unsupported("CLUSTER_GET_STORAGE_CONFIGURATION", 0x0700_02E5, reasons::STORAGE_SPACES),
    unsupported("CLUSTER_GET_STORAGE_CONFIG_ATTRIBUTES", 0x0700_02E9, reasons::STORAGE_SPACES),
    unsupported("CLUSTER_GET_OS_AND_OS_VERSION_INFO", 0x0700_2101, reasons::WINDOWS_EDITIONS),
    unsupported("CLUSTER_GET_CLUSTER_UTILIZATION", 0x0700_2115, reasons::CLUSTER_SETS),
    unsupported("RESOURCE_NETNAME_CHECK_OU_PERMISSIONS", 0x0700_2121, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_NETNAME_CHECK_AD_STATE", 0x0700_2125, reasons::ACTIVE_DIRECTORY),
    code("CLUSTER_NODE_REPLACEMENT", 0x0700_21F1, replace_node),
    unsupported("CLUSTER_RELOAD_AUTOLOGGER_CONFIG", 0x0700_2DD2, reasons::EVENT_TRACING),
    code("CLUSTER_STORAGE_RENAME_SHARED_VOLUME", 0x0700_2DD6, volume::rename),
    unsupported("CLUSTER_STORAGE_RENAME_SHARED_VOLUME_GUID", 0x0700_2DDA, reasons::VOLUME_GUIDS),
    code("CLUSTER_ENUM_AFFINITY_RULE_NAMES", 0x0700_2DDD, affinity_rule_names),
    // The value as printed in MS-CMRP.
    code("CLUSTER_ENUM_AFFINITY_RULE_NAMES", 0x0940_2DDD, affinity_rule_names),
    code("CLUSTER_GET_NODES_IN_FD", 0x0700_2DE1, fault_domain::nodes),
    code("CLUSTER_SET_COMMON_PROPERTIES", 0x0740_005E, properties::set_common),
    code("CLUSTER_SET_PRIVATE_PROPERTIES", 0x0740_0086, properties::set_private),
    code("CLUSTER_UPGRADE_CLUSTER_VERSION", 0x0740_00CE, upgrade),
    code("CLUSTER_CLEAR_UPGRADE_IN_PROGRESS", 0x0740_00D2, clear_upgrade),
    code("CLUSTER_SET_ACCOUNT_ACCESS", 0x0740_00F2, set_account_access),
    unsupported("CLUSTER_SET_STORAGE_CONFIGURATION", 0x0740_02E2, reasons::STORAGE_SPACES),
    code("CLUSTER_REMOVE_NODE", 0x0740_02EE, remove_node),
    unsupported("CLUSTER_CLEAR_NODE_CONNECTION_INFO", 0x0740_0306, reasons::UPDATE_PROTOCOL),
    code("CLUSTER_SET_DNS_DOMAIN", 0x0740_030A, set_dns_domain),
    unsupported("CLUSTER_CREATE_INFRASTRUCTURE_FILESERVER", 0x0740_23F2, reasons::CLUSTER_SETS),
    unsupported("CLUSTER_REMOVE_INFRASTRUCTURE_FILESERVER", 0x0740_23F6, reasons::CLUSTER_SETS),
    unsupported("CLUSTER_SET_CLUSTER_S2D_ENABLED", 0x0740_2D62, reasons::STORAGE_SPACES),
    unsupported("CLUSTER_SET_CLUSTER_S2D_CACHE_METADATA_RESERVE_BYTES", 0x0740_2D6E, reasons::STORAGE_SPACES),
    unsupported("CLUSTER_NOTIFY_INFRASTRUCTURE_SOFS_CHANGED", 0x0740_2D92, reasons::CLUSTER_SETS),
    code("CLUSTER_FORCE_FLUSH_DB", 0x0740_2DE6, flush_database),
];

/// CLUSTER_QUORUM_VALUE
const QUORUM_MAINTAINED: u32 = 0;
const QUORUM_LOST: u32 = 1;
/// Upgrade actions: check only, or raise the functional level.
const CHECK: u32 = UpgradeAction::Check as u32;
const PERFORM: u32 = UpgradeAction::Perform as u32;

fn view(call: &Call<'_>) -> Win32Result<ClusterView> {
    call.query(async |client| client.cluster().await)
}

/// Returns the cluster's FQDN, or the bare name if it has no name server.
fn fqdn(call: &Call<'_>) -> Win32Result<Output> {
    let (name, server) = (view(call)?.name, call.query(async |client| client.name_server().await)?);
    let names = NetworkNames { name: name.clone(), host: name, domain: server.domain().to_owned() };
    Ok(Output::text(&names.fqdn()))
}

/// Shuts the cluster down. Requires full access, although the code's bits mark it as a read.
fn shut_down(call: &Call<'_>) -> Win32Result<Output> {
    call.change(async |client| client.shut_down_cluster().await).map(|()| Output::DONE)
}

fn check_voter_down(call: &Call<'_>) -> Win32Result<Output> {
    check_voter(call, false)
}

fn check_voter_evict(call: &Call<'_>) -> Win32Result<Output> {
    check_voter(call, true)
}

/// Checks whether quorum survives the loss of a node, whose id is the input. A resource is not accepted as a voter.
fn check_voter(call: &Call<'_>, evicted: bool) -> Win32Result<Output> {
    let voter = call.text()?;
    let maintained = call.query(async |client| client.quorum_without(&voter, evicted).await);
    maintained.map(quorum).map_err(|fail| match fail {
        Fail(Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND) => INVALID,
        fail => fail,
    })
}

/// Checks whether quorum survives the loss of the witness.
fn check_witness(call: &Call<'_>) -> Win32Result<Output> {
    call.query(async |client| client.quorum_without_witness().await).map(quorum)
}

fn quorum(maintained: bool) -> Output {
    Output::number(if maintained { QUORUM_MAINTAINED } else { QUORUM_LOST })
}

fn is_ready_for_upgrade(call: &Call<'_>) -> Win32Result<Output> {
    call.query(async |client| client.check_upgrade().await).map(|()| Output::DONE)
}

/// Checks or performs an upgrade. Returns the newest WSFC major version, whose features every functional level has.
fn upgrade(call: &Call<'_>) -> Win32Result<Output> {
    match call.numbers()? {
        [CHECK] => call.change(async |client| client.check_upgrade().await)?,
        [PERFORM] => call.change(async |client| client.perform_upgrade().await)?,
        _ => return Err(INVALID),
    };
    Ok(Output::number(WSFC_MAJOR_VERSION))
}

fn clear_upgrade(call: &Call<'_>) -> Win32Result<Output> {
    call.change(async |client| client.clear_upgrade().await).map(|()| Output::DONE)
}

/// Like ClusterSetAccountAccess, with the arguments in a property list.
fn set_account_access(call: &Call<'_>) -> Win32Result<Output> {
    let list = encoding::parse_changes(call.input)?;
    let value = |name| list.iter().find(|listed| fold::equals(&listed.name, name))?.value.as_ref();
    let numbers = (value("AccountAccessMask"), value("AccountAccessType"));
    match (value("AccountSID"), numbers) {
        (Some(Value::Sz(account)), (Some(Value::Dword(access)), Some(Value::Dword(control)))) => {
            let (account, change) = account::parse_access_change(account, *access, *control)?;
            call.change(async |client| client.set_account_access(&account, change).await).map(|()| Output::DONE)
        }
        _ => Err(INVALID),
    }
}

/// Returns the index of the last applied log entry, as 8 bytes.
fn database_timestamp(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::Bytes(view.applied_index.to_le_bytes().to_vec()))
}

/// Returns the name of the leader, through which all updates go.
fn update_lock_owner(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::text(&view.leader))
}

fn affinity_rule_names(call: &Call<'_>) -> Win32Result<Output> {
    let rules = call.query(async |client| client.affinity_rules().await)?;
    Ok(Output::texts(rules.into_iter().map(|rule| rule.name)))
}

/// Evicts the node whose id or name is the input.
fn remove_node(call: &Call<'_>) -> Win32Result<Output> {
    let node = call.text()?;
    call.change(async |client| client.drain_and_evict_node(&node, DRAIN_TIMEOUT).await)?;
    Ok(Output::Empty(Reply::Done))
}

/// Like ClusterNodeReplacement. The input has the old and the new name, separated by a colon, a semicolon or a NUL.
fn replace_node(call: &Call<'_>) -> Win32Result<Output> {
    let first = call.text()?;
    let second = read_wide(&call.input[wide(&first).len()..]).unwrap_or_default();
    let (current, new) = first.split_once([':', ';']).unwrap_or((&first, &second));
    lifecycle::replace_node(&call.cluster, current, new).map(|()| Output::DONE)
}

fn set_dns_domain(call: &Call<'_>) -> Win32Result<Output> {
    let zone = call.text()?;
    call.change(async |client| client.set_dns_zone(&zone).await).map(|()| Output::DONE)
}

/// Only confirms the quorum: every change is on the disks of a majority before it is acknowledged.
fn flush_database(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|_| Output::DONE)
}
