//! Validates a property list against a table and turns it into database changes and block updates.

use super::block::MemberUpdate;
use super::item::{Item, Table};
use crate::boundary::{INVALID, Win32Result};
use crate::properties::private_properties;
use crate::registry::value_tree::Changes;
use crate::sys::*;
use model::property_list::{PropertyValue, RawProperty};

/// Values for a table's properties. `None` is a null pointer in a block and an absent value in the database.
pub type Values<'a> = Vec<(&'a Item, Option<PropertyValue>)>;

pub struct SetRequest<'a> {
    /// The properties that are in the table; `None` where the list has no data.
    pub known: Values<'a>,
    unknown: Vec<&'a RawProperty<'a>>,
}

impl<'a> SetRequest<'a> {
    /// Validates the list against the table. If a property occurs twice, the last value wins.
    pub fn read(table: &'a Table, list: &'a [RawProperty<'a>], allow_unknown: bool) -> Win32Result<SetRequest<'a>> {
        let mut request = SetRequest { known: Vec::new(), unknown: Vec::new() };
        for property in list {
            match table.find(&property.name) {
                Some(item) => {
                    let value = item.accept(&property.values[0])?;
                    request.known.retain(|(other, _)| !std::ptr::eq(*other, item));
                    request.known.push((item, value));
                }
                None if allow_unknown => request.unknown.push(property),
                None => return Err(INVALID),
            }
        }
        Ok(request)
    }

    pub fn changes(&self) -> Win32Result<Changes> {
        let mut changes = Changes::default();
        self.unknown.iter().try_for_each(|property| private_properties::add(property, &mut changes))?;
        add_values(&self.known, &mut changes);
        Ok(changes)
    }

    /// Like [`block_updates`], but a property without a value gets its default.
    ///
    /// # Safety
    /// See [`block_updates`].
    pub unsafe fn block_updates(self, block: *mut u8) -> Win32Result<Vec<MemberUpdate>> {
        let or_default = |(item, value): (&'a Item, Option<_>)| (item, value.or_else(|| item.default().cloned()));
        // SAFETY: as above.
        unsafe { block_updates(self.known.into_iter().map(or_default).collect(), block) }
    }
}

/// Adds the values to `changes`, except for in-memory and read-only properties.
pub fn add_values(values: &Values<'_>, changes: &mut Changes) {
    for (item, value) in values {
        if !item.has_flag(RESUTIL_PROPITEM_IN_MEMORY | RESUTIL_PROPITEM_READ_ONLY) {
            changes.set(item.path.clone(), value.as_ref().and_then(PropertyValue::to_value));
        }
    }
}

/// Adds the list's properties that are not in the table to `changes`.
pub fn add_unknown(table: &Table, list: &[RawProperty<'_>], changes: &mut Changes) -> Win32Result<()> {
    let mut unknown = list.iter().filter(|property| table.find(&property.name).is_none());
    unknown.try_for_each(|property| private_properties::add(property, changes))
}

/// Prepares the updates that give a block these values; none for a null block.
///
/// # Safety
/// `block` is null or described by the values' table.
pub unsafe fn block_updates(values: Values<'_>, block: *mut u8) -> Win32Result<Vec<MemberUpdate>> {
    if block.is_null() {
        return Ok(Vec::new());
    }
    // SAFETY: as above.
    let update = |(item, value): (&Item, _)| unsafe { item.prepare_update(block, value) }.transpose();
    values.into_iter().filter_map(update).collect()
}
