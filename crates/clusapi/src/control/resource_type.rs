//! Control codes of resource types.

use super::call::{Call, Output};
use super::code::{Code, code, notification, unsupported};
use super::forward::on_node;
use super::{object_info, properties, reasons, witness};
use crate::boundary::{Fail, Win32Result};
use crate::properties::encoding;
use client::{PropertyScope, ResourceTypeView};
use model::{Win32Code, fold, name};
use resource_schema::NETWORK_NAME;
use resource_schema::control_codes as known;

/// The control codes, in the order of the WSFC reference.
pub const CODES: &[Code] = &[
    code("RESOURCE_TYPE_UNKNOWN", 0x0200_0000, object_info::no_op),
    code("RESOURCE_TYPE_GET_CHARACTERISTICS", 0x0200_0005, object_info::characteristics),
    code("RESOURCE_TYPE_GET_FLAGS", 0x0200_0009, object_info::flags),
    code("RESOURCE_TYPE_GET_CLASS_INFO", 0x0200_000D, class_info),
    code("RESOURCE_TYPE_GET_REQUIRED_DEPENDENCIES", 0x0200_0011, required_dependencies),
    code("RESOURCE_TYPE_GET_ARB_TIMEOUT", 0x0200_0015, witness::arbitration_timeout),
    code("RESOURCE_TYPE_ENUM_COMMON_PROPERTIES", 0x0200_0051, properties::enum_common),
    code("RESOURCE_TYPE_GET_RO_COMMON_PROPERTIES", 0x0200_0055, properties::read_only_common),
    code("RESOURCE_TYPE_GET_COMMON_PROPERTIES", 0x0200_0059, properties::common),
    code("RESOURCE_TYPE_VALIDATE_COMMON_PROPERTIES", 0x0200_0061, properties::validate_common),
    code("RESOURCE_TYPE_GET_COMMON_PROPERTY_FMTS", 0x0200_0065, properties::common_formats),
    code("RESOURCE_TYPE_GET_COMMON_RESOURCE_PROPERTY_FMTS", 0x0200_0069, common_resource_formats),
    code("RESOURCE_TYPE_ENUM_PRIVATE_PROPERTIES", 0x0200_0079, properties::enum_private),
    code("RESOURCE_TYPE_GET_RO_PRIVATE_PROPERTIES", 0x0200_007D, properties::read_only_private),
    code("RESOURCE_TYPE_GET_PRIVATE_PROPERTIES", 0x0200_0081, properties::private),
    code("RESOURCE_TYPE_VALIDATE_PRIVATE_PROPERTIES", 0x0200_0089, properties::validate_private),
    code("RESOURCE_TYPE_GET_PRIVATE_PROPERTY_FMTS", 0x0200_008D, properties::private_formats),
    code("RESOURCE_TYPE_GET_PRIVATE_RESOURCE_PROPERTY_FMTS", 0x0200_0091, private_resource_formats),
    code("RESOURCE_TYPE_GET_REGISTRY_CHECKPOINTS", 0x0200_00A9, no_checkpoints),
    code("RESOURCE_TYPE_GET_CRYPTO_CHECKPOINTS", 0x0200_00B5, no_checkpoints),
    code("RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS", known::GET_AVAILABLE_DISKS, on_node),
    unsupported("RESOURCE_TYPE_QUERY_DELETE", 0x0200_01B9, reasons::UNSUPPORTED_IN_WSFC),
    unsupported("RESOURCE_TYPE_STORAGE_GET_DRIVELETTERS", 0x0200_01ED, reasons::DRIVE_LETTERS),
    code("RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS_EX", known::GET_AVAILABLE_DISKS_EX, on_node),
    unsupported("RESOURCE_TYPE_STORAGE_REMAP_DRIVELETTER", 0x0200_0201, reasons::DRIVE_LETTERS),
    code("RESOURCE_TYPE_STORAGE_GET_DISKID", known::GET_DISKID_OF_PATH, on_node),
    code("RESOURCE_TYPE_STORAGE_IS_CLUSTERABLE", known::IS_CLUSTERABLE, on_node),
    code("RESOURCE_TYPE_STORAGE_GET_RESOURCEID", known::GET_RESOURCEID, on_node),
    code("RESOURCE_TYPE_GEN_APP_VALIDATE_PATH", known::VALIDATE_PATH, on_node),
    code("RESOURCE_TYPE_GEN_SCRIPT_VALIDATE_PATH", known::VALIDATE_PATH, on_node),
    code("RESOURCE_TYPE_VALIDATE_PATH", known::VALIDATE_PATH, on_node),
    code("RESOURCE_TYPE_WITNESS_VALIDATE_PATH", known::VALIDATE_PATH, on_node),
    code("RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME", 0x0200_0235, validate_network_name),
    code("RESOURCE_TYPE_GEN_APP_VALIDATE_DIRECTORY", known::VALIDATE_DIRECTORY, on_node),
    code("RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS_EX2_INT", known::GET_AVAILABLE_DISKS_EX2, on_node),
    code("CLOUD_WITNESS_RESOURCE_TYPE_VALIDATE_CREDENTIALS", known::VALIDATE_CREDENTIALS, on_node),
    code("CLOUD_WITNESS_RESOURCE_TYPE_VALIDATE_CREDENTIALS_WITH_KEY", known::VALIDATE_CREDENTIALS_WITH_KEY, on_node),
    unsupported("RESOURCE_TYPE_REPLICATION_ADD_REPLICATION_GROUP", 0x0200_2142, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_LOG_INFO", 0x0200_2145, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_ELIGIBLE_LOGDISKS", 0x0200_2149, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_ELIGIBLE_TARGET_DATADISKS", 0x0200_214D, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_ELIGIBLE_SOURCE_DATADISKS", 0x0200_2151, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_REPLICATED_DISKS", 0x0200_2155, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_REPLICA_VOLUMES", 0x0200_2159, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_LOG_VOLUME", 0x0200_215D, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_RESOURCE_GROUP", 0x0200_2161, reasons::STORAGE_REPLICA),
    unsupported("RESOURCE_TYPE_REPLICATION_GET_REPLICATED_PARTITION_INFO", 0x0200_2165, reasons::STORAGE_REPLICA),
    code("RESOURCE_TYPE_SET_COMMON_PROPERTIES", 0x0240_005E, properties::set_common),
    code("RESOURCE_TYPE_SET_PRIVATE_PROPERTIES", 0x0240_0086, properties::set_private),
    unsupported("RESOURCE_TYPE_STORAGE_SYNC_CLUSDISK_DB", 0x0240_019E, reasons::CLUSDISK),
    unsupported("RESOURCE_TYPE_STORAGE_RELEASE_OWNERSHIP", 0x0240_020E, reasons::CLUSDISK),
    unsupported("RESOURCE_TYPE_STORAGE_REMOVE_VM_OWNERSHIP", 0x0240_020E, reasons::CLUSDISK),
    unsupported("RESOURCE_TYPE_NETNAME_GET_OU_FOR_VCO", 0x0240_026E, reasons::ACTIVE_DIRECTORY),
    notification("RESOURCE_TYPE_PREPARE_UPGRADE", 0x0240_20EA),
    notification("RESOURCE_TYPE_UPGRADE_COMPLETED", 0x0240_20EE),
    unsupported("RESOURCE_TYPE_NOTIFY_MONITOR_SHUTTING_DOWN", 0x0210_0081, reasons::RESOURCE_MONITOR),
    notification("RESOURCE_TYPE_CHECK_DRAIN_VETO", 0x0210_212D),
    notification("RESOURCE_TYPE_NOTIFY_DRAIN_COMPLETE", 0x0210_2131),
    notification("RESOURCE_TYPE_INSTALL_NODE", 0x0250_000A),
    notification("RESOURCE_TYPE_EVICT_NODE", 0x0250_000E),
    notification("RESOURCE_TYPE_CLUSTER_VERSION_CHANGED", 0x0250_002E),
    notification("RESOURCE_TYPE_FIXUP_ON_UPGRADE", 0x0250_0032),
    notification("RESOURCE_TYPE_STARTING_PHASE1", 0x0250_0036),
    notification("RESOURCE_TYPE_STARTING_PHASE2", 0x0250_003A),
    unsupported("RESOURCE_TYPE_HOLD_IO", 0x0250_003E, reasons::UNSUPPORTED_IN_WSFC),
    unsupported("RESOURCE_TYPE_RESUME_IO", 0x0250_0042, reasons::UNSUPPORTED_IN_WSFC),
];

