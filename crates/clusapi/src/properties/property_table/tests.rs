//! Tests the exported functions with random tables, blocks and lists. Tests that need a database are in
//! `crates/windows/tests/clusapi`.

use super::*;
use crate::boundary::last_error;
use crate::properties::find::{
    ResUtilFindBinaryProperty, ResUtilFindDwordProperty, ResUtilFindMultiSzProperty, ResUtilFindSzProperty,
};
use crate::properties::list_buffer::guarded::GuardedBuffer;
use crate::properties::parameter_block::*;
use crate::properties::private_properties::ResUtilVerifyPrivatePropertyList;
use model::property_list::{ListedProperty, decode_property_list};
use proptest::collection::vec;
use proptest::prelude::*;
use std::ptr::{null, null_mut};

/// Size of a member slot; the largest member is a pointer and a size.
const MEMBER_SIZE: usize = 16;

/// A C property table, with the names that its rows point to.
struct TestTable {
    rows: Vec<RESUTIL_PROPERTY_ITEM>,
    names: Vec<Vec<u16>>,
}

impl TestTable {
    /// Builds a table of properties P0, P1, ... with these formats.
    fn new(formats: impl IntoIterator<Item = u16>) -> TestTable {
        let formats: Vec<u16> = formats.into_iter().collect();
        let names = (0..formats.len()).map(|index| marshal::to_wide(&format!("P{index}"))).collect();
        let row = |(index, format): (usize, &u16)| RESUTIL_PROPERTY_ITEM {
            Format: (*format).into(),
            Offset: (index * MEMBER_SIZE) as u32,
            ..RESUTIL_PROPERTY_ITEM::default()
        };
        let mut table = TestTable { rows: formats.iter().enumerate().map(row).collect(), names };
        for (row, name) in table.rows.iter_mut().zip(&mut table.names) {
            row.Name = name.as_mut_ptr();
        }
        table.rows.push(RESUTIL_PROPERTY_ITEM::default());
        table
    }

    fn as_ptr(&self) -> *const RESUTIL_PROPERTY_ITEM {
        self.rows.as_ptr()
    }

    /// Returns a zeroed block.
    fn block(&self) -> Block<'_> {
        Block { bytes: vec![0; self.names.len() * MEMBER_SIZE], rows: self }
    }
}

/// A parameter block that frees its members when dropped.
struct Block<'a> {
    bytes: Vec<u8>,
    rows: &'a TestTable,
}

impl Block<'_> {
    fn verify(&mut self, list: *const u8, size: usize) -> u32 {
        let (table, block) = (self.rows.as_ptr(), self.bytes.as_mut_ptr());
        // SAFETY: the table describes the block, and the size is the length of the list.
        unsafe { ResUtilVerifyPropertyTable(table, null(), 0, list.cast(), size as u32, block) }
    }

    fn list(&self) -> Vec<u8> {
        let (mut none, mut returned, mut size) = (0, 0, 0);
        let call = |buffer: *mut u8, capacity: *mut u32, returned: *mut u32, required: *mut u32| {
            let (table, block) = (self.rows.as_ptr(), self.bytes.as_ptr());
            // SAFETY: the table describes the block, and the buffer has the given capacity.
            unsafe { ResUtilPropertyListFromParameterBlock(table, buffer.cast(), capacity, block, returned, required) }
        };
        assert_eq!(call(null_mut(), &raw mut none, &raw mut returned, &raw mut size), 234);
        assert_eq!(returned, 0);
        let (mut list, mut required) = (vec![0; size as usize], 0);
        assert_eq!(call(list.as_mut_ptr(), &raw mut size, &raw mut returned, &raw mut required), 0);
        assert_eq!((returned as usize, required), (list.len(), 0));
        list
    }
}

impl Drop for Block<'_> {
    fn drop(&mut self) {
        // SAFETY: the table describes the block.
        unsafe { ResUtilFreeParameterBlock(self.bytes.as_mut_ptr(), null(), self.rows.as_ptr()) };
    }
}

fn any_value() -> impl Strategy<Value = PropertyValue> {
    prop_oneof![
        vec(any::<u8>(), 0..9).prop_map(|data| PropertyValue::Binary(data.into())),
        any::<u32>().prop_map(PropertyValue::Dword),
        "[^\\x00]{0,6}".prop_map(PropertyValue::Sz),
        "[^\\x00]{0,6}".prop_map(PropertyValue::ExpandSz),
        vec("[^\\x00]{1,6}", 0..4).prop_map(PropertyValue::MultiSz),
        any::<u64>().prop_map(PropertyValue::Ularge),
        any::<i32>().prop_map(PropertyValue::Long),
        any::<i64>().prop_map(PropertyValue::Large),
        any::<u64>().prop_map(PropertyValue::FileTime),
    ]
}

