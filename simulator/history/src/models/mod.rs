//! Models of common objects.
//!
//! Values are integers by default. They can be of any type with the usual derives:
//!
//! ```
//! use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
//! use stormglass_history::{Bounds, ClientId, History, check};
//!
//! #[derive(Clone, PartialEq, Eq, Hash, Debug)]
//! enum Light {
//!     Red,
//!     Green,
//! }
//!
//! let mut history = History::new();
//! history.invoke(ClientId(0), 10, RegisterOperation::Write(Light::Green))?;
//! history.complete(ClientId(0), 20, RegisterResult::Written)?;
//! history.invoke(ClientId(1), 30, RegisterOperation::Read)?;
//! history.complete(ClientId(1), 40, RegisterResult::Value(Some(Light::Red)))?;
//!
//! let checked = check(&Register { initial: Some(Light::Red) }, &history, Bounds::default());
//! assert!(checked.verdict.violation().is_some());
//! # Ok::<(), stormglass_history::HistoryError>(())
//! ```
//!
//! Lists, queues, sets and keys also require `Ord`. The EDN format requires [`Value`](value::Value).

pub mod counter;
pub mod keyed;
pub mod list;
pub mod lock;
pub mod map;
mod observed;
pub mod queue;
pub mod register;
pub mod set;
pub mod value;
