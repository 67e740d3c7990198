//! Control codes for shared volumes.

use super::call::{Call, Output};
use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::sys::*;
use client::{Object, ResourceView, Volume};
use model::value_list::{dwords, encode_value_list, read_wide, wide_array};
use model::{ResourceState, Win32Code};
use resource_schema::types::physical_disk::BACKUP_STATUS;
use std::mem::offset_of;

/// Length of a name in WSFC's structs, in UTF-16 units.
const NAME_UNITS: usize = 260;
const GUID_PATH_UNITS: usize = 50;

/// Returns the resource's shared volume, or `None` if it is not one.
fn volume(call: &Call<'_>) -> Win32Result<Option<Volume>> {
    let resource = call.query(async |client| client.resource(call.name()).await)?;
    let volumes = call.query(async |client| client.volumes().await)?.volumes;
    Ok(volumes.into_iter().find(|volume| volume.resource_id == resource.id))
}

pub fn is_shared(call: &Call<'_>) -> Win32Result<Output> {
    Ok(Output::number(volume(call)?.is_some().into()))
}

/// Sets maintenance mode from a CLUS_CSV_MAINTENANCE_MODE_INFO, which holds the flag and the volume name. A disk has
/// exactly one volume.
pub fn set_maintenance(call: &Call<'_>) -> Win32Result<Output> {
    let Some((on, name)) = call.input.split_first_chunk().filter(|(_, name)| name.len() == 2 * NAME_UNITS) else {
        return Err(INVALID);
    };
    let on = u32::from_le_bytes(*on);
    let volume = volume(call)?.ok_or(Fail(Win32Code::ERROR_INVALID_FUNCTION))?;
    check_parameter(on <= 1 && read_wide(name).is_some_and(|name| has_name(&volume, &name)))?;
    call.change(async |client| client.set_resource_maintenance(call.name(), on == 1).await).map(Output::Empty)
}

/// Returns the id of the volume that contains a path: the disk's resource id and the volume's offset.
pub fn id_of_path(call: &Call<'_>) -> Win32Result<Output> {
    let path = call.text()?;
    let volumes = call.query(async |client| client.volumes().await)?.volumes;
    let contains_path = |volume: &Volume| std::path::Path::new(&path).starts_with(&volume.folder);
    let volume =
        volumes.iter().find(|volume| contains_path(volume)).ok_or(Fail(Win32Code::ERROR_CLUSTER_NOT_SHARED_VOLUME))?;
    Ok(Output::text(&format!("{}:0", volume.resource_id)))
}

pub fn contains_file(call: &Call<'_>) -> Win32Result<Output> {
    id_of_path(call).map(|_| Output::DONE)
}

fn has_name(volume: &Volume, name: &str) -> bool {
    [&volume.name, &volume.folder].iter().any(|known| known.eq_ignore_ascii_case(name.trim_end_matches('/')))
}

/// Returns the resource and its shared volume, which must be online.
fn online_volume(call: &Call<'_>) -> Win32Result<(ResourceView, Volume)> {
    let volume = volume(call)?.ok_or(Fail(Win32Code::ERROR_INVALID_FUNCTION))?;
    let resource = call.query(async |client| client.resource(call.name()).await)?;
    match resource.state() {
        ResourceState::Online => Ok((resource, volume)),
        _ => Err(Fail(Win32Code::ERROR_RESOURCE_NOT_ONLINE)),
    }
}

/// Returns a value list with one CLUS_CSV_VOLUME_INFO. The offset only tells the volumes of a disk apart, so it is 0.
pub fn info(call: &Call<'_>) -> Win32Result<Output> {
    let (resource, volume) = online_volume(call)?;
    let disks = call.query(async |client| client.disks().await)?.disks;
    let file_system =
        disks.iter().find(|disk| disk.resource == resource.name).and_then(|disk| disk.file_systems.first());
    let partition = file_system.ok_or(Fail(Win32Code::ERROR_NOT_READY))?.partition;
    let fault = if volume.maintenance { VolumeStateInMaintenance } else { VolumeStateNoFaults };
    let numbers =
        dwords(&[0, 0, partition, fault.cast_unsigned(), resource.status_text.contains(BACKUP_STATUS).into()]);
    Ok(binary_list([
        [numbers, wide_array(&volume.folder, NAME_UNITS), wide_array(&volume.folder, GUID_PATH_UNITS)].concat()
    ]))
}

pub fn names(call: &Call<'_>) -> Win32Result<Output> {
    online_volume(call).map(|(_, volume)| Output::texts([volume.folder]))
}

/// Returns a value list with one CLUSTER_SHARED_VOLUME_STATE_INFO_EX for each node.
pub fn states(call: &Call<'_>) -> Win32Result<Output> {
    let volume = volume(call)?.ok_or(Fail(Win32Code::ERROR_INVALID_FUNCTION))?;
    Ok(binary_list(volume.nodes.iter().map(|node| {
        let [path, node_name, name] =
            [&volume.folder, &node.node, &volume.name].map(|text| wide_array(text, NAME_UNITS));
        let mut info = [path, node_name, dwords(&[node.state]), name].concat();
        info.resize(size_of::<CLUSTER_SHARED_VOLUME_STATE_INFO_EX>(), 0);
        info
    })))
}

fn binary_list(values: impl IntoIterator<Item = Vec<u8>>) -> Output {
    Output::Bytes(encode_value_list(values.into_iter().map(|data| (CLUSPROP_SYNTAX_LIST_VALUE_BINARY, data))))
}

/// Turns direct I/O off, which it always is, and returns the volume's path.
pub fn redirect(call: &Call<'_>) -> Win32Result<Output> {
    let (_, volume) = online_volume(call)?;
    match call.input.is_empty() || has_name(&volume, &call.text()?) {
        true => Ok(Output::text(&volume.folder)),
        false => Err(INVALID),
    }
}

/// Renames the volume that a CLUSTER_SHARED_VOLUME_RENAME_INPUT selects, among those of the resource or the cluster.
pub fn rename(call: &Call<'_>) -> Win32Result<Output> {
    let is_of_cluster = matches!(call.object, Object::Cluster);
    let volumes = match is_of_cluster {
        true => call.query(async |client| client.volumes().await)?.volumes,
        false => vec![volume(call)?.ok_or(Fail(Win32Code::ERROR_INVALID_FUNCTION))?],
    };
    let (selector, name) =
        call.input.split_at_checked(size_of::<CLUSTER_SHARED_VOLUME_RENAME_INPUT_VOLUME>()).ok_or(INVALID)?;
    let key = &selector[offset_of!(CLUSTER_SHARED_VOLUME_RENAME_INPUT_VOLUME, Anonymous)..];
    let is_offset = selector.starts_with(&ClusterSharedVolumeRenameInputTypeVolumeOffset.to_le_bytes());
    let is_selected = |volume: &&Volume| match is_offset {
        true => !is_of_cluster && key.starts_with(&[0; 8]),
        false => read_wide(key).is_some_and(|key| has_name(volume, &key) || key == format!("{}:0", volume.resource_id)),
    };
    let (volume, name) = volumes.iter().find(is_selected).zip(read_wide(name)).ok_or(INVALID)?;
    call.change(async |client| client.rename_volume(&volume.resource_id, &name).await).map(|()| Output::DONE)
}
