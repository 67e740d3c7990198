//! Tests the resutils functions with which resource libraries read and write single registry values.

use crate::fixture::*;
use crate::properties::property_lists::{take_bytes, take_string};
use crate::registry::{create, query, root, set};
use std::ptr::null_mut;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::*;
use windows::core::{PCWSTR, PWSTR, w};

#[test]
fn setters_store_the_value_and_return_a_copy() {
    let (key, _) = create(root(), "Written Values");
    let (mut text, mut bytes, mut size) = (PWSTR::null(), null_mut(), 0);
    // SAFETY: names are NUL-terminated, and each output holds null or an earlier result.
    unsafe {
        assert_eq!(ResUtilSetSzValue(key, w!("Sz"), w!("old"), Some(&raw mut text)), 0);
        assert_eq!(ResUtilSetSzValue(key, w!("Sz"), w!("new"), Some(&raw mut text)), 0, "the old copy is freed");
        assert_eq!((take_string(text).as_str(), query(key, "Sz")), ("new", Ok((REG_SZ.0, utf16("new")))));
        text = PWSTR::null();
        assert_eq!(ResUtilSetExpandSzValue(key, w!("ExpandSz"), w!("<%PATH%>"), Some(&raw mut text)), 0);
        assert_eq!(take_string(text), format!("<{}>", std::env::var("PATH").expect("there is one")));
        assert_eq!(query(key, "ExpandSz"), Ok((REG_EXPAND_SZ.0, utf16("<%PATH%>"))));
        let many = [utf16("a"), utf16("bc"), vec![0, 0]].concat();
        let start = PCWSTR(many.as_ptr().cast());
        let multi = |size| ResUtilSetMultiSzValue(key, w!("MultiSz"), start, size, None, None);
        assert_eq!((multi(12), query(key, "MultiSz")), (0, Ok((REG_MULTI_SZ.0, many.clone()))));
        assert_eq!((multi(10), multi(11), multi(0)), (87, 87, 87), "it ends with both NULs");
        for _ in 0..2 {
            assert_eq!(ResUtilSetBinaryValue(key, w!("Binary"), &[1, 2, 3], Some(&raw mut bytes), &mut size), 0);
        }
        assert_eq!((take_bytes(bytes, size), query(key, "Binary")), (vec![1, 2, 3], Ok((REG_BINARY.0, vec![1, 2, 3]))));
        let (mut dword, mut qword) = (0, 0);
        assert_eq!((ResUtilSetDwordValue(key, w!("Dword"), 7, &mut dword), dword), (0, 7));
        assert_eq!((ResUtilSetQwordValue(key, w!("Qword"), 1 << 40, Some(&raw mut qword)), qword), (0, 1 << 40));
        assert_eq!(ResUtilSetValueEx(key, w!("Any"), REG_DWORD.0, &[9, 0, 0, 0], 0), 0);
        assert_eq!(query(key, "Any"), Ok((REG_DWORD.0, vec![9, 0, 0, 0])));
        assert_eq!(ResUtilSetValueEx(key, w!("Any"), REG_DWORD.0, &[9], 0), ERROR_INVALID_PARAMETER.0);
        assert_eq!(ResUtilSetSzValue(key, w!("Sz"), PCWSTR::null(), None), ERROR_INVALID_PARAMETER.0);
        assert_eq!(ResUtilsDeleteKeyTree(root(), w!("Written Values"), true), 0);
        assert_eq!(ResUtilSetDwordValue(key, w!("Dword"), 7, &mut dword), 1018, "ERROR_KEY_DELETED");
    }
}

