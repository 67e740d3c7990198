//! UTF-16 strings, and formatting of `FormatMessage` placeholders such as `%1`, `%2!u!`, `%3!ws!` and `%4!08lx!`.

use std::ffi::{CStr, c_char};
use std::slice;

/// Encodes a string as NUL-terminated UTF-16.
pub(crate) fn to_wide(text: &str) -> Vec<u16> {
    text.encode_utf16().chain([0]).collect()
}

/// Returns a UTF-16 string without its terminator. A null pointer yields an empty string.
///
/// # Safety
///
/// `text` must be null, or NUL-terminated and valid for `'a`.
pub(crate) unsafe fn wide_slice<'a>(text: *const u16) -> &'a [u16] {
    if text.is_null() {
        return &[];
    }
    // SAFETY: guaranteed by the caller.
    unsafe {
        let length = (0..).take_while(|index| *text.add(*index) != 0).count();
        slice::from_raw_parts(text, length)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Segment {
    Text(String),
    /// A placeholder: the 1-based argument number and its format.
    Insert(usize, FormatSpec),
}

/// A printf format specification, written between the exclamation marks of a placeholder.
#[derive(Clone, PartialEq, Eq, Debug)]
struct FormatSpec {
    left: bool,
    zeros: bool,
    alternate: bool,
    sign: bool,
    width: usize,
    precision: Option<usize>,
    /// Length modifier, such as `h`, `l`, `w`, `ll` or `I64`.
    size: String,
    kind: char,
}

/// Upper limit for width and precision. No log line needs more.
const WIDTH_MAX: usize = 1024;

impl FormatSpec {
    /// Returns `None` for an invalid printf specification, which is then printed literally.
    fn parse(text: &str) -> Option<FormatSpec> {
        let body = text.trim_start_matches(['-', '+', ' ', '#', '0']);
        let flags = &text[..text.len() - body.len()];
        let kind = body.chars().next_back().filter(|kind| "diuxXocCsSp".contains(*kind))?;
        let number = |text: &str| {
            let digits = text.bytes().take_while(u8::is_ascii_digit).count();
            (text[..digits].parse::<usize>().unwrap_or(0).min(WIDTH_MAX), digits)
        };
        let (width, digits) = number(body);
        let mut rest = &body[digits..body.len() - 1];
        let mut precision = None;
        if let Some(after) = rest.strip_prefix('.') {
            let (places, digits) = number(after);
            (precision, rest) = (Some(places), &after[digits..]);
        }
        let is_size = ["", "h", "hh", "l", "ll", "w", "I", "I32", "I64", "j", "t", "z"].contains(&rest);
        let has = |flag| flags.contains(flag);
        is_size.then(|| FormatSpec {
            left: has('-'),
            zeros: has('0') && !has('-'),
            alternate: has('#'),
            sign: has('+'),
            width,
            precision,
            size: rest.to_owned(),
            kind,
        })
    }

    /// Returns whether the argument has 64 bits. `l` does not count, because a Windows LONG has 32 bits.
    fn is_64_bit(&self) -> bool {
        ["ll", "I", "I64", "j", "t", "z"].contains(&self.size.as_str())
    }

    fn integer(&self, value: u64) -> String {
        let value = if self.is_64_bit() { value } else { value & u64::from(u32::MAX) };
        let signed = if self.is_64_bit() { value.cast_signed() } else { i64::from(value as u32 as i32) };
        let prefix = if self.alternate && value != 0 { "0x" } else { "" };
        match self.kind {
            'x' => format!("{prefix}{value:x}"),
            'X' => format!("{prefix}{value:X}"),
            'o' => format!("{value:o}"),
            'u' => value.to_string(),
            _ if self.sign && signed >= 0 => format!("+{signed}"),
            _ => signed.to_string(),
        }
    }

    /// # Safety
    ///
    /// `value` must be of the type that this specification names.
    unsafe fn write(&self, value: u64) -> String {
        let is_narrow = self.kind == 'S' || self.size == "h";
        let text = match self.kind {
            's' | 'S' if value == 0 => "(null)".to_owned(),
            // SAFETY: the caller guarantees that `value` points to a NUL-terminated string.
            's' | 'S' if is_narrow => {
                unsafe { CStr::from_ptr(pointer::<c_char>(value)) }.to_string_lossy().into_owned()
            }
            // SAFETY: as above.
            's' | 'S' => String::from_utf16_lossy(unsafe { wide_slice(pointer(value)) }),
            'c' | 'C' => String::from_utf16_lossy(&[value as u16]),
            'p' => format!("{value:016X}"),
            _ => self.integer(value),
        };
        let is_text = "sScC".contains(self.kind);
        let text = match self.precision {
            Some(precision) if is_text => text.chars().take(precision).collect(),
            Some(precision) => pad(&text, precision, '0', false),
            None => text,
        };
        pad(&text, self.width, if self.zeros && !is_text { '0' } else { ' ' }, self.left)
    }
}

/// Converts an argument passed by the library back to a pointer.
fn pointer<T>(value: u64) -> *const T {
    std::ptr::with_exposed_provenance(value as usize)
}

fn pad(text: &str, width: usize, with: char, left: bool) -> String {
    let missing: String = std::iter::repeat_n(with, width.saturating_sub(text.chars().count())).collect();
    match text.strip_prefix('-').filter(|_| with == '0') {
        Some(digits) => format!("-{missing}{digits}"),
        None if left => format!("{text}{missing}"),
        None => format!("{missing}{text}"),
    }
}

/// Splits a format string into text and placeholders. `%0` ends the text, `%n` is a newline, and any other character
/// after `%` is literal.
fn segments(format: &[u16]) -> Vec<Segment> {
    let format = String::from_utf16_lossy(format);
    let (mut segments, mut text, mut rest) = (Vec::new(), String::new(), format.as_str());
    while let Some(index) = rest.find('%') {
        text.push_str(&rest[..index]);
        rest = &rest[index + 1..];
        let digits = rest.bytes().take(2).take_while(u8::is_ascii_digit).count();
        match (rest[..digits].parse::<usize>(), rest.chars().next()) {
            (Ok(0), _) => {
                rest = "";
            }
            (Ok(number), _) => {
                rest = &rest[digits..];
                let spec = rest.strip_prefix('!').and_then(|spec| spec.split_once('!'));
                let spec = spec.and_then(|(spec, after)| Some((FormatSpec::parse(spec)?, after)));
                let (spec, after) = spec.unwrap_or_else(|| (FormatSpec::parse("s").expect("printf knows it"), rest));
                segments.push(Segment::Text(std::mem::take(&mut text)));
                segments.push(Segment::Insert(number, spec));
                rest = after;
            }
            (Err(_), Some(character)) => {
                text.push(if character == 'n' { '\n' } else { character });
                rest = &rest[character.len_utf8()..];
            }
            (Err(_), None) => text.push('%'),
        }
    }
    text.push_str(rest);
    segments.push(Segment::Text(text));
    segments
}

/// Returns the number of arguments that a format string takes.
pub(crate) fn arguments(format: &[u16]) -> usize {
    let argument_number =
        |segment: &Segment| if let Segment::Insert(argument_number, _) = segment { *argument_number } else { 0 };
    segments(format).iter().map(argument_number).max().unwrap_or(0)
}

/// # Safety
///
/// Each argument must be of the type that `format` specifies.
pub(crate) unsafe fn format(format: &[u16], arguments: &[u64]) -> String {
    let write = |segment: Segment| match segment {
        Segment::Text(text) => text,
        // SAFETY: guaranteed by the caller.
        Segment::Insert(number, spec) => {
            arguments.get(number - 1).map_or_else(String::new, |value| unsafe { spec.write(*value) })
        }
    };
    segments(format).into_iter().map(write).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// # Safety
    ///
    /// Same as [`format`].
    unsafe fn formatted(text: &str, arguments: &[u64]) -> String {
        let text: Vec<u16> = text.encode_utf16().collect();
        assert_eq!(super::arguments(&text), arguments.len(), "{text:?}");
        // SAFETY: guaranteed by the caller.
        unsafe { format(&text, arguments) }
    }

    #[test]
    fn placeholders_are_formatted_as_on_windows() {
        let (wide, narrow) = (to_wide("Größe"), c"narrow");
        let (wide, narrow) = (wide.as_ptr().expose_provenance() as u64, narrow.as_ptr().expose_provenance() as u64);
        let garbage = 0xdead_beef_0000_0000;
        // SAFETY: every string placeholder gets a valid string pointer or null.
        unsafe {
            assert_eq!(formatted("plain 100%%, %r%n", &[]), "plain 100%, r\n");
            assert_eq!(formatted("%1 is %2!u!.", &[wide, garbage | 7]), "Größe is 7.");
            assert_eq!(formatted("%2!d! %1!ws!", &[wide, garbage | 0xffff_fffe]), "-2 Größe");
            assert_eq!(formatted("%1!hs! %2!S!", &[narrow, narrow]), "narrow narrow");
            assert_eq!(formatted("%1!08lx! %1!#x! %1!5u!|%1!-5u!|", &[255]), "000000ff 0xff   255|255  |");
            assert_eq!(formatted("%1!I64u!", &[1 << 40]), "1099511627776");
            assert_eq!(formatted("%1!05d!", &[0xffff_fff9]), "-0007");
            assert_eq!(formatted("%1!.3s!%2!s!", &[wide, 0]), "Grö(null)");
            assert_eq!(formatted("%1!c!%0 not this %2", &[65]), "A");
            assert_eq!(formatted("%1!q!", &[wide]), "Größe!q!");
            assert_eq!(formatted("ends in %", &[]), "ends in %");
        }
    }
}
