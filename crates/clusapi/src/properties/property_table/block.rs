//! Reads and writes the members of a caller's parameter block.

use crate::boundary::Win32Result;
use crate::ffi::marshal::{LocalMem, len_u32, wide_slice};
use crate::sys::*;

/// The memory layout of a member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MemberLayout {
    /// An inline number of this many bytes.
    Number(usize),
    /// A pointer to a NUL-terminated string.
    Text,
    /// A pointer followed by a size in bytes.
    Sized,
}

impl MemberLayout {
    /// Returns the layout for a CLUSPROP_FORMAT, or `None` if blocks cannot hold that format.
    pub fn from_format(format: u16) -> Option<MemberLayout> {
        Some(match i32::from(format) {
            CLUSPROP_FORMAT_DWORD | CLUSPROP_FORMAT_LONG => MemberLayout::Number(4),
            CLUSPROP_FORMAT_ULARGE_INTEGER | CLUSPROP_FORMAT_LARGE_INTEGER | CLUSPROP_FORMAT_FILETIME => {
                MemberLayout::Number(8)
            }
            CLUSPROP_FORMAT_SZ | CLUSPROP_FORMAT_EXPAND_SZ => MemberLayout::Text,
            CLUSPROP_FORMAT_MULTI_SZ | CLUSPROP_FORMAT_BINARY => MemberLayout::Sized,
            _ => return None,
        })
    }
}

/// Returns the bytes behind a pointer, including a string's NUL, or `None` for null. `size` is ignored for strings.
///
/// # Safety
/// `memory` is null or points to data of this layout.
pub unsafe fn pointee_bytes<'a>(layout: MemberLayout, memory: *const u8, size: u32) -> Option<&'a [u8]> {
    let size = match layout {
        // SAFETY: as above.
        MemberLayout::Text => size_of_val(unsafe { wide_slice(memory.cast()) }?) + size_of::<u16>(),
        _ => size as usize,
    };
    // SAFETY: as above.
    (!memory.is_null()).then(|| unsafe { std::slice::from_raw_parts(memory, size) })
}

/// A member of a block, which must outlive it. Members need not be aligned.
#[derive(Clone, Copy)]
pub struct Member {
    address: *mut u8,
    layout: MemberLayout,
}

impl Member {
    /// # Safety
    /// The block has a member of this layout at `offset`.
    pub unsafe fn new(block: *mut u8, offset: usize, layout: MemberLayout) -> Member {
        // SAFETY: as above.
        Member { address: unsafe { block.add(offset) }, layout }
    }

    /// Returns the bytes of the value, including a string's NUL, or `None` for a null pointer.
    ///
    /// # Safety
    /// A pointer in the member is null or points to data of its layout. The same applies to the methods below.
    pub unsafe fn data<'a>(&self) -> Option<&'a [u8]> {
        // SAFETY: as above.
        unsafe {
            match self.layout {
                MemberLayout::Number(size) => Some(std::slice::from_raw_parts(self.address, size)),
                layout => {
                    let (memory, size) = self.pointer();
                    pointee_bytes(layout, memory, size)
                }
            }
        }
    }

    /// Returns the member's pointer and size. The size is 0 for a string.
    unsafe fn pointer(&self) -> (*mut u8, u32) {
        // SAFETY: the member starts with a pointer.
        unsafe {
            let memory = self.address.cast::<*mut u8>().read_unaligned();
            match self.layout {
                MemberLayout::Sized => (memory, self.address.add(size_of::<*mut u8>()).cast::<u32>().read_unaligned()),
                _ => (memory, 0),
            }
        }
    }

    unsafe fn set_pointer(&self, memory: *mut u8, size: u32) {
        // SAFETY: as above.
        unsafe {
            self.address.cast::<*mut u8>().write_unaligned(memory);
            if self.layout == MemberLayout::Sized {
                self.address.add(size_of::<*mut u8>()).cast::<u32>().write_unaligned(size);
            }
        }
    }

    /// Frees the member's memory and sets it to null, unless `other` shares the pointer.
    pub unsafe fn free(&self, other: Option<Member>) {
        if let MemberLayout::Number(_) = self.layout {
            return;
        }
        // SAFETY: the memory that blocks point to comes from LocalAlloc.
        unsafe {
            let memory = self.pointer().0;
            if other.is_none_or(|other| other.pointer().0 != memory) {
                libc::free(memory.cast());
                self.set_pointer(std::ptr::null_mut(), 0);
            }
        }
    }
}

/// A new value for a member, with its memory already allocated so that applying it cannot fail.
pub struct MemberUpdate {
    member: Member,
    content: Content,
}

enum Content {
    Number(Vec<u8>),
    Memory(LocalMem, u32),
    Null,
}

impl MemberUpdate {
    /// Prepares an update from bytes in the form that [`Member::data`] returns.
    pub fn new(member: Member, data: Option<&[u8]>) -> Win32Result<MemberUpdate> {
        let content = match (member.layout, data) {
            (MemberLayout::Number(size), data) => Content::Number(data.map_or_else(|| vec![0; size], <[u8]>::to_vec)),
            (_, Some(data)) => Content::Memory(LocalMem::copy(data)?, len_u32(data.len())?),
            (_, None) => Content::Null,
        };
        Ok(MemberUpdate { member, content })
    }

    /// Writes the value without freeing the previous one.
    pub unsafe fn put(self) {
        // SAFETY: as above; numbers have the size of their members.
        unsafe {
            match self.content {
                Content::Number(bytes) => {
                    std::ptr::copy_nonoverlapping(bytes.as_ptr(), self.member.address, bytes.len());
                }
                Content::Memory(memory, size) => self.member.set_pointer(memory.into_raw(), size),
                Content::Null => self.member.set_pointer(std::ptr::null_mut(), 0),
            }
        }
    }

    /// Frees the previous value and writes the new one.
    pub unsafe fn replace(self) {
        // SAFETY: as above.
        unsafe {
            self.member.free(None);
            self.put();
        }
    }
}

/// Applies all prepared updates.
///
/// # Safety
/// Their blocks are still alive.
pub unsafe fn replace_all(updates: Vec<MemberUpdate>) {
    // SAFETY: as above.
    updates.into_iter().for_each(|update| unsafe { update.replace() });
}
