//! Checks that source written for windows-rs, both 0.59 and 0.62, compiles and behaves the same.

#![allow(unsafe_code)]

use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::{HKEY, KEY_READ, REG_SZ};
use windows::Win32::System::Threading::*;
use windows::core::{Error, GUID, HRESULT, HSTRING, PCWSTR, PWSTR, h, s, w};

#[test]
fn strings_are_utf16() {
    let literal = w!("Größe 🦀");
    // SAFETY: literals are NUL-terminated.
    unsafe {
        assert_eq!(literal.to_string().ok().as_deref(), Some("Größe 🦀"));
        assert_eq!(literal.as_wide().len(), 8);
        assert_eq!(literal.display().to_string(), "Größe 🦀");
        assert_eq!(literal.to_hstring(), HSTRING::from("Größe 🦀"));
        assert_eq!(s!("abc").to_string().ok().as_deref(), Some("abc"));
        assert_eq!(PCWSTR::from_raw(h!("x").as_ptr()).to_string().ok().as_deref(), Some("x"));
    }
    let owned = HSTRING::from("Web");
    assert_eq!((owned.len(), owned.to_string().as_str(), &owned), (3, "Web", &HSTRING::from("Web")));
    assert_eq!(owned, "Web");
    assert!(PCWSTR::null().is_null() && PWSTR::null().is_null() && HSTRING::new().is_empty());
    let mut buffer = [0_u16; 4];
    buffer[0] = 87;
    // SAFETY: the buffer is NUL-terminated.
    assert_eq!(unsafe { PWSTR(buffer.as_mut_ptr()).to_string() }.ok().as_deref(), Some("W"));
}

#[test]
fn errors_have_codes_and_names() {
    let code = WIN32_ERROR(5012);
    let error = Error::from(code);
    assert_eq!(error.code(), HRESULT(0x8007_1394_u32.cast_signed()));
    assert_eq!(error.to_string(), "ERROR_GROUP_NOT_AVAILABLE (0x80071394)");
    assert_eq!(WIN32_ERROR::from_error(&error), Some(code));
    assert_eq!(code.ok().unwrap_err(), error);
    assert!(ERROR_SUCCESS.ok().is_ok() && HRESULT(0).is_ok() && code.to_hresult().is_err());
    assert_eq!(Error::new(HRESULT(-1), "of a test").message(), "of a test");
    // SAFETY: SetLastError has no preconditions.
    unsafe { SetLastError(ERROR_INVALID_PARAMETER) };
    assert_eq!(Error::from_thread().code(), ERROR_INVALID_PARAMETER.to_hresult());
    assert_eq!(Error::from_win32(), Error::from_thread());
    assert_eq!(BOOL(0).ok().unwrap_err().code(), ERROR_INVALID_PARAMETER.to_hresult());
    assert!(BOOL(7).as_bool() && BOOL::from(true) == true && !windows::core::BOOL(0).as_bool());
    let fails = || -> windows::core::Result<()> { Err(ERROR_INVALID_HANDLE.into()) };
    assert!(fails().is_err());
}

#[test]
fn guids_convert_and_format() {
    let guid = GUID::from_u128(0x632e_c8c2_3a1d_4f20_9d3b_0011_2233_4455);
    assert_eq!(format!("{guid:?}"), "632EC8C2-3A1D-4F20-9D3B-001122334455");
    assert_eq!(guid.to_u128(), 0x632e_c8c2_3a1d_4f20_9d3b_0011_2233_4455);
}

#[test]
fn null_handles_are_invalid() {
    assert!(HCLUSTER::default().is_invalid() && HCLUSTER(-1).is_invalid() && !HCLUSTER(0x1000).is_invalid());
    assert!(HNODE(0).is_invalid() && HREGBATCH(0).is_invalid() && HCHANGE(-1).is_invalid());
    assert!(HKEY::default().is_invalid() && HANDLE::default().is_invalid());
}

