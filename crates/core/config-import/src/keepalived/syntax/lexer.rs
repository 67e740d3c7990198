//! Splits a line into words and braces. Passwords end here, so that no later stage can print one.

use crate::placeholder::leading_expression;

const PASSWORD_KEYWORD: &str = "auth_pass";

pub(super) enum Token<'a> {
    /// `raw` is as written; `text` lacks the outer quotes, but still has its backslashes.
    Word {
        raw: &'a str,
        text: String,
    },
    Open,
    Close,
    /// Ends a statement.
    End,
    UnclosedQuote,
}

/// Removes the comment and the outer white space. As in keepalived, only double quotes protect `#` and `!`.
pub(super) fn strip_comment(line: &str) -> String {
    let (mut code, mut is_quoted) = (String::new(), false);
    let mut characters = line.chars();
    let has_template_comment = line.contains("#}");
    while let Some(c) = characters.next() {
        match c {
            // Cutting a template's `{# ... #}` or `{% if a != b %}` would leave a brace that opens a block.
            '#' if has_template_comment && code.ends_with('{') => {
                code.pop();
                break;
            }
            '!' if line.trim_start().starts_with("{%") => code.push(c),
            '#' | '!' if !is_quoted => break,
            '\\' => match characters.next() {
                Some(escaped @ ('#' | '!')) if !is_quoted => code.push(escaped),
                escaped => code.extend([c].into_iter().chain(escaped)),
            },
            _ => {
                is_quoted ^= c == '"';
                code.push(c);
            }
        }
    }
    code.trim().to_owned()
}

pub(super) fn tokenize(line: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut rest = line.trim_start();
    // `//` is no comment to keepalived, but people use it as one, since unknown words are mostly skipped.
    while !rest.is_empty() && !rest.starts_with("//") {
        if starts_with_password(rest) {
            let is_inline = tokens.iter().any(|token| matches!(token, Token::Open));
            tokens.extend([Token::End, Token::Word { raw: PASSWORD_KEYWORD, text: PASSWORD_KEYWORD.into() }]);
            rest = skip_password(rest, is_inline);
            continue;
        }
        let word = rest.split(char::is_whitespace).next().unwrap_or(rest);
        let is_item = matches!(tokens.last(), None | Some(Token::Open));
        let (token, length) = match rest.as_bytes()[0] {
            // Where a statement starts, `{name}` is a template variable rather than a block.
            b'{' if is_item && is_braced_word(word) => (Token::Word { raw: word, text: word.to_owned() }, word.len()),
            b'{' if leading_expression(rest).is_none() => (Token::Open, 1),
            b'}' => (Token::Close, 1),
            _ => leading_word(rest),
        };
        tokens.push(token);
        rest = rest[length..].trim_start();
    }
    tokens.push(Token::End);
    tokens
}

fn is_braced_word(word: &str) -> bool {
    let name = word.strip_prefix('{').and_then(|rest| rest.split_once('}')).map_or("", |(name, _)| name);
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

fn starts_with_password(text: &str) -> bool {
    let start = text.trim_start_matches(['"', '\'']).get(..PASSWORD_KEYWORD.len());
    start.is_some_and(|start| start.eq_ignore_ascii_case(PASSWORD_KEYWORD))
}

/// Returns the rest of the line from the brace that closes the block. A password can have any character, so a brace
/// that touches it counts only at the end of a block that began on this line.
fn skip_password(text: &str, is_inline: bool) -> &str {
    let after_quotes =
        text.splitn(3, '"').nth(2).filter(|_| text.split_whitespace().nth(1).is_some_and(|it| it.starts_with('"')));
    let text = after_quotes.unwrap_or(text);
    let stands_alone = |index: &usize| {
        text[..*index].ends_with(char::is_whitespace)
            && text[index + 1..].chars().next().is_none_or(char::is_whitespace)
    };
    match text.match_indices('}').map(|(index, _)| index).find(stands_alone) {
        Some(index) => &text[index..],
        None if is_inline => &text[text.trim_end_matches('}').len()..],
        None => "",
    }
}

/// Returns the word with which `line` starts, and its length.
fn leading_word(line: &str) -> (Token<'_>, usize) {
    let (mut text, mut quote, mut end) = (String::new(), None, 0);
    while let Some(c) = line[end..].chars().next() {
        let rest = &line[end..];
        let verbatim = match c {
            '\\' => Some(&rest[..rest.chars().take(2).map(char::len_utf8).sum()]),
            _ => leading_expression(rest),
        };
        match (verbatim, quote) {
            (Some(verbatim), _) => text.push_str(verbatim),
            (_, None) if c.is_whitespace() || c == '{' || c == '}' => break,
            (_, None) if c == '"' && super::takes_command(&text) => break,
            (_, None) if c == '"' || c == '\'' => quote = Some(c),
            (_, Some(open)) if c == open => quote = None,
            _ => text.push(c),
        }
        end += verbatim.map_or(c.len_utf8(), str::len);
    }
    (if quote.is_some() { Token::UnclosedQuote } else { Token::Word { raw: &line[..end], text } }, end)
}