/// CLUSPROP_SYNTAX_RESCLASS, and the end mark of a value list.
const RESOURCE_CLASS: u32 = 0x0002_0002;
const END_MARK: u32 = 0;

fn view(call: &Call<'_>) -> Win32Result<ResourceTypeView> {
    call.query(async |client| client.resource_type(call.name()).await)
}

fn class_info(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| class_of(&view))
}

/// Returns the type's CLUS_RESOURCE_CLASS_INFO.
pub fn class_of(view: &ResourceTypeView) -> Output {
    Output::numbers(&[view.resource_class, view.resource_subclass])
}

fn required_dependencies(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| required_by(&view))
}

/// Returns a value list with the resource class that the type must depend on, if any.
pub fn required_by(view: &ResourceTypeView) -> Output {
    match view.required_class {
        None => Output::number(END_MARK),
        Some(class) => Output::numbers(&[RESOURCE_CLASS, 4, class, END_MARK]),
    }
}

fn common_resource_formats(call: &Call<'_>) -> Win32Result<Output> {
    view(call)?;
    Ok(Output::Bytes(encoding::resource_formats(None)))
}

fn private_resource_formats(call: &Call<'_>) -> Win32Result<Output> {
    view(call).map(|view| Output::Bytes(encoding::resource_formats(Some(&view.name))))
}