#[test]
fn events_can_be_waited_for() -> windows::core::Result<()> {
    // SAFETY: no attributes or names are passed, and the library validates handles.
    unsafe {
        let events = [CreateEventW(None, true, false, None)?, CreateEventExW(None, None, CREATE_EVENT_INITIAL_SET, 0)?];
        assert_eq!(WaitForSingleObject(events[0], 0), WAIT_TIMEOUT);
        SetEvent(events[0])?;
        assert_eq!(WaitForMultipleObjects(&events, true, INFINITE), WAIT_OBJECT_0);
        ResetEvent(events[0])?;
        assert_eq!(WaitForMultipleObjects(&events, false, 0), WAIT_TIMEOUT);
        events.into_iter().try_for_each(|event| CloseHandle(event))?;
        assert_eq!(SetEvent(events[0]).expect_err("it is closed").code(), ERROR_INVALID_HANDLE.to_hresult());
    }
    Ok(())
}

#[test]
fn general_win32_constants_exist() {
    assert_eq!((ERROR_DUP_NAME.0, WAIT_ABANDONED_0.0, STILL_ACTIVE.0), (52, 128, 259));
    assert_eq!((E_INVALIDARG.0.cast_unsigned(), S_FALSE.0), (0x8007_0057, 1));
}

#[test]
fn calls_reach_the_library() {
    // SAFETY: the library rejects null and bogus handles, which is what this test checks.
    unsafe {
        assert!(!CloseCluster(HCLUSTER(0)).as_bool());
        assert_eq!(GetLastError(), ERROR_INVALID_HANDLE);
        assert_eq!(GetClusterGroupState(HGROUP(12), None, None), CLUSTER_GROUP_STATE(-1));
        assert_eq!(WIN32_ERROR(OnlineClusterGroup(HGROUP(12), None)), ERROR_INVALID_HANDLE);
        assert!(OpenClusterGroup(HCLUSTER(1), w!("Web")).is_invalid());
        assert!(OpenClusterNode(HCLUSTER(1), None).is_invalid() && OpenCluster(Some(&w!("/nowhere"))).is_invalid());
        assert!(OpenClusterGroup(HCLUSTER(1), &HSTRING::from("Web")).is_invalid());
        assert!(GetClusterKey(HCLUSTER(1), KEY_READ.0).is_err());
        assert_eq!(REG_SZ.0, 1);
    }
}

#[test]
fn version_can_be_printed() {
    let mut info =
        CLUSTERVERSIONINFO { dwVersionInfoSize: size_of::<CLUSTERVERSIONINFO>() as u32, ..Default::default() };
    info.szCSDVersion[..2].copy_from_slice(&[49, 46]);
    assert_eq!(info.CSDVersion.to_string(), "1.");
    assert_eq!(CLUSTER_ENUM_ALL.0, 63);
    // SAFETY: the constant is a NUL-terminated literal.
    assert_eq!(unsafe { CLUSREG_NAME_GRP_NAME.to_string() }.ok().as_deref(), Some("Name"));
}

#[test]
fn strings_are_optional_and_handles_are_send() {
    let sent = std::thread::spawn(HANDLE::default).join().expect("no panic");
    assert!(sent.is_invalid());
    let missing = PCWSTR::null();
    // SAFETY: a null string is rejected.
    unsafe {
        assert!(OpenClusterGroup(HCLUSTER(1), None).is_invalid());
        assert!(OpenClusterGroup(HCLUSTER(1), Some(&missing)).is_invalid());
    }
}

#[test]
fn change_flags_have_both_spellings() {
    assert_eq!(CLUSTER_CHANGE_GROUP_V2_STATE, CLUSTER_CHANGE_GROUP_STATE_V2);
    assert_eq!(CLUSTER_CHANGE_RESOURCE_TYPE_V2_ALL, CLUSTER_CHANGE_RESOURCE_TYPE_ALL_V2);
    assert_eq!(CLUSTER_CHANGE_CLUSTER_V2_HANDLE_CLOSE, CLUSTER_CHANGE_CLUSTER_HANDLE_CLOSE_V2);
}

