//! Property tables (functions, "property-list"): what a resource type says of its private properties, and what is done by it between
//! property lists and the cluster database. Parameter blocks are in [`crate::properties::parameter_block`].
//!
//! A table is read once from C ([`item`]); everything after that is about safe types. What a call changes in the database is one change.

pub mod block;
pub mod item;
pub mod output;
pub mod range;
pub mod request;
#[cfg(test)]
mod tests;

use crate::boundary::{Fail, Win32Result};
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
    /// The names, each with its NUL, and one more.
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

    /// A list with the number of each property's format instead of its value.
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

    /// The properties of the table, with their defaults where nothing is stored. A required one has to be.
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

    /// The properties of the table, and everything else that is stored in the key and below it.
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

    /// Appends what is stored and not in the table to the list in the buffer, whose size is told; 0 begins a new list. A buffer that is too
    /// small keeps its list.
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
        if used > pcboutpropertylistsize {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        // A copy, because the buffer is written.
        let mut list = input_bytes(poutpropertylist, used).unwrap_or_default().to_vec();
        let unknown = unknown(&table, &StoredValues::read(&key, ALL_LEVELS)?);
        append(&mut list, &unknown)?;
        // Only what is written replaces the size that the caller gave.
        let mut returned = 0;
        OutputBuffer::new(poutpropertylist, pcboutpropertylistsize, &raw mut returned, pcbrequired).write(&list)?;
        marshal::put_required(pcbbytesreturned, returned)
    }

    /// Adds what the property takes in a list to the size, and 1 to the count.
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

    /// The property as it stands in a list. Where the place points at a buffer, with its size, it is written there, and both go on behind it;
    /// where it is null, it gets new memory, and the size of that.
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

    /// Checks a list by the table. With a block, that one gets the values of the list.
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

    /// Checks a list by the table, and stores what differs from the database, which the block gets too.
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

    /// [`ResUtilSetPropertyTable`] that can store also what is there already.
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

/// One property of a key, as it stands in a list.
unsafe fn encode_one_property(key: HKEY, row: *const RESUTIL_PROPERTY_ITEM) -> Win32Result<bytes::Bytes> {
    let key = key::get_with(key, KEY_QUERY_VALUE)?;
    // SAFETY: the caller's promise.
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
    // SAFETY: the caller's promise.
    let table = unsafe { Table::read(table) }?;
    let properties = parse_input(list.ok_or(Fail(Win32Code::ERROR_INVALID_DATA))?)?;
    let request = SetRequest::read(&table, &properties, allow_unknown)?;
    let changes = request.changes()?;
    // SAFETY: as above. All memory is there before anything is stored.
    let updates = unsafe { request.block_updates(block) }?;
    changes.write(&key, &StoredValues::read(&key, changes.depth())?, force)?;
    // SAFETY: as above.
    unsafe { block::replace_all(updates) };
    Ok(())
}