fn encode_values(values: &[PropertyValue]) -> Vec<u8> {
    let property = |(index, value): (usize, &PropertyValue)| ListedProperty {
        name: format!("P{index}"),
        values: vec![value.clone()],
    };
    encode_property_list(&values.iter().enumerate().map(property).collect::<Vec<_>>()).to_vec()
}

/// Runs the lookups that a management console would. Only checks that they return.
fn find_all(list: *const u8, size: u32) {
    let name = marshal::to_wide("p1");
    let list = list.cast();
    // SAFETY: the size is the length of the list, and all outputs are null.
    unsafe {
        ResUtilFindSzProperty(list, size, name.as_ptr(), null_mut());
        ResUtilFindDwordProperty(list, size, name.as_ptr(), null_mut());
        ResUtilFindMultiSzProperty(list, size, name.as_ptr(), null_mut(), null_mut());
        ResUtilFindBinaryProperty(list, size, name.as_ptr(), null_mut(), null_mut());
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn block_round_trips_its_list(values in vec(any_value(), 0..8)) {
        let rows = TestTable::new(values.iter().map(PropertyValue::format_number));
        let (list, mut block, mut copy) = (encode_values(&values), rows.block(), rows.block());
        prop_assert_eq!(block.verify(list.as_ptr(), list.len()), 0);
        prop_assert_eq!(decode_property_list(&block.list()), decode_property_list(&list));
        let before = block.bytes.clone();
        prop_assert_eq!(block.verify(list.as_ptr(), list.len()), 0);
        prop_assert_eq!(&block.bytes, &before, "what is the same is left alone");

        // SAFETY: the table describes both blocks.
        let copied = unsafe { ResUtilDupParameterBlock(copy.bytes.as_mut_ptr(), before.as_ptr(), rows.as_ptr()) };
        prop_assert_eq!((copied, copy.list()), (0, block.list()));
        let mut shared = copy.bytes.clone();
        // SAFETY: as above.
        unsafe { ResUtilFreeParameterBlock(shared.as_mut_ptr(), copy.bytes.as_ptr(), rows.as_ptr()) };
        prop_assert_eq!(&shared, &copy.bytes, "what another block points at is not freed");
        let list = copy.list();
        drop(block);
        prop_assert_eq!(copy.list(), list, "it does not share anything");
    }

    #[test]
    fn malformed_list_is_rejected_without_changes(
        present in vec(any_value(), 1..5),
        wanted in vec(any_value(), 5),
        mask in 1_u8..,
    ) {
        let formats = || present.iter().map(PropertyValue::format_number);
        let (rows, mut guarded) = (TestTable::new(formats()), GuardedBuffer::default());
        let mut block = rows.block();
        let first = encode_values(&present);
        prop_assert_eq!(block.verify(first.as_ptr(), first.len()), 0);
        // Use matching formats where possible, so that most values pass the format check.
        let with_format = |format: u16| wanted.iter().find(|value| value.format_number() == format).cloned();
        let wanted: Vec<_> = present.iter().map(|value| with_format(value.format_number()).unwrap_or(value.clone())).collect();
        let list = encode_values(&wanted);
        for length in 0..list.len() {
            let (before, cut) = (block.bytes.clone(), guarded.copy(&list[..length]));
            prop_assert_eq!(block.verify(cut, length), 122, "{}", length);
            // SAFETY: the size is the length of the list.
            prop_assert_eq!(unsafe { ResUtilVerifyPrivatePropertyList(cut.cast(), length as u32) }, 122);
            find_all(cut, length as u32);
            prop_assert_eq!(&block.bytes, &before);
        }
        for at in 0..list.len() {
            let mut changed = list.clone();
            changed[at] ^= mask;
            let (before, changed) = (block.bytes.clone(), guarded.copy(&changed));
            let code = block.verify(changed, list.len());
            prop_assert!([0, 13, 87, 122].contains(&code), "{} at {}", code, at);
            prop_assert!(code == 0 || block.bytes == before, "{} at {}", code, at);
            find_all(changed, list.len() as u32);
            prop_assert!(decode_property_list(&block.list()).is_ok());
        }
    }
}

#[test]
fn table_provides_names_formats_defaults_and_limits() {
    let mut rows =
        TestTable::new([CLUSPROP_FORMAT_SZ, CLUSPROP_FORMAT_DWORD, CLUSPROP_FORMAT_LARGE_INTEGER].map(|f| f as u16));
    let mut default = marshal::to_wide("x");
    let mut large = RESUTIL_LARGEINT_DATA { Default: -5, Minimum: -9, Maximum: 9 };
    rows.rows[0].Anonymous.lpDefault = default.as_mut_ptr().cast();
    (rows.rows[1].Anonymous.Default, rows.rows[1].Maximum) = (7, 9);
    rows.rows[2].Anonymous.LargeIntData = &raw mut large;
    let (mut names, mut returned, mut required) = ([9_u16; 10], 0, 0);
    // SAFETY: the buffers have the given sizes.
    unsafe {
        let code = ResUtilEnumProperties(rows.as_ptr(), names.as_mut_ptr(), 20, &raw mut returned, &raw mut required);
        assert_eq!((code, returned, required), (0, 20, 0));
        assert_eq!(String::from_utf16_lossy(&names), "P0\0P1\0P2\0\0");
        let code = ResUtilEnumProperties(rows.as_ptr(), names.as_mut_ptr(), 19, &raw mut returned, &raw mut required);
        assert_eq!((code, returned, required), (234, 0, 20));
        let mut formats = [0_u8; 128];
        let code = ResUtilGetPropertyFormats(
            rows.as_ptr(),
            formats.as_mut_ptr().cast(),
            128,
            &raw mut returned,
            &raw mut required,
        );
        assert_eq!(code, 0);
        let expected = [3, 2, 10].map(PropertyValue::Dword);
        assert_eq!(formats[..returned as usize], encode_values(&expected));
    }

    // A value without data resets the property to its default.
    let mut block = rows.block();
    let defaults = encode_values(&[PropertyValue::Empty(3), PropertyValue::Empty(2), PropertyValue::Empty(10)]);
    assert_eq!(block.verify(defaults.as_ptr(), defaults.len()), 0);
    let expected = encode_values(&[PropertyValue::Sz("x".into()), PropertyValue::Dword(7), PropertyValue::Large(-5)]);
    assert_eq!(block.list(), expected);

    for (dword, large, code) in [(9, -9, 0), (10, 0, 87), (0, 10, 87), (0, -10, 87)] {
        let list =
            encode_values(&[PropertyValue::Sz("y".into()), PropertyValue::Dword(dword), PropertyValue::Large(large)]);
        let before = block.bytes.clone();
        assert_eq!(block.verify(list.as_ptr(), list.len()), code, "{dword} {large}");
        assert!(code == 0 || block.bytes == before);
    }
}

#[test]
fn input_that_violates_table_is_rejected() {
    let mut rows = TestTable::new([CLUSPROP_FORMAT_SZ as u16, CLUSPROP_FORMAT_DWORD as u16]);
    rows.rows[1].Flags = RESUTIL_PROPITEM_READ_ONLY;
    let text = PropertyValue::Sz("x".into());
    for (values, code) in [
        (vec![text.clone()], 0),
        (vec![PropertyValue::ExpandSz("x".into())], 87),
        (vec![text.clone(), PropertyValue::Dword(1)], 87),
    ] {
        let list = encode_values(&values);
        assert_eq!(rows.block().verify(list.as_ptr(), list.len()), code, "{values:?}");
    }
    let other = encode_property_list(&[output_property("Other", text)]);
    let verify = |allow| {
        let (list, size) = (other.as_ptr().cast(), other.len() as u32);
        // SAFETY: the size is the length of the list.
        unsafe { ResUtilVerifyPropertyTable(rows.as_ptr(), null(), allow, list, size, null_mut()) }
    };
    assert_eq!((verify(0), verify(1)), (87, 0));
    // SAFETY: null is safe.
    unsafe {
        assert_eq!(ResUtilVerifyPropertyTable(rows.as_ptr(), null(), 1, null(), 9, null_mut()), 13);
        assert_eq!(ResUtilVerifyPropertyTable(null(), null(), 1, other.as_ptr().cast(), 9, null_mut()), 160);
        assert_eq!(ResUtilDupParameterBlock(null_mut(), null(), rows.as_ptr()), 160);
        ResUtilFreeParameterBlock(null_mut(), null(), rows.as_ptr());
        ResUtilFreeParameterBlock(null_mut(), null(), null());
        assert_eq!(last_error(), 160);
    }
    let unknown = TestTable::new([CLUSPROP_FORMAT_SECURITY_DESCRIPTOR as u16]);
    let mut block = [0_u8; MEMBER_SIZE];
    // SAFETY: the table describes the block.
    let code = unsafe { ResUtilDupParameterBlock(block.as_mut_ptr(), [0; MEMBER_SIZE].as_ptr(), unknown.as_ptr()) };
    assert_eq!(code, 87);
}
