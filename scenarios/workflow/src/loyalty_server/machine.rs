//! The state machine: takes the points at once, and gives them back if the till refuses.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_workflow::{Action, ActionsContainer, InMemory, Input, NoRoom, Process};

use super::flawed;
use super::till::Till;
use crate::example::{bugs, in_memory};
use crate::print::debug_fields;

bugs! {
    /// A redemption is sent to the till, but not stored in the state.
    NotStored "not-stored"
    /// A restart resends a discount instead of querying its status.
    ResendsDiscount "resends-discount"
    /// The till reports a discount as unknown, but still applies it if it arrives later.
    NoFence "no-fence"
    /// A discount that the till does not know counts as applied.
    UnknownIsDone "unknown-is-done"
    /// The id counter is never incremented.
    IdStandsStill "id-stands-still"
    /// Points that overflow the balance are silently dropped.
    SaturatingPoints "saturating-points"
    /// A restart restores the redemptions in the order of a hash map.
    HashOrder "hash-order"
    /// The status of a pending discount is not queried again.
    NeverAsksAgain "never-asks-again"
    /// A discount that was applied stays pending.
    IgnoresResult "ignores-result"
}

/// The state machine.
pub struct LoyaltyServer;

/// The points of all users.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct State {
    /// The points of each user that are not being redeemed.
    pub points: BTreeMap<u32, u32>,
    /// The redemptions that wait for the till.
    pub pending: BTreeMap<u64, Redemption>,
    pub(super) next_id: u64,
    pub(super) process: Process,
    bug: Option<Bug>,
}

debug_fields!(State { points, pending, next_id });

/// Points that become a discount.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Redemption {
    /// The owner of the points.
    pub user: u32,
    /// The order that gets the discount.
    pub order: u32,
    /// Number of points.
    pub points: u32,
    /// The discount.
    pub cents: u64,
}

/// Cents per point.
pub const CENTS: u64 = 5;

/// The points that the first user has at the beginning.
pub const POINTS: u32 = 100;

/// An input of a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Ask {
    /// Creates an account.
    CreateAccount {
        /// The new user.
        user: u32,
    },
    /// Grants points.
    AddPoints {
        /// The user who gets them.
        user: u32,
        /// Number of points.
        points: u32,
    },
    /// Turns points into a discount.
    RedeemPoints {
        /// The owner of the points.
        user: u32,
        /// The order that gets the discount.
        order: u32,
        /// Number of points.
        points: u32,
    },
}

/// A command to the till.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Command {
    /// Gives a discount.
    ApplyDiscount {
        /// The order.
        order: u32,
        /// The discount.
        cents: u64,
    },
    /// Asks whether the discount was given.
    CheckDiscountStatus,
}

/// The till's answer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Answer {
    /// The discount was given.
    DiscountApplied,
    /// The discount was not given, and will not be.
    Failed(Reason),
    /// There is no result yet.
    Pending,
}

/// The reason for not giving a discount.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Reason {
    /// The till has refused it.
    Refused,
    /// The till was asked for its status before it had seen it.
    Unseen,
}

/// An untracked action.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Notice {
    /// Writes a line into a journal.
    Event(&'static str),
    /// Sends a message to a user.
    Push(u32),
}

/// The reason for refusing an input.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Refused {
    /// There is no such user.
    UserNotFound,
    /// The user has an account.
    UserAlreadyExists,
    /// The user has too few points.
    InsufficientPoints,
    /// The user would have more points than a number can hold.
    TooManyPoints,
    /// No redemption waits for this answer.
    RedemptionNotFound,
    /// There is no room for the actions.
    Actions(NoRoom),
}

in_memory!(LoyaltyServer, tracked: Command, untracked: Notice, external: Till);

impl InMemory for State {
    fn enter(&mut self, process: &Process) {
        self.process = process.clone();
    }
}

impl State {
    /// Creates a state in which the first user has some points.
    pub fn new(bug: Option<Bug>) -> Self {
        State {
            points: BTreeMap::from([(0, POINTS)]),
            pending: BTreeMap::new(),
            next_id: 1,
            process: Process::default(),
            bug,
        }
    }

