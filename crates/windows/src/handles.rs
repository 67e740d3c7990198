//! Handles can say whether they are one, and go from thread to thread. (windows-rs has this only on some.)

use crate::Win32::Foundation::HANDLE;
use crate::Win32::Networking::Clustering::*;
use crate::Win32::System::Registry::HKEY;
use crate::Win32::System::Services::SC_HANDLE;

macro_rules! impl_is_invalid {
    ($($name:ident)*) => {$(
        impl $name {
            /// Neither null nor all ones.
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
        // SAFETY: it is a number that leads to an object through a table, whatever thread asks.
        unsafe impl Send for $name {}
    )*};
}

impl_send! { HANDLE HKEY SC_HANDLE }
