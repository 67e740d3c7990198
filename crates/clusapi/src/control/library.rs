//! Forwards control codes to resource libraries. The library gets the code first, on the resource's owner node, even
//! while the resource is offline. If it returns ERROR_INVALID_FUNCTION, the built-in handler runs as for any other
//! resource or type.

use super::call::{Buffers, Target};
use crate::boundary::{Fail, Win32Result};
use crate::ffi::mutex::lock;
use client::{ControlResourceRequest, Object, Reply};
use model::Win32Code;
use std::collections::BTreeSet;
use std::sync::Mutex;

/// Cached ids of resources that are not implemented by a library. It never goes stale: a resource keeps its type, and
/// ids are not reused.
static BUILT_IN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Builds the request for the target, or `None` if the target is known not to be a library.
fn request(target: &Target<'_>, host: Option<&str>) -> Option<ControlResourceRequest> {
    let mut request = ControlResourceRequest::default();
    match target.object {
        Object::Resource(id) if !lock(&BUILT_IN).contains(id) => request.resource = id.to_owned(),
        Object::ResourceType(name) if resource_schema::implementation(name).is_none() => {
            request.resource_type = name.to_owned();
            request.node = host.unwrap_or_default().to_owned();
        }
        _ => return None,
    }
    Some(request)
}

/// Forwards a code to the library; `None` if no library handled it. Read-only callers never reach a library, because
/// the code's effect there is unknown.
pub fn forward(
    target: &Target<'_>,
    host: Option<&str>,
    code: u32,
    buffers: &Buffers<'_>,
) -> Win32Result<Option<Reply>> {
    let Some(request) = request(target, host).filter(|_| target.cluster.access.require_full().is_ok()) else {
        return Ok(None);
    };
    let (input, capacity) = (buffers.input.to_vec().into(), buffers.capacity);
    let request = ControlResourceRequest { code, input, room: capacity, ..request };
    let reply = match target.cluster.query(async |client| client.control_resource(request.clone()).await) {
        Ok(reply) => reply,
        // The library may have received the code, so do not fall back.
        Err(Fail(code @ (Win32Code::ERROR_TIMEOUT | Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE))) => {
            return Err(Fail(code));
        }
        // The service predates resource libraries, or the resource does not exist, which the built-in handler will
        // report.
        Err(_) => return Ok(None),
    };
    if reply.built_in && !request.resource.is_empty() {
        lock(&BUILT_IN).insert(request.resource);
    }
    match Win32Code(reply.code) {
        Win32Code::ERROR_INVALID_FUNCTION => Ok(None),
        code => {
            // The library may have changed properties.
            target.cluster.mark_changed();
            buffers.write_library_response(code, &reply.output, reply.size).map(Some)
        }
    }
}
