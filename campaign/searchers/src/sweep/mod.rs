//! The sweep: runs each type of request alone, and breaks its steps one at a time.
//!
//! Most bugs of applications need one or two requests and one fault. Random seeds find them among hundreds of other
//! deviations, which an expensive system cannot shrink in time. The sweep tries the small runs in order instead. Nearly all of them
//! have the random numbers of seed 0, and share their start.
//!
//! | module | job |
//! |---|---|
//! | `waves` | the order of the waves of runs; begin here |
//! | `lists` | the steps of the runs without faults |
//! | `reduced` | the runs that follow from the durable effects of an application |
//! | `general` | each fault at each step, for servers and for the check of that reduction |
//! | `discovery` | a further searcher, for the steps that only seeds reach |
//! | `holds` | a searcher that holds threads at locks, clocks and files, and crashes or isolates their nodes meanwhile |
//! | `stress` | three searchers whose runs crowd a store with random requests, operators and faults |
//! | `schedules` | a searcher that switches the threads of a job at each place that they pass |
//! | `cancellations` | a searcher whose clients give up within the calls of one kind of request |
//! | `samples` | the waves of `holds` and `stress`, which repeat the runs that have ended early |
//! | `roles` | the stores, the writers and the members of clusters among the nodes |
//! | `trial` | one run: its requests, its faults and its length |
//! | `faults` | the lengths of the faults of one step |
//! | `script` | the requests and faults that follow a first fault |
//! | `procedures` | the faults that hit no single step, such as a deploy or a special date |

pub(crate) mod cancellations;
pub(crate) mod discovery;
mod faults;
mod general;
pub(crate) mod holds;
mod lists;
mod procedures;
mod reduced;
mod roles;
mod samples;
pub(crate) mod schedules;
mod script;
pub(crate) mod stress;
mod trial;
mod waves;

pub(crate) use self::waves::searcher;
