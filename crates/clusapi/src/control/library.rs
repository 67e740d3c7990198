//! Control codes of resources and resource types that are libraries: the library is asked first, on the node that owns the resource, also while that
//! is offline. ERROR_INVALID_FUNCTION is its word for "not mine", and then the code is carried out as for any other resource or type.

use super::call::{Buffers, Target};
use crate::boundary::{Fail, Win32Result};
use client::{ControlResourceRequest, Object, Reply};
use model::Win32Code;
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Resources that no library runs, by their ids. A resource keeps its type, and an id is never given again.
static BUILT_IN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

fn built_in() -> MutexGuard<'static, BTreeSet<String>> {
    BUILT_IN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// What is asked about; `None` for what no library is known to have.
fn request(target: &Target<'_>, host: Option<&str>) -> Option<ControlResourceRequest> {
    let mut request = ControlResourceRequest::default();
    match target.object {
        Object::Resource(id) if !built_in().contains(id) => request.resource = id.to_owned(),
        Object::ResourceType(name) if resource_types::implementation(name).is_none() => {
            request.resource_type = name.to_owned();
            request.node = host.unwrap_or_default().to_owned();
        }
        _ => return None,
    }
    Some(request)
}

/// `None`: no library has answered. A caller that may only read does not reach one, because the effect of a code there is not known.
pub fn forward(
    target: &Target<'_>,
    host: Option<&str>,
    code: u32,
    buffers: &Buffers<'_>,
) -> Win32Result<Option<Reply>> {
    let Some(request) = request(target, host).filter(|_| target.access.require_full().is_ok()) else { return Ok(None) };
    let (input, capacity) = (buffers.input().to_vec().into(), buffers.capacity());
    let request = ControlResourceRequest { code, input, room: capacity, ..request };
    let reply = match target.cluster.query(async |client| client.control_resource(request.clone()).await) {
        Ok(reply) => reply,
        // It may have been asked.
        Err(Fail(code @ (Win32Code::ERROR_TIMEOUT | Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE))) => {
            return Err(Fail(code));
        }
        // The service is older than resource libraries, or there is no such resource: the built-in answer says so.
        Err(_) => return Ok(None),
    };
    if reply.built_in && !request.resource.is_empty() {
        built_in().insert(request.resource);
    }
    match Win32Code(reply.code) {
        Win32Code::ERROR_INVALID_FUNCTION => Ok(None),
        code => {
            // It may have changed properties.
            target.cluster.mark_changed();
            buffers.write_library_response(code, &reply.output, reply.size).map(Some)
        }
    }
}