#[test]
fn callbacks_0_59_take_an_extra_option() {
    use windows::callbacks_0_59 as of_0_59;
    unsafe extern "system" fn on_progress(
        _: *mut core::ffi::c_void,
        _: CLUSTER_SETUP_PHASE,
        _: CLUSTER_SETUP_PHASE_TYPE,
        _: CLUSTER_SETUP_PHASE_SEVERITY,
        _: u32,
        _: PCWSTR,
        _: u32,
    ) -> BOOL {
        BOOL(1)
    }
    let none = HCLUSTER(1);
    // SAFETY: the library rejects bogus handles and null pointers, which is what this test checks.
    unsafe {
        assert!(of_0_59::AddClusterNode(none, w!("n4"), Some(Some(on_progress)), None).is_invalid());
        assert!(of_0_59::AddClusterNodeEx(none, w!("n4"), 0, Some(None), None).is_invalid());
        assert_eq!(of_0_59::DestroyCluster(none, Some(Some(on_progress)), None, false), ERROR_INVALID_HANDLE.0);
        assert_eq!(of_0_59::ClusterUpgradeFunctionalLevel(none, false, None, None), ERROR_INVALID_HANDLE.0);
        assert!(of_0_59::CreateCluster(core::ptr::null(), Some(Some(on_progress)), None).is_invalid());
        assert_ne!(of_0_59::CreateClusterNameAccount(none, core::ptr::null(), None, None), 0);
        assert_ne!(of_0_59::AddClusterStorageNode(none, w!("n4"), None, None, None, None), 0);
    }
}

#[test]
fn standard_types_convert() {
    let missing = Error::from(std::fs::read("/nonexistent").unwrap_err());
    assert_eq!(missing.code(), ERROR_FILE_NOT_FOUND.to_hresult());
    assert_eq!(Error::from(std::io::Error::from(missing.clone())), missing);
    assert_eq!(Error::from(u8::try_from(256).unwrap_err()).code(), ERROR_INVALID_DATA.to_hresult());
    let path = HSTRING::from(std::path::Path::new("/srv/ü"));
    assert!("/srv/ü" == path && path == path.to_os_string() && *h!("/srv") < path);
    assert!(std::collections::HashSet::from([path]).contains(h!("/srv/ü")));
    let guid = GUID::new().unwrap();
    assert_ne!(GUID::new(), Ok(guid));
    assert_eq!(GUID::try_from(format!("{guid:?}").to_lowercase().as_str()), Ok(guid));
    for bad in ["", "1", "+0000000-0000-0000-0000-000000000001", "000000000-000-0000-0000-000000000001"] {
        assert_eq!(GUID::try_from(bad).unwrap_err().code(), E_INVALIDARG);
    }
}

#[test]
fn system_functions_describe_this_machine() {
    use windows::Win32::System::SystemInformation::*;
    let (mut buffer, mut length) = ([0; 256], 0);
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap();
    // SAFETY: the buffer is longer than any host name.
    unsafe {
        let too_small = GetComputerNameExW(ComputerNamePhysicalDnsHostname, None, &mut length).unwrap_err();
        assert_eq!(too_small.code(), ERROR_MORE_DATA.to_hresult());
        let name = PWSTR(buffer.as_mut_ptr());
        GetComputerNameExW(ComputerNamePhysicalDnsHostname, Some(name), &mut length).unwrap();
        assert_eq!((name.to_string().ok().as_deref(), name.len()), (host.trim().split('.').next(), length as usize));
        let before = GetTickCount64();
        Sleep(2);
        assert!(GetTickCount64() > before && GetCurrentProcessId() == std::process::id());
    }
}
