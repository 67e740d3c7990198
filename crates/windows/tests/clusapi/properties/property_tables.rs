//! Tests property tables as the resource samples of the Windows SDK use them. A table describes the private properties,
//! a parameter block holds their values, and a new list is validated in a copy of the block before it is stored.

use crate::fixture::*;
use crate::properties::property_lists::free;
use crate::registry::{create, query, root, set};
use crate::services::wait_until;
use core::ffi::c_void;
use core::mem::offset_of;
use std::ptr::{null, null_mut};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::*;
use windows::core::{PCWSTR, PWSTR, w};

/// A parameter block.
#[repr(C)]
struct Share {
    path: PWSTR,
    users: u32,
    tags: PWSTR,
    tags_size: u32,
    quota: i64,
    state: u32,
}

impl Share {
    fn new() -> Share {
        Share { path: PWSTR::null(), users: 0, tags: PWSTR::null(), tags_size: 0, quota: 0, state: 0 }
    }

    fn start(&mut self) -> *mut u8 {
        (&raw mut *self).cast()
    }

    fn path(&self) -> String {
        // SAFETY: a non-null path is NUL-terminated.
        if self.path.is_null() { String::new() } else { unsafe { self.path.to_string() }.expect("text") }
    }

    fn free(&mut self) {
        // SAFETY: the block has the layout that `TABLE` describes.
        unsafe { ResUtilFreeParameterBlock(self.start(), null(), TABLE.0.as_ptr()) };
        assert!(self.path.is_null() && self.tags.is_null());
    }
}

struct Table([RESUTIL_PROPERTY_ITEM; 6]);

// SAFETY: the table points only to immutable strings.
unsafe impl Sync for Table {}

const fn row(name: PCWSTR, format: CLUSTER_PROPERTY_FORMAT, flags: u32, offset: usize) -> RESUTIL_PROPERTY_ITEM {
    RESUTIL_PROPERTY_ITEM {
        Name: PWSTR(name.0.cast_mut()),
        KeyName: PWSTR::null(),
        Format: format.0 as u32,
        Anonymous: RESUTIL_PROPERTY_ITEM_0 { DefaultPtr: 0 },
        Minimum: 0,
        Maximum: 0,
        Flags: flags,
        Offset: offset as u32,
    }
}

static TABLE: Table = Table([
    row(w!("Path"), CLUSPROP_FORMAT_SZ, RESUTIL_PROPITEM_REQUIRED, offset_of!(Share, path)),
    RESUTIL_PROPERTY_ITEM {
        Anonymous: RESUTIL_PROPERTY_ITEM_0 { DefaultPtr: 10 },
        Minimum: 1,
        Maximum: 100,
        ..row(w!("MaxUsers"), CLUSPROP_FORMAT_DWORD, 0, offset_of!(Share, users))
    },
    row(w!("Tags"), CLUSPROP_FORMAT_MULTI_SZ, 0, offset_of!(Share, tags)),
    RESUTIL_PROPERTY_ITEM {
        KeyName: PWSTR(w!("Limits").0.cast_mut()),
        ..row(w!("Quota"), CLUSPROP_FORMAT_LARGE_INTEGER, 0, offset_of!(Share, quota))
    },
    row(w!("State"), CLUSPROP_FORMAT_DWORD, RESUTIL_PROPITEM_READ_ONLY, offset_of!(Share, state)),
    row(PCWSTR::null(), CLUSPROP_FORMAT_UNKNOWN, 0, 0),
]);

/// Handles SET_PRIVATE_PROPERTIES as a resource library would.
fn set_private(key: HKEY, live: &mut Share, list: &[u8]) -> u32 {
    let (table, mut new) = (TABLE.0.as_ptr(), Share::new());
    let (start, size) = (list.as_ptr().cast(), list.len() as u32);
    // SAFETY: the blocks match the table, the list length is correct.
    unsafe {
        assert_eq!(ResUtilDupParameterBlock(new.start(), live.start(), table), 0);
        let mut code = ResUtilVerifyPropertyTable(table, None, true, start, size, Some(new.start()));
        if code == 0 && !new.path().starts_with('/') {
            code = ERROR_INVALID_DATA.0;
        }
        if code == 0 {
            code = ResUtilSetPropertyTable(key, table, None, true, start, size, Some(live.start()));
        }
        ResUtilFreeParameterBlock(new.start(), live.start(), table);
        code
    }
}

