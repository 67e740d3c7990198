//! Parser for dependency expressions, which list the providers that a resource needs (policies 1). Groups and group
//! sets use a simpler form ([`parse_all`]).
//!
//! An expression is an AND of OR sets: `[a] and ([b] or [c])`. Names are in brackets and may contain anything except
//! `]`. There is no deeper nesting, and the parser never recurses.

mod conjunction;

pub use conjunction::{parse_all, write_all};

use crate::code::Win32Code;
use crate::message;
use crate::message::{Message, Refused};
use crate::name::shorten;
use std::fmt;

/// An AND of OR sets: each set needs one of its members. No set is empty, and an expression without sets has no
/// dependency.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Expression<T> {
    sets: Vec<Vec<T>>,
}

impl<T> Default for Expression<T> {
    fn default() -> Self {
        Expression { sets: Vec::new() }
    }
}

impl<T> Expression<T> {
    /// Builds an expression from OR sets, dropping empty ones.
    pub fn from_sets(sets: impl IntoIterator<Item = Vec<T>>) -> Expression<T> {
        Expression { sets: sets.into_iter().filter(|set| !set.is_empty()).collect() }
    }

    pub fn sets(&self) -> &[Vec<T>] {
        &self.sets
    }

    pub fn is_empty(&self) -> bool {
        self.sets.is_empty()
    }

    /// Returns every provider, in the order of the text.
    pub fn providers(&self) -> impl Iterator<Item = &T> {
        self.sets.iter().flatten()
    }

    /// Returns whether every set has a member that satisfies the predicate.
    pub fn satisfied(&self, mut predicate: impl FnMut(&T) -> bool) -> bool {
        self.sets.iter().all(|set| set.iter().any(&mut predicate))
    }

    /// Maps each provider, keeping the structure.
    pub fn map<U>(self, mut change: impl FnMut(T) -> U) -> Expression<U> {
        Expression { sets: self.sets.into_iter().map(|set| set.into_iter().map(&mut change).collect()).collect() }
    }

    /// Maps each provider, and stops at the first error.
    pub fn try_map<U, E>(self, mut change: impl FnMut(T) -> Result<U, E>) -> Result<Expression<U>, E> {
        let sets = self.sets.into_iter().map(|set| set.into_iter().map(&mut change).collect());
        Ok(Expression { sets: sets.collect::<Result<_, E>>()? })
    }
}

/// Writes the canonical form: names in brackets, and sets of several names in parentheses. Empty if there is no
/// dependency.
impl<T: fmt::Display> fmt::Display for Expression<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (n, set) in self.sets.iter().enumerate() {
            if n > 0 {
                f.write_str(" and ")?;
            }
            let (open, close) = if set.len() > 1 { ("(", ")") } else { ("", "") };
            f.write_str(open)?;
            for (m, name) in set.iter().enumerate() {
                let or = if m > 0 { " or " } else { "" };
                write!(f, "{or}[{name}]")?;
            }
            f.write_str(close)?;
        }
        Ok(())
    }
}

/// Parses an expression over names or ids. Empty text means no dependency.
///
/// In addition to the documented grammar it accepts `[a] and [b]` without parentheses, as administrators write it. `[a]
/// or [b] and [c]` is refused, because the grammar defines no precedence. Fails with ERROR_INVALID_PARAMETER and the
/// position, counted in characters from 1.
pub fn parse(text: &str) -> Result<Expression<String>, Refused> {
    let mut parser = Parser { text, offset: 0, braces: false };
    let mut sets: Vec<Vec<String>> = Vec::new();
    parser.skip_whitespace();
    if parser.offset == text.len() {
        return Ok(Expression { sets });
    }
    // The operator between the top-level terms: none yet, `and` or `or`.
    let mut joined_by = None;
    let mut last_was_group = false;
    loop {
        parser.skip_whitespace();
        let (start, term) = (parser.offset, parser.term()?);
        match joined_by {
            Some(Token::Or) if last_was_group || term.is_group => {
                return Err(parser.error(start, message!(ParenthesesBesideOr)));
            }
            Some(Token::Or) => sets.last_mut().expect("a term came before \"or\"").extend(term.names),
            _ => sets.push(term.names),
        }
        last_was_group = term.is_group;
        let (start, token) = parser.token()?;
        match token {
            Token::End => return Ok(Expression { sets }),
            Token::And | Token::Or if joined_by.is_none() => joined_by = Some(token),
            Token::And | Token::Or if joined_by.as_ref() == Some(&token) => {}
            Token::And | Token::Or => {
                return Err(parser.error(start, message!(AndWithOrNeedsParentheses)));
            }
            _ => return Err(parser.error(start, message!(AndOrOrEndExpected))),
        }
    }
}

