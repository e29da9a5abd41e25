//! Splits SQL into tokens.

/// Limits the recursion. SQLite limits the depth of expressions too.
const MAX_DEPTH: usize = 200;

pub enum Token {
    /// A keyword, a name without quotes, or a number.
    Word(String),
    /// A name or a string, without its quotes.
    Quoted(String),
    /// The hexadecimal digits of a blob.
    Blob(String),
    /// The tokens between two parentheses.
    Group(Vec<Token>),
    Sign(char),
}

impl Token {
    pub fn is(&self, keyword: &str) -> bool {
        matches!(self, Self::Word(word) if word.eq_ignore_ascii_case(keyword))
    }

    pub fn name(&self) -> Option<&str> {
        if let Self::Word(name) | Self::Quoted(name) = self { Some(name) } else { None }
    }
}

/// Returns nothing if a quote or a parenthesis is not closed.
pub fn tokens(mut sql: &str) -> Option<Vec<Token>> {
    group(&mut sql, 0)
}

fn group(sql: &mut &str, depth: usize) -> Option<Vec<Token>> {
    let mut tokens = Vec::new();
    loop {
        let Some(first) = sql.chars().next() else { return (depth == 0).then_some(tokens) };
        let start = *sql;
        *sql = &sql[first.len_utf8()..];
        match first {
            '-' if sql.starts_with('-') => *sql = sql.split_once('\n').map_or("", |(_, rest)| rest),
            '/' if sql.starts_with('*') => {
                *sql = sql[1..].split_once("*/").map_or("", |(_, rest)| rest)
            }
            '(' if depth == MAX_DEPTH => return None,
            '(' => tokens.push(Token::Group(group(sql, depth + 1)?)),
            ')' => return (depth > 0).then_some(tokens),
            '\'' | '"' | '`' => tokens.push(Token::Quoted(quoted(sql, first)?)),
            '[' => tokens.push(Token::Quoted(quoted(sql, ']')?)),
            'x' | 'X' if sql.starts_with('\'') => {
                *sql = &sql[1..];
                tokens.push(Token::Blob(quoted(sql, '\'')?));
            }
            _ if first.is_ascii_whitespace() => {}
            _ if is_in_word(first) || first == '.' => {
                let (word, rest) = start.split_at(word_length(start));
                tokens.push(Token::Word(word.into()));
                *sql = rest;
            }
            _ => tokens.push(Token::Sign(first)),
        }
    }
}

fn is_in_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '_' | '$') || !letter.is_ascii()
}

/// A number includes its point and the sign of its exponent.
fn word_length(sql: &str) -> usize {
    let is_number = sql.starts_with(|first: char| first.is_ascii_digit() || first == '.');
    let ends = |&(at, letter): &(usize, char)| match letter {
        '.' => !is_number,
        '+' | '-' => !(is_number && sql[..at].ends_with(['e', 'E'])),
        _ => !is_in_word(letter),
    };
    sql.char_indices().find(ends).map_or(sql.len(), |(at, _)| at)
}

/// Reads up to the closing quote. A doubled quote stands for itself.
fn quoted(sql: &mut &str, quote: char) -> Option<String> {
    let mut text = String::new();
    loop {
        let (part, rest) = sql.split_once(quote)?;
        text += part;
        *sql = rest;
        let Some(rest) = rest.strip_prefix(quote) else { return Some(text) };
        text.push(quote);
        *sql = rest;
    }
}
