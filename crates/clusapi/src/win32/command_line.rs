//! Windows command lines: one string with all arguments, split and joined by the Windows rules for quotes and
//! backslashes.

use crate::boundary::{INVALID, Win32Result};
use crate::ffi::marshal;
use crate::sys::{PCWSTR, PWSTR};
use std::iter::{Peekable, repeat_n};
use std::str::Chars;
use std::sync::LazyLock;

exported! {
    /// Returns the command line of this process. It is never freed.
    fn quorate_GetCommandLineW() -> pointer PWSTR {
        static LINE: LazyLock<Vec<u16>> = LazyLock::new(|| {
            let arguments = std::env::args_os().map(|argument| argument.to_string_lossy().into_owned());
            marshal::to_wide(&join(arguments))
        });
        Ok(LINE.as_ptr().cast_mut())
    }

    /// Splits a command line into an argv array, in one allocation that LocalFree frees.
    fn quorate_CommandLineToArgvW(line: PCWSTR, count: *mut i32) -> pointer *mut PWSTR {
        let arguments = split(&marshal::read_str(line)?);
        let texts: Vec<Vec<u16>> = arguments.iter().map(|argument| marshal::to_wide(argument)).collect();
        marshal::put_required(count, i32::try_from(texts.len()).map_err(|_| INVALID)?)?;
        allocate_argv(&texts)
    }
}

/// Allocates a null-terminated array of pointers, followed by the strings they point to.
fn allocate_argv(texts: &[Vec<u16>]) -> Win32Result<*mut PWSTR> {
    let head = (texts.len() + 1) * size_of::<PWSTR>();
    let all = marshal::LocalMem::copy(&vec![0; head + texts.iter().map(|text| size_of_val(&text[..])).sum::<usize>()])?;
    let argv = all.into_raw::<PWSTR>();
    // SAFETY: the allocation holds all pointers and strings, and is aligned for pointers.
    unsafe {
        let mut cursor = argv.byte_add(head).cast::<u16>();
        for (index, text) in texts.iter().enumerate() {
            std::ptr::copy_nonoverlapping(text.as_ptr(), cursor, text.len());
            argv.add(index).write(cursor);
            cursor = cursor.add(text.len());
        }
    }
    Ok(argv)
}

fn is_blank(character: char) -> bool {
    matches!(character, ' ' | '\t')
}

/// Splits a command line. The first argument is the program, in which backslashes are literal.
pub fn split(line: &str) -> Vec<String> {
    let mut rest = line.trim_start_matches(is_blank).chars().peekable();
    let (mut program, mut is_quoted) = (String::new(), false);
    while let Some(character) = rest.next_if(|character| is_quoted || !is_blank(*character)) {
        match character {
            '"' => is_quoted = !is_quoted,
            other => program.push(other),
        }
    }
    let mut arguments = vec![program];
    loop {
        while rest.next_if(|character| is_blank(*character)).is_some() {}
        if rest.peek().is_none() {
            return arguments;
        }
        arguments.push(parse_argument(&mut rest));
    }
}

/// Parses one argument. Before a quote, two backslashes yield one, and a single backslash escapes the quote. Inside
/// quotes, two quotes yield one.
fn parse_argument(rest: &mut Peekable<Chars<'_>>) -> String {
    let (mut text, mut is_quoted) = (String::new(), false);
    loop {
        let mut backslashes = 0;
        while rest.next_if_eq(&'\\').is_some() {
            backslashes += 1;
        }
        match rest.next_if(|character| is_quoted || !is_blank(*character)) {
            Some('"') => {
                text.extend(repeat_n('\\', backslashes / 2));
                if backslashes % 2 == 1 || (is_quoted && rest.next_if_eq(&'"').is_some()) {
                    text.push('"');
                } else {
                    is_quoted = !is_quoted;
                }
            }
            other => {
                text.extend(repeat_n('\\', backslashes));
                let Some(other) = other else { return text };
                text.push(other);
            }
        }
    }
}

/// Joins arguments into a line; the inverse of [`split`].
fn join(arguments: impl Iterator<Item = String>) -> String {
    arguments.map(|argument| quoted(&argument)).collect::<Vec<_>>().join(" ")
}

fn quoted(argument: &str) -> String {
    if !argument.is_empty() && !argument.contains(|character| is_blank(character) || character == '"') {
        return argument.to_owned();
    }
    let (mut text, mut backslashes) = (String::from('"'), 0);
    for character in argument.chars() {
        if character == '"' {
            text.extend(repeat_n('\\', backslashes + 1));
        }
        backslashes = if character == '\\' { backslashes + 1 } else { 0 };
        text.push(character);
    }
    text.extend(repeat_n('\\', backslashes));
    text + "\""
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;

    #[test]
    fn split_follows_windows_quoting_rules() {
        for (line, expected) in [
            ("", &[""][..]),
            ("  server -v", &["server", "-v"]),
            (r#""/opt/my server" a\b "c d" ""e"#, &["/opt/my server", r"a\b", "c d", "e"]),
            (r#"x "a\"b" a\\"b c" \\\"d\ "e""f""#, &["x", r#"a"b"#, r"a\b c", r#"\"d\"#, r#"e"f"#]),
            (r#"x "open \\" y"#, &["x", r"open \", "y"]),
            (r#"x "" "never closed"#, &["x", "", "never closed"]),
        ] {
            assert_eq!(split(line), expected, "{line}");
        }
    }

    proptest! {
        #[test]
        fn split_inverts_join(arguments in vec(r#"[ab\\" ]{0,6}"#, 1..5)) {
            // A program name cannot contain a quote.
            let arguments: Vec<String> = std::iter::once("/bin/a b".to_owned()).chain(arguments).collect();
            prop_assert_eq!(split(&join(arguments.iter().cloned())), arguments);
        }
    }

    #[test]
    fn argv_is_null_terminated() {
        let (line, mut count) = (marshal::to_wide("program \"Größe 2\" 3"), 0);
        // SAFETY: the string and the count pointer are valid; the array has `count` strings and a null pointer.
        unsafe {
            let list = quorate_CommandLineToArgvW(line.as_ptr(), &raw mut count);
            let read = |index: i32| marshal::read_opt_str(*list.add(index as usize));
            assert_eq!((count, read(1), read(3)), (3, Ok(Some("Größe 2".to_owned())), Ok(None)));
            libc::free(list.cast());
            assert!(quorate_CommandLineToArgvW(line.as_ptr(), std::ptr::null_mut()).is_null());
        }
    }
}