    /// Applies an input, with the planted bug if there is one.
    fn transition(
        &mut self,
        input: Input<Tracked, Ask>,
        actions: &mut Queue,
    ) -> Result<(), Refused> {
        match self.bug {
            None => self.apply(input, actions),
            Some(bug) => flawed::apply(bug, self, input, actions),
        }
    }

    /// Adds the unfinished actions again after a restart.
    fn restore(&self, actions: &mut Queue) -> Result<(), NoRoom> {
        match self.bug {
            None => self.check_pending(actions),
            Some(bug) => flawed::restore(bug, self, actions),
        }
    }

    pub(super) fn apply(
        &mut self,
        input: Input<Tracked, Ask>,
        actions: &mut Queue,
    ) -> Result<(), Refused> {
        match input {
            Input::Normal(Ask::CreateAccount { user }) => self.create_account(user),
            Input::Normal(Ask::AddPoints { user, points }) => {
                self.add_points(user, points, actions)
            }
            Input::Normal(Ask::RedeemPoints { user, order, points }) => {
                self.redeem(user, order, points, actions)
            }
            Input::TrackedActionCompleted { id, result } => self.complete(id, result, actions),
        }
    }

    /// Asks for the status of the pending discounts: sending them again would give them twice.
    fn check_pending(&self, actions: &mut Queue) -> Result<(), NoRoom> {
        let mut ids = self.pending.keys();
        ids.try_for_each(|id| actions.add(Action::new_tracked(*id, Command::CheckDiscountStatus)))
    }

    fn create_account(&mut self, user: u32) -> Result<(), Refused> {
        if self.points.contains_key(&user) {
            return Err(Refused::UserAlreadyExists);
        }
        self.points.insert(user, 0);
        Ok(())
    }

    fn add_points(&mut self, user: u32, points: u32, actions: &mut Queue) -> Result<(), Refused> {
        let balance = *self.points.get(&user).ok_or(Refused::UserNotFound)?;
        // The till may refuse, and the points that are being redeemed come back.
        let redeemed = self.pending.values().filter(|pending| pending.user == user);
        let redeemed = redeemed.map(|pending| u64::from(pending.points)).sum::<u64>();
        let most = u64::from(balance) + u64::from(points) + redeemed;
        u32::try_from(most).map_err(|_| Refused::TooManyPoints)?;
        actions.add(Action::new_untracked(Notice::Push(user)))?;
        self.points.insert(user, balance + points);
        Ok(())
    }

    /// Takes the points and asks the till for a discount.
    fn redeem(
        &mut self,
        user: u32,
        order: u32,
        points: u32,
        actions: &mut Queue,
    ) -> Result<(), Refused> {
        let balance = *self.points.get(&user).ok_or(Refused::UserNotFound)?;
        let rest = balance.checked_sub(points).ok_or(Refused::InsufficientPoints)?;
        let (id, cents) = (self.next_id, CENTS * u64::from(points));
        actions.add(Action::new_untracked(Notice::Event("redemption")))?;
        actions.add(Action::new_tracked(id, Command::ApplyDiscount { order, cents }))?;
        actions.add(Action::new_untracked(Notice::Push(user)))?;
        self.points.insert(user, rest);
        self.pending.insert(id, Redemption { user, order, points, cents });
        self.next_id += 1;
        Ok(())
    }

    /// Finishes a redemption by the till's answer, or asks again if there is no result yet.
    fn complete(&mut self, id: u64, answer: Answer, actions: &mut Queue) -> Result<(), Refused> {
        let pending = self.pending.get(&id).ok_or(Refused::RedemptionNotFound)?;
        let (user, points) = (pending.user, pending.points);
        if answer == Answer::Pending {
            return Ok(actions.add(Action::new_tracked(id, Command::CheckDiscountStatus))?);
        }
        actions.add(Action::new_untracked(Notice::Push(user)))?;
        if let Answer::Failed(_) = answer {
            // `add_points` has left room for them.
            *self.points.get_mut(&user).ok_or(Refused::UserNotFound)? += points;
        }
        self.pending.remove(&id);
        Ok(())
    }
}
