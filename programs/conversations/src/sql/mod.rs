//! The SQL of PostgreSQL and MySQL.
//!
//! Reading a connection only splits a query into statements, and looks at the `verb` of each. The key of a statement
//! comes from its `outline`. Only its meaning needs the parser, which finds its `tables`.

mod access;
mod functions;
mod outline;
mod session;
mod source;
mod statement;
mod tables;
mod tokens;
mod verb;
mod wording;

pub(crate) use self::session::{Prepared, Session};
pub(crate) use self::statement::Statement;
pub(crate) use self::verb::Verb;

/// The end of a longer query is dropped, and its last statement is an unknown change.
pub(crate) const LONGEST_TEXT: usize = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    Postgres,
    MySql,
}
