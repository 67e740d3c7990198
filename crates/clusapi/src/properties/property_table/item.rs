//! Property tables and their rows, parsed once from the caller's C structs.

use super::block::{Member, MemberLayout, MemberUpdate, pointee_bytes};
use super::range::{Range, number};
use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::marshal;
use crate::registry::value;
use crate::registry::value_tree::ValuePath;
use crate::sys::*;
use model::fold;
use model::property_list::{PropertyValue, RawValue};
use model::{Value, Win32Code};

/// A table row: a property, its location in the database and its offset in a parameter block.
pub struct Item {
    /// The name pointer from the caller's table.
    pub name: PWSTR,
    pub path: ValuePath,
    format: u16,
    layout: MemberLayout,
    /// Always `Some` for a number.
    default: Option<PropertyValue>,
    range: Range,
    flags: u32,
    offset: usize,
}

impl Item {
    /// Parses a row. A format that parameter blocks cannot hold yields ERROR_INVALID_PARAMETER.
    ///
    /// # Safety
    /// The row's pointers are valid for its format.
    pub unsafe fn read(row: &RESUTIL_PROPERTY_ITEM) -> Win32Result<Item> {
        // SAFETY: as above.
        let (name, subkey) =
            unsafe { (marshal::read_str(row.Name)?, marshal::read_opt_str(row.KeyName)?.unwrap_or_default()) };
        let format = u16::try_from(row.Format).map_err(|_| INVALID)?;
        let layout = MemberLayout::from_format(format).ok_or(INVALID)?;
        let read = |data: &[u8]| PropertyValue::from_data(format, data).map_err(|_| INVALID);
        let mut range = Range::default();
        let default = match layout {
            MemberLayout::Number(size) => {
                // SAFETY: as above.
                let [default, minimum, maximum] = unsafe { read_limits(row, size) };
                let signed = row.Flags & RESUTIL_PROPITEM_SIGNED != 0;
                let limit = |data: &[u8]| read(data).map(|limit| number(&limit, signed).unwrap_or_default());
                range = Range::new(limit(&minimum[..size])?, limit(&maximum[..size])?);
                Some(read(&default[..size])?)
            }
            // SAFETY: as above. The `Minimum` field holds the size.
            _ => match unsafe { pointee_bytes(layout, row.Anonymous.lpDefault.cast(), row.Minimum) } {
                None | Some([]) => None,
                Some(data) => Some(read(data)?),
            },
        };
        let path = ValuePath { subkey, name };
        Ok(Item { name: row.Name, path, format, layout, default, range, flags: row.Flags, offset: row.Offset as usize })
    }

    pub fn has_flag(&self, flag: u32) -> bool {
        self.flags & flag != 0
    }

    pub fn format(&self) -> u16 {
        self.format
    }

    /// Returns the default value, or `None` if the row has a null pointer for it.
    pub fn default(&self) -> Option<&PropertyValue> {
        self.default.as_ref()
    }

    /// Returns the value as it appears in a list, where `None` becomes an empty value.
    pub fn or_empty(&self, value: Option<PropertyValue>) -> PropertyValue {
        value.unwrap_or_else(|| match i32::from(self.format) {
            CLUSPROP_FORMAT_SZ => PropertyValue::Sz(String::new()),
            CLUSPROP_FORMAT_EXPAND_SZ => PropertyValue::ExpandSz(String::new()),
            CLUSPROP_FORMAT_MULTI_SZ => PropertyValue::MultiSz(Vec::new()),
            _ => PropertyValue::Binary(bytes::Bytes::new()),
        })
    }

    /// Converts a stored value to the property's format; `None` if its type does not match. SZ and EXPAND_SZ are
    /// interchangeable.
    pub fn convert_stored(&self, stored: &Value) -> Option<PropertyValue> {
        let type_matches = match i32::from(self.format) {
            CLUSPROP_FORMAT_SZ | CLUSPROP_FORMAT_EXPAND_SZ => matches!(stored, Value::Sz(_) | Value::ExpandSz(_)),
            CLUSPROP_FORMAT_MULTI_SZ => matches!(stored, Value::MultiSz(_)),
            CLUSPROP_FORMAT_BINARY => matches!(stored, Value::Binary(_)),
            CLUSPROP_FORMAT_DWORD | CLUSPROP_FORMAT_LONG => matches!(stored, Value::Dword(_)),
            _ => matches!(stored, Value::Qword(_)) || matches!(stored, Value::Binary(bytes) if bytes.len() == 8),
        };
        type_matches.then(|| PropertyValue::from_data(self.format, &value::encode(stored)).ok()).flatten()
    }

