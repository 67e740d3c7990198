//! Lightweight protocol for state queries, for programs that send tens of thousands per second. It shares the socket
//! with gRPC.
//!
//! A client sends [`PREFACE`], which no HTTP/2 connection starts with, and then one query at a time. A query is a frame
//! with a [`client::StateQuery`], and its reply is a frame with a [`client::QueryReply`]. A frame is a 4-byte
//! little-endian length followed by that many bytes of protobuf.

use crate::client;
use crate::error::DecodeError;
use prost::Message;

/// First bytes of a connection. HTTP/2 starts with `PRI` instead.
pub const PREFACE: &[u8; 16] = b"quorate states 1";

const LENGTH_BYTES: usize = 4;
/// Maximum size of a query, far above the length of any name.
const QUERY_BYTES_MAX: usize = 4 * 1024;
/// Maximum size of a reply. The refusal of an unknown name includes suggestions.
const REPLY_BYTES_MAX: usize = 64 * 1024;

/// Appends a query frame to `bytes`.
pub fn put_question(query: &client::StateQuery, bytes: &mut Vec<u8>) {
    encode_frame(query, bytes);
}

/// Appends a reply frame to `bytes`.
pub fn put_answer(reply: &client::QueryReply, bytes: &mut Vec<u8>) {
    encode_frame(reply, bytes);
}

/// Decodes the first query in `bytes`, and returns it with the size of its frame. Returns `None` if the frame is
/// incomplete.
pub fn first_question(bytes: &[u8]) -> Result<Option<(client::StateQuery, usize)>, DecodeError> {
    decode_frame(bytes, QUERY_BYTES_MAX)
}

/// Decodes the first reply in `bytes`, and returns it with the size of its frame. Returns `None` if the frame is
/// incomplete.
pub fn first_answer(bytes: &[u8]) -> Result<Option<(client::QueryReply, usize)>, DecodeError> {
    decode_frame(bytes, REPLY_BYTES_MAX)
}

fn encode_frame(message: &impl Message, bytes: &mut Vec<u8>) {
    bytes.extend((message.encoded_len() as u32).to_le_bytes());
    message.encode_raw(bytes);
}

fn decode_frame<M: Message + Default>(bytes: &[u8], limit: usize) -> Result<Option<(M, usize)>, DecodeError> {
    let Some((length, rest)) = bytes.split_first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
    let length = u32::from_le_bytes(*length) as usize;
    if length > limit {
        return Err(DecodeError::Invalid("length of a frame"));
    }
    let Some(message) = rest.get(..length) else { return Ok(None) };
    Ok(Some((M::decode(message)?, LENGTH_BYTES + length)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_decoded_in_sequence() {
        let queries = ["n1", "", "a group of a longer name"]
            .map(|name| client::StateQuery { kind: client::ObjectKind::Group as i32, name: name.into() });
        let mut bytes = Vec::new();
        queries.iter().for_each(|query| put_question(query, &mut bytes));
        let mut rest = &bytes[..];
        for query in &queries {
            let (found, length) = first_question(rest).expect("a frame").expect("complete");
            assert_eq!(&found, query);
            for cut in 0..length {
                assert_eq!(first_question(&rest[..cut]), Ok(None));
            }
            rest = &rest[length..];
        }
        assert_eq!(first_question(rest), Ok(None));
    }

    #[test]
    fn oversized_and_malformed_frames_are_rejected() {
        let length = (QUERY_BYTES_MAX as u32 + 1).to_le_bytes();
        assert_eq!(first_question(&length), Err(DecodeError::Invalid("length of a frame")));
        assert!(first_answer(&length).expect("answers may be longer").is_none());
        assert!(matches!(first_answer(&[1, 0, 0, 0, 0xff]), Err(DecodeError::Malformed(_))));
        assert!(first_question(&PREFACE[..]).is_err());
    }
}
