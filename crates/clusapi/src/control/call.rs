//! Dispatch of one control call: buffer handling, access checks, and the context passed to the handlers.

use super::code::{Code, Support};
use super::library;
use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::{file_time, marshal};
use crate::objects::node;
use crate::session::{Cluster, map_deleted};
use crate::sys::{ClusterNodeDown, FILETIME, HNODE};
use client::{Client, Object, ObjectKind, Reply};
use model::value_list::{dwords, read_wide};
use model::{Refusal, Win32Code};
use std::slice;

/// Position of the object type within a control code.
const OBJECT_SHIFT: u32 = 24;
/// RESOURCE_TYPE_STORAGE_IS_CSV_FILE, to which WSFC gives the object type of a resource.
const IS_CSV_FILE: u32 = 0x0100_0229;
/// Maximum buffer size of a control call.
const BUFFER_MAX: u32 = 0x7FFF_FFFF;

/// The context that a control code handler receives.
pub struct Call<'a> {
    /// The connection, with the access level of the object's handle.
    pub cluster: Cluster,
    pub object: Object<'a>,
    pub code: &'static Code,
    /// The id of the node that is to execute the code, if the caller names one.
    pub host: Option<String>,
    pub input: &'a [u8],
    /// Size of the output buffer in bytes; `None` if the caller only asks for the size.
    pub capacity: Option<u32>,
}

impl Call<'_> {
    pub fn query<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        self.cluster.query(call)
    }

    pub fn change<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        self.cluster.change(call)
    }

    /// Returns the name or id of the object; empty for the cluster.
    pub fn name(&self) -> &str {
        self.object.name()
    }

    /// Parses the input as a NUL-terminated string.
    pub fn text(&self) -> Win32Result<String> {
        read_wide(self.input).ok_or(INVALID)
    }

    /// Parses the input as exactly `N` DWORDs.
    pub fn numbers<const N: usize>(&self) -> Win32Result<[u32; N]> {
        let (numbers, rest) = self.input.as_chunks::<4>();
        let numbers: Vec<u32> = numbers.iter().map(|number| u32::from_le_bytes(*number)).collect();
        let numbers = <[u32; N]>::try_from(numbers).ok().filter(|_| rest.is_empty());
        numbers.ok_or(INVALID)
    }
}

/// The output of a control code handler.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Output {
    Empty(Reply),
    Bytes(Vec<u8>),
}

impl Output {
    pub const DONE: Output = Output::Empty(Reply::Done);

    pub fn number(number: u32) -> Output {
        Output::numbers(&[number])
    }

    pub fn numbers(numbers: &[u32]) -> Output {
        Output::Bytes(dwords(numbers))
    }

    /// A NUL-terminated string.
    pub fn text(text: &str) -> Output {
        Output::Bytes(marshal::wide_bytes(text))
    }

    /// A MULTI_SZ: NUL-terminated strings followed by one more NUL.
    pub fn texts<T: AsRef<str>>(texts: impl IntoIterator<Item = T>) -> Output {
        Output::Bytes(marshal::multi_sz_bytes(texts))
    }

    /// A FILETIME, from Unix time in milliseconds.
    pub fn file_time(wall_ms: u64) -> Output {
        let FILETIME { dwLowDateTime, dwHighDateTime } = file_time::from_unix_ms(wall_ms);
        Output::numbers(&[dwLowDateTime, dwHighDateTime])
    }
}

/// The raw buffer arguments of a control function: input, input size, output, output size, and the pointer that
/// receives the returned size.
pub type RawBuffers = (*const core::ffi::c_void, u32, *mut core::ffi::c_void, u32, *mut u32);

/// The caller's input and output buffers.
pub struct Buffers<'a> {
    pub(super) input: &'a [u8],
    output: *mut u8,
    /// Size of the output buffer in bytes.
    pub(super) capacity: u32,
    returned: *mut u32,
}

