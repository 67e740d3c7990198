//! Control codes for shared volumes.

use super::call::{Call, Output};
use crate::boundary::{Fail, Win32Result};
use client::Volume;
use model::Win32Code;

/// Length of a name in WSFC's structs, in UTF-16 units.
const NAME_UNITS: usize = 260;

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
        return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
    };
    let on = u32::from_le_bytes(*on);
    let volume = volume(call)?.ok_or(Fail(Win32Code::ERROR_INVALID_FUNCTION))?;
    let units = name.as_chunks::<2>().0.iter().map(|unit| u16::from_le_bytes(*unit)).take_while(|unit| *unit != 0);
    let named = String::from_utf16_lossy(&units.collect::<Vec<_>>());
    if on > 1 || ![&volume.name, &volume.folder].iter().any(|known| known.eq_ignore_ascii_case(&named)) {
        return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
    }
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
