//! Cuts SQL into tokens, without allocation. Comments are skipped.

use super::Dialect;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    /// A keyword, or a name without quotes.
    Word,
    /// A name in quotes.
    Name,
    String,
    /// A number, or the placeholder of a parameter.
    Number,
    /// One byte of an operator, or punctuation.
    Symbol,
    /// A string or a name without its closing quote.
    Unclosed,
}

#[derive(Clone, Copy)]
pub(super) struct Token<'t> {
    pub(super) kind: Kind,
    pub(super) text: &'t [u8],
    /// Its position in the whole text.
    pub(super) start: usize,
}

impl<'t> Token<'t> {
    pub(super) fn end(&self) -> usize {
        self.start + self.text.len()
    }

    /// True if it is this keyword or symbol.
    pub(super) fn is(&self, text: &str) -> bool {
        self.text.eq_ignore_ascii_case(text.as_bytes())
    }

    /// True if it is one of these keywords or symbols, which spaces separate.
    pub(super) fn is_any(&self, texts: &str) -> bool {
        texts.as_bytes().split(|byte| *byte == b' ').any(|it| self.text.eq_ignore_ascii_case(it))
    }

    pub(super) fn is_name(&self) -> bool {
        matches!(self.kind, Kind::Word | Kind::Name)
    }

    pub(super) fn unquoted(&self) -> &'t [u8] {
        match self.text {
            [b'"' | b'`' | b'\'', inner @ .., _] => inner,
            text => text,
        }
    }
}

/// The remaining tokens of a text.
#[derive(Clone)]
pub(super) struct Tokens<'t> {
    text: &'t [u8],
    position: usize,
    is_mysql: bool,
    /// MySQL runs the content of a comment that begins with `/*!`.
    is_in_executed_comment: bool,
}

fn is_in_word(byte: &u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$' | 0x80..)
}

fn count(bytes: &[u8], is_counted: impl Fn(&u8) -> bool) -> usize {
    bytes.iter().position(|byte| !is_counted(byte)).unwrap_or(bytes.len())
}

impl<'t> Tokens<'t> {
    pub(super) fn new(text: &'t [u8], dialect: Dialect) -> Tokens<'t> {
        let is_mysql = dialect == Dialect::MySql;
        Tokens { text, position: 0, is_mysql, is_in_executed_comment: false }
    }

    pub(super) fn peek(&self) -> Option<Token<'t>> {
        self.clone().next()
    }

    /// Skips the next token if it is one of these keywords or symbols.
    pub(super) fn skip_any(&mut self, texts: &str) -> bool {
        let mut after = self.clone();
        let is_there = after.next().is_some_and(|token| token.is_any(texts));
        if is_there {
            *self = after;
        }
        is_there
    }

    /// The length of the space or the comment at the start of some bytes, or 0.
    fn gap(&mut self, rest: &[u8]) -> usize {
        let line = || count(rest, |byte| *byte != b'\n');
        match rest {
            [first, ..] if first.is_ascii_whitespace() => 1,
            [b'-', b'-', next, ..] if self.is_mysql && !next.is_ascii_whitespace() => 0,
            [b'-', b'-', ..] => line(),
            [b'#', ..] if self.is_mysql => line(),
            [b'/', b'*', b'!', version @ ..] | [b'/', b'*', b'M', b'!', version @ ..]
                if self.is_mysql =>
            {
                self.is_in_executed_comment = true;
                rest.len() - version.len() + count(version, u8::is_ascii_digit)
            }
            [b'*', b'/', ..] if self.is_in_executed_comment => {
                self.is_in_executed_comment = false;
                2
            }
            [b'/', b'*', ..] => self.comment(rest),
            _ => 0,
        }
    }

    /// The length of a comment. Those of PostgreSQL nest.
    fn comment(&self, rest: &[u8]) -> usize {
        let (mut length, mut depth) = (2, 1_usize);
        while depth > 0 && length < rest.len() {
            (length, depth) = match rest[length..] {
                [b'*', b'/', ..] => (length + 2, depth - 1),
                [b'/', b'*', ..] if !self.is_mysql => (length + 2, depth + 1),
                _ => (length + 1, depth),
            };
        }
        length
    }

