//! Control codes of resources.

use super::call::{Call, Output};
use super::code::{Code, code, notification, unsupported};
use super::forward::on_node;
use super::resource_type::{class_of, no_checkpoints, required_by};
use super::{checkpoint, fault_domain, object_info, properties, reasons, volume, witness};
use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::properties::encoding;
use crate::sys::RESOURCE_FAILURE_INFO_VERSION_1;
use client::{PropertyScope, PropertyView, ResourceTypeView, ResourceView};
use model::dependency::Expression;
use model::{SET_BACKUP_MODE, Win32Code, fold};
use resource_schema::control_codes as known;
use resource_schema::{CAN_BE_QUORUM, NETWORK_NAME, NetworkNames, REGISTER_DNS_RECORDS, RENEW_LEASE};
use std::collections::BTreeSet;

/// The control codes, in the order of the WSFC reference.
pub const CODES: &[Code] = &[
    code("RESOURCE_UNKNOWN", 0x0100_0000, object_info::no_op),
    code("RESOURCE_GET_CHARACTERISTICS", 0x0100_0005, object_info::characteristics),
    code("RESOURCE_GET_FLAGS", 0x0100_0009, object_info::flags),
    code("RESOURCE_GET_CLASS_INFO", 0x0100_000D, class_info),
    code("RESOURCE_GET_REQUIRED_DEPENDENCIES", 0x0100_0011, required_dependencies),
    code("RESOURCE_GET_FAILURE_INFO", 0x0100_0019, failure_info),
    code("RESOURCE_GET_NAME", 0x0100_0029, object_info::name),
    code("RESOURCE_GET_RESOURCE_TYPE", 0x0100_002D, resource_type),
    code("RESOURCE_GET_ID", 0x0100_0039, object_info::id),
    code("RESOURCE_ENUM_COMMON_PROPERTIES", 0x0100_0051, properties::enum_common),
    code("RESOURCE_GET_RO_COMMON_PROPERTIES", 0x0100_0055, properties::read_only_common),
    code("RESOURCE_GET_COMMON_PROPERTIES", 0x0100_0059, properties::common),
    code("RESOURCE_VALIDATE_COMMON_PROPERTIES", 0x0100_0061, properties::validate_common),
    code("RESOURCE_GET_COMMON_PROPERTY_FMTS", 0x0100_0065, properties::common_formats),
    code("RESOURCE_ENUM_PRIVATE_PROPERTIES", 0x0100_0079, properties::enum_private),
    code("RESOURCE_GET_RO_PRIVATE_PROPERTIES", 0x0100_007D, properties::read_only_private),
    code("RESOURCE_GET_PRIVATE_PROPERTIES", 0x0100_0081, properties::private),
    code("RESOURCE_VALIDATE_PRIVATE_PROPERTIES", 0x0100_0089, properties::validate_private),
    code("RESOURCE_GET_PRIVATE_PROPERTY_FMTS", 0x0100_008D, properties::private_formats),
    code("RESOURCE_GET_REGISTRY_CHECKPOINTS", 0x0100_00A9, checkpoint::list),
    code("RESOURCE_GET_CRYPTO_CHECKPOINTS", 0x0100_00B5, no_checkpoints),
    unsupported("RESOURCE_GET_LOADBAL_PROCESS_LIST", 0x0100_00C9, reasons::LOAD_BALANCING),
    code("RESOURCE_GET_NETWORK_NAME", 0x0100_0169, network_name),
    unsupported("RESOURCE_NETNAME_GET_VIRTUAL_SERVER_TOKEN", 0x0100_016D, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_RLUA_GET_VIRTUAL_SERVER_TOKEN", 0x0100_016D, reasons::LOCAL_ACCOUNTS),
    code("RESOURCE_NETNAME_REGISTER_DNS_RECORDS", REGISTER_DNS_RECORDS, on_node),
    code("RESOURCE_GET_DNS_NAME", 0x0100_0175, dns_name),
    unsupported("RESOURCE_NETNAME_SET_PWD_INFO", 0x0100_017A, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_RLUA_SET_PWD_INFO", 0x0100_017A, reasons::LOCAL_ACCOUNTS),
    unsupported("RESOURCE_NETNAME_DELETE_CO", 0x0100_017E, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_NETNAME_VALIDATE_VCO", 0x0100_0181, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_NETNAME_RESET_VCO", 0x0100_0185, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_NETNAME_REPAIR_VCO", 0x0100_018D, reasons::ACTIVE_DIRECTORY),
    code("RESOURCE_STORAGE_GET_DISK_INFO", known::GET_DISK_INFO, on_node),
    code("RESOURCE_STORAGE_IS_PATH_VALID", known::IS_PATH_VALID, on_node),
    code("RESOURCE_STORAGE_GET_DISK_NUMBER_INFO", known::GET_DISK_NUMBER_INFO, on_node),
    unsupported("RESOURCE_QUERY_DELETE", 0x0100_01B9, reasons::UNSUPPORTED_IN_WSFC),
    code("RESOURCE_QUERY_MAINTENANCE_MODE", 0x0100_01E1, maintenance_mode),
    code("RESOURCE_STORAGE_GET_DISK_INFO_EX", known::GET_DISK_INFO_EX, on_node),
    code("RESOURCE_STORAGE_GET_DISK_INFO_EX2", known::GET_DISK_INFO_EX2, on_node),
    code("RESOURCE_STORAGE_GET_DISKID", known::GET_DISKID, on_node),
    code("RESOURCE_STORAGE_GET_MOUNTPOINTS", known::GET_MOUNTPOINTS, on_node),
    code("RESOURCE_STORAGE_GET_DIRTY", known::GET_DIRTY, on_node),
    code("RESOURCE_STORAGE_GET_SHARED_VOLUME_INFO", 0x0100_0225, volume::info),
    code("RESOURCE_TYPE_STORAGE_IS_CSV_FILE", 0x0100_0229, volume::contains_file),
    code("RESOURCE_STORAGE_GET_SHARED_VOLUME_PARTITION_NAMES", 0x0100_029D, volume::names),
    code("RESOURCE_STORAGE_IS_SHARED_VOLUME", 0x0100_02A5, volume::is_shared),
    code("RESOURCE_IS_QUORUM_BLOCKED", 0x0100_02B1, is_quorum_blocked),
    unsupported("RESOURCE_POOL_GET_DRIVE_INFO", 0x0100_02B5, reasons::STORAGE_SPACES),
    unsupported("RESOURCE_NETNAME_SET_PWD_INFOEX", 0x0100_031A, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_RLUA_SET_PWD_INFOEX", 0x0100_031A, reasons::LOCAL_ACCOUNTS),
    code("RESOURCE_GET_RELATED_RESOURCE_NAMES", 0x0100_1FAD, related_names),
    code("RESOURCE_GET_STATE_CHANGE_TIME", 0x0100_2D5D, state_change_time),
    unsupported("RESOURCE_GET_INFRASTRUCTURE_SOFS_BUFFER", 0x0100_2D89, reasons::CLUSTER_SETS),
    code("RESOURCE_STORAGE_RENAME_SHARED_VOLUME", 0x0100_2DD6, volume::rename),
    unsupported("RESOURCE_STORAGE_RENAME_SHARED_VOLUME_GUID", 0x0100_2DDA, reasons::VOLUME_GUIDS),
    code("RESOURCE_GET_NODES_IN_FD", 0x0100_2DE1, fault_domain::nodes),
    code("RESOURCE_SET_COMMON_PROPERTIES", 0x0140_005E, properties::set_common),
    code("RESOURCE_SET_PRIVATE_PROPERTIES", 0x0140_0086, properties::set_private),
    code("RESOURCE_ADD_REGISTRY_CHECKPOINT", 0x0140_00A2, checkpoint::add),
    code("RESOURCE_DELETE_REGISTRY_CHECKPOINT", 0x0140_00A6, checkpoint::delete),
    unsupported("RESOURCE_ADD_CRYPTO_CHECKPOINT", 0x0140_00AE, reasons::CRYPTO_API),
    unsupported("RESOURCE_DELETE_CRYPTO_CHECKPOINT", 0x0140_00B2, reasons::CRYPTO_API),
    unsupported("RESOURCE_UPGRADE_DLL", 0x0140_00BA, reasons::LOCKED_DLLS),
    code("RESOURCE_ADD_REGISTRY_CHECKPOINT_64BIT", 0x0140_00BE, checkpoint::add),
    code("RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT", 0x0140_00C2, checkpoint::add),
    code("RESOURCE_IPADDRESS_RENEW_LEASE", RENEW_LEASE, on_node),
    code("RESOURCE_IPADDRESS_RELEASE_LEASE", known::RELEASE_LEASE, on_node),
    code("RESOURCE_SET_MAINTENANCE_MODE", 0x0140_01E6, set_maintenance_mode),
    unsupported("RESOURCE_STORAGE_SET_DRIVELETTER", 0x0140_01EA, reasons::DRIVE_LETTERS),
    unsupported("RESOURCE_ENABLE_SHARED_VOLUME_DIRECTIO", 0x0140_028A, reasons::DIRECT_IO),
    code("RESOURCE_DISABLE_SHARED_VOLUME_DIRECTIO", 0x0140_028E, volume::redirect),
    code("RESOURCE_SET_CSV_MAINTENANCE_MODE", 0x0140_0296, volume::set_maintenance),
    code("RESOURCE_SET_SHARED_VOLUME_BACKUP_MODE", SET_BACKUP_MODE, on_node),
    code("RESOURCE_STORAGE_GET_SHARED_VOLUME_STATES", 0x0140_02A2, volume::states),
    code("RESOURCE_RW_MODIFY_NOOP", 0x0140_02AE, object_info::no_op),
    unsupported("RESOURCE_ADD_CRYPTO_CHECKPOINT_EX", 0x0140_02D6, reasons::CRYPTO_API),
    code("CLOUD_WITNESS_RESOURCE_UPDATE_TOKEN", 0x0140_20E6, witness::update_token),
    notification("RESOURCE_PREPARE_UPGRADE", known::PREPARE_UPGRADE),
    notification("RESOURCE_UPGRADE_COMPLETED", known::UPGRADE_COMPLETED),
    code("CLOUD_WITNESS_RESOURCE_UPDATE_KEY", 0x0140_20F6, witness::update_key),
    unsupported("RESOURCE_SET_INFRASTRUCTURE_SOFS_BUFFER", 0x0140_2D8E, reasons::CLUSTER_SETS),
    unsupported("RESOURCE_SCALEOUT_COMMAND", 0x0140_2D96, reasons::CLUSTER_SETS),
    unsupported("RESOURCE_SCALEOUT_CONTROL", 0x0140_2D9A, reasons::CLUSTER_SETS),
    unsupported("RESOURCE_SCALEOUT_GET_CLUSTERS", 0x0140_2D9D, reasons::CLUSTER_SETS),
    unsupported("RESOURCE_VM_START_MIGRATION", 0x0160_0004, reasons::UNSUPPORTED_IN_WSFC),
    unsupported("RESOURCE_VM_CANCEL_MIGRATION", 0x0160_0008, reasons::UNSUPPORTED_IN_WSFC),
    unsupported("RESOURCE_NETNAME_CREDS_UPDATED", 0x01C0_018A, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_FSWITNESS_GET_EPOCH_INFO", 0x0110_005D, reasons::QUORUM_DLLS),
    unsupported("RESOURCE_GET_OPERATION_CONTEXT", 0x0110_20E9, reasons::RESOURCE_MONITOR),
    unsupported("RESOURCE_VALIDATE_CHANGE_GROUP", 0x0110_2125, reasons::RESOURCE_MONITOR),
    notification("RESOURCE_CHECK_DRAIN_VETO", known::CHECK_DRAIN_VETO),
    notification("RESOURCE_NOTIFY_DRAIN_COMPLETE", known::NOTIFY_DRAIN_COMPLETE),
    notification("RESOURCE_DELETE", known::DELETE),
    notification("RESOURCE_INSTALL_NODE", known::INSTALL_NODE),
    notification("RESOURCE_EVICT_NODE", known::EVICT_NODE),
    notification("RESOURCE_ADD_DEPENDENCY", known::ADD_DEPENDENCY),
    notification("RESOURCE_REMOVE_DEPENDENCY", known::REMOVE_DEPENDENCY),
    notification("RESOURCE_ADD_OWNER", known::ADD_OWNER),
    notification("RESOURCE_REMOVE_OWNER", known::REMOVE_OWNER),
    notification("RESOURCE_SET_NAME", known::SET_NAME),
    notification("RESOURCE_CLUSTER_NAME_CHANGED", known::CLUSTER_NAME_CHANGED),
    notification("RESOURCE_CLUSTER_VERSION_CHANGED", known::CLUSTER_VERSION_CHANGED),
    unsupported("RESOURCE_FORCE_QUORUM", 0x0150_0046, reasons::QUORUM_DLLS),
    notification("RESOURCE_INITIALIZE", known::INITIALIZE),
    notification("RESOURCE_STATE_CHANGE_REASON", known::STATE_CHANGE_REASON),
    notification("RESOURCE_PROVIDER_STATE_CHANGE", known::PROVIDER_STATE_CHANGE),
    notification("RESOURCE_LEAVING_GROUP", known::LEAVING_GROUP),
    notification("RESOURCE_JOINING_GROUP", known::JOINING_GROUP),
    unsupported("RESOURCE_FSWITNESS_SET_EPOCH_INFO", 0x0150_0062, reasons::QUORUM_DLLS),
    unsupported("RESOURCE_FSWITNESS_RELEASE_LOCK", 0x0150_0066, reasons::QUORUM_DLLS),
    unsupported("RESOURCE_NETNAME_CREDS_NOTIFYCAM", 0x0150_006A, reasons::ACTIVE_DIRECTORY),
    unsupported("RESOURCE_NOTIFY_QUORUM_STATUS", 0x0150_007E, reasons::QUORUM_DLLS),
    notification("RESOURCE_UNDELETE", known::UNDELETE),
    notification("RESOURCE_NOTIFY_OWNER_CHANGE", known::NOTIFY_OWNER_CHANGE),
];

/// Sizes of CLUS_MAINTENANCE_MODE_INFO and CLUS_MAINTENANCE_MODE_INFOEX, in bytes.
const MAINTENANCE_BYTES: u32 = 4;
const MAINTENANCE_EX_BYTES: u32 = 16;
/// MaintenanceModeTypeDisableIsAliveCheck, and the highest mode.
const DISABLE_IS_ALIVE: u32 = 1;
const UNCLUSTER: u32 = 3;
/// The signature in CLUS_MAINTENANCE_MODE_INFOEX.
const MAINTENANCE_SIGNATURE: u32 = 0xABBA_F00F;

fn view(call: &Call<'_>) -> Win32Result<ResourceView> {
    call.query(async |client| client.resource(call.name()).await)
}

fn type_view(call: &Call<'_>) -> Win32Result<ResourceTypeView> {
    let view = view(call)?;
    call.query(async |client| client.resource_type(&view.type_name).await)
}

fn class_info(call: &Call<'_>) -> Win32Result<Output> {
    type_view(call).map(|view| class_of(&view))
}

fn required_dependencies(call: &Call<'_>) -> Win32Result<Output> {
    type_view(call).map(|view| required_by(&view))
}

/// Returns a RESOURCE_FAILURE_INFO_BUFFER: version, remaining restarts in place, and the milliseconds until an earlier
/// restart stops counting (WSFC does not document the unit).
fn failure_info(call: &Call<'_>) -> Win32Result<Output> {
    let left = view(call)?.restarts_left.unwrap_or_default();
    let period_ms = u32::try_from(left.period_ms).unwrap_or(u32::MAX);
    Ok(Output::numbers(&[RESOURCE_FAILURE_INFO_VERSION_1, left.attempts, period_ms]))
}

fn resource_type(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::text(&view.type_name))
}

fn state_change_time(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::file_time(view.state_changed_ms))
}

/// Returns the private properties of a Network Name, or ERROR_INVALID_FUNCTION for any other type.
fn network_name_properties(call: &Call<'_>) -> Win32Result<Vec<PropertyView>> {
    if !fold::equals(&view(call)?.type_name, NETWORK_NAME) {
        return Err(Fail(Win32Code::ERROR_INVALID_FUNCTION));
    }
    call.query(async |client| client.properties(call.object, PropertyScope::Private).await)
}

fn network_name(call: &Call<'_>) -> Win32Result<Output> {
    let name = encoding::find_string(&network_name_properties(call)?, "Name");
    Ok(Output::text(&name.unwrap_or_default()))
}

/// Returns the DNS name, with its domain if it has one.
fn dns_name(call: &Call<'_>) -> Win32Result<Output> {
    let properties = network_name_properties(call)?;
    let server = call.query(async |client| client.name_server().await)?;
    let property = |name: &str| encoding::find_string(&properties, name);
    let fqdn = NetworkNames::read(property).map(|names| names.with_default_domain(server.domain()).fqdn());
    Ok(Output::text(&fqdn.unwrap_or_default()))
}

/// Returns the maintenance mode, in the extended form if the buffer is large enough.
fn maintenance_mode(call: &Call<'_>) -> Win32Result<Output> {
    let view = view(call)?;
    let on = u32::from(view.maintenance);
    if call.capacity.is_none_or(|capacity| capacity < MAINTENANCE_EX_BYTES) {
        return Ok(Output::number(on));
    }
    let mode = if view.maintenance { DISABLE_IS_ALIVE } else { 0 };
    let state = view.state().number().cast_unsigned();
    Ok(Output::numbers(&[on, mode, state, MAINTENANCE_SIGNATURE]))
}

/// Sets the maintenance mode from either form. Of the extended modes, only the one that disables health checks is
/// supported; the others apply to disks.
fn set_maintenance_mode(call: &Call<'_>) -> Win32Result<Output> {
    let on = match call.input.len() as u32 {
        MAINTENANCE_BYTES => {
            let [on] = call.numbers()?;
            on
        }
        MAINTENANCE_EX_BYTES => {
            let [on, mode, _, signature] = call.numbers()?;
            check_parameter(signature == MAINTENANCE_SIGNATURE && mode <= UNCLUSTER)?;
            if on != 0 && mode > DISABLE_IS_ALIVE {
                return Err(Fail(Win32Code::ERROR_NOT_SUPPORTED));
            }
            on
        }
        _ => return Err(INVALID),
    };
    check_parameter(on <= 1)?;
    call.change(async |client| client.set_resource_maintenance(call.name(), on == 1).await).map(Output::Empty)
}

/// Returns 1 unless the resource's type can be the quorum resource.
fn is_quorum_blocked(call: &Call<'_>) -> Win32Result<Output> {
    type_view(call).map(|view| Output::number(u32::from(view.characteristics & CAN_BE_QUORUM == 0)))
}

/// Returns the resource and all resources connected to it by dependencies, in either direction and transitively. These
/// are validated together.
fn related_names(call: &Call<'_>) -> Win32Result<Output> {
    let view = view(call)?;
    let members = call.query(async |client| client.resources_of(&view.group_id).await)?;
    Ok(Output::texts(connected_to(&view.name, &members)?))
}

fn connected_to(name: &str, resources: &[ResourceView]) -> Win32Result<BTreeSet<String>> {
    let mut edges = Vec::new();
    for resource in resources {
        let expression: Expression<String> = model::dependency::parse(&resource.dependencies)?;
        edges.extend(expression.providers().map(|provider| (resource.name.clone(), provider.clone())));
    }
    let mut connected = BTreeSet::from([name.to_owned()]);
    loop {
        let ends = edges.iter().filter(|(a, b)| connected.contains(a) != connected.contains(b));
        let new: Vec<String> = ends.flat_map(|(a, b)| [a.clone(), b.clone()]).collect();
        if new.is_empty() {
            return Ok(connected);
        }
        connected.extend(new);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dependencies_are_followed_in_both_directions() {
        let resource = |name: &str, dependencies: &str| ResourceView {
            name: name.into(),
            dependencies: dependencies.into(),
            ..ResourceView::default()
        };
        let all = [
            resource("address", ""),
            resource("name", "[address]"),
            resource("server", "[name] or [disk]"),
            resource("disk", ""),
            resource("alone", ""),
        ];
        let connected = |name: &str| connected_to(name, &all).map(Vec::from_iter);
        assert_eq!(connected("disk"), Ok(["address", "disk", "name", "server"].map(String::from).to_vec()));
        assert_eq!(connected("alone"), Ok(vec!["alone".to_owned()]));
    }
}
