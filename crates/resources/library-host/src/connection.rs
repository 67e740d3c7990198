//! Blocking reads and writes of length-prefixed `library.proto` messages.

use host_proto::library::{FromLibrary, ToLibrary, from_library};
use prost::Message;
use std::io::{self, Read, Write};

const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Reads one message. Returns `None` if the peer closed the connection between two messages.
pub(crate) fn read_message(from: &mut impl Read) -> io::Result<Option<ToLibrary>> {
    let mut length = [0; 4];
    if from.read(&mut length[..1])? == 0 {
        return Ok(None);
    }
    from.read_exact(&mut length[1..])?;
    let length = u32::from_be_bytes(length) as usize;
    if length > MESSAGE_BYTES_MAX {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "a message is too long"));
    }
    let mut bytes = vec![0; length];
    from.read_exact(&mut bytes)?;
    ToLibrary::decode(&bytes[..]).map(Some).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

pub(crate) fn write_message(to: &mut impl Write, resource: u32, message: from_library::Message) -> io::Result<()> {
    let message = FromLibrary { resource, message: Some(message) };
    let mut frame = vec![0; 4];
    message.encode(&mut frame).map_err(io::Error::other)?;
    let length = u32::try_from(frame.len() - 4).map_err(io::Error::other)?;
    frame[..4].copy_from_slice(&length.to_be_bytes());
    to.write_all(&frame)
}

#[cfg(test)]
mod tests {
    use super::*;
    use host_proto::library::{Log, to_library};

    #[test]
    fn framed_messages_round_trip() {
        let mut frame = Vec::new();
        let log = Log { level: 2, text: "Größe".into() };
        write_message(&mut frame, 7, from_library::Message::Log(log.clone())).unwrap();
        assert_eq!(frame[..4], (frame.len() as u32 - 4).to_be_bytes());
        let read = FromLibrary::decode(&frame[4..]).unwrap();
        assert_eq!(read, FromLibrary { resource: 7, message: Some(from_library::Message::Log(log)) });
        let message = ToLibrary { resource: 1, call: 9, message: Some(to_library::Message::Entry(1)) };
        let mut bytes = (message.encoded_len() as u32).to_be_bytes().to_vec();
        message.encode(&mut bytes).unwrap();
        assert_eq!(read_message(&mut &bytes[..]).unwrap(), Some(message));
        assert_eq!(read_message(&mut &[][..]).unwrap(), None);
        assert!(read_message(&mut &bytes[..5]).is_err(), "cut off");
        assert!(read_message(&mut &[0xff; 8][..]).is_err(), "too long");
    }
}
