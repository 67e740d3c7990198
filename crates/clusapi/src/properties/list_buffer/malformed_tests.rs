//! Feeds malformed property lists to every function that reads one. None may read past the end or panic.

use super::guarded::GuardedBuffer;
use crate::boundary::{Fail, Win32Result};
use crate::ffi::marshal::to_wide;
use crate::properties::cursor::*;
use crate::properties::encoding::{parse_changes, read_instructions};
use crate::properties::find::*;
use crate::properties::private_properties::ResUtilVerifyPrivatePropertyList;
use crate::properties::property_table::output::append;
use crate::sys::*;
use crate::win32::system::quorate_LocalFree;
use core::ffi::c_void;
use model::property_list::{ListedProperty, PropertyValue, encode_property_list};
use std::ptr::{null, null_mut};

/// Offset of the first value in each test list: after the count and the name "A" with its header.
const VALUE_OFFSET: usize = 16;
/// The acceptable results: success, property not found, and the codes for a rejected list.
const ALLOWED_CODES: [u32; 5] = [0, 2, 13, 87, 122];

/// A list that ends at a guard page.
struct GuardedList {
    list: *const u8,
    size: u32,
}

impl GuardedList {
    fn bytes(&self) -> &[u8] {
        // SAFETY: `size` is the length of the list.
        unsafe { std::slice::from_raw_parts(self.list, self.size as usize) }
    }

    /// Reads the first value with a cursor function, and checks that the cursor's position and remaining size still
    /// agree.
    fn read_at(&self, read: impl FnOnce(*const u8, *mut *mut u8, *mut u32) -> u32) -> u32 {
        let (mut cursor, mut left) = (self.list.wrapping_add(4).cast_mut(), self.size.saturating_sub(4));
        let code = read(self.list.wrapping_add(VALUE_OFFSET), &raw mut cursor, &raw mut left);
        assert!(self.size < 4 || cursor.addr() + left as usize == self.list.addr() + self.size as usize);
        code
    }
}

type Reader = Box<dyn Fn(&GuardedList) -> u32>;
type Find<T> = unsafe extern "system" fn(*const c_void, u32, PCWSTR, *mut T) -> u32;
type FindSized<T> = unsafe extern "system" fn(*const c_void, u32, PCWSTR, *mut *mut T, *mut u32) -> u32;
type GetNumber<T, Listed> = unsafe extern "system" fn(*mut T, *const Listed, T, T, T, *mut *mut u8, *mut u32) -> u32;
type GetSized<T, Listed> =
    unsafe extern "system" fn(*mut *mut T, *mut u32, *const Listed, *const T, u32, *mut *mut u8, *mut u32) -> u32;

fn find_number<T: Default + 'static>(find: Find<T>) -> Reader {
    Box::new(move |input| {
        let (name, mut number) = (to_wide("a"), T::default());
        // SAFETY: the size is the length of the list, and the output pointer is valid. The same applies to the readers
        // below.
        unsafe { find(input.list.cast(), input.size, name.as_ptr(), &raw mut number) }
    })
}

fn find_text(find: Find<PWSTR>) -> Reader {
    Box::new(move |input| {
        let (name, mut text) = (to_wide("a"), null_mut());
        unsafe {
            let code = find(input.list.cast(), input.size, name.as_ptr(), &raw mut text);
            quorate_LocalFree(text.cast());
            code
        }
    })
}

fn find_sized<T: 'static>(find: FindSized<T>) -> Reader {
    Box::new(move |input| {
        let (name, mut data, mut size) = (to_wide("a"), null_mut(), 0);
        unsafe {
            let code = find(input.list.cast(), input.size, name.as_ptr(), &raw mut data, &raw mut size);
            quorate_LocalFree(data.cast());
            code
        }
    })
}

fn get_number<T: Copy + Default + 'static, Listed: 'static>(get: GetNumber<T, Listed>) -> Reader {
    Box::new(move |input| {
        let (mut number, any) = (T::default(), T::default());
        input.read_at(|value, cursor, left| unsafe { get(&raw mut number, value.cast(), any, any, any, cursor, left) })
    })
}

