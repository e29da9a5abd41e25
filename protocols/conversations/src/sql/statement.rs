//! One statement of a query.

use std::borrow::Cow;
use std::sync::{Arc, OnceLock};

#[cfg(not(feature = "parser"))]
use super::guess::of as find_tables;
#[cfg(feature = "parser")]
use super::tables::of as find_tables;
use super::tokens::{Kind, Tokens};
use super::verb::Verb;
use super::{Dialect, access, guess, outline, wording};
use crate::words::Words;
use crate::work::{Access, Work};

/// A statement of this length is kept as it is. A longer one loses its long strings.
const SHORT_STATEMENT: usize = 1024;
const LONGEST_STRING: usize = 256;

pub(crate) struct Statement {
    text: Box<[u8]>,
    dialect: Dialect,
    pub(crate) verb: Verb,
    /// Its end is missing.
    is_cut: bool,
    /// The length of its whole query affects its words.
    is_in_long_query: bool,
    key: OnceLock<u64>,
    access: OnceLock<Access>,
    writes_or_locks: OnceLock<bool>,
}

impl Statement {
    pub(crate) fn new(text: &[u8], dialect: Dialect, is_cut: bool) -> Arc<Statement> {
        Statement::in_query(text, dialect, is_cut, wording::is_long(text))
    }

    fn in_query(text: &[u8], dialect: Dialect, is_cut: bool, is_long: bool) -> Arc<Statement> {
        let text = without_long_strings(text, dialect);
        Arc::new(Statement {
            verb: if is_cut { Verb::Data } else { Verb::of(Tokens::new(&text, dialect), dialect) },
            text,
            dialect,
            is_cut,
            is_in_long_query: is_long,
            key: OnceLock::new(),
            access: OnceLock::new(),
            writes_or_locks: OnceLock::new(),
        })
    }

    /// The statements of a query.
    pub(crate) fn split(
        query: &[u8],
        dialect: Dialect,
        is_cut: bool,
    ) -> impl Iterator<Item = Arc<Statement>> {
        let (mut rest, is_long) = (Some(query), wording::is_long(query));
        std::iter::from_fn(move || {
            let text = rest?;
            let end = end_of_first(text, dialect);
            rest =
                end.map(|end| &text[end + 1..]).filter(|it| is_cut || !it.trim_ascii().is_empty());
            let text = &text[..end.unwrap_or(text.len())];
            Some(Statement::in_query(text, dialect, is_cut && rest.is_none(), is_long))
        })
    }

    /// The statement that begins at a position of this one.
    pub(super) fn inner(&self, start: usize) -> Arc<Statement> {
        Statement::new(&self.text[start..], self.dialect, self.is_cut)
    }

    fn tokens(&self) -> Tokens<'_> {
        Tokens::new(&self.text, self.dialect)
    }
}

/// The position of the semicolon after the first statement.
fn end_of_first(text: &[u8], dialect: Dialect) -> Option<usize> {
    if !text.contains(&b';') {
        return None;
    }
    let mut tokens = Tokens::new(text, dialect);
    let is_definition = tokens.peek()?.is("create");
    let (mut depth, mut is_routine) = (0_usize, false);
    while let Some(token) = tokens.next() {
        match token.text {
            b";" if depth == 0 => return Some(token.start),
            b"(" => depth += 1,
            b")" => depth = depth.saturating_sub(1),
            // The statements in the body of a routine are not executed now. Its end is not searched for.
            _ if token.is("begin") && (is_routine || tokens.skip_any("not")) => return None,
            _ => {
                is_routine |=
                    is_definition && depth == 0 && token.is_any("function procedure trigger event")
            }
        }
    }
    None
}

fn without_long_strings(text: &[u8], dialect: Dialect) -> Box<[u8]> {
    if text.len() <= SHORT_STATEMENT {
        return text.into();
    }
    let (mut kept, mut position) = (Vec::new(), 0);
    for token in Tokens::new(text, dialect) {
        if matches!(token.kind, Kind::String | Kind::Unclosed) && token.text.len() > LONGEST_STRING
        {
            kept.extend_from_slice(&text[position..token.start]);
            kept.extend_from_slice(if token.kind == Kind::String { b" '' " } else { b" '" });
            position = token.end();
        }
    }
    kept.extend_from_slice(&text[position..]);
    kept.into()
}

impl Work for Statement {
    fn access(&self) -> Cow<'_, Access> {
        Cow::Borrowed(self.access.get_or_init(|| match self.is_cut {
            true => Access::unknown(),
            false => access::of(&outline::of(self.tokens()), self.dialect, find_tables),
        }))
    }

    fn writes_or_locks(&self) -> bool {
        let guessed = || access::of(&outline::of(self.tokens()), self.dialect, guess::of);
        *self.writes_or_locks.get_or_init(|| !self.is_cut && !guessed().writes.is_empty())
    }

    fn key(&self) -> u64 {
        *self.key.get_or_init(|| outline::key(&outline::of(self.tokens()), self.verb))
    }

    fn add_words(&self, words: &mut Words) {
        wording::add(&self.text, self.is_in_long_query, words);
    }

    fn size(&self) -> usize {
        self.text.len() + size_of::<Statement>()
    }
}
