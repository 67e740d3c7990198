//! Implements `is_invalid` for all cluster handles, and `Send` for the handles that wrap a pointer. windows-rs has
//! these for only some handle types.

use crate::Win32::Foundation::HANDLE;
use crate::Win32::Networking::Clustering::*;
use crate::Win32::System::Registry::HKEY;
use crate::Win32::System::Services::SC_HANDLE;

macro_rules! impl_is_invalid {
    ($($name:ident)*) => {$(
        impl $name {
            /// Returns true if the handle is null or -1.
            pub fn is_invalid(&self) -> bool {
                matches!(self.0, 0 | -1)
            }
        }
    )*};
}

impl_is_invalid! {
    HCHANGE HCLUSCRYPTPROVIDER HCLUSENUM HCLUSENUMEX HCLUSTER HGROUP HGROUPENUM HGROUPENUMEX HGROUPSET HGROUPSETENUM
    HNETINTERFACE HNETINTERFACEENUM HNETWORK HNETWORKENUM HNODE HNODEENUM HNODEENUMEX HREGBATCH HREGBATCHNOTIFICATION
    HREGBATCHPORT HREGREADBATCH HREGREADBATCHREPLY HRESENUM HRESENUMEX HRESOURCE HRESTYPEENUM
}

macro_rules! impl_send {
    ($($name:ty)*) => {$(
        // SAFETY: a handle is only a key into the handle table, which any thread may use.
        unsafe impl Send for $name {}
    )*};
}

impl_send! { HANDLE HKEY SC_HANDLE }
