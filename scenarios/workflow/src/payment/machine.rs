//! The state machine: sets money aside, charges the card, keeps a receipt.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_workflow::{Action, ActionsContainer, InMemory, Input, NoRoom, Process};

use super::flawed;
use super::processor::Processor;
use crate::example::{bugs, in_memory};
use crate::print::debug_fields;

bugs! {
    /// The id of a payment is random.
    RandomId "random-id"
    /// The id of a payment is derived from its user and amount.
    IdFromContent "id-from-content"
    /// The id of a payment comes from a counter outside the state.
    GlobalCounter "global-counter"
    /// The transition reads the time of a payment from the wall clock.
    ReadsClock "reads-clock"
    /// The account is debited even if adding the charge action fails.
    MutatesFirst "mutates-first"
    /// The balance is checked at the request, but debited only after the charge.
    NothingSetAside "nothing-set-aside"
    /// A duplicate result is booked again once its receipt has expired.
    ForgetsReceipts "forgets-receipts"
    /// A decline for an unknown payment is refunded.
    RefundsUnknown "refunds-unknown"
    /// A deposit marks declined payments as charged.
    ReopensDeclined "reopens-declined"
    /// The processor charges one cent more than requested.
    HiddenFee "hidden-fee"
    /// Receipts are never deleted.
    KeepsReceipts "keeps-receipts"
}

/// The state machine.
pub struct Payments;

/// Accounts and their payments.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct State {
    /// The cents of each user that are not set aside.
    pub accounts: BTreeMap<u32, u64>,
    /// The payments that wait for the processor. Their money is set aside.
    pub pending: BTreeMap<u64, Payment>,
    /// The last finished payments.
    pub receipts: VecDeque<Receipt>,
    pub(super) next_id: u64,
    pub(super) process: Process,
    bug: Option<Bug>,
}

debug_fields!(State { accounts, pending, receipts, next_id });

/// A payment.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Payment {
    /// The user who pays.
    pub user: u32,
    /// The amount.
    pub cents: u64,
    /// The time of the request, by the client's clock.
    pub at: u64,
}

/// A finished payment.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Receipt {
    /// The id of the payment.
    pub id: u64,
    /// The payment.
    pub payment: Payment,
    /// True if the card was charged, false if it was declined.
    pub charged: bool,
}

/// Number of receipts that are kept.
pub const RECEIPTS: usize = 2;

/// An input of a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Ask {
    /// Puts money into an account.
    Deposit {
        /// The owner of the account.
        user: u32,
        /// The amount.
        cents: u64,
    },
    /// Pays from an account.
    Pay {
        /// The owner of the account.
        user: u32,
        /// The amount.
        cents: u64,
        /// The time, by the client's clock.
        at: u64,
    },
}

/// A command to the processor: charges a card.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind)]
pub struct Charge {
    /// The owner of the card.
    pub user: u32,
    /// The amount.
    pub cents: u64,
}

/// The processor's answer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Answer {
    /// The card was charged.
    Charged,
    /// The card was not charged, and will not be.
    Declined,
    /// There is no result yet.
    Pending,
}

/// A message to a user.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Notice(pub u32);

/// The reason for refusing an input.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Refused {
    /// The account has too little money.
    InsufficientFunds,
    /// The account would have more money than a number can hold.
    TooMuch,
    /// No payment waits for this answer.
    UnknownPayment,
    /// There is no room for the actions.
    Actions(NoRoom),
}

in_memory!(Payments, tracked: Charge, untracked: Notice, external: Processor);

impl InMemory for State {
    fn enter(&mut self, process: &Process) {
        self.process = process.clone();
    }
}

fn charge(id: u64, payment: &Payment) -> Action<Notice, Tracked> {
    let Payment { user, cents, .. } = *payment;
    Action::new_tracked(id, Charge { user, cents })
}

impl State {
    /// Creates a state without accounts.
    pub fn new(bug: Option<Bug>) -> Self {
        State {
            accounts: BTreeMap::new(),
            pending: BTreeMap::new(),
            receipts: VecDeque::new(),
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
        self.pending.iter().try_for_each(|(id, payment)| actions.add(charge(*id, payment)))
    }

    pub(super) fn apply(
        &mut self,
        input: Input<Tracked, Ask>,
        actions: &mut Queue,
    ) -> Result<(), Refused> {
        match input {
            Input::Normal(Ask::Deposit { user, cents }) => self.deposit(user, cents),
            Input::Normal(Ask::Pay { user, cents, at }) => {
                self.pay(Payment { user, cents, at }, actions)
            }
            Input::TrackedActionCompleted { id, result } => self.complete(id, result, actions),
        }
    }

    fn deposit(&mut self, user: u32, cents: u64) -> Result<(), Refused> {
        let balance = self.accounts.get(&user).copied().unwrap_or(0);
        let set_aside = self.pending.values().filter(|payment| payment.user == user);
        let set_aside = set_aside.map(|payment| payment.cents).sum::<u64>();
        let balance = balance.checked_add(cents).ok_or(Refused::TooMuch)?;
        // The processor may decline, and the money that is set aside comes back.
        balance.checked_add(set_aside).ok_or(Refused::TooMuch)?;
        self.accounts.insert(user, balance);
        Ok(())
    }

    /// Sets money aside and asks the processor to charge the card.
    fn pay(&mut self, payment: Payment, actions: &mut Queue) -> Result<(), Refused> {
        let Payment { user, cents, .. } = payment;
        let balance = self.accounts.get(&user).copied().unwrap_or(0);
        let rest = balance.checked_sub(cents).ok_or(Refused::InsufficientFunds)?;
        actions.add(Action::new_untracked(Notice(user)))?;
        actions.add(charge(self.next_id, &payment))?;
        self.accounts.insert(user, rest);
        self.pending.insert(self.next_id, payment);
        self.next_id += 1;
        Ok(())
    }

    /// Finishes a payment by the processor's answer, or asks again if there is no result yet.
    fn complete(&mut self, id: u64, answer: Answer, actions: &mut Queue) -> Result<(), Refused> {
        let payment = self.pending.get(&id).cloned().ok_or(Refused::UnknownPayment)?;
        if answer == Answer::Pending {
            return Ok(actions.add(charge(id, &payment))?);
        }
        actions.add(Action::new_untracked(Notice(payment.user)))?;
        let charged = answer == Answer::Charged;
        if !charged {
            // Deposits have left room for it.
            *self.accounts.entry(payment.user).or_default() += payment.cents;
        }
        self.pending.remove(&id);
        self.receipts.push_back(Receipt { id, payment, charged });
        if self.receipts.len() > RECEIPTS {
            self.receipts.pop_front();
        }
        Ok(())
    }
}
