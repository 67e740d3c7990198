//! Builds the property lists returned to callers from stored values.

use super::item::{Item, Table};
use crate::boundary::{INVALID, Win32Result};
use crate::ffi::marshal;
use crate::properties::encoding::{output_property, stored_property};
use crate::registry::value_tree::StoredValues;
use model::fold::{Folded, fold};
use model::property_list::{ListedProperty, RawProperties, encode_property_list};
use std::collections::BTreeSet;

/// Size of the property count at the start of a list.
pub const COUNT_SIZE: usize = size_of::<u32>();

/// Returns the table's properties with their stored values or defaults. A stored value of the wrong type yields
/// ERROR_INVALID_PARAMETER.
pub fn known(table: &[Item], stored: &StoredValues) -> Win32Result<Vec<ListedProperty>> {
    let property = |item: &Item| {
        let value = match stored.value(&item.path) {
            Some(stored) => Some(item.convert_stored(stored).ok_or(INVALID)?),
            None => item.default().cloned(),
        };
        Ok(output_property(&item.path.name, item.or_empty(value)))
    };
    table.iter().map(property).collect()
}

/// Returns the stored values that match no table row by location or name.
pub fn unknown(table: &Table, stored: &StoredValues) -> Vec<ListedProperty> {
    let known: BTreeSet<Folded> =
        table.iter().flat_map(|item| [fold(&item.path.name), fold(&item.path.property_name())]).collect();
    let others = stored.properties().filter(|(name, _)| !known.contains(&fold(name)));
    others.map(|(name, value)| stored_property(&name, value)).collect()
}

/// Appends properties to an encoded list, which may be zero bytes long. A malformed list yields
/// ERROR_INVALID_PARAMETER.
pub fn append(list: &mut Vec<u8>, properties: &[ListedProperty]) -> Win32Result<()> {
    let new = encode_property_list(properties);
    if list.is_empty() {
        list.extend_from_slice(&new);
        return Ok(());
    }
    let mut existing = RawProperties::new(list).map_err(|_| INVALID)?;
    let mut count = properties.len();
    for property in existing.by_ref() {
        property.map_err(|_| INVALID)?;
        count += 1;
    }
    let end = existing.position();
    list.truncate(end);
    list.extend_from_slice(&new[COUNT_SIZE..]);
    list[..COUNT_SIZE].copy_from_slice(&marshal::len_u32(count)?.to_le_bytes());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::property_list::{PropertyValue, decode_property_list};

    #[test]
    fn append_continues_after_last_property() {
        let listed = |name: &str| output_property(name, PropertyValue::Word(7));
        let mut list = Vec::new();
        assert_eq!(append(&mut list, &[]), Ok(()));
        assert_eq!(append(&mut list, &[listed("A")]), Ok(()));
        list.extend([1, 2, 3]);
        assert_eq!(append(&mut list, &[listed("B"), listed("C")]), Ok(()));
        assert_eq!(decode_property_list(&list), Ok(vec![listed("A"), listed("B"), listed("C")]));
        list.pop();
        assert_eq!(append(&mut list, &[]), Err(INVALID));
        assert_eq!(append(&mut vec![1], &[]), Err(INVALID));
    }
}
