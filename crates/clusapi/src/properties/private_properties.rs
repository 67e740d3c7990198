//! Private properties without a property table: all values in a key and its subkeys, each with its own name and type.
//! Backslashes in a property name denote subkeys.

use crate::boundary::{Fail, Win32Result, check_parameter};
use crate::ffi::marshal;
use crate::properties::encoding::stored_property;
use crate::properties::list_buffer::{OutputBuffer, input_bytes, parse_input};
use crate::registry::key;
use crate::registry::value_tree::{ALL_LEVELS, Changes, StoredValues, ValuePath};
use crate::sys::*;
use core::ffi::c_void;
use model::Win32Code;
use model::property_list::{RawProperty, encode_property_list};

exported! {
    /// Returns the property names as a MULTI_SZ. The unnamed default value is omitted.
    fn ResUtilEnumPrivateProperties(
        hkeyclusterkey: HKEY,
        pszoutproperties: PWSTR,
        cboutpropertiessize: u32,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        let out = OutputBuffer::new(pszoutproperties, cboutpropertiessize, pcbbytesreturned, pcbrequired);
        let key = key::get_with(hkeyclusterkey, KEY_QUERY_VALUE)?;
        let stored = StoredValues::read(&key, ALL_LEVELS)?;
        let names = stored.properties().map(|(name, _)| name).filter(|name| !name.is_empty());
        out.write(&marshal::multi_sz_bytes(names))
    }

    fn ResUtilGetPrivateProperties(
        hkeyclusterkey: HKEY,
        poutpropertylist: *mut c_void,
        cboutpropertylistsize: u32,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        let out = OutputBuffer::new(poutpropertylist, cboutpropertylistsize, pcbbytesreturned, pcbrequired);
        let key = key::get_with(hkeyclusterkey, KEY_QUERY_VALUE)?;
        let stored = StoredValues::read(&key, ALL_LEVELS)?;
        let properties: Vec<_> = stored.properties().map(|(name, value)| stored_property(&name, value)).collect();
        out.write(&encode_property_list(&properties))
    }

    /// Checks whether [`ResUtilSetPrivatePropertyList`] could store the list.
    fn ResUtilVerifyPrivatePropertyList(pinpropertylist: *const c_void, cbinpropertylistsize: u32) -> code u32 {
        read_changes(pinpropertylist, cbinpropertylistsize).map(|_| ())
    }

    /// Stores all properties of the list atomically. A value without data deletes the stored value.
    fn ResUtilSetPrivatePropertyList(
        hkeyclusterkey: HKEY,
        pinpropertylist: *const c_void,
        cbinpropertylistsize: u32,
    ) -> code u32 {
        let key = key::get_with(hkeyclusterkey, KEY_SET_VALUE)?;
        let changes = read_changes(pinpropertylist, cbinpropertylistsize)?;
        changes.write(&key, &StoredValues::read(&key, changes.depth())?, false)
    }
}

/// Parses a list into changes. For the two functions that use this, the WSFC reference treats a null list as a buffer
/// that is too small.
unsafe fn read_changes(list: *const c_void, size: u32) -> Win32Result<Changes> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let list = unsafe { input_bytes(list, size) }.ok_or(Fail(Win32Code::ERROR_INSUFFICIENT_BUFFER))?;
    let mut changes = Changes::default();
    parse_input(list)?.iter().try_for_each(|property| add(property, &mut changes))?;
    Ok(changes)
}

/// Adds a property that has no table entry to `changes`. An invalid name or a format that cannot be stored yields
/// ERROR_INVALID_PARAMETER.
pub fn add(property: &RawProperty<'_>, changes: &mut Changes) -> Win32Result<()> {
    let value = &property.values[0];
    check_parameter(value.format().is_some_and(|format| is_storable(format.into())))?;
    let value = value.read().map_err(|_| Fail(Win32Code::ERROR_INVALID_DATA))?;
    changes.set(ValuePath::from_property(&property.name)?, value.to_value());
    Ok(())
}

/// Returns true for formats that can be stored. Nested lists cannot, and EXPANDED_SZ is output only.
fn is_storable(format: CLUSTER_PROPERTY_FORMAT) -> bool {
    (CLUSPROP_FORMAT_BINARY..=CLUSPROP_FORMAT_FILETIME).contains(&format) && format != CLUSPROP_FORMAT_EXPANDED_SZ
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::properties::encoding::output_property;
    use model::property_list::PropertyValue;

    #[test]
    fn only_storable_properties_are_accepted() {
        let code = |name: &str, value: PropertyValue| {
            let list = encode_property_list(&[output_property(name, value)]);
            // SAFETY: the size is the length of the list.
            unsafe { read_changes(list.as_ptr().cast(), list.len() as u32) }.map(|_| ()).map_err(|Fail(code)| code)
        };
        let invalid = Err(Win32Code::ERROR_INVALID_PARAMETER);
        assert_eq!(code("Sub\\A", PropertyValue::Word(1)), Ok(()));
        assert_eq!(code("Sub\\A", PropertyValue::Empty(2)), Ok(()));
        assert_eq!(code("\\A", PropertyValue::Word(1)), invalid);
        assert_eq!(code("A", PropertyValue::ExpandedSz("x".into())), invalid);
        for format in [0, 13, 14, 0x8000] {
            assert_eq!(code("A", PropertyValue::Empty(format)), invalid, "{format}");
        }
        // SAFETY: null is allowed.
        let null = unsafe { read_changes(std::ptr::null(), 9) };
        assert_eq!(null.map(|_| ()), Err(Fail(Win32Code::ERROR_INSUFFICIENT_BUFFER)));
    }
}
