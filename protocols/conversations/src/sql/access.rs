//! The data that a statement uses. The parser gets only the statements whose tables are hard to find.

use super::Dialect;
use super::tokens::{Kind, Token};
use crate::work::{Access, Level, channel};

/// The parser, or the guess. Returns nothing for a statement that it does not understand.
type FindTables = fn(&[Token<'_>], Dialect) -> Option<Access>;

/// The access of a statement with this outline.
pub(super) fn of(outline: &[Token<'_>], dialect: Dialect, find_tables: FindTables) -> Access {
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
        b"copy" => copy(rest, dialect, find_tables),
        b"declare" => after("for").and_then(|query| find_tables(query, dialect)),
        // Only `EXPLAIN ANALYZE` runs its statement.
        b"explain" => after("analyze").or(after("analyse")).is_none().then(Access::default),
        _ => find_tables(outline, dialect),
    };
    access.unwrap_or_else(Access::unknown)
}

fn only(level: Level, name: String) -> Access {
    let mut access = Access::default();
    access.add(level, name);
    access
}

/// The name of a table in small letters, without the default schema.
///
/// The default schema of MySQL is the current database, so only the schemas of the system stay.
pub(super) fn name(parts: &[&str], dialect: Dialect) -> Option<String> {
    let (table, qualifiers) = parts.split_last().filter(|it| !it.0.is_empty())?;
    let schema = qualifiers.last().map(|it| it.to_lowercase()).filter(|schema| match dialect {
        Dialect::Postgres => !matches!(&**schema, "public" | "pg_catalog"),
        Dialect::MySql => {
            matches!(&**schema, "information_schema" | "performance_schema" | "mysql" | "sys")
        }
    });
    Some(schema.map_or_else(String::new, |schema| schema + ".") + &table.to_lowercase())
}

/// The table whose name these tokens begin with.
pub(super) fn table(tokens: &[Token<'_>], dialect: Dialect) -> Option<String> {
    let dots = tokens.iter().skip(1).step_by(2).take_while(|it| it.is(".")).count();
    let parts = tokens.iter().step_by(2).take(dots + 1);
    let parts = parts.map(|it| str::from_utf8(it.unquoted()).ok().filter(|_| it.is_name()));
    name(&parts.collect::<Option<Vec<_>>>()?, dialect)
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

fn copy(tokens: &[Token<'_>], dialect: Dialect, find_tables: FindTables) -> Option<Access> {
    let output = tokens.windows(2).rposition(|pair| pair[0].is("to") && pair[1].is("stdout"));
    match output.map(|at| &tokens[..at]) {
        Some([open, query @ .., _]) if open.is("(") => find_tables(query, dialect),
        Some(source) => Some(only(Level::Read, table(source, dialect)?)),
        None if tokens.iter().any(|it| it.is("from"))
            && !tokens.iter().any(|it| it.is("program")) =>
        {
            Some(only(Level::Write, table(tokens, dialect)?))
        }
        None => None,
    }
}
