//! Control codes that all kinds of object share: name, id, flags and characteristics.

use super::call::{Call, Output};
use crate::boundary::{Fail, Win32Result};
use client::Object;
use model::Win32Code;

/// CLUS_FLAG_CORE.
const CORE: u32 = 1;

struct ObjectInfo {
    name: String,
    id: String,
    core: bool,
    /// The CLUS_CHAR_* bits of the resource type.
    characteristics: u32,
}

fn object_info(call: &Call<'_>) -> Win32Result<ObjectInfo> {
    let plain = |name: String, id: String| ObjectInfo { name, id, core: false, characteristics: 0 };
    Ok(match call.object {
        Object::Cluster => {
            let view = call.query(async |client| client.cluster().await)?;
            plain(view.name, view.instance)
        }
        Object::Node(id) => {
            let view = call.query(async |client| client.node(id).await)?;
            plain(view.name, view.id.to_string())
        }
        Object::Group(id) => {
            let view = call.query(async |client| client.group(id).await)?;
            ObjectInfo { core: view.core, ..plain(view.name, view.id) }
        }
        Object::Resource(id) => {
            let view = call.query(async |client| client.resource(id).await)?;
            let resource_type = call.query(async |client| client.resource_type(&view.type_name).await)?;
            ObjectInfo { core: view.core, characteristics: resource_type.characteristics, ..plain(view.name, view.id) }
        }
        Object::ResourceType(name) => {
            let view = call.query(async |client| client.resource_type(name).await)?;
            ObjectInfo { characteristics: view.characteristics, ..plain(view.name.clone(), view.name) }
        }
        Object::GroupSet(name) => {
            let view = call.query(async |client| client.group_set(name).await)?;
            plain(view.name, view.id)
        }
        Object::AffinityRule(name) => {
            let view = call.query(async |client| client.affinity_rule(name).await)?;
            plain(view.name, view.id)
        }
        Object::Network(name) => {
            let view = call.query(async |client| client.network(name).await)?;
            plain(view.name, view.id)
        }
        Object::NetworkInterface(name) => {
            let view = call.query(async |client| client.network_interface(name).await)?;
            plain(view.name, view.id)
        }
        // Fault domains have no control codes.
        Object::FaultDomain(_) => return Err(Fail(Win32Code::ERROR_INVALID_FUNCTION)),
    })
}

/// Only checks that the object exists and accepts control codes.
pub fn no_op(call: &Call<'_>) -> Win32Result<Output> {
    object_info(call).map(|_| Output::DONE)
}

pub fn name(call: &Call<'_>) -> Win32Result<Output> {
    object_info(call).map(|info| Output::text(&info.name))
}

pub fn id(call: &Call<'_>) -> Win32Result<Output> {
    object_info(call).map(|info| Output::text(&info.id))
}

pub fn flags(call: &Call<'_>) -> Win32Result<Output> {
    object_info(call).map(|info| Output::number(if info.core { CORE } else { 0 }))
}

pub fn characteristics(call: &Call<'_>) -> Win32Result<Output> {
    object_info(call).map(|info| Output::number(info.characteristics))
}
