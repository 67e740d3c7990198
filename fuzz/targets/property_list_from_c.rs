//! Fuzzes property lists as C programs pass them to resutils, with a property table of arbitrary formats. Nothing
//! outside the list may be read, whatever it contains, and the values stored in a parameter block must be readable
//! again.
//!
//! A dictionary of the list syntaxes improves coverage: `cargo fuzz run property_list_from_c --
//! -dict=fuzz/property_list.dict`.

#![no_main]

use clusapi::properties::cursor::*;
use clusapi::properties::encoding::{parse_changes, read_instructions};
use clusapi::properties::find::*;
use clusapi::properties::parameter_block::*;
use clusapi::properties::private_properties::ResUtilVerifyPrivatePropertyList;
use clusapi::properties::property_table::ResUtilVerifyPropertyTable;
use clusapi::properties::property_table::output::append;
use clusapi::sys::*;
use clusapi::win32::system::quorate_LocalFree;
use libfuzzer_sys::fuzz_target;
use model::property_list::decode_property_list;
use std::ptr::{null, null_mut};

/// The names of the properties in the table.
static NAMES: [[u16; 2]; 4] = [[b'A' as u16, 0], [b'B' as u16, 0], [b'C' as u16, 0], [b'D' as u16, 0]];
/// The formats that a parameter block supports.
const FORMATS: [i32; 9] = [
    CLUSPROP_FORMAT_BINARY,
    CLUSPROP_FORMAT_DWORD,
    CLUSPROP_FORMAT_SZ,
    CLUSPROP_FORMAT_EXPAND_SZ,
    CLUSPROP_FORMAT_MULTI_SZ,
    CLUSPROP_FORMAT_ULARGE_INTEGER,
    CLUSPROP_FORMAT_LONG,
    CLUSPROP_FORMAT_LARGE_INTEGER,
    CLUSPROP_FORMAT_FILETIME,
];
/// Size in bytes of a member of the block. The largest holds a pointer and a size.
const MEMBER: usize = 16;
type Block = [u8; NAMES.len() * MEMBER];

/// Builds a property table. One input byte per row selects its format and its four flags.
fn table(rows: [u8; 4]) -> [RESUTIL_PROPERTY_ITEM; 5] {
    let mut table = [RESUTIL_PROPERTY_ITEM::default(); 5];
    for (index, (row, byte)) in table.iter_mut().zip(rows).enumerate() {
        row.Name = NAMES[index].as_ptr().cast_mut();
        row.Format = FORMATS[usize::from(byte & 0xF) % FORMATS.len()].cast_unsigned();
        row.Flags = (byte >> 4).into();
        row.Offset = (index * MEMBER) as u32;
    }
    table
}

fuzz_target!(|data: &[u8]| {
    let Some((&[place, ref rows @ ..], list)) = data.split_first_chunk::<5>() else { return };
    // Copy the list into an allocation of exactly its size, so that any out-of-bounds read is detected.
    let list: Box<[u8]> = list.into();
    let size = list.len() as u32;
    // SAFETY: the list has the stated length, and all names, tables, blocks and output pointers are valid.
    unsafe {
        find(&list, size);
        read_at(&list, size, usize::from(place) * 4);
        ResUtilVerifyPrivatePropertyList(list.as_ptr().cast(), size);
        let _ = (parse_changes(&list), read_instructions(list.as_ptr(), size), append(&mut list.to_vec(), &[]));
        fill(&table(*rows), &list, size);
    }
});

unsafe fn free<T>(memory: *mut T) {
    unsafe { quorate_LocalFree(memory.cast()) };
}

/// Looks up a property in each format.
unsafe fn find(list: &[u8], size: u32) {
    let (list, name) = (list.as_ptr().cast(), NAMES[1].as_ptr());
    let (mut number, mut long, mut large, mut time) = (0, 0, 0, FILETIME::default());
    let (mut bytes, mut length) = (null_mut(), 0);
    unsafe {
        ResUtilFindDwordProperty(list, size, name, &raw mut number);
        ResUtilFindLongProperty(list, size, name, &raw mut long);
        ResUtilFindULargeIntegerProperty(list, size, name, &raw mut large);
        ResUtilFindFileTimeProperty(list, size, name, &raw mut time);
        for find in [ResUtilFindSzProperty, ResUtilFindExpandSzProperty, ResUtilFindExpandedSzProperty] {
            let mut text = null_mut();
            find(list, size, name, &raw mut text);
            free(text);
        }
        let mut texts = null_mut();
        ResUtilFindMultiSzProperty(list, size, name, &raw mut texts, &raw mut length);
        free(texts);
        ResUtilFindBinaryProperty(list, size, name, &raw mut bytes, &raw mut length);
        free(bytes);
    }
}