/// Strips enclosing parentheses if that makes the text acceptable to [`parse`]. Otherwise returns the text unchanged.
pub fn without_outer_parentheses(text: &str) -> &str {
    let mut inner = text;
    while parse(inner).is_err() {
        let rest = inner.trim().strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
        // Empty parentheses are an error, not "no dependency".
        let Some(rest) = rest.filter(|rest| !rest.trim().is_empty()) else { return text };
        inner = rest;
    }
    inner
}

/// One resource, or an OR set in parentheses.
struct Term {
    names: Vec<String>,
    is_group: bool,
}

#[derive(PartialEq)]
enum Token {
    Name(String),
    And,
    Or,
    Open,
    Close,
    OpenBrace,
    CloseBrace,
    End,
}

struct Parser<'a> {
    text: &'a str,
    /// Byte offset, always on a character boundary.
    offset: usize,
    /// Whether braces are accepted as tokens.
    braces: bool,
}

impl Parser<'_> {
    fn term(&mut self) -> Result<Term, Refused> {
        match self.token()? {
            (_, Token::Name(name)) => Ok(Term { names: vec![name], is_group: false }),
            (_, Token::Open) => self.group(),
            (start, _) => Err(self.error(start, message!(NameExpected { kind: "resource" }))),
        }
    }

    /// Parses the OR set after an opening parenthesis.
    fn group(&mut self) -> Result<Term, Refused> {
        let mut names = Vec::new();
        loop {
            match self.token()? {
                (_, Token::Name(name)) => names.push(name),
                (start, Token::Open) => return Err(self.error(start, message!(ParenthesesInParentheses))),
                (start, _) => return Err(self.error(start, message!(NameExpected { kind: "resource" }))),
            }
            match self.token()? {
                (_, Token::Or) => {}
                (_, Token::Close) => return Ok(Term { names, is_group: true }),
                (start, Token::And) => return Err(self.error(start, message!(AndInParentheses))),
                (start, _) => return Err(self.error(start, message!(OrOrParenthesisExpected))),
            }
        }
    }

    fn skip_whitespace(&mut self) {
        let rest = &self.text[self.offset..];
        self.offset += rest.len() - rest.trim_start().len();
    }

    /// Returns the next token and its offset.
    fn token(&mut self) -> Result<(usize, Token), Refused> {
        self.skip_whitespace();
        let start = self.offset;
        let rest = &self.text[start..];
        let (length, token) = match rest.chars().next() {
            None => (0, Token::End),
            Some('(') => (1, Token::Open),
            Some(')') => (1, Token::Close),
            Some('{') if self.braces => (1, Token::OpenBrace),
            Some('}') if self.braces => (1, Token::CloseBrace),
            Some('[') => {
                let end = rest.find(']').ok_or_else(|| self.error(start, message!(BracketIsMissing)))?;
                if rest[1..end].trim().is_empty() {
                    return Err(self.error(start, message!(BracketsAreEmpty)));
                }
                (end + 1, Token::Name(rest[1..end].to_owned()))
            }
            Some(_) => {
                let word = rest.split(|c: char| !c.is_alphanumeric()).next().unwrap_or("");
                match word {
                    word if word.eq_ignore_ascii_case("and") => (word.len(), Token::And),
                    word if word.eq_ignore_ascii_case("or") => (word.len(), Token::Or),
                    _ => {
                        return Err(self.error(start, message!(WordIsUnknown)));
                    }
                }
            }
        };
        self.offset = start + length;
        Ok((start, token))
    }

    fn error(&self, at: usize, why: Message) -> Refused {
        let position = self.text[..at].chars().count() + 1;
        let message = message!(ExpressionIsUnreadable { expression: shorten(self.text), position, why });
        Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outer_parentheses_are_stripped_only_if_needed() {
        for (written, plain) in [
            ("([a] and [b])", "[a] and [b]"),
            ("(([a] or [b]))", "([a] or [b])"),
            (" (([a] or [b]) and [c]) ", "([a] or [b]) and [c]"),
            ("([a] or [b])", "([a] or [b])"),
            ("([a] or [b]) and ([c] or [d])", "([a] or [b]) and ([c] or [d])"),
            ("([a] or [b]) and ([c] and [d])", "([a] or [b]) and ([c] and [d])"),
            ("([a)]", "([a)]"),
            ("(", "("),
            ("()", "()"),
            ("", ""),
        ] {
            assert_eq!(without_outer_parentheses(written), plain, "{written}");
        }
    }
    use proptest::collection::vec;
    use proptest::prelude::*;

    fn sets(text: &str) -> Vec<Vec<String>> {
        parse(text).unwrap_or_else(|refusal| panic!("{text}: {refusal}")).sets().to_vec()
    }

    #[test]
    fn parse_accepts_grammar_and_shorthand() {
        let (a, b, c) = ("a".to_owned(), "b".to_owned(), "c".to_owned());
        let both = vec![vec![a.clone()], vec![b.clone()]];
        let either = vec![vec![a.clone(), b.clone()]];
        let mixed = vec![vec![a.clone()], vec![b.clone(), c.clone()]];
        for (text, expected) in [
            ("", vec![]),
            (" \t", vec![]),
            ("[a]", vec![vec![a.clone()]]),
            ("([a])", vec![vec![a.clone()]]),
            ("[a] and [b]", both.clone()),
            ("([a]) and ([b])", both.clone()),
            ("([a]) AND [b]", both.clone()),
            ("[a]and[b]", both.clone()),
            ("[a] or [b]", either.clone()),
            (" ( [a]Or[b] ) ", either.clone()),
            ("[a] and ([b] or [c])", mixed.clone()),
            ("([a]) and ([b] or [c])", mixed.clone()),
        ] {
            assert_eq!(sets(text), expected, "{text}");
        }
        assert_eq!(sets("[a (or) [b and c]"), [["a (or) [b and c"]]);
        assert_eq!(parse("([a] or [b]) AND ([c])").unwrap().to_string(), "([a] or [b]) and [c]");
    }

    #[test]
    fn parse_errors_report_their_position() {
        for (text, position) in [
            ("a", 1),
            ("[a", 1),
            ("[]", 1),
            ("[a] [b]", 5),
            ("[a] and", 8),
            ("and [a]", 1),
            ("[a] or [b] and [c]", 12),
            ("[a] and [b] or [c]", 13),
            ("([a] or [b]) or [c]", 17),
            ("[a] or ([b])", 8),
            ("([a] and [b])", 6),
            ("(([a]))", 2),
            ("()", 2),
            ("([a]", 5),
            ("[a])", 4),
            ("[a] andor [b]", 5),
            ("[ä] und [b]", 5),
        ] {
            let refusal = parse(text).expect_err(text);
            assert_eq!(refusal.code, Win32Code::ERROR_INVALID_PARAMETER, "{text}");
            assert!(refusal.message.to_string().contains(&format!("character {position}:")), "{text}: {refusal}");
        }
    }

    #[test]
    fn deep_nesting_is_refused_without_recursion() {
        assert!(parse(&"(".repeat(1_000_000)).is_err());
    }

    #[test]
    fn expression_needs_one_provider_of_each_set() {
        let expression = parse("[a] and ([b] or [c])").unwrap();
        let with = |online: &[&str]| expression.satisfied(|name| online.contains(&name.as_str()));
        assert!(with(&["a", "c"]) && with(&["a", "b"]) && with(&["a", "b", "c"]));
        assert!(!with(&["a"]) && !with(&["b", "c"]) && !with(&[]));
        assert!(parse("").unwrap().satisfied(|_| false), "no dependency needs nothing");
    }

    proptest! {
        #[test]
        fn expression_round_trips(sets in vec(vec("[^\\]]{0,6}x", 1..4), 0..5)) {
            let expression = Expression::from_sets(sets);
            prop_assert_eq!(parse(&expression.to_string()), Ok(expression));
        }

        #[test]
        fn arbitrary_text_does_not_panic(text in "[\\[\\]() aor&nd]{0,40}") {
            if let Ok(expression) = parse(&text) {
                prop_assert_eq!(parse(&expression.to_string()), Ok(expression));
            }
        }
    }
}
