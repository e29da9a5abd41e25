use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_history::{History, Outcome};
use stormglass_machine::{Machine, NodeId, Rng};
use stormglass_simulator::internal::{CounterKind, Judged};
use stormglass_simulator::{
    Checker, Cluster, Event, GapKind, Holds, LoggedRequest, Plain, Property, Reply, Scenario,
    Verdict, Violation,
};

use crate::internal::{Answer, Definition, Draw, LastRead, Request};
use crate::operations::{CLIENTS, Operations, patient};

/// A node of a store that transfers money between accounts.
///
/// There are [`Bank::ACCOUNTS`] accounts, numbered from 0. Each begins with [`Bank::BALANCE`]. Clients
/// repeat only reads.
pub trait AccountStore: Machine<Request: LoggedRequest> {
    /// True if a transfer may leave a negative balance.
    const OVERDRAFTS: bool = false;
    /// Time after the faults within which all reads complete.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// The request to move an amount between two different accounts.
    fn transfer(from: usize, to: usize, amount: i64) -> Self::Request;

    /// The request to read all accounts at once.
    fn read() -> Self::Request;

    /// The meaning of a response.
    fn reply(response: &Self::Response) -> Reply;

    /// The balances in the response to a read.
    fn balances(response: &Self::Response) -> Vec<i64>;
}

/// The checker of an [`AccountStore`].
#[derive(Clone, Debug, Default)]
pub struct Bank {
    operations: Operations,
}

impl Bank {
    /// Number of accounts.
    pub const ACCOUNTS: usize = 4;
    /// The first balance of each account.
    pub const BALANCE: i64 = 100;

    /// Each read returns all accounts, and their sum is the initial one.
    pub const TOTAL: &'static str = "the total is constant";
    /// No read returns a negative balance, unless the store allows overdrafts.
    pub const COVERED: &'static str = "no balance is negative";
    /// After the faults, all reads complete in time.
    pub const PROGRESS: &'static str = "reads complete after the faults";

    /// Creates a scenario: clients transfer or read 30 times in bursts during the faults, and read
    /// three times after them.
    pub fn scenario<M: AccountStore>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Plain<M, Bank> {
        const TIMES: u32 = 30;
        Plain::checked(name, nodes, machine)
            .ask_numbered(TIMES, |number, rng| match Bank::draw(number, TIMES, rng) {
                Some((from, to, amount)) => M::transfer(from, to, amount),
                None => M::read(),
            })
            .bursts(CLIENTS)
            .ask_later(3)
            .clients(CLIENTS, patient(|_, response| M::reply(response)).repeat(is_read::<M>))
    }

    /// Draws the operation with this number, from 1: the two accounts and the amount of a transfer, or `None` for a
    /// read. Those after the first `times` are reads.
    pub fn draw(number: u64, times: u32, rng: &mut Rng) -> Option<(usize, usize, i64)> {
        if number > u64::from(times) || rng.below(3) == 0 {
            return None;
        }
        let accounts = Bank::ACCOUNTS as u64;
        let from = rng.below(accounts);
        let to = (from + 1 + rng.below(accounts - 1)) % accounts;
        Some((from as usize, to as usize, 1 + rng.below(Bank::BALANCE as u64) as i64))
    }

    /// Judges any history of a bank without overdrafts. `balances` returns the result of a read, and `None` for
    /// other calls.
    ///
    /// # Errors
    ///
    /// The first wrong read, with [`TOTAL`](Bank::TOTAL) or [`COVERED`](Bank::COVERED) as the cause.
    pub fn verdict<Q, A>(history: &History<Q, A>, balances: Balances<Q, A>) -> Verdict {
        each_read(history, balances, wrong_total).map_err(|it| it.because(Bank::TOTAL))?;
        each_read(history, balances, overdraft).map_err(|it| it.because(Bank::COVERED))
    }
}

fn is_read<M: AccountStore>(request: &M::Request) -> bool {
    *request == M::read()
}

/// Returns the balances that a call has read.
type Balances<Q, A> = fn(&Q, &A) -> Option<Vec<i64>>;

fn balances<M: AccountStore>(request: &M::Request, response: &M::Response) -> Option<Vec<i64>> {
    is_read::<M>(request).then(|| M::balances(response))
}

fn wrong_total(balances: &[i64]) -> Option<String> {
    let total: i128 = balances.iter().copied().map(i128::from).sum();
    let (accounts, expected) = (Bank::ACCOUNTS, Bank::ACCOUNTS as i64 * Bank::BALANCE);
    (balances.len() != accounts || total != expected.into())
        .then(|| format!("a total of {total}, but {accounts} accounts have {expected}"))
}

fn overdraft(balances: &[i64]) -> Option<String> {
    let account = balances.iter().position(|balance| *balance < 0)?;
    Some(format!("account {account} is overdrawn"))
}

/// Holds if all reads are right. `flaw` describes a wrong one.
fn each_read<Q, A>(
    history: &History<Q, A>,
    balances: Balances<Q, A>,
    flaw: fn(&[i64]) -> Option<String>,
) -> Verdict {
    for (id, call) in history.numbered() {
        let Some(balances) = call.result().and_then(|it| balances(&call.operation, it)) else {
            continue;
        };
        if let Some(flaw) = flaw(&balances) {
            let detail = format!("{} has read {balances:?}: {flaw}", call.client);
            return Err(Violation::new(detail).shown_by([id]));
        }
    }
    Ok(())
}

