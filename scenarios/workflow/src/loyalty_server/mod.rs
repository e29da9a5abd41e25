//! The loyalty points of a coffee shop: the server that keeps the points asks the till for
//! discounts.
//!
//! The till is not idempotent: a discount that is sent twice is given twice. So the server sends it
//! once, and afterwards only asks for its status. A till that has not seen the discount says so,
//! and refuses it from then on, since it may still arrive.

mod flawed;
mod judge;
mod machine;
mod till;

#[doc(hidden)]
pub use judge::Points;
pub use machine::{
    Answer, Ask, Bug, Command, LoyaltyServer, Notice, Reason, Redemption, Refused, State, Tracked,
};
pub use till::{Discount, Refusal, Till};
