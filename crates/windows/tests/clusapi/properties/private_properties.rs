//! Tests private properties without a property table: a list is stored and returned unchanged.

use crate::fixture::*;
use crate::registry::{create, query, root};
use std::ptr::{null, null_mut};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::*;
use windows::core::{PWSTR, w};

fn store(key: HKEY, list: &[u8]) -> u32 {
    let (start, size) = (list.as_ptr().cast(), list.len() as u32);
    // SAFETY: the list length is correct.
    let codes =
        unsafe { (ResUtilVerifyPrivatePropertyList(start, size), ResUtilSetPrivatePropertyList(key, start, size)) };
    assert_eq!(codes.0, codes.1, "what is checked is what is stored");
    codes.0
}

#[test]
fn property_list_round_trips() {
    let (key, _) = create(root(), "Private");
    let list =
        property_list(&[("Number", number_value(7)), ("Text", text_value("x")), ("Sub\\Other\\Deep", text_value("y"))]);
    assert_eq!(store(key, &list), 0);
    assert_eq!(query(create(key, "Sub\\Other").0, "Deep"), Ok((REG_SZ.0, utf16("y"))));
    let (mut output, mut returned, mut required) = (vec![0_u8; list.len()], 0, 0);
    let (start, size) = (output.as_mut_ptr(), list.len() as u32);
    // SAFETY: buffer lengths are correct.
    unsafe {
        let code = ResUtilGetPrivateProperties(key, start.cast(), size - 1, &mut returned, &mut required);
        assert_eq!((code, returned, required), (ERROR_MORE_DATA.0, 0, size));
        assert_eq!(ResUtilGetPrivateProperties(key, start.cast(), size, &mut returned, &mut required), 0);
        assert_eq!(output, list);
        let names = [utf16("Number"), utf16("Text"), utf16("Sub\\Other\\Deep"), vec![0, 0]].concat();
        let mut buffer = vec![0_u16; names.len() / 2];
        let (start, size) = (PWSTR(buffer.as_mut_ptr()), names.len() as u32);
        assert_eq!(ResUtilEnumPrivateProperties(key, start, size - 1, &mut returned, &mut required), ERROR_MORE_DATA.0);
        assert_eq!(ResUtilEnumPrivateProperties(key, start, size, &mut returned, &mut required), 0);
        assert_eq!(buffer.iter().flat_map(|unit| unit.to_le_bytes()).collect::<Vec<u8>>(), names);
    }

    // An empty value deletes the property.
    let removed = property_list(&[("Number", (0x0001_0002, Vec::new())), ("Nothing", (0x0001_0002, Vec::new()))]);
    assert_eq!((store(key, &removed), query(key, "Number")), (0, Err(2)));
    // SAFETY: the name is NUL-terminated.
    assert_eq!(unsafe { ResUtilsDeleteKeyTree(root(), w!("Private"), true) }, 0);
}

#[test]
fn invalid_property_list_is_refused() {
    let (key, _) = create(root(), "Not Private");
    for (name, value, code) in [
        ("\\x", text_value("x"), ERROR_INVALID_PARAMETER),
        ("x\\\\y", text_value("x"), ERROR_INVALID_PARAMETER),
        // A nested property list, and a user-defined format.
        ("x", (0x0001_000E, vec![0; 4]), ERROR_INVALID_PARAMETER),
        ("x", (0x8000_8000, vec![0; 4]), ERROR_INVALID_PARAMETER),
        ("x", (0x0001_0002, vec![0; 3]), ERROR_INVALID_DATA),
    ] {
        assert_eq!(store(key, &property_list(&[("First", number_value(1)), (name, value)])), code.0, "{name}");
    }
    assert_eq!(query(key, "First"), Err(2), "all of a list, or nothing");
    // SAFETY: null pointers are rejected.
    unsafe {
        assert_eq!(ResUtilVerifyPrivatePropertyList(null(), 9), ERROR_INSUFFICIENT_BUFFER.0);
        assert_eq!(ResUtilSetPrivatePropertyList(key, null(), 9), ERROR_INSUFFICIENT_BUFFER.0);
        assert_eq!(ResUtilGetPrivateProperties(key, null_mut(), 0, null_mut(), null_mut()), ERROR_BAD_ARGUMENTS.0);
        assert_eq!(ResUtilsDeleteKeyTree(root(), w!("Not Private"), true), 0);
    }
}