/// Reads a list output in two calls: one for its size, and one for its content.
fn read_list(call: impl Fn(*mut c_void, u32, *mut u32, *mut u32) -> u32) -> Vec<u8> {
    let (mut returned, mut required) = (9, 9);
    assert_eq!((call(null_mut(), 0, &raw mut returned, &raw mut required), returned), (ERROR_MORE_DATA.0, 0));
    let mut list = vec![0_u8; required as usize];
    assert_eq!(call(list.as_mut_ptr().cast(), required, &raw mut returned, &raw mut required), 0);
    assert_eq!((returned as usize, required), (list.len(), 0));
    list
}

#[test]
fn table_validates_stores_and_loads_properties() {
    let (key, _) = create(root(), "Shares\\1\\Parameters");
    let (table, mut live, mut name) = (TABLE.0.as_ptr(), Share::new(), PWSTR::null());
    // SAFETY: the block has the layout that `TABLE` describes.
    let mut load = |live: &mut Share| unsafe {
        (ResUtilGetPropertiesToParameterBlock(key, table, live.start(), true, &mut name), name)
    };
    assert_eq!(load(&mut live), (ERROR_FILE_NOT_FOUND.0, TABLE.0[0].Name), "Online fails, and says of what");

    let tags = [utf16("a"), utf16("b"), vec![0, 0]].concat();
    let list = property_list(&[
        ("path", text_value("/srv")),
        ("Tags", (0x0001_0005, tags.clone())),
        ("Quota", (0x0001_000A, (-1_i64).to_le_bytes().to_vec())),
        ("Owner\\Name", text_value("somebody")),
    ]);
    assert_eq!(set_private(key, &mut live, &list), 0);
    assert_eq!((live.path().as_str(), live.quota, live.tags_size), ("/srv", -1, 10));
    assert_eq!(query(key, "Path"), Ok((REG_SZ.0, utf16("/srv"))));
    assert_eq!(query(key, "Tags"), Ok((REG_MULTI_SZ.0, tags)));
    assert_eq!(query(create(key, "Limits").0, "Quota"), Ok((REG_QWORD.0, vec![0xFF; 8])));
    assert_eq!(query(create(key, "Owner").0, "Name"), Ok((REG_SZ.0, utf16("somebody"))));

    // One invalid property rejects the whole list.
    for (name, value, code) in [
        ("Path", text_value("srv"), ERROR_INVALID_DATA),
        ("MaxUsers", number_value(101), ERROR_INVALID_PARAMETER),
        ("State", number_value(1), ERROR_INVALID_PARAMETER),
    ] {
        let list = property_list(&[("Tags", (0x0001_0005, vec![0; 4])), (name, value)]);
        assert_eq!(set_private(key, &mut live, &list), code.0, "{name}");
    }
    assert_eq!((live.path().as_str(), live.tags_size), ("/srv", 10));

    // The next owner node loads the stored values.
    let mut next = Share::new();
    assert_eq!(load(&mut next), (0, PWSTR::null()));
    assert_eq!((next.path().as_str(), next.users, next.quota, next.tags_size), ("/srv", 10, -1, 10));
    assert_eq!(set(key, "MaxUsers", REG_SZ, &utf16("many")), 0);
    assert_eq!(load(&mut next), (ERROR_INVALID_DATA.0, TABLE.0[1].Name));
    live.free();
    next.free();
    // SAFETY: the name is NUL-terminated.
    assert_eq!(unsafe { ResUtilsDeleteKeyTree(root(), w!("Shares"), true) }, 0);
}

