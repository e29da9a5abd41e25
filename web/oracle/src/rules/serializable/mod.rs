//! *Serializable:* at rest, rows, outside calls and answers equal those of some serial run of the same requests.

mod answers;
mod rows;
mod totals;
