//! Reads text files named on the command line.

use crate::args::Global;
use crate::exit_status::Failure;
use model::{Win32Code, saved_text};
use std::io::{self, Read};
use std::path::Path;

/// Reads a file, or standard input for `-`. Text in an unsupported encoding is refused with the offending line.
pub(crate) fn read(file: &Path) -> Result<String, Failure> {
    decode(file, read_bytes(file))
}

/// Like [`read`], for the input of a command that can be planned or sent over HTTP.
pub(crate) fn read_input(global: &Global, file: &Path) -> Result<String, Failure> {
    decode(file, global.input_or(|| read_bytes(file)))
}

/// Like [`read`], for a certificate or a private key. Windows exports these in binary formats by default.
pub(crate) fn read_pem(file: &Path) -> Result<String, Failure> {
    let bytes = read_bytes(file);
    // An ASN.1 sequence with a long or an indefinite length, which no text starts with.
    if let Ok([0x30, 0x80..=0x84, ..]) = bytes.as_deref() {
        let name = file.display();
        let message =
            format!("{name} is in DER or PKCS #12 format; convert it to PEM with openssl x509, pkey or pkcs12");
        return Err(Failure::refused(Win32Code::ERROR_INVALID_DATA, message));
    }
    decode(file, bytes)
}

fn read_bytes(file: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if file == Path::new("-") { io::stdin().read_to_end(&mut bytes).map(|_| bytes) } else { std::fs::read(file) }
}

fn decode(file: &Path, bytes: io::Result<Vec<u8>>) -> Result<String, Failure> {
    saved_text(&bytes.map_err(|error| Failure::io(format!("Cannot read {}", file.display()), &error))?)
        .map_err(|why| Failure::refused(Win32Code::ERROR_INVALID_DATA, format!("{} {why}", file.display())))
}
