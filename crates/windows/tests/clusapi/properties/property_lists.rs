//! Tests reading property lists, as management tools do with the output of a control code, and resource libraries with
//! its input.

use crate::fixture::*;
use core::ffi::c_void;
use std::ptr::null_mut;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, PWSTR, w};

/// Copies a string that the library allocated, and frees the original.
pub fn take_string(text: PWSTR) -> String {
    assert!(!text.is_null(), "{:?}", last_error());
    // SAFETY: the string is NUL-terminated and comes from LocalAlloc.
    unsafe {
        let copy = text.to_string().expect("text");
        free(text.0);
        copy
    }
}

/// Frees memory that the library allocated.
pub fn free<T>(memory: *mut T) {
    // SAFETY: the pointer is null or was allocated by the library.
    assert!(unsafe { LocalFree(Some(HLOCAL(memory.cast()))) }.0.is_null());
}

/// Copies bytes that the library allocated, and frees the original.
pub fn take_bytes(memory: *mut u8, size: u32) -> Vec<u8> {
    assert!(!memory.is_null());
    // SAFETY: the allocation has `size` bytes.
    let copy = unsafe { std::slice::from_raw_parts(memory, size as usize) }.to_vec();
    free(memory);
    copy
}

/// Builds a list with one property of each format, named after the format.
fn list_of_all_formats() -> Vec<u8> {
    let many = [utf16("a"), utf16("bc"), vec![0, 0]].concat();
    let value = |format: i32, data: &[u8]| (0x0001_0000 + format.cast_unsigned(), data.to_vec());
    property_list(&[
        ("Binary", value(CLUSPROP_FORMAT_BINARY.0, &[1, 2, 3])),
        ("Dword", number_value(7)),
        ("Sz", text_value("Größe")),
        ("ExpandSz", value(CLUSPROP_FORMAT_EXPAND_SZ.0, &utf16("<%PATH%>"))),
        ("MultiSz", value(CLUSPROP_FORMAT_MULTI_SZ.0, &many)),
        ("ULarge", value(CLUSPROP_FORMAT_ULARGE_INTEGER.0, &u64::MAX.to_le_bytes())),
        ("Long", value(CLUSPROP_FORMAT_LONG.0, &(-7_i32).to_le_bytes())),
        ("FileTime", value(CLUSPROP_FORMAT_FILETIME.0, &[1, 0, 0, 0, 2, 0, 0, 0])),
        ("dword", number_value(8)),
        // A user-defined format.
        ("Own", (0x8000_8000, vec![1])),
        ("Last", text_value("")),
    ])
}

#[test]
fn properties_of_every_format_are_found_by_name() {
    let list = list_of_all_formats();
    let (start, size) = (list.as_ptr().cast::<c_void>(), list.len() as u32);
    // SAFETY: the list length is correct; names are NUL-terminated, output pointers are valid.
    unsafe {
        let (mut text, mut bytes, mut length) = (PWSTR::null(), null_mut(), 0);
        let code = ResUtilFindBinaryProperty(start, size, w!("binary"), Some(&raw mut bytes), Some(&raw mut length));
        assert_eq!((code, take_bytes(bytes, length)), (0, vec![1, 2, 3]));
        assert_eq!(ResUtilFindSzProperty(start, size, w!("SZ"), Some(&raw mut text)), 0);
        assert_eq!(take_string(text), "Größe");
        assert_eq!(ResUtilFindExpandSzProperty(start, size, w!("ExpandSz"), Some(&raw mut text)), 0);
        assert_eq!(take_string(text), "<%PATH%>");
        assert_eq!(ResUtilFindExpandedSzProperty(start, size, w!("ExpandSz"), Some(&raw mut text)), 0);
        assert_eq!(take_string(text), format!("<{}>", std::env::var("PATH").expect("there is one")));
        assert_eq!(ResUtilFindMultiSzProperty(start, size, w!("MultiSz"), &mut text, &mut length), 0);
        assert_eq!(take_bytes(text.0.cast(), length), [utf16("a"), utf16("bc"), vec![0, 0]].concat());

        let (mut dword, mut long, mut large, mut time) = (0, 0, 0, FILETIME::default());
        assert_eq!((ResUtilFindDwordProperty(start, size, w!("Dword"), &mut dword), dword), (0, 7), "the first counts");
        assert_eq!((ResUtilFindLongProperty(start, size, w!("Long"), &mut long), long), (0, -7));
        assert_eq!((ResUtilFindULargeIntegerProperty(start, size, w!("ULarge"), &mut large), large), (0, u64::MAX));
        assert_eq!(ResUtilFindFileTimeProperty(start, size, w!("FileTime"), &mut time), 0);
        assert_eq!((time.dwLowDateTime, time.dwHighDateTime), (1, 2));
        assert_eq!(ResUtilFindSzProperty(start, size, w!("Last"), None), 0, "who only asks whether it is there");
        assert_eq!(ResUtilFindSzProperty(start, size, PCWSTR::null(), None), ERROR_INVALID_PARAMETER.0);
    }
}

