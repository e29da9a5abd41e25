//! The loyalty points of a coffee shop: the app of one user, and the server behind it.
//!
//! The app redeems points for one order at a time. If an order is cancelled while the server works
//! on it, the server may have taken the points already. Then the app asks for them back.

mod flawed;
mod judge;
mod machine;
mod server;

pub use machine::{
    Answer, Ask, Bug, Command, LoyaltyClient, Redemption, Refused, Show, State, Status, Tracked,
};
pub use server::{Redeemed, Server};