impl Buffers<'_> {
    /// # Safety
    /// Each pointer is null or valid for the given size.
    pub unsafe fn new<'a>((input, input_bytes, output, capacity, returned): RawBuffers) -> Win32Result<Buffers<'a>> {
        let input_missing = input.is_null() && input_bytes > 0;
        check_parameter(!input_missing && input_bytes <= BUFFER_MAX && capacity <= BUFFER_MAX)?;
        // SAFETY: as above.
        let input =
            if input.is_null() { &[] } else { unsafe { slice::from_raw_parts(input.cast(), input_bytes as usize) } };
        let capacity = if output.is_null() { 0 } else { capacity };
        Ok(Buffers { input, output: output.cast(), capacity, returned })
    }

    /// Copies out the response of a resource library, which was given the buffer size. A null buffer queries the size
    /// and succeeds.
    pub fn write_library_response(&self, code: Win32Code, output: &[u8], size: u32) -> Win32Result<Reply> {
        let length = output.len().min(self.capacity as usize);
        // SAFETY: the caller guarantees that its pointers are valid, and the write stays within the buffer.
        unsafe {
            marshal::put(self.returned, size);
            if length > 0 {
                std::ptr::copy_nonoverlapping(output.as_ptr(), self.output, length);
            }
        }
        match code {
            Win32Code::ERROR_SUCCESS => Ok(Reply::Done),
            Win32Code::ERROR_MORE_DATA if self.output.is_null() => Ok(Reply::Done),
            Win32Code::ERROR_IO_PENDING => Ok(Reply::Pending),
            Win32Code::ERROR_RESOURCE_PROPERTIES_STORED => Ok(Reply::Stored),
            code => Err(Fail(code)),
        }
    }

    /// Copies out a handler's output. A null buffer queries the size and succeeds; a buffer that is too small is left
    /// untouched.
    fn write_output(&self, code: &Code, output: Output) -> Win32Result<Reply> {
        let (data, reply) = match output {
            Output::Empty(reply) => (Vec::new(), reply),
            Output::Bytes(bytes) => (bytes, Reply::Done),
        };
        let size = marshal::len_u32(data.len())?;
        let is_size_query = self.output.is_null() || (self.capacity == 0 && code.allows_size_query());
        // SAFETY: the caller guarantees that its pointers are valid, and the write stays within the buffer.
        unsafe {
            marshal::put(self.returned, size);
            if size == 0 || is_size_query {
                return Ok(reply);
            }
            if size > self.capacity {
                return Err(Fail(Win32Code::ERROR_MORE_DATA));
            }
            std::ptr::copy_nonoverlapping(data.as_ptr(), self.output, data.len());
        }
        Ok(reply)
    }
}

/// The object of a control call.
pub struct Target<'a> {
    /// The connection, with the access level of the object's handle.
    pub cluster: &'a Cluster,
    pub object: Object<'a>,
}

impl Target<'_> {
    /// Executes a control code. A code without an object type (`CLCTL_`) applies to this object.
    pub fn control(self, host: HNODE, code: u32, buffers: Buffers<'_>) -> Win32Result<Reply> {
        let host = node::optional_id(host, self.cluster)?;
        let kind = self.object.kind();
        let code = if code != 0 && code >> OBJECT_SHIFT == 0 { code | (kind as u32) << OBJECT_SHIFT } else { code };
        if let Some(reply) = library::forward(&self, host.as_deref(), code, &buffers)? {
            return Ok(reply);
        }
        let is_misnumbered = code == IS_CSV_FILE && kind == ObjectKind::ResourceType;
        let found = Code::find(if is_misnumbered { ObjectKind::Resource } else { kind }, code);
        let Some((found, Support::Handler(handler))) = found.map(|found| (found, &found.support)) else {
            return Err(Fail(Win32Code::ERROR_INVALID_FUNCTION));
        };
        if found.needs_full_access() {
            self.cluster.access.require_full()?;
        }
        if let Some(host) = &host {
            self.check_host(host)?;
            self.check_host_supports_type(host)?;
        }
        let call = Call {
            cluster: self.cluster.clone(),
            object: self.object,
            code: found,
            host,
            input: buffers.input,
            capacity: (!buffers.output.is_null()).then_some(buffers.capacity),
        };
        buffers.write_output(found, handler(&call).map_err(map_deleted)?)
    }

    /// Fails if the host node is down. Otherwise the node does not matter, because every running node would give the
    /// same response.
    fn check_host(&self, id: &str) -> Win32Result<()> {
        let is_down = self.cluster.state(ObjectKind::Node, id)?.state == ClusterNodeDown;
        if is_down { Err(Fail(Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE)) } else { Ok(()) }
    }

    /// For a resource type, the host node must support the type (errors 2, "node lacks the resource type").
    fn check_host_supports_type(&self, id: &str) -> Win32Result<()> {
        let Object::ResourceType(name) = self.object else { return Ok(()) };
        let node = self.cluster.query(async |client| client.node(id).await)?;
        let resource_type = self.cluster.query(async |client| client.resource_type(name).await)?;
        let is_supported = resource_type.possible_owners.contains(&node.name);
        if is_supported { Ok(()) } else { Err(Fail(Win32Code::ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_time_matches_windows() {
        // 1 January 2000, 00:00 UTC.
        let FILETIME { dwLowDateTime, dwHighDateTime } = file_time::from_unix_ms(946_684_800_000);
        assert_eq!(u64::from(dwHighDateTime) << 32 | u64::from(dwLowDateTime), 125_911_584_000_000_000);
        assert_eq!(Output::file_time(0), Output::numbers(&[0xD53E_8000, 0x019D_B1DE]));
    }

    #[test]
    fn multi_sz_ends_with_two_nuls() {
        assert_eq!(Output::texts(["a", "bc"]), Output::Bytes(vec![97, 0, 0, 0, 98, 0, 99, 0, 0, 0, 0, 0]));
        assert_eq!(Output::texts::<&str>([]), Output::Bytes(vec![0, 0]));
        assert_eq!(Output::text("a"), Output::Bytes(vec![97, 0, 0, 0]));
    }
}