/// A ResUtilFind*Property function, called without output pointers.
type Find = fn(*const c_void, u32, &HSTRING) -> u32;

// SAFETY: in each call the list length is correct, and null is accepted as an output pointer.
const FINDS: &[Find] = &[
    |list, size, name| unsafe { ResUtilFindBinaryProperty(list, size, name, None, None) },
    |list, size, name| unsafe { ResUtilFindDwordProperty(list, size, name, null_mut()) },
    |list, size, name| unsafe { ResUtilFindExpandSzProperty(list, size, name, None) },
    |list, size, name| unsafe { ResUtilFindExpandedSzProperty(list, size, name, None) },
    |list, size, name| unsafe { ResUtilFindFileTimeProperty(list, size, name, null_mut()) },
    |list, size, name| unsafe { ResUtilFindLongProperty(list, size, name, null_mut()) },
    |list, size, name| unsafe { ResUtilFindMultiSzProperty(list, size, name, null_mut(), null_mut()) },
    |list, size, name| unsafe { ResUtilFindSzProperty(list, size, name, None) },
    |list, size, name| unsafe { ResUtilFindULargeIntegerProperty(list, size, name, null_mut()) },
];

#[test]
fn find_reports_missing_and_mistyped_properties() {
    let list = list_of_all_formats();
    let (start, size) = (list.as_ptr().cast(), list.len() as u32);
    for (index, find) in FINDS.iter().enumerate() {
        let code = |start, size, name: &str| WIN32_ERROR(find(start, size, &HSTRING::from(name)));
        assert_eq!(code(start, size, "Nothing"), ERROR_FILE_NOT_FOUND, "{index}");
        assert_eq!(code(start, size, "Own"), ERROR_INVALID_DATA, "{index}");
        assert_eq!(code(start, size - 1, "Nothing"), ERROR_INVALID_DATA, "{index}");
        assert_eq!(code(std::ptr::null(), size, "Sz"), ERROR_INVALID_DATA, "{index}");
    }
}

#[test]
fn private_property_is_found_in_control_output() {
    let resource = resource(group("Read By Consoles"), "Read By A Console");
    let get = CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES.0.cast_unsigned();
    // SAFETY: buffer sizes are correct.
    let list = read_output(|output, size, needed| unsafe {
        ClusterResourceControl(resource, None, get, None, 0, output, size, Some(needed))
    });
    let mut text = PWSTR::null();
    // SAFETY: the list length is correct.
    let code = unsafe {
        ResUtilFindSzProperty(list.as_ptr().cast(), list.len() as u32, w!("CommandLine"), Some(&raw mut text))
    };
    assert_eq!((code, take_string(text).as_str()), (0, "sleep 1000"));
}

/// A position in a property list.
struct Cursor {
    pos: *mut u8,
    left: u32,
}

impl Cursor {
    /// Asserts that the next property is `name`, advances past the name, and returns a pointer to the value.
    fn value<T>(&mut self, name: &str) -> *const T {
        let (before, name) = (8, utf16(name));
        // SAFETY: the cursor points to a property name in the list.
        unsafe {
            assert_eq!(std::slice::from_raw_parts(self.pos.add(before), name.len()), name);
            let length = before + name.len().next_multiple_of(4);
            self.pos = self.pos.add(length);
            self.left -= length as u32;
        }
        self.pos.cast()
    }
}

