//! CompareString and CompareStringOrdinal. Case can be ignored in every script, and the result does not depend on the
//! locale.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::ffi::marshal;
use crate::sys::*;
use model::Win32Code;
use model::fold::fold_text;
use std::cmp::Ordering;

/// NORM_IGNORECASE and LINGUISTIC_IGNORECASE.
const IGNORES_CASE: u32 = 0x1 | 0x10;
/// SORT_STRINGSORT and NORM_LINGUISTIC_CASING, which are accepted and change nothing.
const IMPLIED_FLAGS: u32 = 0x1000 | 0x0800_0000;

exported! {
    /// Returns CSTR_LESS_THAN 1, CSTR_EQUAL 2 or CSTR_GREATER_THAN 3. A length of -1 means NUL-terminated.
    fn quorate_CompareStringW(
        _locale: u32,
        flags: u32,
        one: PCWSTR,
        one_length: i32,
        other: PCWSTR,
        other_length: i32,
    ) -> count u32 {
        if flags & !(IGNORES_CASE | IMPLIED_FLAGS) != 0 {
            return Err(Fail(Win32Code::ERROR_INVALID_FLAGS));
        }
        Ok(compare(&read(one, one_length)?, &read(other, other_length)?, flags & IGNORES_CASE != 0))
    }

    fn quorate_CompareStringOrdinal(
        one: PCWSTR,
        one_length: i32,
        other: PCWSTR,
        other_length: i32,
        ignores_case: BOOL,
    ) -> count u32 {
        Ok(compare(&read(one, one_length)?, &read(other, other_length)?, ignores_case != 0))
    }
}

/// # Safety
/// `text` is null, or has `length` units, or is NUL-terminated if `length` is negative.
unsafe fn read(text: PCWSTR, length: i32) -> Win32Result<String> {
    // SAFETY: as above.
    let units = unsafe {
        match usize::try_from(length) {
            Err(_) => marshal::wide_slice(text),
            Ok(length) => (!text.is_null()).then(|| std::slice::from_raw_parts(text, length)),
        }
    };
    units.map(String::from_utf16_lossy).ok_or(INVALID)
}

fn compare(one: &str, other: &str, ignores_case: bool) -> u32 {
    let order = if ignores_case { fold_text(one).cmp(&fold_text(other)) } else { one.cmp(other) };
    match order {
        Ordering::Less => 1,
        Ordering::Equal => 2,
        Ordering::Greater => 3,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::boundary::last_error;
    use crate::ffi::marshal::to_wide;

    #[test]
    fn compare_ignores_case_on_request() {
        let compare = |flags, one: &str, one_length, other: &str, other_length| {
            let (one, other) = (to_wide(one), to_wide(other));
            // SAFETY: no length below exceeds its string.
            unsafe { quorate_CompareStringW(0, flags, one.as_ptr(), one_length, other.as_ptr(), other_length) }
        };
        assert_eq!([compare(1, "GRÖSSE", -1, "grösse", -1), compare(0, "GRÖSSE", -1, "grösse", -1)], [2, 1]);
        assert_eq!(
            [compare(0, "abc", 2, "ab", -1), compare(0, "abc", -1, "ab", -1), compare(1, "a", 0, "B", 1)],
            [2, 3, 1]
        );
        assert_eq!((compare(2, "a", -1, "a", -1), last_error()), (0, 1004));
        let text = to_wide("a");
        // SAFETY: the pointers are null and a NUL-terminated string.
        let refused = unsafe { quorate_CompareStringOrdinal(std::ptr::null(), -1, text.as_ptr(), -1, 0) };
        assert_eq!((refused, last_error()), (0, 87));
    }
}
