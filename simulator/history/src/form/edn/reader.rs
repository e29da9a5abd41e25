//! The parser.

use super::Edn;
use crate::form::ImportError;

/// Maximum depth of nested values.
const MAX_DEPTH: usize = 32;

/// Reads a sequence of values.
pub(crate) struct Reader<'a> {
    rest: &'a str,
    line: usize,
    depth: usize,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        Reader { rest: text, line: 1, depth: 0 }
    }

    /// Line of the next value, from one.
    pub(crate) fn line(&mut self) -> usize {
        self.skip_blank();
        self.line
    }

    pub(crate) fn error(&self, problem: impl Into<String>) -> ImportError {
        ImportError::Syntax { line: self.line, problem: problem.into() }
    }

    /// Consumes the character if it comes next.
    pub(crate) fn take(&mut self, wanted: char) -> bool {
        self.skip_blank();
        let found = self.rest.starts_with(wanted);
        if found {
            self.advance(wanted.len_utf8());
        }
        found
    }

    /// The next value, or `None` at the end of the text or before a closing bracket.
    pub(crate) fn value(&mut self) -> Result<Option<Edn>, ImportError> {
        loop {
            self.skip_blank();
            let Some(next) = self.rest.chars().next() else { return Ok(None) };
            return match next {
                ')' | ']' | '}' if self.depth > 0 => Ok(None),
                ')' | ']' | '}' => Err(self.error(format!("{next} closes nothing"))),
                '(' => self.items(1, ')').map(Edn::List).map(Some),
                '[' => self.items(1, ']').map(Edn::Vector).map(Some),
                '{' => self.map().map(Some),
                '"' => self.text().map(Some),
                '\\' => self.character().map(Some),
                '#' if self.rest.starts_with("#{") => self.items(2, '}').map(Edn::Set).map(Some),
                '#' if self.rest.starts_with("##") => {
                    Ok(Some(Edn::Decimal(self.word().to_owned())))
                }
                '#' if self.rest.starts_with("#'") => Ok(Some(Edn::Symbol(self.word().to_owned()))),
                '#' if self.rest.starts_with("#\"") => self.regex().map(Some),
                '#' if self.rest.starts_with("#_") => {
                    self.advance(2);
                    self.nested(|reader| reader.one())?;
                    continue;
                }
                '#' => {
                    // Skip the tag and return its value.
                    self.word();
                    self.nested(|reader| reader.one()).map(Some)
                }
                _ => self.atom().map(Some),
            };
        }
    }

    fn one(&mut self) -> Result<Edn, ImportError> {
        self.value()?.ok_or_else(|| self.error("a value is missing"))
    }

    fn nested<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, ImportError>,
    ) -> Result<T, ImportError> {
        if self.depth == MAX_DEPTH {
            return Err(self.error(format!("nested more than {MAX_DEPTH} deep")));
        }
        self.depth += 1;
        let read = read(self);
        self.depth -= 1;
        read
    }

    fn items(&mut self, open: usize, close: char) -> Result<Vec<Edn>, ImportError> {
        let from = self.line;
        self.advance(open);
        self.nested(|reader| {
            let mut items = Vec::new();
            while let Some(item) = reader.value()? {
                items.push(item);
            }
            match reader.take(close) {
                true => Ok(items),
                false => Err(reader.error(format!("what begins in line {from} needs a {close}"))),
            }
        })
    }

    fn map(&mut self) -> Result<Edn, ImportError> {
        let mut items = self.items(1, '}')?.into_iter();
        let mut entries = Vec::new();
        while let Some(key) = items.next() {
            let value = items.next().ok_or_else(|| self.error(format!("{key} has no value")))?;
            entries.push((key, value));
        }
        Ok(Edn::Map(entries))
    }

    fn text(&mut self) -> Result<Edn, ImportError> {
        let mut text = String::new();
        self.advance(1);
        loop {
            let end = self.rest.find(['"', '\\']).ok_or_else(|| self.error("a text has no end"))?;
            text.push_str(&self.rest[..end]);
            let is_over = self.rest[end..].starts_with('"');
            self.advance(end + 1);
            if is_over {
                return Ok(Edn::Text(text));
            }
            text.push(self.escaped()?);
        }
    }

    /// Reads the rest of an escape sequence after its backslash.
    fn escaped(&mut self) -> Result<char, ImportError> {
        let unknown = "a text with an unknown escape";
        let letter = self.rest.chars().next().ok_or_else(|| self.error("a text has no end"))?;
        let character = match letter {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'b' => '\u{8}',
            'f' => '\u{c}',
            '"' | '\\' => letter,
            'u' => return self.unicode().ok_or_else(|| self.error(unknown)),
            _ => return Err(self.error(unknown)),
        };
        self.advance(letter.len_utf8());
        Ok(character)
    }

    /// Reads `u00e9`, a UTF-16 code unit. A character outside the basic multilingual plane consists
    /// of two escapes.
    fn unicode(&mut self) -> Option<char> {
        let unit = |text: &str| {
            let digits = text.strip_prefix('u')?.get(..4)?;
            let is_hex = digits.bytes().all(|digit| digit.is_ascii_hexdigit());
            is_hex.then(|| u16::from_str_radix(digits, 16).ok())?
        };
        let first = unit(self.rest)?;
        let second = self.rest[5..].strip_prefix('\\').and_then(unit);
        let mut characters = char::decode_utf16([Some(first), second].into_iter().flatten());
        // An unpaired surrogate is replaced.
        let character = characters.next()?.unwrap_or(char::REPLACEMENT_CHARACTER);
        self.advance(if character.len_utf16() == 2 { 11 } else { 5 });
        Some(character)
    }

    /// Reads a regular expression. It keeps its backslashes.
    fn regex(&mut self) -> Result<Edn, ImportError> {
        let mut is_escaped = false;
        let end = self.rest[2..].find(|it| {
            let ends = it == '"' && !is_escaped;
            is_escaped = it == '\\' && !is_escaped;
            ends
        });
        let end = end.ok_or_else(|| self.error("a text has no end"))?;
        let text = self.rest[2..2 + end].to_owned();
        self.advance(end + 3);
        Ok(Edn::Text(text))
    }

    /// Reads a character: `\a`, `\newline`, `\u00e9`, `\(`.
    fn character(&mut self) -> Result<Edn, ImportError> {
        let first = self.rest[1..].chars().next();
        let first = first.ok_or_else(|| self.error("a character is missing"))?;
        let start = 1 + first.len_utf8();
        let more = self.rest[start..].find(|it: char| !it.is_alphanumeric());
        let end = more.map_or(self.rest.len(), |more| start + more);
        let text = self.rest[..end].to_owned();
        self.advance(end);
        Ok(Edn::Symbol(text))
    }

    fn atom(&mut self) -> Result<Edn, ImportError> {
        let word = self.word();
        let first = word.chars().next().ok_or_else(|| self.error("this cannot be read"))?;
        let digits = word.trim_start_matches(['-', '+']);
        Ok(match word {
            "nil" => Edn::Nil,
            "true" => Edn::Bool(true),
            "false" => Edn::Bool(false),
            _ if first == ':' => Edn::Keyword(word[1..].to_owned()),
            _ if digits.starts_with(|digit: char| digit.is_ascii_digit()) => self.number(word)?,
            _ => Edn::Symbol(word.to_owned()),
        })
    }

    fn number(&self, word: &str) -> Result<Edn, ImportError> {
        if let Some(integer) = integer(word) {
            return Ok(Edn::Integer(integer));
        }
        let is_ratio = || {
            let parts = word.split_once('/');
            parts.is_some_and(|(one, other)| integer(one).is_some() && integer(other).is_some())
        };
        match word.trim_end_matches(['M', 'N']).parse::<f64>().is_ok() || is_ratio() {
            true => Ok(Edn::Decimal(word.to_owned())),
            false => Err(self.error(format!("{word} is not a number"))),
        }
    }

    /// Reads up to the next delimiter.
    fn word(&mut self) -> &'a str {
        let ends = |it: char| it.is_whitespace() || ",;\"()[]{}".contains(it);
        let end = self.rest.find(ends).unwrap_or(self.rest.len());
        let word = &self.rest[..end];
        self.advance(end);
        word
    }

    fn skip_blank(&mut self) {
        loop {
            let blank = |it: char| it.is_whitespace() || it == ',';
            let end = self.rest.find(|it| !blank(it)).unwrap_or(self.rest.len());
            self.advance(end);
            if !self.rest.starts_with(';') {
                return;
            }
            let end = self.rest.find('\n').unwrap_or(self.rest.len());
            self.advance(end);
        }
    }

    fn advance(&mut self, bytes: usize) {
        let (taken, rest) = self.rest.split_at(bytes);
        self.line += taken.bytes().filter(|&byte| byte == b'\n').count();
        self.rest = rest;
    }
}

/// Parses an integer in the syntax of Clojure: `-7`, `7N`, `0x1f`, `2r101`.
fn integer(word: &str) -> Option<i128> {
    let word = word.strip_suffix('N').unwrap_or(word);
    let digits = word.trim_start_matches(['-', '+']);
    let sign = &word[..word.len() - digits.len()];
    let (radix, digits) = match digits.strip_prefix("0x") {
        Some(digits) => (16, digits),
        None => match digits.split_once('r') {
            Some((radix, digits)) => (radix.parse().ok()?, digits),
            None => (10, digits),
        },
    };
    let is_radix = (2..=36).contains(&radix) && digits.starts_with(char::is_alphanumeric);
    is_radix.then(|| i128::from_str_radix(&format!("{sign}{digits}"), radix).ok())?
}