#[test]
fn list_is_read_value_by_value() {
    let mut list = list_of_all_formats();
    let mut at = Cursor { pos: list[4..].as_mut_ptr(), left: list.len() as u32 - 4 };
    let (none, nothing) = (FILETIME::default(), PCWSTR::null());
    // SAFETY: the cursor stays inside the list, and each output holds null or an earlier result.
    unsafe {
        let (mut bytes, mut length) = (null_mut(), 0);
        let value = at.value("Binary");
        let code =
            ResUtilGetBinaryProperty(&mut bytes, &mut length, value, Some(&[1, 2, 3]), &mut at.pos, &mut at.left);
        assert_eq!((code, bytes.is_null(), length), (0, true, 0), "it is what it was");

        let (mut dword, value) = (0, at.value("Dword"));
        for (minimum, maximum, expected) in [(8, 9, 87), (1, 6, 87), (7, 7, 0)] {
            let before = at.pos;
            let code = ResUtilGetDwordProperty(&mut dword, value, 0, minimum, maximum, &mut at.pos, &mut at.left);
            assert_eq!((code, at.pos == before), (expected, expected != 0));
        }
        assert_eq!(dword, 7);

        let (mut text, value) = (PWSTR::null(), at.value("Sz"));
        assert_eq!(ResUtilGetSzProperty(&mut text, value, w!("old"), &mut at.pos, &mut at.left), 0);
        assert_eq!(text.to_string().expect("text"), "Größe");
        let (value, before) = (at.value("ExpandSz"), at.pos);
        let code = ResUtilGetSzProperty(&mut text, value, nothing, &mut at.pos, &mut at.left);
        assert_eq!((code, at.pos), (87, before), "of another format");
        at.pos = at.pos.add(8 + 20 + 4);
        at.left -= 8 + 20 + 4;

        let value = at.value("MultiSz");
        // The result replaces the string from above, which is freed.
        let code = ResUtilGetMultiSzProperty(&mut text, &mut length, value, nothing, 0, &mut at.pos, &mut at.left);
        assert_eq!((code, take_bytes(text.0.cast(), length).len()), (0, 12));
        let value = at.value::<CLUSPROP_FILETIME>("ULarge");
        let code = ResUtilGetFileTimeProperty(null_mut(), value, none, none, none, &mut at.pos, &mut at.left);
        assert_eq!(code, 87);
        at.pos = at.pos.add(8 + 8 + 4);
        at.left -= 8 + 8 + 4;

        let (mut long, value) = (0, at.value("Long"));
        assert_eq!(ResUtilGetLongProperty(&mut long, value, 0, -7, -1, &mut at.pos, &mut at.left), 0);
        let (mut time, value) = (none, at.value("FileTime"));
        let min = FILETIME { dwLowDateTime: 0, dwHighDateTime: 2 };
        let max = FILETIME { dwLowDateTime: 2, dwHighDateTime: 2 };
        assert_eq!(ResUtilGetFileTimeProperty(&mut time, value, none, min, max, &mut at.pos, &mut at.left), 0);
        assert_eq!((long, time.dwLowDateTime, time.dwHighDateTime), (-7, 1, 2));
        at.value::<u8>("dword");
    }
}

#[test]
fn truncated_or_misplaced_value_is_refused() {
    let mut list = list_of_all_formats();
    let elsewhere = [0_u64; 4];
    let none = FILETIME::default();
    let (start, size) = (list.as_mut_ptr(), list.len() as u32);
    // SAFETY: no length passed exceeds the list.
    unsafe {
        let codes = |value: *const c_void, mut pos: *mut u8, mut left: u32| {
            let (mut text, mut bytes, mut length) = (PWSTR::null(), null_mut(), 0);
            let (pos, left) = (&raw mut pos, &raw mut left);
            [
                ResUtilGetBinaryProperty(&mut bytes, &mut length, value.cast(), None, pos, left),
                ResUtilGetDwordProperty(null_mut(), value.cast(), 0, 0, 0, pos, left),
                ResUtilGetFileTimeProperty(null_mut(), value.cast(), none, none, none, pos, left),
                ResUtilGetLongProperty(null_mut(), value.cast(), 0, 0, 0, pos, left),
                ResUtilGetMultiSzProperty(&mut text, &mut length, value.cast(), PCWSTR::null(), 0, pos, left),
                ResUtilGetSzProperty(&mut text, value.cast(), PCWSTR::null(), pos, left),
            ]
        };
        // The first value follows the property count and its name.
        let value = start.add(4 + 8 + 16);
        assert_eq!(codes(value.cast(), value, 15), [ERROR_INVALID_DATA.0; 6]);
        assert_eq!(codes(value.cast(), value, 0), [ERROR_INVALID_DATA.0; 6]);
        assert_eq!(codes(elsewhere.as_ptr().cast(), start, size), [ERROR_INVALID_PARAMETER.0; 6]);
        assert_eq!(codes(value.cast(), null_mut(), size), [ERROR_INVALID_PARAMETER.0; 6]);
    }
}