/// Reads a value in each format at the offset `place`, which may be past the end of the list.
unsafe fn read_at(list: &[u8], size: u32, place: usize) {
    let value = list.as_ptr().wrapping_add(place);
    let (mut number, mut long, mut time, none) = (0, 0, FILETIME::default(), FILETIME::default());
    let (mut text, mut texts, mut bytes, mut length) = (null_mut(), null_mut(), null_mut(), 0);
    let read = |function: &mut dyn FnMut(*mut *mut u8, *mut u32) -> u32| {
        let (mut at, mut left) = (list.as_ptr().cast_mut(), size);
        let code = function(&raw mut at, &raw mut left);
        assert_eq!(at.addr() + left as usize, list.as_ptr().addr() + list.len(), "{code}: it left the list");
    };
    unsafe {
        read(&mut |at, left| ResUtilGetDwordProperty(&raw mut number, value.cast(), 0, 0, 0, at, left));
        read(&mut |at, left| ResUtilGetLongProperty(&raw mut long, value.cast(), 0, 0, 0, at, left));
        read(&mut |at, left| ResUtilGetFileTimeProperty(&raw mut time, value.cast(), none, none, none, at, left));
        read(&mut |at, left| ResUtilGetSzProperty(&raw mut text, value.cast(), null(), at, left));
        read(&mut |at, left| {
            ResUtilGetMultiSzProperty(&raw mut texts, &raw mut length, value.cast(), null(), 0, at, left)
        });
        read(&mut |at, left| {
            ResUtilGetBinaryProperty(&raw mut bytes, &raw mut length, value.cast(), null(), 0, at, left)
        });
        free(text);
        free(texts);
        free(bytes);
    }
}

/// Fills a parameter block from the list, and copies it.
unsafe fn fill(table: &[RESUTIL_PROPERTY_ITEM; 5], list: &[u8], size: u32) {
    let (mut block, mut copy): (Block, Block) = ([0; _], [0; _]);
    let rows = table.as_ptr();
    unsafe {
        let code = ResUtilVerifyPropertyTable(rows, null(), 1, list.as_ptr().cast(), size, block.as_mut_ptr());
        assert!(code == 0 || block == [0; _], "{code}: what is refused changes nothing");
        assert_eq!(ResUtilDupParameterBlock(copy.as_mut_ptr(), block.as_ptr(), rows), 0);
        let held = held(table, &block);
        assert_eq!(decode_property_list(&held).map(|properties| properties.len()), Ok(NAMES.len()));
        assert_eq!(self::held(table, &copy), held);
        ResUtilFreeParameterBlock(copy.as_mut_ptr(), block.as_ptr(), rows);
        ResUtilFreeParameterBlock(block.as_mut_ptr(), null(), rows);
    }
}

/// Returns the contents of a parameter block as a property list.
unsafe fn held(table: &[RESUTIL_PROPERTY_ITEM; 5], block: &Block) -> Vec<u8> {
    let (mut capacity, mut returned, mut needed) = (0, 0, 0);
    let mut list: Vec<u8> = Vec::new();
    loop {
        let (rows, place) = (table.as_ptr(), list.as_mut_ptr());
        let code = unsafe {
            let (returned, needed) = (&raw mut returned, &raw mut needed);
            ResUtilPropertyListFromParameterBlock(
                rows,
                place.cast(),
                &raw mut capacity,
                block.as_ptr(),
                returned,
                needed,
            )
        };
        if code == 0 {
            assert_eq!(returned as usize, list.len());
            return list;
        }
        assert_eq!((code, capacity), (234, 0), "only the first call has no room");
        (list, capacity) = (vec![0; needed as usize], needed);
    }
}
