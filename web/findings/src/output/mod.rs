//! The forms of findings. Source code, statements and rows are text of users, so each form escapes them.

mod markdown;
mod page;
mod pull_request;
mod rules;
mod sarif;
mod text;

pub use self::markdown::markdown;
pub use self::page::{campaign_page, page};
pub use self::pull_request::{Located, annotation};
pub use self::sarif::{Invocation, Notice, sarif};
pub use self::text::{brief, text};

/// The width of a finding outside of a terminal.
pub const WIDTH: usize = 120;
