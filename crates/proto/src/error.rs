//! The error for invalid input and small decoding functions, shared by every crate that decodes protobuf from outside.

use bytes::Bytes;
use model::Guid;
use std::fmt;

/// Error from decoding untrusted bytes. It contains none of the input, so it is safe to log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DecodeError {
    /// The bytes are not a valid encoding of the expected message.
    Malformed(String),
    /// A required field is missing, or has a variant that this program does not know.
    Missing(&'static str),
    /// A field has an invalid value.
    Invalid(&'static str),
    /// A client sent a command that only services may issue.
    NotOfClients,
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DecodeError::Malformed(reason) => write!(f, "malformed message: {reason}"),
            DecodeError::Missing(field) => write!(f, "missing or unknown: {field}"),
            DecodeError::Invalid(field) => write!(f, "invalid value: {field}"),
            DecodeError::NotOfClients => f.write_str("only nodes may send this command, not clients"),
        }
    }
}

impl std::error::Error for DecodeError {}

impl From<prost::DecodeError> for DecodeError {
    fn from(error: prost::DecodeError) -> DecodeError {
        DecodeError::Malformed(error.to_string())
    }
}

/// Unwraps a required field.
pub fn required<T>(field: Option<T>, name: &'static str) -> Result<T, DecodeError> {
    field.ok_or(DecodeError::Missing(name))
}

pub fn decode_guid(bytes: &[u8], name: &'static str) -> Result<Guid, DecodeError> {
    bytes.try_into().map(Guid).map_err(|_| DecodeError::Invalid(name))
}

pub fn encode_guid(guid: Guid) -> Bytes {
    Bytes::copy_from_slice(&guid.0)
}

/// Decodes each element, and stops at the first error.
pub fn decode_all<W, T>(list: Vec<W>, decode: impl FnMut(W) -> Result<T, DecodeError>) -> Result<Vec<T>, DecodeError> {
    list.into_iter().map(decode).collect()
}
