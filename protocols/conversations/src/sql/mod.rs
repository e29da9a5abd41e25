//! The SQL of PostgreSQL and MySQL.
//!
//! Reading a connection only splits a query into statements, and looks at the `verb` of each. The key of a statement
//! comes from its `outline`. Only its meaning needs the parser, which finds its `tables`.
//!
//! A `guess` from the keywords takes the place of the parser in builds without it. In all builds, the guess decides whether a
//! statement can be the victim of a deadlock, so that no run depends on a feature.

mod access;
mod dialect;
mod functions;
mod guess;
mod outline;
mod session;
#[cfg(feature = "parser")]
mod source;
mod statement;
#[cfg(feature = "parser")]
mod tables;
mod tokens;
mod verb;
mod wording;

pub(crate) use self::dialect::Dialect;
pub(crate) use self::session::{Prepared, Session};
pub(crate) use self::statement::Statement;
pub(crate) use self::verb::Verb;

/// The end of a longer query is dropped, and its last statement is an unknown change.
pub(crate) const LONGEST_TEXT: usize = 1 << 20;
