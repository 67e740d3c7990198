//! Control codes that get, set and validate an object's properties as property lists.

use super::call::{Call, Output};
use crate::boundary::Win32Result;
use crate::properties::encoding::{self, Selection};
use client::PropertyScope::{self, Common, Private};
use client::Reply;

macro_rules! answers {
    ($($(#[$doc:meta])* $name:ident: $what:ident($scope:ident $(, $asked:ident)?);)*) => {$(
        $(#[$doc])*
        pub fn $name(call: &Call<'_>) -> Win32Result<Output> {
            $what(call, $scope $(, Selection::$asked)?)
        }
    )*};
}

answers! {
    /// Returns the names of the writable common properties.
    enum_common: list(Common, Names);
    common: list(Common, Writable);
    read_only_common: list(Common, ReadOnly);
    common_formats: list(Common, Formats);
    set_common: set(Common);
    validate_common: validate(Common);
    enum_private: list(Private, Names);
    private: list(Private, Writable);
    read_only_private: list(Private, ReadOnly);
    private_formats: list(Private, Formats);
    set_private: set(Private);
    validate_private: validate(Private);
}

fn list(call: &Call<'_>, scope: PropertyScope, selection: Selection) -> Win32Result<Output> {
    let views = call.query(async |client| client.properties(call.object, scope).await)?;
    encoding::encode_selected(call.object.kind(), scope, views, selection).map(Output::Bytes)
}

fn set(call: &Call<'_>, scope: PropertyScope) -> Win32Result<Output> {
    let changes = encoding::parse_changes(call.input)?;
    call.change(async |client| client.set_properties(call.object, scope, changes).await).map(Output::Empty)
}

/// Fails exactly when setting the properties would. Properties that would only take effect at the next start are valid.
fn validate(call: &Call<'_>, scope: PropertyScope) -> Win32Result<Output> {
    let changes = encoding::parse_changes(call.input)?;
    call.query(async |client| client.check_properties(call.object, scope, changes).await)?;
    Ok(Output::Empty(Reply::Done))
}
