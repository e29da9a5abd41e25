//! The judges. Each checks the changes of one step.
//!
//! They keep one account of what is committed, according to the disks of a quorum, and check each
//! step of each node against it. They rely on the records that nodes write, not on what nodes
//! report of themselves. So a violation is found in the step that is wrong, and not seconds later
//! when two states differ, and shrunk logs are short. Linearizability and liveness are checked as
//! well, for mistakes that no judge knows.

pub mod candidates;
pub mod changes;
pub mod commits;
pub mod configurations;
pub mod elections;
pub mod empty_disks;
pub mod isolation;
pub mod log;
pub mod messages;
pub mod progress;
pub mod promises;
pub mod proposals;
pub mod reads;
pub mod replies;
pub mod sharing;
pub mod state;
pub mod terms;
pub mod time;
pub mod transfers;
pub mod votes;
pub mod waiting_reads;
