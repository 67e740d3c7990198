//! Control codes of witnesses.

use super::call::{Call, Output};
use super::forward;
use crate::boundary::{Fail, INVALID, Win32Result};
use crate::properties::encoding;
use client::{CloudSecret, ControlResourceRequest, Object, PropertyScope};
use model::property_list::encode_property_list;
use model::{Value, Win32Code, fold};
use resource_schema::control_codes::VALIDATE_CREDENTIALS;
use resource_schema::{CAN_BE_QUORUM, CLOUD_WITNESS};

/// The properties that say where a cloud witness is.
const LOCATION: [&str; 5] = ["Provider", "AccountName", "ContainerName", "EndpointInfo", "Region"];

pub fn arbitration_timeout(call: &Call<'_>) -> Win32Result<Output> {
    if call.query(async |client| client.resource_type(call.name()).await)?.characteristics & CAN_BE_QUORUM == 0 {
        return Err(Fail(Win32Code::ERROR_INVALID_FUNCTION));
    }
    let properties = call.query(async |client| client.properties(Object::Cluster, PropertyScope::Common).await)?;
    let seconds = encoding::find_number(&properties, "QuorumArbitrationTimeMax");
    seconds.map(Output::number).ok_or(Fail(Win32Code::ERROR_INVALID_DATA))
}

pub fn update_key(call: &Call<'_>) -> Win32Result<Output> {
    update_secret(call, "PrimaryKey", CloudSecret::Key)
}

pub fn update_token(call: &Call<'_>) -> Win32Result<Output> {
    update_secret(call, "PrimaryToken", CloudSecret::Token)
}

/// Takes the property `name` from the input, and stores it encrypted if the witness's bucket accepts it.
fn update_secret(call: &Call<'_>, name: &str, kind: fn(String) -> CloudSecret) -> Win32Result<Output> {
    if !fold::equals(&call.query(async |client| client.resource(call.name()).await)?.type_name, CLOUD_WITNESS) {
        return Err(Fail(Win32Code::ERROR_INVALID_FUNCTION));
    }
    let given = encoding::parse_changes(call.input)?.into_iter().find(|change| fold::equals(&change.name, name));
    let Some(Value::Sz(secret)) = given.and_then(|change| change.value) else {
        return Err(INVALID);
    };
    let stored = call.query(async |client| client.properties(call.object, PropertyScope::Private).await)?;
    let location = LOCATION.iter().filter_map(|name| Some((*name, encoding::find_string(&stored, name)?)));
    let list =
        location.chain([(name, secret.clone())]).map(|(name, text)| encoding::stored_property(name, &Value::Sz(text)));
    let (resource_type, input) = (CLOUD_WITNESS.into(), encode_property_list(&list.collect::<Vec<_>>()));
    forward::send(
        call,
        ControlResourceRequest { resource_type, code: VALIDATE_CREDENTIALS, input, ..Default::default() },
    )?;
    call.change(async |client| client.set_cloud_secret(call.name(), kind(secret)).await).map(|()| Output::DONE)
}
