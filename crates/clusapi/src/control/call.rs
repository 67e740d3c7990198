//! One control call: its rules, and what the functions in the table of codes see of it.

use super::code::{Code, Codes, Support};
use super::library;
use crate::boundary::{Fail, Win32Result};
use crate::ffi::{file_time, marshal};
use crate::objects::node;
use crate::session::access::Access;
use crate::session::{Cluster, map_deleted};
use crate::sys::{ClusterNodeDown, FILETIME, HNODE};
use client::{Client, Object, ObjectKind, Reply};
use model::{Refusal, Win32Code};
use std::slice;

/// Where the bits of a code begin that say for which kind of object it is.
const OBJECT_SHIFT: u32 = 24;
/// The largest buffer of a control call.
const BUFFER_MAX: u32 = 0x7FFF_FFFF;

/// A call as the table's functions see it.
pub struct Call<'a> {
    /// With the level of access of the object's handle.
    pub cluster: Cluster,
    pub object: Object<'a>,
    pub input: &'a [u8],
    /// For how many bytes there is room; `None` asks for the size.
    pub capacity: Option<u32>,
}

impl Call<'_> {
    pub fn query<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        self.cluster.query(call)
    }

    pub fn change<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        self.cluster.change(call)
    }

    /// The name or id of the object; empty for the cluster.
    pub fn name(&self) -> &str {
        self.object.name()
    }

    /// The input as a text, which ends in a NUL.
    pub fn text(&self) -> Win32Result<String> {
        let (units, odd) = self.input.as_chunks::<2>();
        let units: Vec<u16> = units.iter().map(|unit| u16::from_le_bytes(*unit)).collect();
        let end = units.iter().position(|unit| *unit == 0).filter(|_| odd.is_empty());
        let text = end.and_then(|end| String::from_utf16(&units[..end]).ok());
        text.ok_or(Fail(Win32Code::ERROR_INVALID_PARAMETER))
    }

    /// The input as so many numbers.
    pub fn numbers<const N: usize>(&self) -> Win32Result<[u32; N]> {
        let (numbers, rest) = self.input.as_chunks::<4>();
        let numbers: Vec<u32> = numbers.iter().map(|number| u32::from_le_bytes(*number)).collect();
        let numbers = <[u32; N]>::try_from(numbers).ok().filter(|_| rest.is_empty());
        numbers.ok_or(Fail(Win32Code::ERROR_INVALID_PARAMETER))
    }
}

/// What a code is answered.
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
        Output::Bytes(numbers.iter().flat_map(|number| number.to_le_bytes()).collect())
    }

    /// With its terminator.
    pub fn text(text: &str) -> Output {
        Output::Bytes(marshal::wide_bytes(text))
    }

    /// MULTI_SZ: each with its terminator, and one more.
    pub fn texts<T: AsRef<str>>(texts: impl IntoIterator<Item = T>) -> Output {
        Output::Bytes(marshal::multi_sz_bytes(texts))
    }

    /// A FILETIME, of milliseconds since 1970.
    pub fn file_time(wall_ms: u64) -> Output {
        let FILETIME { dwLowDateTime, dwHighDateTime } = file_time::from_unix_ms(wall_ms);
        Output::numbers(&[dwLowDateTime, dwHighDateTime])
    }
}

/// The last arguments of a control function, as they came: the input and its bytes, the room for the answer and its bytes, and where its
/// size is wanted.
pub type RawBuffers = (*const core::ffi::c_void, u32, *mut core::ffi::c_void, u32, *mut u32);

/// The caller's input, and where the answer goes.
pub struct Buffers<'a> {
    input: &'a [u8],
    output: *mut u8,
    capacity: u32,
    returned: *mut u32,
}

impl Buffers<'_> {
    /// # Safety
    /// Each pointer is null or points at as many bytes as are said.
    pub unsafe fn new<'a>((input, input_bytes, output, capacity, returned): RawBuffers) -> Win32Result<Buffers<'a>> {
        let input_missing = input.is_null() && input_bytes > 0;
        if input_missing || input_bytes > BUFFER_MAX || capacity > BUFFER_MAX {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        // SAFETY: as above.
        let input =
            if input.is_null() { &[] } else { unsafe { slice::from_raw_parts(input.cast(), input_bytes as usize) } };
        let capacity = if output.is_null() { 0 } else { capacity };
        Ok(Buffers { input, output: output.cast(), capacity, returned })
    }

    pub fn input(&self) -> &[u8] {
        self.input
    }

    /// For how many bytes there is room.
    pub fn capacity(&self) -> u32 {
        self.capacity
    }

    /// The answer of a library that knew the size of the buffer. A null buffer asks for the size, with success.
    pub fn write_library_response(&self, code: Win32Code, output: &[u8], size: u32) -> Win32Result<Reply> {
        let length = output.len().min(self.capacity as usize);
        // SAFETY: the caller's promise; not more is written than fits.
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

    /// A null buffer asks for the size, with success; one that is too small gets nothing.
    fn write_output(&self, code: &Code, output: Output) -> Win32Result<Reply> {
        let (data, reply) = match output {
            Output::Empty(reply) => (Vec::new(), reply),
            Output::Bytes(bytes) => (bytes, Reply::Done),
        };
        let size = marshal::len_u32(data.len())?;
        let is_size_query = self.output.is_null() || (self.capacity == 0 && code.allows_size_query());
        // SAFETY: the caller's promise; not more is written than fits.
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

/// The object of a control call, and what its handle permits.
pub struct Target<'a> {
    pub cluster: &'a Cluster,
    pub access: Access,
    pub object: Object<'a>,
    pub codes: &'static Codes,
}

impl Target<'_> {
    /// Carries a code out. One without the bits of its kind of object (`CLCTL_`) is for the object that it is given with.
    pub fn control(self, host: HNODE, code: u32, buffers: Buffers<'_>) -> Win32Result<Reply> {
        let host = node::optional_id(host, self.cluster)?;
        let code =
            if code != 0 && code >> OBJECT_SHIFT == 0 { code | self.codes.object_type << OBJECT_SHIFT } else { code };
        if let Some(reply) = library::forward(&self, host.as_deref(), code, &buffers)? {
            return Ok(reply);
        }
        let found = self.codes.codes.iter().find(|known| known.value == code);
        let Some((found, Support::Handler(handler))) = found.map(|found| (found, &found.support)) else {
            return Err(Fail(Win32Code::ERROR_INVALID_FUNCTION));
        };
        if found.needs_full_access() {
            self.access.require_full()?;
        }
        if let Some(host) = host {
            self.check_host(&host)?;
            self.check_host_supports_type(&host)?;
        }
        let call = Call {
            cluster: self.cluster.with_access(self.access),
            object: self.object,
            input: buffers.input,
            capacity: (!buffers.output.is_null()).then_some(buffers.capacity),
        };
        buffers.write_output(found, handler(&call).map_err(map_deleted)?)
    }

    /// The node that is to carry the call out has to be up. Whatever is asked here every such node knows.
    fn check_host(&self, id: &str) -> Win32Result<()> {
        let is_down = self.cluster.state(ObjectKind::Node, id)?.state == ClusterNodeDown;
        if is_down { Err(Fail(Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE)) } else { Ok(()) }
    }

    /// Of a resource type, a node is asked that has it (errors 2, "node lacks the resource type").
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
