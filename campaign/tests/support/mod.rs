//! The machine and the functions that the tests share.

mod campaigns;
mod node;
pub mod rumours;
mod subject;

pub use campaigns::{
    assert_has, compared, exact_log, folder, message_of, only_failure, options, run, run_with,
    written,
};
pub use node::{Node, TICK, adds, asked, nodes, only};
pub use subject::{
    NO_WORKERS, QUICK, SHOWN, Subject, check_one_seed, has_run_with_own_seeds, is_subject,
    named_log,
};
