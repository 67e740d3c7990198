//! Builds the tree of statements.
//!
//! It accepts more than keepalived does where the meaning is plain: braces that touch a word, semicolons, and several
//! statements on one line.

use super::budget::{Budget, check_depth};
use super::lexer::{Token, tokenize};
use super::preprocessor::Line;
use super::takes_command;
use crate::{Construct, ImportError, Location, Report};

/// Keywords that occur only outside of blocks. One inside shows that a brace is missing before it.
const OUTERMOST: &str = "global_defs virtual_server vrrp_instance vrrp_script vrrp_sync_group vrrp_track_process";

/// Keywords with one argument, and with none. After these, the line can go on with another of them.
const UNARY: &str = "advert_int auth_type fall file interface interval mcast_src_ip notify notify_backup notify_fault \
    notify_master notify_stop preempt_delay priority process rise router_id script script_user state timeout \
    unicast_src_ip user virtual_router_id weight";
const NULLARY: &str = "authentication enable_script_security init_fail nopreempt preempt smtp_alert track_file \
    track_interface track_process track_script unicast_peer use_vmac virtual_ipaddress virtual_ipaddress_excluded \
    virtual_routes";

pub(crate) struct Statement {
    pub construct: Construct,
    /// The first word. In a list, that is an address or a name.
    pub keyword: String,
    pub arguments: Vec<String>,
    pub block: Option<Vec<Statement>>,
}

impl Statement {
    pub(crate) fn children(&self) -> &[Statement] {
        self.block.as_deref().unwrap_or_default()
    }

    pub(crate) fn words(&self) -> impl Iterator<Item = &str> {
        [&self.keyword].into_iter().chain(&self.arguments).map(String::as_str)
    }

    /// Returns the construct without its arguments, for statements in which those may be secret.
    pub(crate) fn keyword_only(&self) -> Construct {
        self.construct.location.construct(self.keyword.split('=').next().unwrap_or_default())
    }
}

pub(crate) fn parse(lines: &[Line], budget: &mut Budget, report: &mut Report) -> Result<Vec<Statement>, ImportError> {
    let mut parser = Parser { report, outermost: Vec::new(), open: Vec::new(), words: Vec::new() };
    for Line { location, text } in lines {
        for token in tokenize(text) {
            if !matches!(token, Token::Word { .. }) {
                budget.spend(location, 0)?;
            }
            parser.push(location, token);
            check_depth(location, parser.open.len())?;
        }
    }
    parser.close_all();
    Ok(parser.outermost)
}

struct Parser<'a> {
    report: &'a mut Report,
    outermost: Vec<Statement>,
    /// The statements whose blocks are not closed yet.
    open: Vec<Statement>,
    /// The words of the current statement, as written and unquoted.
    words: Vec<(&'a str, String)>,
}

impl<'a> Parser<'a> {
    fn push(&mut self, location: &Location, token: Token<'a>) {
        match token {
            Token::Word { raw, text } => self.push_word(location, raw, text),
            Token::End => self.end_statement(location),
            Token::Open => {
                self.end_statement(location);
                let header = self.siblings().pop_if(|last| last.block.is_none()).unwrap_or_else(|| Statement {
                    construct: location.construct("{"),
                    keyword: "{".into(),
                    arguments: Vec::new(),
                    block: None,
                });
                self.open.push(Statement { block: Some(Vec::new()), ..header });
            }
            Token::Close => {
                self.end_statement(location);
                match self.open.pop() {
                    Some(statement) => self.siblings().push(statement),
                    None => self.report.approximate(&location.construct("}"), "it closes no block, and is ignored"),
                }
            }
            Token::UnclosedQuote => {
                self.words.clear();
                self.report.refuse(&location.construct("quote"), "it is not closed on its line");
            }
        }
    }

    fn push_word(&mut self, location: &Location, raw: &'a str, mut text: String) {
        let is_complete = match &self.words[..] {
            [(keyword, _)] => is_among(NULLARY, keyword),
            [(keyword, _), _] => is_among(UNARY, keyword),
            _ => false,
        };
        let keyword = self.words.first().map_or("", |(keyword, _)| keyword);
        // A script may be followed by the name of its user.
        let is_argument = keyword.starts_with("notify") && raw == "user";
        if is_complete && !is_argument && (is_among(UNARY, raw) || is_among(NULLARY, raw)) {
            self.end_statement(location);
        }
        let is_last = raw.ends_with(';') && !(takes_command(keyword) && raw == ";");
        if is_last {
            text.pop();
        }
        if !is_last || !text.is_empty() {
            self.words.push((raw, text));
        }
        if is_last {
            self.end_statement(location);
        }
    }

    fn end_statement(&mut self, location: &Location) {
        let (raw, words): (Vec<&str>, Vec<String>) = self.words.drain(..).unzip();
        let mut words = words.into_iter();
        let Some(keyword) = words.next() else { return };
        if is_among(OUTERMOST, &keyword) {
            self.close_all();
        }
        let construct = location.construct(&raw.join(" "));
        self.siblings().push(Statement { construct, keyword, arguments: words.collect(), block: None });
    }

    fn siblings(&mut self) -> &mut Vec<Statement> {
        self.open.last_mut().map_or(&mut self.outermost, |parent| parent.block.get_or_insert_default())
    }

    fn close_all(&mut self) {
        while let Some(statement) = self.open.pop() {
            self.report.refuse(&statement.keyword_only(), "a closing brace is missing in this block");
            self.siblings().push(statement);
        }
    }
}

/// Returns whether `word` is in a list that is separated by spaces.
pub(crate) fn is_among(list: &str, word: &str) -> bool {
    list.split(' ').any(|item| item == word)
}
