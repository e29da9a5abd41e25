//! Follows the tasks of an unchanged tokio, changes their order, and finds their waits.
//!
//! Each task begins with a header, which points to a table of functions. The runtime polls, queues and frees the task only
//! through that table. So this module replaces those functions, and needs neither symbols nor `tokio_unstable`.

#[cfg(target_arch = "x86_64")]
mod layout;
pub(crate) mod list;
#[cfg(target_arch = "x86_64")]
pub(crate) mod main_task;
#[cfg(target_arch = "x86_64")]
pub(crate) mod spawned;
#[cfg(target_arch = "x86_64")]
mod turns;
#[cfg(target_arch = "x86_64")]
mod waits;
