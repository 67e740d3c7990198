//! Checks that resource libraries written for Windows compile unchanged and return their function tables when loaded.

use clusapi::sys::{
    CLRES_CALLBACK_FUNCTION_TABLE, CLRES_FUNCTION_TABLE, LOG_LEVEL, PCWSTR, PSTARTUP_EX_ROUTINE, PSTARTUP_ROUTINE,
    RESOURCE_STATUS,
};
use std::ffi::{CString, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use crate::compile::{compile_program, library_dir};

/// Loads a library and returns an exported function.
fn load_symbol(library: &Path, name: &std::ffi::CStr) -> *mut c_void {
    let path = CString::new(library.as_os_str().as_bytes()).expect("a path");
    // SAFETY: the strings are NUL-terminated; the library is the test's own and is never unloaded.
    unsafe {
        let loaded = libc::dlopen(path.as_ptr(), libc::RTLD_NOW | libc::RTLD_LOCAL);
        assert!(!loaded.is_null(), "{:?}", std::ffi::CStr::from_ptr(libc::dlerror()));
        let function = libc::dlsym(loaded, name.as_ptr());
        assert!(!function.is_null(), "{name:?} is exported");
        function
    }
}

fn utf16(text: &str) -> Vec<u16> {
    text.encode_utf16().chain([0]).collect()
}

unsafe extern "system" fn log(_: isize, _: LOG_LEVEL, _: PCWSTR) {}

unsafe extern "system" fn set_status(_: isize, _: *mut RESOURCE_STATUS) -> u32 {
    0
}

/// Calls the startup function with an unsupported version range, an unknown type name, and valid arguments. Returns the
/// three results, and the size and version of the table.
fn startup_results(
    start: impl Fn(&str, u32, u32, *mut *mut CLRES_FUNCTION_TABLE) -> u32,
    name: &str,
    version: u32,
) -> [u32; 5] {
    let mut table = std::ptr::null_mut();
    let refused = [start(name, version + 1, 0x900, &raw mut table), start("Other", 0x100, 0x400, &raw mut table)];
    assert!(table.is_null());
    let code = start(&name.to_uppercase(), 0x100, 0x400, &raw mut table);
    // SAFETY: the library set the pointer and owns the table.
    let (size, version) = unsafe { ((*table).TableSize, (*table).Version) };
    [refused[0], refused[1], code, size, version]
}

#[test]
fn c_libraries_return_v1_tables() {
    let dir = library_dir();
    // As in the SDK samples, table rows have no braces around their unions.
    let options = ["-shared", "-fPIC", "-Wl,-z,defs", "-Wno-missing-braces", "-Wno-missing-field-initializers"];
    let run_path = format!("-Wl,-rpath,{}", dir.path().display());
    let options = [&options[..], &["-Wno-unknown-pragmas", &run_path]].concat();
    for type_name in ["Ticker", "Warden"] {
        let name = type_name.to_lowercase();
        let library = compile_program(&dir, &format!("libraries/{name}.c"), &format!("{name}.so"), "c", &options);
        // SAFETY: an entry point with this name has this signature.
        let startup: PSTARTUP_ROUTINE = unsafe { std::mem::transmute(load_symbol(&library, c"Startup")) };
        let startup = startup.expect("it is there");
        let start = |name: &str, min, max, table| {
            // SAFETY: the callbacks have the declared signatures, and both pointers are valid.
            unsafe { startup(utf16(name).as_ptr(), min, max, Some(set_status), Some(log), table) }
        };
        assert_eq!(startup_results(start, type_name, 0x100), [1306, 5080, 0, 88, 0x100]);
    }
}

#[test]
fn cpp_service_library_returns_v1_table() {
    let dir = library_dir();
    let run_path = format!("-Wl,-rpath,{}", dir.path().display());
    let options = ["-shared", "-fPIC", "-Wl,-z,defs", "-Wno-missing-field-initializers", &run_path];
    let library = compile_program(&dir, "libraries/steward.cpp", "steward.so", "c++", &options);
    // SAFETY: an entry point with this name has this signature.
    let startup: PSTARTUP_ROUTINE = unsafe { std::mem::transmute(load_symbol(&library, c"Startup")) };
    let startup = startup.expect("it is there");
    let start = |name: &str, min, max, table| {
        // SAFETY: the callbacks have the declared signatures, and both pointers are valid.
        unsafe { startup(utf16(name).as_ptr(), min, max, Some(set_status), Some(log), table) }
    };
    assert_eq!(startup_results(start, "Steward", 0x100), [1306, 5080, 0, 88, 0x100]);
}

#[test]
fn cpp_library_returns_v2_table() {
    let dir = library_dir();
    let run_path = format!("-Wl,-rpath,{}", dir.path().display());
    let options = ["-shared", "-fPIC", "-Wl,-z,defs", &run_path];
    let library = compile_program(&dir, "libraries/beacon.cpp", "beacon.so", "c++", &options);
    // SAFETY: an entry point with this name has this signature.
    let startup: PSTARTUP_EX_ROUTINE = unsafe { std::mem::transmute(load_symbol(&library, c"StartupEx")) };
    let startup = startup.expect("it is there");
    // SAFETY: missing callbacks are null.
    let mut callbacks: CLRES_CALLBACK_FUNCTION_TABLE = unsafe { std::mem::zeroed() };
    callbacks.LogEvent = Some(log);
    let callbacks = &raw mut callbacks;
    let start = |name: &str, min, max, table| {
        // SAFETY: the string, the callback table and the output pointer are valid.
        unsafe { startup(utf16(name).as_ptr(), min, max, callbacks, table) }
    };
    assert_eq!(startup_results(start, "Beacon", 0x200), [1306, 5080, 0, 96, 0x200]);
}
