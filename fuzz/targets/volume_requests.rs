//! Fuzzes the parser for the requests of a shared volume's kernel NFS client. The result must not depend on how the
//! network splits the stream.

#![no_main]

use libfuzzer_sys::fuzz_target;
use shared_volume::CallScanner;

fuzz_target!(|data: &[u8]| {
    let Some((cut, said)) = data.split_first() else { return };
    let whole = CallScanner::default().scan(said);
    let mut requests = CallScanner::default();
    let in_pieces: Vec<_> = said.chunks(usize::from(*cut) + 1).flat_map(|piece| requests.scan(piece)).collect();
    assert_eq!(whole, in_pieces);
});
