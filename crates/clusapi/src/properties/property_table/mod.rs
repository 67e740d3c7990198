//! Property tables, in which a resource type describes its private properties, and the resutils functions that use them
//! to convert between property lists and the cluster database. For parameter blocks, see
//! [`crate::properties::parameter_block`].
//!
//! A table is parsed once from C ([`item`]); the rest works on safe types. Each call changes the database atomically.

pub mod block;
pub mod item;
pub mod output;
pub mod range;
pub mod request;
#[cfg(test)]
mod tests;

use crate::boundary::{Fail, Win32Result, check_parameter};
use crate::ffi::marshal;
use crate::properties::encoding::output_property;
use crate::properties::list_buffer::{OutputBuffer, input_bytes, parse_input};
use crate::registry::key;
use crate::registry::value_tree::{ALL_LEVELS, Changes, StoredValues};
use crate::sys::*;
use core::ffi::c_void;
use item::{Item, Table};
use model::Win32Code;
use model::property_list::{PropertyValue, encode_property_list};
use output::{COUNT_SIZE, append, known, unknown};
use request::{SetRequest, add_unknown};

pub const BAD_ARGUMENTS: Fail = Fail(Win32Code::ERROR_BAD_ARGUMENTS);

exported! {
    /// Returns the property names as a MULTI_SZ.
    fn ResUtilEnumProperties(
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        pszoutproperties: PWSTR,
        cboutpropertiessize: u32,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        let out = OutputBuffer::new(pszoutproperties, cboutpropertiessize, pcbbytesreturned, pcbrequired);
        let table = Table::read(ppropertytable)?;
        out.write(&marshal::multi_sz_bytes(table.iter().map(|item| &item.path.name)))
    }

    /// Returns a list with each property's format number in place of its value.
    fn ResUtilGetPropertyFormats(
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        poutpropertyformatlist: *mut c_void,
        cbpropertyformatlistsize: u32,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        let out = OutputBuffer::new(poutpropertyformatlist, cbpropertyformatlistsize, pcbbytesreturned, pcbrequired);
        let table = Table::read(ppropertytable)?;
        let format = |item: &Item| output_property(&item.path.name, PropertyValue::Dword(item.format().into()));
        out.write(&encode_property_list(&table.iter().map(format).collect::<Vec<_>>()))
    }

    /// Returns the table's properties, with defaults for missing values. A missing required property is an error.
    fn ResUtilGetProperties(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        poutpropertylist: *mut c_void,
        cboutpropertylistsize: u32,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        let out = OutputBuffer::new(poutpropertylist, cboutpropertylistsize, pcbbytesreturned, pcbrequired);
        let key = key::get_with(hkeyclusterkey, KEY_QUERY_VALUE)?;
        let table = Table::read(ppropertytable)?;
        let stored = StoredValues::read(&key, table.depth())?;
        let is_missing = |item: &Item| item.has_flag(RESUTIL_PROPITEM_REQUIRED) && stored.value(&item.path).is_none();
        if table.iter().any(is_missing) {
            return Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND));
        }
        out.write(&encode_property_list(&known(&table, &stored)?))
    }

    /// Returns the table's properties and all other values in the key and its subkeys.
    fn ResUtilGetAllProperties(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        poutpropertylist: *mut c_void,
        cboutpropertylistsize: u32,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        let out = OutputBuffer::new(poutpropertylist, cboutpropertylistsize, pcbbytesreturned, pcbrequired);
        let key = key::get_with(hkeyclusterkey, KEY_QUERY_VALUE)?;
        let table = Table::read(ppropertytable)?;
        let stored = StoredValues::read(&key, ALL_LEVELS)?;
        out.write(&encode_property_list(&[known(&table, &stored)?, unknown(&table, &stored)].concat()))
    }

    /// Appends the stored values that are not in the table to the list in the buffer. `*pcbbytesreturned` is the size
    /// of that list; 0 starts a new one. A buffer that is too small is left unchanged.
    fn ResUtilAddUnknownProperties(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        poutpropertylist: *mut c_void,
        pcboutpropertylistsize: u32,
        pcbbytesreturned: *mut u32,
        pcbrequired: *mut u32,
    ) -> code u32 {
        marshal::put(pcbrequired, 0);
        let key = key::get_with(hkeyclusterkey, KEY_QUERY_VALUE)?;
        let table = Table::read(ppropertytable)?;
        let used = *pcbbytesreturned.as_ref().ok_or(BAD_ARGUMENTS)?;
        check_parameter(used <= pcboutpropertylistsize)?;
        // Copy the list, because the buffer will be overwritten.
        let mut list = input_bytes(poutpropertylist, used).unwrap_or_default().to_vec();
        let unknown = unknown(&table, &StoredValues::read(&key, ALL_LEVELS)?);
        append(&mut list, &unknown)?;
        // The caller's size must change only if the list is written.
        let mut returned = 0;
        OutputBuffer::new(poutpropertylist, pcboutpropertylistsize, &raw mut returned, pcbrequired).write(&list)?;
        marshal::put_required(pcbbytesreturned, returned)
    }

    /// Adds the property's encoded size to the size, and 1 to the count.
    fn ResUtilGetPropertySize(
        hkeyclusterkey: HKEY,
        ppropertytableitem: *const RESUTIL_PROPERTY_ITEM,
        pcboutpropertylistsize: *mut u32,
        pnpropertycount: *mut u32,
    ) -> code u32 {
        let property = encode_one_property(hkeyclusterkey, ppropertytableitem)?;
        let size = pcboutpropertylistsize.as_mut().ok_or(BAD_ARGUMENTS)?;
        let count = pnpropertycount.as_mut().ok_or(BAD_ARGUMENTS)?;
        let overflow = Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY);
        let sum = size.checked_add(marshal::len_u32(property.len())?).ok_or(overflow)?;
        (*size, *count) = (sum, count.checked_add(1).ok_or(overflow)?);
        Ok(())
    }

    /// Returns one property as it is encoded in a list. If `*poutpropertyitem` is a buffer, writes the property there
    /// and advances the pointer and the remaining size. If it is null, allocates memory and returns its size.
    fn ResUtilGetProperty(
        hkeyclusterkey: HKEY,
        ppropertytableitem: *const RESUTIL_PROPERTY_ITEM,
        poutpropertyitem: *mut *mut c_void,
        pcboutpropertyitemsize: *mut u32,
    ) -> code u32 {
        let property = encode_one_property(hkeyclusterkey, ppropertytableitem)?;
        let out = poutpropertyitem.as_mut().ok_or(BAD_ARGUMENTS)?;
        let size = pcboutpropertyitemsize.as_mut().ok_or(BAD_ARGUMENTS)?;
        let length = marshal::len_u32(property.len())?;
        if out.is_null() {
            *out = marshal::LocalMem::copy(&property)?.into_raw();
            *size = length;
            return Ok(());
        }
        *size = size.checked_sub(length).ok_or(Fail(Win32Code::ERROR_MORE_DATA))?;
        std::ptr::copy_nonoverlapping(property.as_ptr(), out.cast(), property.len());
        *out = out.byte_add(property.len());
        Ok(())
    }

    /// Validates a list against the table. If a block is given, it receives the list's values.
    fn ResUtilVerifyPropertyTable(
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        _reserved: *const c_void,
        ballowunknownproperties: BOOL,
        pinpropertylist: *const c_void,
        cbinpropertylistsize: u32,
        poutparams: *mut u8,
    ) -> code u32 {
        let table = Table::read(ppropertytable)?;
        let list = input_bytes(pinpropertylist, cbinpropertylistsize).ok_or(Fail(Win32Code::ERROR_INVALID_DATA))?;
        let properties = parse_input(list)?;
        let request = SetRequest::read(&table, &properties, ballowunknownproperties != 0)?;
        block::replace_all(request.block_updates(poutparams)?);
        Ok(())
    }

    /// Validates a list against the table, stores the values that differ from the database, and updates the block.
    fn ResUtilSetPropertyTable(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        _reserved: *const c_void,
        ballowunknownproperties: BOOL,
        pinpropertylist: *const c_void,
        cbinpropertylistsize: u32,
        poutparams: *mut u8,
    ) -> code u32 {
        let list = input_bytes(pinpropertylist, cbinpropertylistsize);
        set(hkeyclusterkey, ppropertytable, ballowunknownproperties != 0, list, false, poutparams)
    }

    /// Like [`ResUtilSetPropertyTable`]; `bforcewrite` also writes unchanged values.
    fn ResUtilSetPropertyTableEx(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        _reserved: *mut c_void,
        ballowunknownproperties: BOOL,
        pinpropertylist: *const c_void,
        cbinpropertylistsize: u32,
        bforcewrite: BOOL,
        poutparams: *mut u8,
    ) -> code u32 {
        let list = input_bytes(pinpropertylist, cbinpropertylistsize);
        set(hkeyclusterkey, ppropertytable, ballowunknownproperties != 0, list, bforcewrite != 0, poutparams)
    }

    /// Stores the properties of the list that are not in the table.
    fn ResUtilSetUnknownProperties(
        hkeyclusterkey: HKEY,
        ppropertytable: *const RESUTIL_PROPERTY_ITEM,
        pinpropertylist: *const c_void,
        cbinpropertylistsize: u32,
    ) -> code u32 {
        let key = key::get_with(hkeyclusterkey, KEY_SET_VALUE)?;
        let table = Table::read(ppropertytable)?;
        let list = input_bytes(pinpropertylist, cbinpropertylistsize).ok_or(Fail(Win32Code::ERROR_INVALID_DATA))?;
        let mut changes = Changes::default();
        add_unknown(&table, &parse_input(list)?, &mut changes)?;
        changes.write(&key, &StoredValues::read(&key, changes.depth())?, false)
    }
}