    /// The kind and the length of the token at the start of some bytes. It has no length if it is not closed.
    fn measure(&self, rest: &[u8]) -> (Kind, Option<usize>) {
        match rest {
            [b'\'', ..] => (Kind::String, quoted(rest, self.is_mysql)),
            [b'"', ..] if self.is_mysql => (Kind::String, quoted(rest, true)),
            [b'"', ..] => (Kind::Name, quoted(rest, false)),
            [b'`', ..] if self.is_mysql => (Kind::Name, quoted(rest, false)),
            [b'?', ..] if self.is_mysql => (Kind::Number, Some(1)),
            [b'$', b'0'..=b'9', ..] if !self.is_mysql => {
                (Kind::Number, Some(count(rest, is_in_word)))
            }
            [b'$', after @ ..] if !self.is_mysql => {
                let tag = count(after, |byte| is_in_word(byte) && *byte != b'$');
                match rest.get(..tag + 2).filter(|tag| tag.ends_with(b"$")) {
                    Some(tag) => (Kind::String, dollar_quoted(rest, tag)),
                    None => (Kind::Symbol, Some(1)),
                }
            }
            [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => (Kind::Number, Some(number(rest))),
            [first, ..] if is_in_word(first) => self.measure_word(rest),
            _ => (Kind::Symbol, Some(1)),
        }
    }

    /// A word may be the prefix of a string, as in `E'\n'` and `_binary'a'`.
    fn measure_word(&self, rest: &[u8]) -> (Kind, Option<usize>) {
        let (word, after) = rest.split_at(count(rest, is_in_word));
        match (word, after) {
            ([b'e' | b'E' | b'x' | b'X' | b'b' | b'B' | b'n' | b'N'] | [b'_', ..], [b'\'', ..]) => {
                let has_escapes = self.is_mysql || word.eq_ignore_ascii_case(b"e");
                (Kind::String, quoted(after, has_escapes).map(|length| word.len() + length))
            }
            _ => (Kind::Word, Some(word.len())),
        }
    }
}

fn quoted(rest: &[u8], has_escapes: bool) -> Option<usize> {
    let (quote, mut length) = (rest[0], 1);
    loop {
        length += rest.get(length..)?.iter().position(|byte| *byte == quote || *byte == b'\\')?;
        length += match rest[length..] {
            [b'\\', ..] => 1 + usize::from(has_escapes),
            [_, next, ..] if next == quote => 2,
            _ => return Some(length + 1),
        };
    }
}

fn dollar_quoted(rest: &[u8], tag: &[u8]) -> Option<usize> {
    let is_tag = |part: &[u8]| part[0] == b'$' && part.iter().eq(tag);
    Some(rest[tag.len()..].windows(tag.len()).position(is_tag)? + 2 * tag.len())
}

fn number(rest: &[u8]) -> usize {
    let length = count(rest, |byte| is_in_word(byte) || *byte == b'.');
    match rest[length - 1..] {
        [b'e' | b'E', b'+' | b'-', ..] => {
            length + 1 + count(&rest[length + 1..], u8::is_ascii_digit)
        }
        _ => length,
    }
}

impl<'t> Iterator for Tokens<'t> {
    type Item = Token<'t>;

    fn next(&mut self) -> Option<Token<'t>> {
        while let gap @ 1.. = self.gap(&self.text[self.position..]) {
            self.position += gap;
        }
        let start = self.position;
        let rest = Some(&self.text[start..]).filter(|rest| !rest.is_empty())?;
        let (kind, length) = match self.measure(rest) {
            (kind, Some(length)) => (kind, length),
            (_, None) => (Kind::Unclosed, rest.len()),
        };
        self.position += length;
        Some(Token { kind, text: &rest[..length], start })
    }
}
