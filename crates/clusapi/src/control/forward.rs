//! Has a node execute a control code for a built-in type.

use super::call::{Call, Output};
use crate::boundary::{Fail, Win32Result};
use client::{ControlResourceRequest, Object};
use model::Win32Code;

/// Sends the call to the owner of its resource or, for a type, to the node that it names. Types that do not know the
/// code return ERROR_INVALID_FUNCTION.
pub fn on_node(call: &Call<'_>) -> Win32Result<Output> {
    let mut request =
        ControlResourceRequest { code: call.code.value, input: call.input.to_vec().into(), ..Default::default() };
    match call.object {
        Object::ResourceType(name) => {
            (request.resource_type, request.node) = (name.into(), call.host.clone().unwrap_or_default())
        }
        _ => request.resource = call.name().into(),
    }
    send(call, request)
}

pub fn send(call: &Call<'_>, request: ControlResourceRequest) -> Win32Result<Output> {
    let reply = match call.code.needs_full_access() {
        true => call.change(async |client| client.control_resource(request).await)?,
        false => call.query(async |client| client.control_resource(request).await)?,
    };
    match Win32Code(reply.code) {
        Win32Code::ERROR_SUCCESS => Ok(Output::Bytes(reply.output.into())),
        code => Err(Fail(code)),
    }
}
