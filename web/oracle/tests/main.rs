//! The rules and the excuses of the oracle, on the tables of a small shop in memory.

mod idempotent;
mod pages;
mod recovered;
mod scripts;
mod serializable;
mod shop;
mod totals;