#[test]
fn getters_check_the_value_type() {
    let (key, _) = create(root(), "Read Values");
    let many = [utf16("a"), utf16("bc"), vec![0, 0]].concat();
    for (name, kind, data) in [
        ("Sz", REG_SZ, &utf16("text")[..]),
        ("ExpandSz", REG_EXPAND_SZ, &utf16("%PATH%")),
        ("MultiSz", REG_MULTI_SZ, &many),
        ("Binary", REG_BINARY, &[1, 2]),
        ("Dword", REG_DWORD, &[7, 0, 0, 0]),
        ("Qword", REG_QWORD, &[0, 0, 0, 0, 1, 0, 0, 0]),
    ] {
        assert_eq!(set(key, name, kind, data), 0, "{name}");
    }
    // SAFETY: names are NUL-terminated, output pointers are valid.
    unsafe {
        for (name, expected) in [(w!("Sz"), "text"), (w!("ExpandSz"), "%PATH%"), (w!("MultiSz"), "a")] {
            assert_eq!(take_string(ResUtilGetSzValue(key, name)), expected);
        }
        assert!(ResUtilGetSzValue(key, w!("Dword")).is_null());
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
        assert!(ResUtilGetSzValue(key, w!("Nothing")).is_null());
        assert_eq!(last_error(), ERROR_FILE_NOT_FOUND);

        let (mut bytes, mut size) = (null_mut(), 0);
        assert_eq!(ResUtilGetBinaryValue(key, w!("Binary"), &mut bytes, &mut size), 0);
        assert_eq!(take_bytes(bytes, size), [1, 2]);
        assert_eq!(ResUtilGetBinaryValue(key, w!("Nothing"), &mut bytes, &mut size), ERROR_FILE_NOT_FOUND.0);
        assert_eq!(ResUtilGetBinaryValue(key, w!("Sz"), &mut bytes, &mut size), ERROR_INVALID_PARAMETER.0);

        let (mut dword, mut qword) = (0, 0);
        assert_eq!((ResUtilGetDwordValue(key, w!("Dword"), &mut dword, 5), dword), (0, 7));
        assert_eq!((ResUtilGetDwordValue(key, w!("Nothing"), &mut dword, 5), dword), (0, 5));
        assert_eq!(ResUtilGetDwordValue(key, w!("Qword"), &mut dword, 5), ERROR_INVALID_PARAMETER.0);
        assert_eq!((ResUtilGetQwordValue(key, w!("Qword"), &mut qword, 5), qword), (0, 1 << 32));
        assert_eq!((ResUtilGetQwordValue(key, w!("Dword"), &mut qword, 5), qword), (0, 7));
        assert_eq!((ResUtilGetQwordValue(key, w!("Nothing"), &mut qword, 5), qword), (0, 5));
        assert_eq!(ResUtilGetQwordValue(key, w!("Sz"), &mut qword, 5), ERROR_INVALID_PARAMETER.0);
        assert_eq!(ResUtilsDeleteKeyTree(root(), w!("Read Values"), true), 0);
        assert_eq!(
            ResUtilGetDwordValue(key, w!("Dword"), &mut dword, 5),
            1018,
            "a default is not for a key that is gone"
        );
    }
}

#[test]
fn key_tree_is_deleted_recursively() {
    let root = root();
    create(root, "Trees\\With\\Branches");
    // SAFETY: names are NUL-terminated.
    unsafe {
        assert_eq!(ClusterRegDeleteKey(root, w!("Trees")).cast_unsigned(), ERROR_ACCESS_DENIED.0);
        assert_eq!(ResUtilsDeleteKeyTree(root, w!("Trees"), true), 0);
        assert_eq!(ResUtilsDeleteKeyTree(root, w!("Trees"), true), ERROR_FILE_NOT_FOUND.0);
        assert_eq!(ResUtilsDeleteKeyTree(root, w!("Trees"), false), 0);
        for name in [w!(""), w!("\\Trees"), PCWSTR::null()] {
            assert_eq!(ResUtilsDeleteKeyTree(root, name, false), ERROR_INVALID_PARAMETER.0, "never the key itself");
        }
    }
}

#[test]
fn strings_are_copied_and_expanded() {
    // SAFETY: strings are null or NUL-terminated.
    unsafe {
        assert_eq!(take_string(ResUtilDupString(w!("Größe"))), "Größe");
        assert!(ResUtilDupString(PCWSTR::null()).is_null());
        let expanded = take_string(ResUtilExpandEnvironmentStrings(w!("%path% of %No Such Variable%")));
        assert_eq!(expanded, format!("{} of %No Such Variable%", std::env::var("PATH").expect("there is one")));
        assert!(ResUtilExpandEnvironmentStrings(PCWSTR::null()).is_null());
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
    }
}
