//! Parameter blocks: the structs in which resource libraries hold their private properties, as described by a property
//! table.

use crate::boundary::{Fail, Win32Result, check_parameter};
use crate::ffi::marshal;
use crate::properties::list_buffer::{OutputBuffer, input_bytes, parse_input};
use crate::properties::property_table::BAD_ARGUMENTS;
use crate::properties::property_table::block::{MemberUpdate, replace_all};
use crate::properties::property_table::item::{Item, Table};
use crate::properties::property_table::request::{Values, add_unknown, add_values, block_updates};
use crate::registry::key;
use crate::registry::value_tree::{Changes, StoredValues};
use crate::sys::*;
use core::ffi::c_void;
use model::Win32Code;
use model::property_list::{ListedProperty, PropertyValue, encode_property_list};

exported! {
    /// Deep-copies the members listed in the table. The previous contents of the output block are ignored.
    fn ResUtilDupParameterBlock(
        poutparams: *mut u8,
        pinparams: *const u8,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
    ) -> code u32 {
        let table = Table::read(ppropertytable)?;
        if poutparams.is_null() || pinparams.is_null() {
            return Err(BAD_ARGUMENTS);
        }
        let copy = |item: &Item| MemberUpdate::new(item.member(poutparams), item.member(pinparams.cast_mut()).data());
        let copies = table.iter().map(copy).collect::<Win32Result<Vec<_>>>()?;
        copies.into_iter().for_each(|copy| copy.put());
        Ok(())
    }

    /// Frees the memory that the members point to, except where `pinparams`, which may be null, shares the pointer.
    fn ResUtilFreeParameterBlock(
        poutparams: *mut u8,
        pinparams: *const u8,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
    ) -> void () {
        let table = Table::read(ppropertytable)?;
        if !poutparams.is_null() {
            let other = |item: &Item| (!pinparams.is_null()).then(|| item.member(pinparams.cast_mut()));
            table.iter().for_each(|item| item.member(poutparams).free(other(item)));
        }
        Ok(())
    }

    /// Builds a property list from the block's values, in a form that can be set.
    fn ResUtilPropertyListFromParameterBlock(
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        poutpropertylist: *mut c_void,
        pcboutpropertylistsize: *mut u32,
        pinparams: *const u8,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        let capacity = pcboutpropertylistsize.as_ref().copied();
        let out = OutputBuffer::new(poutpropertylist, capacity.unwrap_or(0), pcbbytesreturned, pcbrequired);
        let table = Table::read(ppropertytable)?;
        if capacity.is_none() || pinparams.is_null() {
            return Err(BAD_ARGUMENTS);
        }
        let property = |item: &Item| {
            let value = item.or_empty(item.read_block(pinparams)?);
            Ok(ListedProperty { name: item.path.name.clone(), values: vec![value] })
        };
        out.write(&encode_property_list(&table.iter().map(property).collect::<Win32Result<Vec<_>>>()?))
    }

    /// Loads the block from the database, with defaults for missing values. On failure, `psznameofpropinerror` points
    /// to the offending property's name in the table.
    fn ResUtilGetPropertiesToParameterBlock(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        poutparams: *mut u8,
        bcheckforrequiredproperties: BOOL,
        psznameofpropinerror: *mut PWSTR,
    ) -> code u32 {
        marshal::put(psznameofpropinerror, std::ptr::null_mut());
        let key = key::get_with(hkeyclusterkey, KEY_QUERY_VALUE)?;
        let table = Table::read(ppropertytable)?;
        if poutparams.is_null() {
            return Err(BAD_ARGUMENTS);
        }
        let stored = StoredValues::read(&key, table.depth())?;
        let mut values: Values<'_> = Vec::new();
        for item in table.iter() {
            let value = load_value(item, &stored, bcheckforrequiredproperties != 0);
            values.push((item, value.inspect_err(|_| marshal::put(psznameofpropinerror, item.name))?));
        }
        replace_all(block_updates(values, poutparams)?);
        Ok(())
    }

    /// Stores the block's values that differ from the database, and the properties of the optional list that are not in
    /// the table.
    fn ResUtilSetPropertyParameterBlock(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        _reserved: *mut c_void,
        pinparams: *const u8,
        pinpropertylist: *const c_void,
        cbinpropertylistsize: u32,
        poutparams: *mut u8,
    ) -> code u32 {
        let list = input_bytes(pinpropertylist, cbinpropertylistsize);
        set(hkeyclusterkey, ppropertytable, pinparams, list, false, poutparams)
    }

    /// Like [`ResUtilSetPropertyParameterBlock`]; `bforcewrite` also writes unchanged values.
    fn ResUtilSetPropertyParameterBlockEx(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        _reserved: *mut c_void,
        pinparams: *const u8,
        pinpropertylist: *const c_void,
        cbinpropertylistsize: u32,
        bforcewrite: BOOL,
        poutparams: *mut u8,
    ) -> code u32 {
        let list = input_bytes(pinpropertylist, cbinpropertylistsize);
        set(hkeyclusterkey, ppropertytable, pinparams, list, bforcewrite != 0, poutparams)
    }
}

/// Returns the stored value of a property, or its default.
fn load_value(item: &Item, stored: &StoredValues, check_required: bool) -> Win32Result<Option<PropertyValue>> {
    match stored.value(&item.path) {
        Some(stored) => item.convert_stored(stored).map(Some).ok_or(Fail(Win32Code::ERROR_INVALID_DATA)),
        None if check_required && item.has_flag(RESUTIL_PROPITEM_REQUIRED) => {
            Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND))
        }
        None => Ok(item.default().cloned()),
    }
}

unsafe fn set(
    key: HKEY,
    table: *const RESUTIL_PROPERTY_ITEM,
    source: *const u8,
    list: Option<&[u8]>,
    force: bool,
    block: *mut u8,
) -> Win32Result<()> {
    let key = key::get_with(key, KEY_SET_VALUE)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let table = unsafe { Table::read(table) }?;
    if source.is_null() {
        return Err(BAD_ARGUMENTS);
    }
    let mut changes = Changes::default();
    if let Some(list) = list {
        add_unknown(&table, &parse_input(list)?, &mut changes)?;
    }
    let stored = StoredValues::read(&key, changes.depth().max(table.depth()))?;
    // SAFETY: as above.
    let value = |item| Ok((item, unsafe { validated_value(item, source, &stored) }?));
    let values = table.iter().map(value).collect::<Win32Result<Values<'_>>>()?;
    add_values(&values, &mut changes);
    // SAFETY: as above. All memory is allocated before anything is stored.
    let updates = unsafe { block_updates(values, block) }?;
    changes.write(&key, &stored, force)?;
    // SAFETY: as above.
    unsafe { replace_all(updates) };
    Ok(())
}

/// Returns the block's value if it may be stored: a read-only property must be unchanged. A null pointer preserves a
/// stored empty value.
unsafe fn validated_value(item: &Item, block: *const u8, stored: &StoredValues) -> Win32Result<Option<PropertyValue>> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let value = unsafe { item.read_block(block) }?;
    value.iter().try_for_each(|value| item.check(value))?;
    let is_unchanged =
        || load_value(item, stored, false).is_ok_and(|current| item.or_empty(current) == item.or_empty(value.clone()));
    check_parameter(!item.has_flag(RESUTIL_PROPITEM_READ_ONLY) || is_unchanged())?;
    let current = || stored.value(&item.path).and_then(|current| item.convert_stored(current));
    Ok(value.or_else(|| current().filter(|current| *current == item.or_empty(None))))
}