/// Reads one property from a key and encodes it as in a list.
unsafe fn encode_one_property(key: HKEY, row: *const RESUTIL_PROPERTY_ITEM) -> Win32Result<bytes::Bytes> {
    let key = key::get_with(key, KEY_QUERY_VALUE)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let item = unsafe { Item::read(row.as_ref().ok_or(BAD_ARGUMENTS)?) }?;
    let stored = StoredValues::read(&key, item.path.depth())?;
    Ok(encode_property_list(&known(&[item], &stored)?).slice(COUNT_SIZE..))
}

unsafe fn set(
    key: HKEY,
    table: *const RESUTIL_PROPERTY_ITEM,
    allow_unknown: bool,
    list: Option<&[u8]>,
    force: bool,
    block: *mut u8,
) -> Win32Result<()> {
    let key = key::get_with(key, KEY_SET_VALUE)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let table = unsafe { Table::read(table) }?;
    let properties = parse_input(list.ok_or(Fail(Win32Code::ERROR_INVALID_DATA))?)?;
    let request = SetRequest::read(&table, &properties, allow_unknown)?;
    let changes = request.changes()?;
    // SAFETY: as above. All memory is allocated before anything is stored.
    let updates = unsafe { request.block_updates(block) }?;
    changes.write(&key, &StoredValues::read(&key, changes.depth())?, force)?;
    // SAFETY: as above.
    unsafe { block::replace_all(updates) };
    Ok(())
}
