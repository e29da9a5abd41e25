//! Accounts on one node.

use serde::{Deserialize, Serialize};
use stormglass_checkers::internal::{self, Definition as _, OfBank};
use stormglass_checkers::{AccountStore, Bank};
use stormglass_history::{ClientId, History};
use stormglass_machine::{Env, Input, Kind, Machine};
use stormglass_simulator::Reply;

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// The credit of a transfer reaches the disk only with the next debit.
    Torn,
    /// A transfer checks the balance of the wrong account.
    Overdraws,
    /// After a restart, the node does not answer.
    Silent,
}

struct Accounts {
    bug: Bug,
    balances: [i64; Bank::ACCOUNTS],
    restarted: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind, Serialize, Deserialize)]
enum Request {
    Transfer(usize, usize, i64),
    Read,
}

impl Accounts {
    fn new(bug: Bug) -> Self {
        Accounts { bug, balances: [Bank::BALANCE; Bank::ACCOUNTS], restarted: false }
    }
}

impl Machine for Accounts {
    type Message = ();
    type Request = Request;
    type Response = Option<[i64; Bank::ACCOUNTS]>;
    type Timer = ();
    type Record = [i64; Bank::ACCOUNTS];

    fn restore(&mut self, balances: Self::Record) {
        (self.balances, self.restarted) = (balances, true);
    }

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Input::Request { id, request } = input else { return };
        if self.restarted && self.bug == Bug::Silent {
            return;
        }
        if let Request::Transfer(from, to, amount) = request {
            if self.balances[if self.bug == Bug::Overdraws { to } else { from }] < amount {
                return env.respond(id, None);
            }
            self.balances[from] -= amount;
            let debited = self.balances;
            self.balances[to] += amount;
            env.persist(if self.bug == Bug::Torn { debited } else { self.balances });
        }
        env.respond(id, Some(self.balances));
    }
}

impl AccountStore for Accounts {
    fn transfer(from: usize, to: usize, amount: i64) -> Request {
        Request::Transfer(from, to, amount)
    }

    fn read() -> Request {
        Request::Read
    }

    fn reply(balances: &Self::Response) -> Reply {
        if balances.is_some() { Reply::Done } else { Reply::Failed }
    }

    fn balances(balances: &Self::Response) -> Vec<i64> {
        balances.iter().flatten().copied().collect()
    }
}

#[test]
fn a_healthy_bank_passes() {
    assert_healthy(&Bank::scenario("bank", 1, |_| Accounts::new(Bug::None)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let bank = |machine| Bank::scenario::<Accounts>("bank", 1, machine);
    assert_only_finds(Bank::TOTAL, &bank(|_| Accounts::new(Bug::Torn)));
    assert_only_finds(Bank::COVERED, &bank(|_| Accounts::new(Bug::Overdraws)));
    assert_only_finds(Bank::PROGRESS, &bank(|_| Accounts::new(Bug::Silent)));
}

#[test]
fn balances_are_judged_unless_too_many_transfers_of_unknown_outcome_are_a_gap() {
    let transfer = || internal::Request::Transfer { from: 0, to: 1, amount: 1 };
    let wrong = internal::Answer::Balances(vec![100, 100, 99, 101]);
    for (given_up, has_gap) in [(24, false), (25, true)] {
        let mut history = History::new();
        for client in (0..given_up).map(ClientId) {
            history.invoke(client, 0, transfer()).unwrap();
            history.unknown(client, 0).unwrap();
        }
        // One further transfer overlaps the read, and is confirmed later.
        let (writer, reader) = (ClientId(98), ClientId(99));
        history.invoke(writer, 1, transfer()).unwrap();
        let read = history.invoke(reader, 2, internal::Request::ReadAccounts).unwrap();
        history.complete(reader, 3, wrong.clone()).unwrap();
        let answers = std::slice::from_ref(&wrong);
        let last = internal::LastRead { history: &history, first: read, latest: read, answers };
        assert_eq!(OfBank.shows_changes(&last).is_ok(), has_gap);
        history.complete(writer, 4, internal::Answer::Done).unwrap();
        assert_eq!(OfBank.gap(&history).is_some(), has_gap);
    }
}
