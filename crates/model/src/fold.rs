//! Case-insensitive comparison of names as in WSFC: character by character, using the simple uppercase mapping.
//!
//! A character whose uppercase form has several characters (`ß`) is left unchanged, so folding never changes the number
//! of characters. Folded names are ordered by code point. Every listing uses this order, and it must be the same on
//! every node. The mapping comes from Rust's Unicode tables, where later releases only add characters that were
//! unassigned before.

use equivalent::{Comparable, Equivalent};
use std::borrow::{Borrow, Cow};
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

/// A case-folded name, used as a map key. Compares and orders like its text.
#[derive(Clone, PartialEq, Eq)]
pub struct Folded {
    /// Decides most comparisons without following the pointer.
    prefix: Prefix,
    text: Arc<str>,
}

/// The first 16 bytes of a name, zero-padded, as integers that order like the bytes. It has two words because names
/// often start alike ("Web 1", "Web 2"), and following the pointer costs a cache miss.
type Prefix = [u64; 2];

impl Folded {
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

/// Folds a name into an owned key.
pub fn fold(name: &str) -> Folded {
    let text = fold_text(name);
    Folded { prefix: prefix(text.as_bytes()), text: Arc::from(text) }
}

/// A folded name for map lookups. Does not allocate for ASCII names of ordinary length.
pub struct Probe<'a> {
    prefix: Prefix,
    text: ProbeText<'a>,
}

enum ProbeText<'a> {
    Short { bytes: [u8; SHORT_BYTES], length: usize },
    Long(Cow<'a, str>),
}

/// Size of the inline buffer: enough for a GUID and for every property name.
const SHORT_BYTES: usize = 56;

impl Probe<'_> {
    pub fn new(name: &str) -> Probe<'_> {
        if name.len() > SHORT_BYTES || !name.is_ascii() {
            let text = fold_text(name);
            return Probe { prefix: prefix(text.as_bytes()), text: ProbeText::Long(text) };
        }
        let mut bytes = [0; SHORT_BYTES];
        bytes[..name.len()].copy_from_slice(name.as_bytes());
        bytes.make_ascii_uppercase();
        Probe { prefix: prefix(&bytes), text: ProbeText::Short { bytes, length: name.len() } }
    }

    fn as_bytes(&self) -> &[u8] {
        match &self.text {
            ProbeText::Short { bytes, length } => &bytes[..*length],
            ProbeText::Long(text) => text.as_bytes(),
        }
    }
}

impl Equivalent<Folded> for Probe<'_> {
    fn equivalent(&self, key: &Folded) -> bool {
        self.compare(key) == Ordering::Equal
    }
}

impl Comparable<Folded> for Probe<'_> {
    fn compare(&self, key: &Folded) -> Ordering {
        self.prefix.cmp(&key.prefix).then_with(|| compare_rest(self.as_bytes(), key.text.as_bytes()))
    }
}

impl Ord for Folded {
    fn cmp(&self, other: &Folded) -> Ordering {
        self.prefix.cmp(&other.prefix).then_with(|| compare_rest(self.text.as_bytes(), other.text.as_bytes()))
    }
}

impl PartialOrd for Folded {
    fn partial_cmp(&self, other: &Folded) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Folded {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.text.hash(state);
    }
}

/// Lets a map of folded names be queried with the result of [`fold_text`].
impl Borrow<str> for Folded {
    fn borrow(&self) -> &str {
        &self.text
    }
}

fn prefix(text: &[u8]) -> Prefix {
    let mut first = [[0; size_of::<u64>()]; 2];
    let length = text.len().min(size_of::<Prefix>());
    first.as_flattened_mut()[..length].copy_from_slice(&text[..length]);
    first.map(u64::from_be_bytes)
}

/// Compares two names with equal prefixes. If both fit in the prefix, they can differ only in trailing NULs, so the
/// lengths decide without reading the text.
fn compare_rest(a: &[u8], b: &[u8]) -> Ordering {
    match a.len().max(b.len()) <= size_of::<Prefix>() {
        true => a.len().cmp(&b.len()),
        false => a.cmp(b),
    }
}

/// Folds a name without building a key. Borrows ASCII names that are already folded.
pub fn fold_text(name: &str) -> Cow<'_, str> {
    if name.is_ascii() {
        return match name.bytes().any(|byte| byte.is_ascii_lowercase()) {
            true => Cow::Owned(name.to_ascii_uppercase()),
            false => Cow::Borrowed(name),
        };
    }
    Cow::Owned(name.chars().map(fold_char).collect())
}

/// Returns whether two names are equal, ignoring case.
pub fn equals(a: &str, b: &str) -> bool {
    if a.is_ascii() && b.is_ascii() {
        return a.eq_ignore_ascii_case(b);
    }
    a.chars().map(fold_char).eq(b.chars().map(fold_char))
}

fn fold_char(c: char) -> char {
    let mut upper = c.to_uppercase();
    match (upper.next(), upper.next()) {
        (Some(single), None) => single,
        _ => c,
    }
}

impl Deref for Folded {
    type Target = str;
    fn deref(&self) -> &str {
        self.as_str()
    }
}

impl fmt::Display for Folded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl fmt::Debug for Folded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn multi_character_uppercase_is_not_folded() {
        assert_eq!(fold("straße").as_str(), "STRAßE");
        assert!(!equals("straße", "STRASSE"));
        assert!(equals("Größe", "gRÖßE"));
        assert!(equals("σ", "ς"), "both small sigmas have one capital");
        assert!(equals("Cluster Name", "cluster NAME"));
        assert!(!equals("a", "b"));
    }

    proptest! {
        #[test]
        fn equal_names_have_equal_keys(a in "\\PC{0,12}", b in "\\PC{0,12}") {
            prop_assert_eq!(equals(&a, &b), fold(&a) == fold(&b));
            prop_assert!(equals(&a, &fold(&a)));
            prop_assert_eq!(fold(&fold(&a)), fold(&a));
        }

        #[test]
        fn keys_and_probes_order_like_folded_text(a in "[a-bA-Bä\\x00]{0,70}", b in "[a-bA-Bä\\x00]{0,70}", same in 0usize..70) {
            let b: String = a.chars().take(same).chain(b.chars()).collect();
            let (x, y) = (fold(&a), fold(&b));
            prop_assert_eq!(x.cmp(&y), x.as_str().cmp(y.as_str()));
            prop_assert_eq!(Probe::new(&a).compare(&y), x.cmp(&y));
            prop_assert_eq!(Probe::new(&a).equivalent(&y), x == y);
        }
    }
}
