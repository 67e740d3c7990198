//! Provides `CLUSTERVERSIONINFO.CSDVersion`, the name that examples for windows-rs use for the field `szCSDVersion`.

use crate::Win32::Networking::Clustering::CLUSTERVERSIONINFO;
use core::fmt;
use core::ops::Deref;

/// A fixed-size UTF-16 array that displays as the string before its first NUL.
#[repr(transparent)]
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct FixedText<const N: usize>([u16; N]);

impl<const N: usize> fmt::Display for FixedText<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.0.split(|unit| *unit == 0).next().unwrap_or_default();
        f.write_str(&String::from_utf16_lossy(text))
    }
}

impl<const N: usize> fmt::Debug for FixedText<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{self}\"")
    }
}

/// A view of [`CLUSTERVERSIONINFO`] with the alternative field names.
#[repr(C)]
#[allow(non_snake_case, reason = "as windows-rs has it")]
pub struct VersionText {
    _size: u32,
    _numbers: [u16; 3],
    pub VendorId: FixedText<64>,
    pub CSDVersion: FixedText<64>,
}

const _: () = {
    use core::mem::offset_of;
    assert!(offset_of!(VersionText, VendorId) == offset_of!(CLUSTERVERSIONINFO, szVendorId));
    assert!(offset_of!(VersionText, CSDVersion) == offset_of!(CLUSTERVERSIONINFO, szCSDVersion));
    assert!(size_of::<VersionText>() <= size_of::<CLUSTERVERSIONINFO>());
    assert!(align_of::<VersionText>() <= align_of::<CLUSTERVERSIONINFO>());
};

impl Deref for CLUSTERVERSIONINFO {
    type Target = VersionText;

    fn deref(&self) -> &VersionText {
        // SAFETY: each field of the view has the layout and offset of its counterpart in windows-rs (asserted above).
        unsafe { &*core::ptr::from_ref(self).cast() }
    }
}
