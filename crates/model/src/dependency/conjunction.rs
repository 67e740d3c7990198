//! Dependency expressions of groups and group sets, which allow only "and" (policies 11.3 to 11.6).

use super::{Parser, Token};
use crate::message;
use crate::message::Refused;

/// Parses `[a] and [b]` over names or ids. Empty text means no dependency.
///
/// Parentheses and braces have no effect, but must be balanced. They can nest to any depth, so the parser does not
/// recurse. `kind` names the kind of object in error messages. Fails with ERROR_INVALID_PARAMETER and the position,
/// counted in characters from 1.
pub fn parse_all(text: &str, kind: &str) -> Result<Vec<String>, Refused> {
    let mut parser = Parser { text, offset: 0, braces: true };
    let mut names = Vec::new();
    parser.skip_whitespace();
    if parser.offset == text.len() {
        return Ok(names);
    }
    let mut open: Vec<Token> = Vec::new();
    loop {
        // Expect a name.
        match parser.token()? {
            (_, token @ (Token::Open | Token::OpenBrace)) => {
                open.push(token);
                continue;
            }
            (_, Token::Name(name)) => names.push(name),
            (start, _) => return Err(parser.error(start, message!(NameExpected { kind }))),
        }
        // Consume what follows the name, up to the next "and".
        loop {
            match parser.token()? {
                (_, Token::And) => break,
                (start, Token::Or) => {
                    return Err(parser.error(start, message!(ExpressionNeedsAll { kind })));
                }
                (_, Token::Close) if open.last() == Some(&Token::Open) => drop(open.pop()),
                (_, Token::CloseBrace) if open.last() == Some(&Token::OpenBrace) => drop(open.pop()),
                (_, Token::End) if open.is_empty() => return Ok(names),
                (start, Token::End) => return Err(parser.error(start, message!(ParenthesisIsNotClosed))),
                (start, Token::Close | Token::CloseBrace) => {
                    return Err(parser.error(start, message!(ClosesWhatWasNotOpened)));
                }
                (start, _) => return Err(parser.error(start, message!(AndOrEndExpected))),
            }
        }
    }
}

/// Formats names as a canonical expression.
pub fn write_all<T: std::fmt::Display>(names: &[T]) -> String {
    names.iter().map(|name| format!("[{name}]")).collect::<Vec<_>>().join(" and ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::code::Win32Code;
    use proptest::collection::vec;
    use proptest::prelude::*;

    #[test]
    fn parse_all_ignores_parentheses_and_braces() {
        let read = |text: &str| parse_all(text, "group").unwrap_or_else(|refusal| panic!("{text}: {refusal}"));
        assert_eq!(read(" \t"), Vec::<String>::new());
        for text in ["[a]", "([a])", "{[a]}", "(([a]))", "{ ( [a] ) }"] {
            assert_eq!(read(text), ["a"], "{text}");
        }
        for text in ["[a] and [b]", "{[a] and [b]}", "{[a]} AND [b]", "([a]) and ([b])", "[a]and([b])"] {
            assert_eq!(read(text), ["a", "b"], "{text}");
        }
        assert_eq!(read("{[a]} and [b] and [c {or} d]"), ["a", "b", "c {or} d"]);
    }

    #[test]
    fn parse_all_errors_report_their_position() {
        for (text, position) in [
            ("a", 1),
            ("[a", 1),
            ("[]", 1),
            ("()", 2),
            ("{}", 2),
            ("[a] or [b]", 5),
            ("([a] or [b])", 6),
            ("[a] [b]", 5),
            ("[a] and", 8),
            ("[a] and and [b]", 9),
            ("([a]", 5),
            ("{[a])", 5),
            ("([a]}", 5),
            ("[a])", 4),
            ("and [a]", 1),
        ] {
            let refusal = parse_all(text, "group").expect_err(text);
            assert_eq!(refusal.code, Win32Code::ERROR_INVALID_PARAMETER, "{text}");
            assert!(refusal.message.to_string().contains(&format!("character {position}:")), "{text}: {refusal}");
        }
    }

    #[test]
    fn deep_nesting_does_not_overflow_the_stack() {
        let deep = 1_000_000;
        assert!(parse_all(&"(".repeat(deep), "group").is_err());
        let text = format!("{}[a]{}", "({".repeat(deep), "})".repeat(deep));
        assert_eq!(parse_all(&text, "group"), Ok(vec!["a".to_owned()]));
    }

    proptest! {
        #[test]
        fn conjunction_round_trips(names in vec("[^\\]]{0,6}x", 0..5)) {
            prop_assert_eq!(parse_all(&write_all(&names), "group"), Ok(names));
        }

        #[test]
        fn arbitrary_text_does_not_panic(text in "[\\[\\](){} aor&nd]{0,40}") {
            if let Ok(names) = parse_all(&text, "group") {
                prop_assert_eq!(parse_all(&write_all(&names), "group"), Ok(names));
            }
        }
    }
}
