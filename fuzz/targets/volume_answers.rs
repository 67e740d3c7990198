//! Fuzzes the parser for replies from a shared volume's kernel NFS server. The result must not depend on how the
//! network splits the stream.

#![no_main]

use libfuzzer_sys::fuzz_target;
use shared_volume::ReplyScanner;

fuzz_target!(|data: &[u8]| {
    let Some((cut, said)) = data.split_first() else { return };
    let whole = ReplyScanner::default().scan(said);
    let mut answers = ReplyScanner::default();
    let in_pieces = said.chunks(usize::from(*cut) + 1).fold(false, |doubtful, piece| answers.scan(piece) | doubtful);
    assert_eq!(whole, in_pieces);
});
