//! Control codes of built-in types that need a look at this node's machine: its disks, its files and its network. The
//! resource need not be online.

mod data;
mod dhcp;
mod disk_info;
mod disk_use;
mod disks;
mod validation;

use super::resource_control::reply_with;
use crate::api_handle::ClientApi;
use cluster_state::State;
use model::{ResourceId, Win32Code, disk_controls};
use proto::client::{ControlResourceReply, ControlResourceRequest};
use resource_schema::control_codes as code;
use resource_schema::types::libvirt_domain::LIBVIRT_DOMAIN;
use resource_schema::types::{generic_application, generic_script, ip_address};
use resource_schema::{CLOUD_WITNESS, FILE_SHARE_WITNESS, PHYSICAL_DISK, VIRTUAL_MACHINE};

/// The output of a control code, or why there is none.
type Answer = Result<Vec<u8>, Win32Code>;

#[derive(Clone, Copy)]
pub(super) enum Handler {
    Disk(ResourceId),
    AllDisks,
    DiskUsers(ResourceId),
    DiskIsReleased,
    DiskIsReachable,
    ResolvePath,
    IdentifyData,
    UnloggedRows,
    Slots,
    MachineNeeds,
    ResetImages(ResourceId),
    ReleaseLease(ResourceId),
    File,
    Directory,
    Share,
    Credentials,
    Usage(ResourceId),
    ServiceLog,
    UpdateOutput,
}

/// Returns the handler for a request, if it is one for this module.
pub(super) fn handler(state: &State, request: &ControlResourceRequest) -> Option<Handler> {
    const APPLICATION: &str = generic_application::TYPE.name;
    const SCRIPT: &str = generic_script::TYPE.name;
    const REPLICA: &str = resource_schema::types::postgresql::TYPE.name;
    const ADDRESS: &str = ip_address::IPV4_TYPE.name;
    if !request.resource.is_empty() {
        let id = state.resolve_resource(&request.resource).ok()?;
        if request.code == code::GET_USAGE && state.library_spec(id).is_none() {
            return Some(Handler::Usage(id));
        }
        return match (resource_schema::find(&state.config().resources[&id].type_name)?.name, request.code) {
            (PHYSICAL_DISK, code) if disks::RESOURCE_CODES.contains(&code) => Some(Handler::Disk(id)),
            (name, disk_controls::GET_USERS) if resource_schema::data(name).is_disk() => Some(Handler::DiskUsers(id)),
            (LIBVIRT_DOMAIN, disk_controls::RESET_IMAGES) => Some(Handler::ResetImages(id)),
            (ADDRESS, code::RELEASE_LEASE) => Some(Handler::ReleaseLease(id)),
            _ => None,
        };
    }
    match (resource_schema::find(&request.resource_type)?.name, request.code) {
        (PHYSICAL_DISK, code) if disks::TYPE_CODES.contains(&code) => Some(Handler::AllDisks),
        (PHYSICAL_DISK, disk_controls::IS_RELEASED) => Some(Handler::DiskIsReleased),
        (PHYSICAL_DISK, disk_controls::IS_REACHABLE) => Some(Handler::DiskIsReachable),
        (PHYSICAL_DISK, disk_controls::RESOLVE_PATH) => Some(Handler::ResolvePath),
        (APPLICATION, disk_controls::IDENTIFY_DATA) => Some(Handler::IdentifyData),
        (REPLICA, disk_controls::HAS_UNLOGGED_ROWS) => Some(Handler::UnloggedRows),
        (REPLICA, disk_controls::LIST_SLOTS) => Some(Handler::Slots),
        (VIRTUAL_MACHINE, disk_controls::CHECK_MACHINE_NEEDS) => Some(Handler::MachineNeeds),
        (APPLICATION | SCRIPT, code::VALIDATE_PATH) => Some(Handler::File),
        (APPLICATION, code::GET_UPDATE_OUTPUT) => Some(Handler::UpdateOutput),
        (APPLICATION, code::GET_SERVICE_LOG) => Some(Handler::ServiceLog),
        (APPLICATION, code::VALIDATE_DIRECTORY) => Some(Handler::Directory),
        (FILE_SHARE_WITNESS, code::VALIDATE_PATH) => Some(Handler::Share),
        (CLOUD_WITNESS, code::VALIDATE_CREDENTIALS | code::VALIDATE_CREDENTIALS_WITH_KEY) => Some(Handler::Credentials),
        _ => None,
    }
}

impl Handler {
    /// Returns the whole output, whatever the size of the caller's buffer.
    pub(super) async fn answer(
        self,
        api: &ClientApi,
        state: &State,
        request: &ControlResourceRequest,
    ) -> ControlResourceReply {
        let input = &request.input[..];
        let answer = match self {
            Handler::Disk(id) => disks::for_resource(state, id, request.code, input).await,
            Handler::AllDisks => disks::for_type(state, request.code, input).await,
            Handler::DiskUsers(id) => disk_use::users(state, id).await,
            Handler::DiskIsReleased => disk_use::is_released(&api.settings.state_dir, input),
            Handler::DiskIsReachable => disk_use::is_reachable(input).await,
            Handler::ResolvePath => disk_use::resolve_path(input).await,
            Handler::IdentifyData => data::identify(input).await,
            Handler::UnloggedRows => data::has_unlogged_rows(api, state, input).await,
            Handler::Slots => data::list_slots(api, state, input).await,
            Handler::MachineNeeds => {
                crate::validate::machine_needs::check(api).await;
                Ok(Vec::new())
            }
            Handler::ResetImages(id) => {
                crate::storage_in_use::reset(api, id).await.then(Vec::new).ok_or(Win32Code::ERROR_RESOURCE_ONLINE)
            }
            Handler::ReleaseLease(id) => dhcp::release_lease(api, state, id).await,
            Handler::Usage(id) => usage(api, id).await,
            Handler::ServiceLog => crate::system::logging::recent_lines().await.ok_or(Win32Code::ERROR_NOT_READY),
            Handler::UpdateOutput => {
                crate::rolling_update::last_output(api, state).await.ok_or(Win32Code::ERROR_FILE_NOT_FOUND)
            }
            Handler::File => validation::file(input).await,
            Handler::Directory => validation::directory(input).await,
            Handler::Share => validation::share(input).await,
            Handler::Credentials => validation::credentials(api, state, input).await,
        };
        answer.map_or_else(reply_with, |output| ControlResourceReply {
            size: output.len() as u32,
            output: output.into(),
            ..reply_with(Win32Code::ERROR_SUCCESS)
        })
    }
}

async fn usage(api: &ClientApi, resource: ResourceId) -> Answer {
    let state_dir = api.settings.state_dir.clone();
    let measured = tokio::task::spawn_blocking(move || resource_host::usage(&state_dir, resource)).await;
    let usage = measured.ok().flatten().ok_or(Win32Code::ERROR_NOT_SUPPORTED)?;
    Ok([usage.memory_bytes, usage.cpu_us, usage.processes].map(u64::to_le_bytes).concat())
}