#[test]
fn stored_properties_are_returned_as_a_list() {
    let (key, _) = create(root(), "Told Shares");
    let table = TABLE.0.as_ptr();
    // SAFETY: in the calls below, buffer lengths are correct.
    let known =
        |list, size, returned, required| unsafe { ResUtilGetProperties(key, table, list, size, returned, required) };
    let all =
        |list, size, returned, required| unsafe { ResUtilGetAllProperties(key, table, list, size, returned, required) };
    let (mut returned, mut required) = (9, 9);
    let missing = known(null_mut(), 0, &raw mut returned, &raw mut required);
    assert_eq!((missing, returned, required), (ERROR_FILE_NOT_FOUND.0, 0, 0));
    assert!(has(&read_list(all), "Path", &text_value("")), "a console sees what can be set");

    assert_eq!((set(key, "Path", REG_SZ, &utf16("/srv")), set(key, "Other", REG_DWORD, &[7, 0, 0, 0])), (0, 0));
    let (below, _) = create(key, "Limits");
    assert_eq!((set(below, "Quota", REG_QWORD, &[5; 8]), set(below, "Rest", REG_DWORD, &[8, 0, 0, 0])), (0, 0));
    let in_table = [
        ("Path", text_value("/srv")),
        ("MaxUsers", number_value(10)),
        ("Tags", (0x0001_0005, vec![0; 4])),
        ("Quota", (0x0001_000A, vec![5; 8])),
        ("State", number_value(0)),
    ];
    let unknown = [("Other", number_value(7)), ("Limits\\Rest", number_value(8))];
    assert_eq!(read_list(known), property_list(&in_table));
    assert_eq!(read_list(all), property_list(&[&in_table[..], &unknown].concat()));

    // SAFETY: as above.
    unsafe {
        // Build the list as a program would: first each property of the table, then the unknown ones.
        let (mut size, mut count) = (4, 0);
        for row in &TABLE.0[..5] {
            assert_eq!(ResUtilGetPropertySize(key, row, &mut size, &mut count), 0);
        }
        assert_eq!((size as usize, count), (property_list(&in_table).len(), 5));
        let mut list = vec![0_u8; size as usize + 1000];
        list[0] = 5;
        let (mut pos, mut left) = (list[4..].as_mut_ptr().cast::<c_void>(), size - 4);
        for row in &TABLE.0[..5] {
            assert_eq!(ResUtilGetProperty(key, row, &mut pos, &mut left), 0);
        }
        assert_eq!((left, ResUtilGetProperty(key, &TABLE.0[0], &mut pos, &mut left)), (0, ERROR_MORE_DATA.0));
        let start = list.as_mut_ptr().cast();
        let mut add = |capacity, size: &mut u32| {
            let code = ResUtilAddUnknownProperties(key, table, start, capacity, size, &mut required);
            (code, required)
        };
        let whole = property_list(&[&in_table[..], &unknown].concat());
        let mut all = size;
        assert_eq!((add(size, &mut all), all), ((ERROR_MORE_DATA.0, whole.len() as u32), size));
        assert_eq!((add(list.len() as u32, &mut all), all as usize), ((0, 0), whole.len()));
        assert_eq!(add(9, &mut 10).0, ERROR_INVALID_PARAMETER.0, "longer than the buffer");
        assert_eq!(add(9, &mut 5).0, ERROR_INVALID_PARAMETER.0, "no list");
        assert_eq!(&list[..all as usize], whole);

        let (mut single, mut length) = (null_mut(), 0);
        assert_eq!(ResUtilGetProperty(key, &TABLE.0[0], &mut single, &mut length), 0);
        assert_eq!(
            std::slice::from_raw_parts(single.cast::<u8>(), length as usize),
            &property_list(&in_table[..1])[4..]
        );
        free(single);
        assert_eq!(ResUtilsDeleteKeyTree(root(), w!("Told Shares"), true), 0);
    }
}

