//! Guesses the tables of a statement from the names after its keywords.
//!
//! It finds only the first table of a list, may take a column or an alias for a table, and misses the writes of an
//! application's own functions.

use super::access::table;
use super::tokens::{Kind, Token};
use super::{Dialect, functions};
use crate::work::{Access, Level};

/// The keywords that may stand between a verb and its table.
const BEFORE_TABLE: &str =
    "into table only ignore low_priority high_priority delayed if not exists";
/// The keywords that may stand between `CREATE` and the kind of its object.
const BEFORE_OBJECT: &str = "or replace global local temp temporary unlogged materialized unique";

/// The access of a statement with this outline. Returns nothing for a statement of another kind, such as `CALL`.
pub(super) fn of(outline: &[Token<'_>], dialect: Dialect) -> Option<Access> {
    let first = outline.iter().find(|it| !it.is("("))?;
    let mut access = Access::default();
    if first.is_any("create alter drop truncate") {
        access.add(Level::Write, defined_table(outline, dialect)?);
        return Some(access);
    }
    if !first.is_any("select with values insert replace update delete merge") {
        return None;
    }
    let mut locks = false;
    for (position, token) in outline.iter().enumerate().filter(|it| it.1.kind == Kind::Word) {
        let (before, rest) = (&outline[..position], &outline[position + 1..]);
        let is_next = |words| rest.first().is_some_and(|next| next.is_any(words));
        // A statement can also stand within the brackets of a `WITH`, or after them.
        let is_verb = before.last().is_none_or(|previous| previous.is_any("( )"));
        if is_verb && let Some(written) = written_table(token, rest, dialect) {
            if token.is("update") {
                access.add(Level::Read, written.clone());
            }
            access.add(Level::Write, written);
        } else if token.is_any("from join using") {
            access.reads.extend(next_table(rest, dialect).filter(|name| name != "dual"));
        } else if is_next("(") {
            add_call(token, &rest[1..], dialect, &mut access);
        }
        locks |= token.is("for") && is_next("update share no key");
        locks |= token.is("lock") && is_next("in");
    }
    if locks {
        access.reads.clone().into_iter().for_each(|name| access.add(Level::Lock, name));
    }
    Some(access)
}

fn next_table(tokens: &[Token<'_>], dialect: Dialect) -> Option<String> {
    table(&tokens[tokens.iter().position(|it| !it.is_any(BEFORE_TABLE))?..], dialect)
}

fn table_after(keyword: &str, tokens: &[Token<'_>], dialect: Dialect) -> Option<String> {
    next_table(&tokens[tokens.iter().position(|it| it.is(keyword))? + 1..], dialect)
}

/// The table of a verb that changes rows.
fn written_table(verb: &Token<'_>, rest: &[Token<'_>], dialect: Dialect) -> Option<String> {
    if verb.is("delete") {
        table_after("from", rest, dialect)
    } else if verb.is_any("insert replace update merge") {
        next_table(rest, dialect)
    } else {
        None
    }
}

/// The table, view or sequence that a statement creates, alters, drops or empties.
fn defined_table(outline: &[Token<'_>], dialect: Dialect) -> Option<String> {
    let (verb, rest) = outline.split_first()?;
    if verb.is("truncate") {
        return next_table(rest, dialect);
    }
    let start = rest.iter().position(|it| !it.is_any(BEFORE_OBJECT))?;
    let (object, rest) = rest[start..].split_first()?;
    if object.is("table") || object.is_any("view sequence") && !verb.is("alter") {
        next_table(rest, dialect)
    } else if object.is("index") && verb.is("create") {
        table_after("on", rest, dialect)
    } else {
        None
    }
}

/// Adds the call of a function that writes or locks. Other words before a bracket may be keywords.
fn add_call(function: &Token<'_>, arguments: &[Token<'_>], dialect: Dialect, access: &mut Access) {
    let name = String::from_utf8_lossy(function.text).to_lowercase();
    if functions::writes_or_locks(&name) {
        let first = arguments.first().filter(|it| it.kind == Kind::String);
        let first = first.and_then(|it| str::from_utf8(it.unquoted()).ok());
        functions::call(&name, first, dialect, access);
    }
}
