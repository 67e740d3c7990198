//! Control codes that get, set and validate an object's properties as property lists.

use super::call::{Call, Output};
use crate::boundary::Win32Result;
use crate::properties::encoding::{self, Selection};
use client::PropertyScope::{self, Common, Private};
use client::{Object, PropertyChange, PropertyView, Reply};
use model::fold;
use proto::command::{value_from_wire, value_to_wire};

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
    let mut views = call.query(async |client| client.properties(call.object, scope).await)?;
    // Programs for WSFC build paths from this. The other interfaces show it empty.
    if let Some(root) = views.iter_mut().find(|view| scope == Common && view.name == "SharedVolumesRoot") {
        root.value = Some(value_to_wire(&model::SHARED_VOLUMES_ROOT.into()));
    }
    encoding::encode_selected(call.object.kind(), scope, views, selection).map(Output::Bytes)
}

fn set(call: &Call<'_>, scope: PropertyScope) -> Win32Result<Output> {
    let mut changes = encoding::parse_changes(call.input)?;
    if changes.len() > 1 && matches!(call.object, Object::Group(_) | Object::Resource(_) | Object::Network(_)) {
        let views = call.query(async |client| client.properties(call.object, scope).await)?;
        drop_written_back_defaults(&mut changes, &views);
    }
    call.change(async |client| client.set_properties(call.object, scope, changes).await).map(Output::Empty)
}

/// Many programs read all properties, change one, and write the whole list back. That must not pin the values that
/// follow from others, such as the mask of an address or the metric of a network, nor set the limits that turn the
/// retries off.
fn drop_written_back_defaults(changes: &mut Vec<PropertyChange>, views: &[PropertyView]) {
    let is_listed = |view: &PropertyView| changes.iter().any(|change| fold::equals(&change.name, &view.name));
    if !views.iter().all(|view| view.read_only || is_listed(view)) {
        return;
    }
    let keeps_default = |change: &PropertyChange| {
        let view = views
            .iter()
            .find(|view| (view.is_default || view.name == "Metric") && fold::equals(&change.name, &view.name));
        view.and_then(|view| value_from_wire(view.value.clone()?).ok()).is_some_and(|it| change.value == Some(it))
    };
    changes.retain(|change| !keeps_default(change));
}

/// Fails exactly when setting the properties would. Properties that would only take effect at the next start are valid.
fn validate(call: &Call<'_>, scope: PropertyScope) -> Win32Result<Output> {
    let changes = encoding::parse_changes(call.input)?;
    call.query(async |client| client.check_properties(call.object, scope, changes).await)?;
    Ok(Output::Empty(Reply::Done))
}