/// Returns an empty list, because no such checkpoints are stored.
pub fn no_checkpoints(call: &Call<'_>) -> Win32Result<Output> {
    object_info::no_op(call).map(|_| Output::texts::<&str>([]))
}

/// Checks that a name is usable for an access point: a DNS label that no other network name, node or the cluster uses.
/// Only the Network Name type supports this code.
fn validate_network_name(call: &Call<'_>) -> Win32Result<Output> {
    let view = view(call)?;
    if !fold::equals(&view.name, NETWORK_NAME) {
        return Err(Fail(Win32Code::ERROR_INVALID_FUNCTION));
    }
    let candidate = call.text()?;
    name::check_cluster_name(&candidate)?;
    let mut taken = vec![call.query(async |client| client.cluster().await)?.name];
    taken.extend(call.query(async |client| client.nodes().await)?.into_iter().map(|node| node.name));
    for resource in &view.resources {
        let object = client::Object::Resource(resource);
        let properties = call.query(async |client| client.properties(object, PropertyScope::Private).await)?;
        taken.extend(["Name", "DnsName"].iter().filter_map(|name| encoding::find_string(&properties, name)));
    }
    match taken.iter().any(|taken| fold::equals(taken, &candidate)) {
        true => Err(Fail(Win32Code::ERROR_OBJECT_ALREADY_EXISTS)),
        false => Ok(Output::DONE),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn required_class_is_encoded_as_value_list() {
        let view = |required_class| ResourceTypeView { required_class, ..ResourceTypeView::default() };
        assert_eq!(required_by(&view(None)), Output::Bytes(vec![0; 4]));
        let list = [2, 0, 2, 0, 4, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0];
        assert_eq!(required_by(&view(Some(2))), Output::Bytes(list.to_vec()));
    }
}