impl<M: AccountStore> Checker<M> for Bank {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        self.operations.observe_reads(cluster, &event, is_read::<M>);
    }

    fn has_findings(&self) -> bool {
        false
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        vec![
            Property::<S>::finally(Bank::TOTAL, |world| {
                each_read(world.history(), balances::<M>, wrong_total)
            }),
            Property::<S>::finally(Bank::COVERED, |world| match M::OVERDRAFTS {
                true => Ok(()),
                false => each_read(world.history(), balances::<M>, overdraft),
            }),
            progress!(Bank),
        ]
    }
}

/// The definition of [`Bank`].
#[derive(Clone, Copy, Debug)]
pub struct OfBank;

impl Definition for OfBank {
    fn draw(&self, draw: &Draw<'_>, rng: &mut Rng) -> Request {
        match Bank::draw(draw.number, draw.times, rng) {
            Some((from, to, amount)) => Request::Transfer { from, to, amount },
            None => Request::ReadAccounts,
        }
    }

    fn verdict(&self, run: &Judged<'_, Request, Answer>) -> Verdict {
        Bank::verdict(run.history, |_, answer| answered_balances(answer))
    }

    fn reads(&self) -> Vec<Request> {
        vec![Request::ReadAccounts]
    }

    fn changes(&self, _: &mut dyn FnMut() -> u64) -> Vec<Request> {
        vec![last_transfer(0)]
    }

    fn retry(&self, request: &Request, tries: usize, _: &[Answer], _: u64) -> Request {
        if request.is_repeatable() { request.clone() } else { last_transfer(tries) }
    }

    fn further_tries(&self) -> usize {
        Bank::ACCOUNTS
    }

    fn allows_stale_reads(&self) -> bool {
        true
    }

    /// The balances must follow from all confirmed transfers and some of unknown outcome.
    fn shows_changes(&self, last: &LastRead<'_>) -> Verdict {
        // Another property reports a wrong number of accounts.
        let read = last.answers.last().and_then(|it| answered_balances(it)?.try_into().ok());
        let Some(read) = read.map(|it: [i64; Bank::ACCOUNTS]| it.map(i128::from)) else {
            return Ok(());
        };
        let (mut expected, mut unknown) = ([Bank::BALANCE.into(); Bank::ACCOUNTS], Vec::new());
        for call in last.history.calls().iter().filter(|call| call.may_have_happened()) {
            let Request::Transfer { from, to, amount } = call.operation else { continue };
            match last.follows(call) {
                true => expected = moved(expected, (from, to, amount), 1),
                false => unknown.push((from, to, amount)),
            }
        }
        let (first, second) = unknown.split_at(unknown.len() / 2);
        if has_too_many_unknown(last.history)
            || !reachable(expected, first, 1).is_disjoint(&reachable(read, second, -1))
        {
            return Ok(());
        }
        let mut detail = format!("gets {read:?}, but the confirmed transfers lead to {expected:?}");
        if !unknown.is_empty() {
            detail += ". Those of unknown outcome do not explain that";
        }
        if expected.iter().any(|balance| *balance < 0) {
            detail +=
                ". If the system skips a transfer for a low balance, it must answer with an error";
        }
        Err(Violation::new(detail).shown_by([last.latest]))
    }

    fn gap(&self, history: &History<Request, Answer>) -> Option<CounterKind<'static>> {
        let text =
            "some runs have too many transfers of unknown outcome to check the last balances";
        let gap = GapKind::Undecided.of(text, "let the clients send fewer requests");
        has_too_many_unknown(history).then_some(gap)
    }
}

fn answered_balances(answer: &Answer) -> Option<Vec<i64>> {
    if let Answer::Balances(balances) = answer { Some(balances.clone()) } else { None }
}

/// The last transfer after so many tries. The accounts pay in turn, since some may be empty. Account 0 always takes
/// part, since the success of others would hide that it stays locked.
fn last_transfer(tries: usize) -> Request {
    let from = tries % Bank::ACCOUNTS;
    Request::Transfer { from, to: usize::from(from == 0), amount: 1 }
}

/// Most transfers of unknown outcome with which balances are judged. More can explain nearly all balances.
const MOST_UNKNOWN: usize = 24;

/// True if clients have given up more transfers than that. It stays true for the rest of a run, so each read that is
/// not judged leads to the gap. A transfer that is still under way may yet be confirmed, and does not count.
fn has_too_many_unknown(history: &History<Request, Answer>) -> bool {
    let given_up = history.calls().iter().filter(|call| {
        matches!(call.operation, Request::Transfer { .. })
            && matches!(call.outcome, Outcome::Unknown { at: Some(_) })
    });
    given_up.count() > MOST_UNKNOWN
}

/// The account that pays, the account that is paid, and the amount.
type Transfer = (usize, usize, i64);
type Accounts = [i128; Bank::ACCOUNTS];

fn moved(mut balances: Accounts, (from, to, amount): Transfer, sign: i128) -> Accounts {
    // A log may name any account.
    balances[from % Bank::ACCOUNTS] -= sign * i128::from(amount);
    balances[to % Bank::ACCOUNTS] += sign * i128::from(amount);
    balances
}

/// The balances after each subset of the transfers. The sign -1 undoes them.
fn reachable(start: Accounts, transfers: &[Transfer], sign: i128) -> BTreeSet<Accounts> {
    transfers.iter().fold([start].into(), |all, transfer| {
        all.into_iter().flat_map(|it| [it, moved(it, *transfer, sign)]).collect()
    })
}