#[test]
fn table_reports_names_formats_and_block_values() {
    let (table, mut path) = (TABLE.0.as_ptr(), "/srv\0".encode_utf16().collect::<Vec<u16>>());
    let mut share = Share { path: PWSTR(path.as_mut_ptr()), users: 7, ..Share::new() };
    let start = share.start();
    // SAFETY: in the calls below, buffer lengths are correct and the block matches the table.
    let names = read_list(|list, size, returned, required| unsafe {
        ResUtilEnumProperties(table, PWSTR(list.cast()), size, returned, required)
    });
    assert_eq!(names, [&["Path", "MaxUsers", "Tags", "Quota", "State"].map(utf16).concat()[..], &[0, 0]].concat());
    let formats = read_list(|list, size, returned, required| unsafe {
        ResUtilGetPropertyFormats(table, list, size, returned, required)
    });
    let format = |(name, format)| (name, number_value(format));
    let expected = [("Path", 3), ("MaxUsers", 2), ("Tags", 5), ("Quota", 10), ("State", 2)].map(format);
    assert_eq!(formats, property_list(&expected));
    let list = read_list(|list, mut size, returned, required| unsafe {
        let list = (!list.is_null()).then_some(list);
        ResUtilPropertyListFromParameterBlock(table, list, &mut size, start, returned, required)
    });
    assert!(has(&list, "Path", &text_value("/srv")) && has(&list, "MaxUsers", &number_value(7)));
    let invalid_table = [row(w!("X"), CLUSPROP_FORMAT_SECURITY_DESCRIPTOR, 0, 0), TABLE.0[5]];
    // SAFETY: the table's format is invalid in a parameter block, so the block is not read.
    let code = unsafe { ResUtilDupParameterBlock(Share::new().start(), start, invalid_table.as_ptr()) };
    assert_eq!(code, ERROR_INVALID_PARAMETER.0);
}

#[test]
fn invalid_list_returns_a_specific_error() {
    let (key, _) = create(root(), "Refused Shares");
    let list = property_list(&[("Path", text_value("/srv"))]);
    let mut unterminated = list.clone();
    // Overwrite the name's terminator.
    unterminated[20] = 1;
    let unknown = property_list(&[("Other", text_value("x"))]);
    let codes = |list: &[u8], size: usize| {
        let (table, start, size) = (TABLE.0.as_ptr(), list.as_ptr().cast(), size as u32);
        // SAFETY: `size` does not exceed the list.
        unsafe {
            [
                ResUtilVerifyPropertyTable(table, None, false, start, size, None),
                ResUtilSetPropertyTable(key, table, None, false, start, size, None),
                ResUtilSetPropertyTableEx(key, table, null_mut(), false, start, size, true, null_mut()),
            ]
        }
    };
    assert_eq!(codes(&list, list.len() - 1), [ERROR_INSUFFICIENT_BUFFER.0; 3]);
    assert_eq!(codes(&unterminated, list.len()), [ERROR_INVALID_DATA.0; 3]);
    assert_eq!(codes(&unknown, unknown.len()), [ERROR_INVALID_PARAMETER.0; 3]);
    assert_eq!((query(key, "Path"), query(key, "Other")), (Err(2), Err(2)));
    assert_eq!((codes(&list, list.len()), query(key, "Path")), ([0; 3], Ok((REG_SZ.0, utf16("/srv")))));
    // SAFETY: the name is NUL-terminated.
    assert_eq!(unsafe { ResUtilsDeleteKeyTree(root(), w!("Refused Shares"), true) }, 0);
}

