use std::time::Duration;

use stormglass_history::History;
use stormglass_machine::{Machine, NodeId, Rng};
use stormglass_simulator::{
    Checker, Cluster, Event, Holds, LoggedRequest, Plain, Property, Reply, Scenario, Verdict,
    Violation,
};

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