    /// Validates a value from a list. `None` means that the property is reset to its default.
    pub fn accept(&self, value: &RawValue<'_>) -> Win32Result<Option<PropertyValue>> {
        check_parameter(!self.has_flag(RESUTIL_PROPITEM_READ_ONLY) && value.format() == Some(self.format))?;
        match value.read().map_err(|_| Fail(Win32Code::ERROR_INVALID_DATA))? {
            PropertyValue::Empty(_) => Ok(None),
            value => self.check(&value).map(|()| Some(value)),
        }
    }

    pub fn check(&self, value: &PropertyValue) -> Win32Result<()> {
        let number = number(value, self.has_flag(RESUTIL_PROPITEM_SIGNED));
        check_parameter(number.is_none_or(|number| self.range.contains(number)))
    }

    /// # Safety
    /// The table describes `block`.
    pub unsafe fn member(&self, block: *mut u8) -> Member {
        // SAFETY: as above.
        unsafe { Member::new(block, self.offset, self.layout) }
    }

    /// Reads the property from a block; `None` for a null pointer. Data that is invalid for the format yields
    /// ERROR_INVALID_PARAMETER.
    ///
    /// # Safety
    /// The table describes `block`, and the member's pointer is valid for the format.
    pub unsafe fn read_block(&self, block: *const u8) -> Win32Result<Option<PropertyValue>> {
        // SAFETY: as above; nothing is written.
        match unsafe { self.member(block.cast_mut()).data() } {
            None | Some([]) => Ok(None),
            Some(data) => PropertyValue::from_data(self.format, data).map(Some).map_err(|_| INVALID),
        }
    }

    /// Prepares the update that gives a block this value, or `None` if it already has it. A null pointer equals an
    /// empty value.
    ///
    /// # Safety
    /// As for `read_block`.
    pub unsafe fn prepare_update(
        &self,
        block: *mut u8,
        value: Option<PropertyValue>,
    ) -> Win32Result<Option<MemberUpdate>> {
        // SAFETY: as above.
        let (member, current) = unsafe { (self.member(block), self.read_block(block)) };
        if current.is_ok_and(|current| self.or_empty(current) == self.or_empty(value.clone())) {
            return Ok(None);
        }
        MemberUpdate::new(member, value.map(|value| value.data()).as_deref()).map(Some)
    }
}

/// Reads the default, minimum and maximum of a numeric row, each in the first `size` bytes.
unsafe fn read_limits(row: &RESUTIL_PROPERTY_ITEM, size: usize) -> [[u8; 8]; 3] {
    // SAFETY: the format selects the union member. All three structs for large numbers consist of three 8-byte fields.
    unsafe {
        match (size, row.Anonymous.lpDefault) {
            (4, _) => [row.Anonymous.Default, row.Minimum, row.Maximum].map(|number| u64::from(number).to_le_bytes()),
            (_, null) if null.is_null() => [[0; 8]; 3],
            (_, data) => data.cast::<[[u8; 8]; 3]>().read_unaligned(),
        }
    }
}

/// A property table.
pub struct Table(Vec<Item>);

impl std::ops::Deref for Table {
    type Target = [Item];

    fn deref(&self) -> &[Item] {
        &self.0
    }
}

impl Table {
    /// Parses a table. Null yields ERROR_BAD_ARGUMENTS.
    ///
    /// # Safety
    /// `table` is null or an array of rows that ends with a null name.
    pub unsafe fn read(table: *const RESUTIL_PROPERTY_ITEM) -> Win32Result<Table> {
        if table.is_null() {
            return Err(Fail(Win32Code::ERROR_BAD_ARGUMENTS));
        }
        let mut items = Vec::new();
        // SAFETY: as above.
        unsafe {
            while !(*table.add(items.len())).Name.is_null() {
                items.push(Item::read(&*table.add(items.len()))?);
            }
        }
        Ok(Table(items))
    }

    pub fn find(&self, name: &str) -> Option<&Item> {
        self.iter().find(|item| fold::equals(&item.path.name, name))
    }

    /// Returns the depth of the deepest subkey that holds a property.
    pub fn depth(&self) -> u32 {
        self.iter().map(|item| item.path.depth()).max().unwrap_or(0)
    }
}