#[test]
fn block_is_written_only_where_it_differs() {
    let (key, _) = create(root(), "Stored Shares");
    let (table, mut path) = (TABLE.0.as_ptr(), "/srv\0".encode_utf16().collect::<Vec<u16>>());
    let mut source = Share { path: PWSTR(path.as_mut_ptr()), users: 7, ..Share::new() };
    let mut live = Share::new();
    let list = property_list(&[("Path", text_value("/of the list")), ("Other", text_value("x"))]);
    let (start, size) = (list.as_ptr().cast(), list.len() as u32);
    // SAFETY: the blocks match the table, the list length is correct.
    unsafe {
        let store = |source: &mut Share, live: *mut u8| {
            ResUtilSetPropertyParameterBlock(key, table, null_mut(), source.start(), start, size, live)
        };
        assert_eq!(store(&mut source, live.start()), 0);
        assert_eq!((live.path().as_str(), live.users, live.path.0 != source.path.0), ("/srv", 7, true));
        assert_eq!(query(key, "Path"), Ok((REG_SZ.0, utf16("/srv"))));
        assert_eq!(query(key, "Other"), Ok((REG_SZ.0, utf16("x"))));
        assert_eq!((query(key, "Tags"), query(key, "State")), (Err(2), Err(2)), "no value, and one that is only read");
        let changed = last_write(key);
        assert_eq!((store(&mut source, null_mut()), last_write(key)), (0, changed));
        let mut force = |again| {
            let source = source.start();
            ResUtilSetPropertyParameterBlockEx(key, table, null_mut(), source, null(), 0, again, null_mut())
        };
        assert_eq!((force(false), last_write(key)), (0, changed));
        // Retry until the timestamp has advanced.
        wait_until("what is there is written again", || (force(true) == 0 && last_write(key) != changed).then_some(()));

        source.state = 1;
        assert_eq!(store(&mut source, live.start()), ERROR_INVALID_PARAMETER.0);
        let source = source.start();
        let again = ResUtilSetPropertyParameterBlockEx(key, table, null_mut(), source, null(), 0, true, null_mut());
        assert_eq!(again, ERROR_INVALID_PARAMETER.0);
        live.free();
        assert_eq!(ResUtilsDeleteKeyTree(root(), w!("Stored Shares"), true), 0);
    }
}

/// Returns the last write time of a key.
fn last_write(key: HKEY) -> u64 {
    let time = FILETIME::default();
    // SAFETY: the only non-null pointer refers to a FILETIME.
    let code = unsafe { ClusterRegQueryInfoKey(key, null(), null(), null(), null(), null(), null(), &raw const time) };
    assert_eq!(code, 0);
    u64::from(time.dwHighDateTime) << 32 | u64::from(time.dwLowDateTime)
}

#[test]
fn corrupt_list_changes_nothing() {
    let (key, _) = create(root(), "Broken Lists");
    let list =
        property_list(&[("Path", text_value("/srv")), ("MaxUsers", number_value(7)), ("Other", text_value("x"))]);
    let (table, mut live) = (TABLE.0.as_ptr(), Share::new());
    let private = |list, size, returned, required| {
        // SAFETY: the buffer length is correct.
        unsafe { ResUtilGetPrivateProperties(key, list, size, returned, required) }
    };
    let mut stored = read_list(private);
    // SAFETY: the block matches the table, and the list length is correct.
    let set = |list: &[u8], live: &mut Share| unsafe {
        let (start, size) = (list.as_ptr().cast(), list.len() as u32);
        let table_code = ResUtilSetPropertyTableEx(key, table, null_mut(), true, start, size, false, live.start());
        (
            table_code,
            ResUtilSetUnknownProperties(key, table, start, size),
            ResUtilSetPrivatePropertyList(key, start, size),
        )
    };
    for length in 0..list.len() {
        assert_eq!(set(&list[..length], &mut live), (122, 122, 122), "{length}");
    }
    assert_eq!((read_list(private), live.path.is_null()), (stored.clone(), true));
    let (mut refused, mut accepted) = (0, 0);
    for at in 0..list.len() {
        let mut changed = list.clone();
        changed[at] ^= 2;
        let codes = set(&changed, &mut live);
        let now = read_list(private);
        if codes.0 != 0 && codes.1 != 0 && codes.2 != 0 {
            assert_eq!(now, stored, "{at}: {codes:?}");
            refused += 1;
        } else {
            accepted += 1;
        }
        stored = now;
    }
    assert!(refused > 50 && accepted > 10, "{refused} {accepted}");
    live.free();
    // SAFETY: the name is NUL-terminated.
    assert_eq!(unsafe { ResUtilsDeleteKeyTree(root(), w!("Broken Lists"), true) }, 0);
}
