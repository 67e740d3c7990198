//! Checks that the ABI between resource libraries and their host (`resource-abi`) matches the Windows metadata from
//! which the headers are generated.

use clusapi::sys;
use resource_abi::{STARTUP, STARTUP_EX, callbacks, exit, level, state, tables};
use std::ffi::CStr;
use std::mem::offset_of;

/// Asserts that two structs have the same size and field offsets.
macro_rules! same {
    ($($ours:ty = $theirs:ident { $($own:ident = $name:ident,)* })*) => {$(
        assert_eq!(size_of::<$ours>(), size_of::<sys::$theirs>(), "{}", stringify!($theirs));
        $(assert_eq!(offset_of!($ours, $own), offset_of!(sys::$theirs, $name), "{}", stringify!($theirs.$name));)*
    )*};
}

#[test]
fn struct_layouts_match_metadata() {
    same! {
        callbacks::ResourceStatus = RESOURCE_STATUS {
            state = ResourceState, check_point = CheckPoint, wait_hint = WaitHint, event = EventHandle,
        }
        callbacks::ResourceStatusEx = RESOURCE_STATUS_EX {
            state = ResourceState, check_point = CheckPoint, event = EventHandle,
            application_code = ApplicationSpecificErrorCode, flags = Flags, wait_hint = WaitHint,
        }
        callbacks::Callbacks = CLRES_CALLBACK_FUNCTION_TABLE {
            log_event = LogEvent, set_resource_status = SetResourceStatusEx, set_locked_mode = SetResourceLockedMode,
            signal_failure = SignalFailure, end_control = EndControlCall, extend_control = ExtendControlCall,
            set_internal_state = SetInternalState, arm_trace_watchdog = ArmWprWatchdogForCurrentResourceCall,
        }
        tables::FunctionsV1 = CLRES_V1_FUNCTIONS {
            open = Open, online = Online, is_alive = IsAlive, resource_control = ResourceControl,
            type_control = ResourceTypeControl,
        }
        tables::FunctionsV2 = CLRES_V2_FUNCTIONS { open = Open, is_alive = IsAlive, cancel = Cancel, }
        tables::FunctionsV3 = CLRES_V3_FUNCTIONS { begin_resource_control = BeginResourceControl, cancel = Cancel, }
        tables::FunctionsV4 = CLRES_V4_FUNCTIONS {
            begin_type_control = BeginResourceTypeControl, begin_type_control_as_user = BeginResourceTypeControlAsUser,
        }
        tables::Table<tables::FunctionsV4> = CLRES_FUNCTION_TABLE { functions = Anonymous, }
    }
}

#[test]
fn constants_match_metadata() {
    let states = [state::ONLINE, state::OFFLINE, state::FAILED, state::ONLINE_PENDING, state::OFFLINE_PENDING];
    let original = [
        sys::ClusterResourceOnline,
        sys::ClusterResourceOffline,
        sys::ClusterResourceFailed,
        sys::ClusterResourceOnlinePending,
        sys::ClusterResourceOfflinePending,
    ];
    assert_eq!(states, original);
    let levels = [level::INFORMATION, level::WARNING, level::ERROR, level::SEVERE];
    assert_eq!(levels, [sys::LOG_INFORMATION, sys::LOG_WARNING, sys::LOG_ERROR, sys::LOG_SEVERE]);
    let exits = [sys::ResourceExitStateContinue, sys::ResourceExitStateTerminate].map(i32::cast_unsigned);
    assert_eq!([exit::CONTINUE, exit::TERMINATE], exits);
    // SAFETY: both constants are NUL-terminated.
    let names = [sys::STARTUP_ROUTINE, sys::STARTUP_EX_ROUTINE].map(|name| unsafe { CStr::from_ptr(name.cast()) });
    assert_eq!([STARTUP, STARTUP_EX], names);
}