fn get_text(input: &GuardedList) -> u32 {
    let mut text = null_mut();
    input.read_at(|value, cursor, left| unsafe {
        let code = ResUtilGetSzProperty(&raw mut text, value.cast(), null(), cursor, left);
        quorate_LocalFree(text.cast());
        code
    })
}

fn get_sized<T: 'static, Listed: 'static>(get: GetSized<T, Listed>) -> Reader {
    Box::new(move |input| {
        let (mut data, mut size) = (null_mut(), 0);
        input.read_at(|value, cursor, left| unsafe {
            let code = get(&raw mut data, &raw mut size, value.cast(), null(), 0, cursor, left);
            quorate_LocalFree(data.cast());
            code
        })
    })
}

fn code<T>(result: Win32Result<T>) -> u32 {
    result.map_or_else(|Fail(code)| code.number(), |_| 0)
}

/// Returns the readers that accept values of any format.
fn generic_readers() -> [Reader; 4] {
    [
        Box::new(|input| unsafe { ResUtilVerifyPrivatePropertyList(input.list.cast(), input.size) }),
        Box::new(|input| code(parse_changes(input.bytes()))),
        Box::new(|input| code(unsafe { read_instructions(input.list, input.size) })),
        Box::new(|input| code(append(&mut input.bytes().to_vec(), &[]))),
    ]
}

/// Returns a value of each format, with the readers for that format.
fn readers_by_format() -> Vec<(PropertyValue, Vec<Reader>)> {
    let text = || "Größe".to_owned();
    vec![
        (PropertyValue::Dword(7), vec![find_number(ResUtilFindDwordProperty), get_number(ResUtilGetDwordProperty)]),
        (PropertyValue::Long(-7), vec![find_number(ResUtilFindLongProperty), get_number(ResUtilGetLongProperty)]),
        (PropertyValue::Ularge(7), vec![find_number(ResUtilFindULargeIntegerProperty)]),
        (
            PropertyValue::FileTime(7),
            vec![find_number(ResUtilFindFileTimeProperty), get_number(ResUtilGetFileTimeProperty)],
        ),
        (PropertyValue::Sz(text()), vec![find_text(ResUtilFindSzProperty), Box::new(get_text)]),
        (
            PropertyValue::ExpandSz(text()),
            vec![find_text(ResUtilFindExpandSzProperty), find_text(ResUtilFindExpandedSzProperty)],
        ),
        (
            PropertyValue::MultiSz(vec![text(), text()]),
            vec![find_sized(ResUtilFindMultiSzProperty), get_sized(ResUtilGetMultiSzProperty)],
        ),
        (
            PropertyValue::Binary(vec![1, 2, 3].into()),
            vec![find_sized(ResUtilFindBinaryProperty), get_sized(ResUtilGetBinaryProperty)],
        ),
    ]
}

#[test]
fn readers_survive_malformed_lists() {
    let mut guarded = GuardedBuffer::default();
    for (value, mut readers) in readers_by_format() {
        readers.extend(generic_readers());
        let label = format!("{value:?}");
        let list = encode_property_list(&[ListedProperty { name: "A".into(), values: vec![value] }]).to_vec();
        let mut run = |reader: &Reader, bytes: &[u8]| {
            let input = GuardedList { list: guarded.copy(bytes), size: bytes.len() as u32 };
            reader(&input)
        };
        for (index, reader) in readers.iter().enumerate() {
            assert_eq!(run(reader, &list), 0, "{label}, {index}");
            for length in 1..list.len() {
                let code = run(reader, &list[..length]);
                assert!(code != 0 && ALLOWED_CODES.contains(&code), "{label}, {index}: {code} for {length} bytes");
            }
            // Corrupt each DWORD in turn: counts, syntaxes, lengths and value data.
            for at in (0..list.len()).step_by(4) {
                let left = (list.len() - at) as u32;
                for corrupt in [0, 1, 2, 3, 5, left - 4, left - 3, left, left + 1, u32::MAX / 2, u32::MAX - 3, u32::MAX]
                {
                    let mut changed = list.clone();
                    changed[at..at + 4].copy_from_slice(&corrupt.to_le_bytes());
                    let code = run(reader, &changed);
                    assert!(ALLOWED_CODES.contains(&code), "{label}, {index}: {code} for {corrupt} at {at}");
                }
            }
        }
    }
}
