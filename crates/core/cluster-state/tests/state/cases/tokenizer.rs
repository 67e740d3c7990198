//! Tokenizer for the lines of a case. Double quotes group a token; inside them, `\"` and `\\` are escapes.

use crate::case_error::CaseError;

pub(crate) fn split(line: &str) -> Result<Vec<String>, CaseError> {
    let mut tokens = Vec::new();
    let mut rest = line.chars().peekable();
    loop {
        while rest.next_if(|c| c.is_whitespace()).is_some() {}
        let Some(&first) = rest.peek() else { return Ok(tokens) };
        let mut token = String::new();
        if first != '"' {
            while let Some(c) = rest.next_if(|c| !c.is_whitespace()) {
                token.push(c);
            }
            tokens.push(token);
            continue;
        }
        rest.next();
        loop {
            match rest.next() {
                None => return Err("a quote is not closed".into()),
                Some('"') => break,
                Some('\\') => token.push(rest.next().ok_or("a backslash at the end")?),
                Some(c) => token.push(c),
            }
        }
        tokens.push(token);
    }
}

/// A queue of tokens, consumed from the front.
pub(crate) struct Tokens {
    tokens: std::collections::VecDeque<String>,
}

impl Tokens {
    pub(crate) fn new(tokens: Vec<String>) -> Tokens {
        Tokens { tokens: tokens.into() }
    }

    pub(crate) fn next(&mut self, expected: &str) -> Result<String, CaseError> {
        self.tokens.pop_front().ok_or_else(|| CaseError(format!("{expected} is missing")))
    }

    pub(crate) fn try_next(&mut self) -> Option<String> {
        self.tokens.pop_front()
    }

    /// Consumes the next token if it equals `token`.
    pub(crate) fn accept(&mut self, token: &str) -> bool {
        let found = self.tokens.front().is_some_and(|next| next == token);
        if found {
            self.tokens.pop_front();
        }
        found
    }

    /// If the next token is `keyword`, consumes it and returns the token after it.
    pub(crate) fn value_after(&mut self, keyword: &str) -> Result<Option<String>, CaseError> {
        if self.accept(keyword) { self.next(keyword).map(Some) } else { Ok(None) }
    }

    pub(crate) fn rest(&mut self) -> Vec<String> {
        self.tokens.drain(..).collect()
    }

    /// Consumes the tokens before the first of `keywords`.
    pub(crate) fn take_until(&mut self, keywords: &[&str]) -> Vec<String> {
        let end = self.tokens.iter().position(|token| keywords.contains(&token.as_str())).unwrap_or(self.tokens.len());
        self.tokens.drain(..end).collect()
    }

    pub(crate) fn expect_end(&self) -> Result<(), CaseError> {
        if self.tokens.is_empty() { Ok(()) } else { Err(CaseError(format!("not understood: {:?}", self.tokens))) }
    }
}

/// Splits tokens into steps at commas. A comma may stand alone or end a token.
pub(crate) fn steps(tokens: Vec<String>) -> Vec<Tokens> {
    let (mut steps, mut step) = (Vec::new(), Vec::new());
    for token in tokens {
        match token.strip_suffix(',') {
            None => step.push(token),
            Some(start) => {
                step.extend((!start.is_empty()).then(|| start.to_owned()));
                steps.push(std::mem::take(&mut step));
            }
        }
    }
    steps.push(step);
    steps.into_iter().filter(|step| !step.is_empty()).map(Tokens::new).collect()
}

/// Parses a duration such as `500ms`, `3s`, `15min` or `1h`.
pub(crate) fn duration_ms(text: &str) -> Result<u64, CaseError> {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let number: u64 = text[..digits].parse().map_err(|_| CaseError(format!("not a length of time: {text}")))?;
    match &text[digits..] {
        "ms" => Ok(number),
        "s" => Ok(number * 1_000),
        "min" => Ok(number * 60_000),
        "h" => Ok(number * 3_600_000),
        unit => Err(CaseError(format!("not a unit of time: {unit:?} in {text}"))),
    }
}
