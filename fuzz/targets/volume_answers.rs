//! Fuzzes the parser for replies from a shared volume's kernel NFS server. The result must not depend on how the
//! network splits the stream.

#![no_main]

use libfuzzer_sys::fuzz_target;
use shared_volume::Answers;

fuzz_target!(|data: &[u8]| {
    let Some((cut, said)) = data.split_first() else { return };
    let whole = Answers::default().take(said);
    let mut answers = Answers::default();
    let in_pieces = said.chunks(usize::from(*cut) + 1).fold(false, |doubtful, piece| answers.take(piece) | doubtful);
    assert_eq!(whole, in_pieces);
});
