//! The data that a statement uses. The parser gets only the statements whose tables are hard to find.

use super::tokens::{Kind, Token};
use super::{Dialect, tables};
use crate::work::{Access, Level, channel};

/// The access of a statement with this outline.
pub(super) fn of(outline: &[Token<'_>], dialect: Dialect) -> Access {
    let [first, rest @ ..] = outline else { return Access::default() };
    let after = |word| rest.iter().position(|it| it.is(word)).map(|at| &rest[at + 1..]);
    let access = match &first.text.to_ascii_lowercase()[..] {
        _ if outline.iter().any(|token| token.kind == Kind::Unclosed) => None,
        b"notify" => rest.first().map(|name| {
            let name = if name.kind == Kind::Word {
                &name.text.to_ascii_lowercase()
            } else {
                name.unquoted()
            };
            only(Level::Write, channel(name))
        }),
        b"lock" => lock(rest, dialect),
        b"copy" => copy(rest, dialect),
        b"declare" => after("for").and_then(|query| tables::of(query, dialect)),
        // Only `EXPLAIN ANALYZE` runs its statement.
        b"explain" => after("analyze").or(after("analyse")).is_none().then(Access::default),
        _ => tables::of(outline, dialect),
    };
    access.unwrap_or_else(Access::unknown)
}

fn only(level: Level, name: String) -> Access {
    let mut access = Access::default();
    access.add(level, name);
    access
}

/// The table whose name these tokens begin with.
fn table(tokens: &[Token<'_>], dialect: Dialect) -> Option<String> {
    let dots = tokens.iter().skip(1).step_by(2).take_while(|it| it.is(".")).count();
    let parts = tokens.iter().step_by(2).take(dots + 1);
    let parts = parts.map(|it| str::from_utf8(it.unquoted()).ok().filter(|_| it.is_name()));
    tables::name(&parts.collect::<Option<Vec<_>>>()?, dialect)
}

/// `LOCK TABLE a, b IN SHARE MODE`, or `LOCK TABLES a WRITE, b READ`.
fn lock(tokens: &[Token<'_>], dialect: Dialect) -> Option<Access> {
    let mut access = Access::default();
    for item in tokens.split(|it| it.is(",")) {
        let start = item.iter().position(|it| !it.is_any("table tables only"))?;
        access.add(Level::Lock, table(&item[start..], dialect)?);
    }
    Some(access)
}

fn copy(tokens: &[Token<'_>], dialect: Dialect) -> Option<Access> {
    let output = tokens.windows(2).rposition(|pair| pair[0].is("to") && pair[1].is("stdout"));
    match output.map(|at| &tokens[..at]) {
        Some([open, query @ .., _]) if open.is("(") => tables::of(query, dialect),
        Some(source) => Some(only(Level::Read, table(source, dialect)?)),
        None if tokens.iter().any(|it| it.is("from"))
            && !tokens.iter().any(|it| it.is("program")) =>
        {
            Some(only(Level::Write, table(tokens, dialect)?))
        }
        None => None,
    }
}
