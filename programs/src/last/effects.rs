//! Checks that the last reads show the confirmed changes, for the workloads that allow stale reads.

use std::collections::BTreeSet;

use stormglass_checkers::{Bank, Data, Level, Step};
use stormglass_history::{Call, CallId};
use stormglass_simulator::{Verdict, Violation};

use super::Tries;

/// Most transfers of unknown outcome with which balances are judged. More can explain nearly all balances.
const MOST_UNKNOWN: usize = 24;

/// The account that pays, the account that is paid, and the amount.
type Transfer = (usize, usize, i64);
type Balances = [i128; Bank::ACCOUNTS];

/// The last transfer after so many tries. The accounts take turns, since some may be empty.
pub fn last_transfer(tries: usize) -> Transfer {
    (tries % Bank::ACCOUNTS, (tries + 1) % Bank::ACCOUNTS, 1)
}

/// The steps of a last transaction. Its read shows which value it replaces.
pub fn last_transaction(data: Data, number: u64) -> Vec<Step> {
    let change = if data == Data::Lists { Step::Append } else { Step::Write };
    vec![Step::Read(0), change(0, number * 10 + 1)]
}

fn moved(mut balances: Balances, (from, to, amount): Transfer, sign: i128) -> Balances {
    // A log may name any account.
    balances[from % Bank::ACCOUNTS] -= sign * i128::from(amount);
    balances[to % Bank::ACCOUNTS] += sign * i128::from(amount);
    balances
}

/// The balances after each subset of the transfers. The sign -1 undoes them.
fn reachable(start: Balances, transfers: &[Transfer], sign: i128) -> BTreeSet<Balances> {
    transfers.iter().fold([start].into(), |all, transfer| {
        all.into_iter().flat_map(|it| [it, moved(it, *transfer, sign)]).collect()
    })
}

/// The key and the result of each read of a transaction, with the steps after it.
fn results<'s>(
    steps: &'s [Step],
    reads: &'s [Vec<u64>],
) -> impl Iterator<Item = (u64, &'s Vec<u64>, &'s [Step])> {
    let reading = steps.iter().zip(1..).filter(|(step, _)| step.value().is_none());
    reading.zip(reads).map(|((step, next), read)| (*step.key(), read, &steps[next..]))
}

/// The steps that change a key.
fn changes(steps: &[Step], key: u64) -> impl Iterator<Item = &Step> {
    steps.iter().filter(move |step| *step.key() == key && step.value().is_some())
}

impl<Q, A> Tries<'_, Q, A> {
    /// The calls that have completed before the first try.
    fn confirmed(&self) -> impl Iterator<Item = (CallId, &Call<Q, A>)> {
        self.history.numbered().filter(|(_, call)| self.follows(call))
    }

    fn follows(&self, call: &Call<Q, A>) -> bool {
        call.result().is_some() && call.precedes(self.first())
    }

    /// Holds if the balances follow from all confirmed transfers and some of unknown outcome.
    ///
    /// # Errors
    ///
    /// The balances that were read, and the expected ones.
    pub fn show_transfers(
        &self,
        transfer: fn(&Q) -> Option<Transfer>,
        balances: fn(&A) -> Vec<i64>,
    ) -> Verdict {
        let (id, latest) = self.latest();
        // Another property reports a wrong number of accounts.
        let read = latest.result().and_then(|it| balances(it).try_into().ok());
        let Some(read) = read.map(|it: [i64; Bank::ACCOUNTS]| it.map(i128::from)) else {
            return Ok(());
        };
        let (mut expected, mut unknown) = ([Bank::BALANCE.into(); Bank::ACCOUNTS], Vec::new());
        for call in self.history.calls().iter().filter(|call| call.may_have_happened()) {
            match transfer(&call.operation) {
                Some(transfer) if self.follows(call) => expected = moved(expected, transfer, 1),
                other => unknown.extend(other),
            }
        }
        let (first, second) = unknown.split_at(unknown.len() / 2);
        if unknown.len() > MOST_UNKNOWN
            || !reachable(expected, first, 1).is_disjoint(&reachable(read, second, -1))
        {
            return Ok(());
        }
        let mut detail = format!("gets {read:?}, but the confirmed transfers lead to {expected:?}");
        if !unknown.is_empty() {
            detail += ". Those of unknown outcome do not explain that";
        }
        if expected.iter().any(|balance| *balance < 0) {
            detail += ". A transfer must be refused if the balance is too low";
        }
        Err(Violation::new(detail).shown_by([id]))
    }

    fn events(&self, events: fn(&A) -> Vec<(u64, u64)>) -> impl Iterator<Item = (u64, u64)> {
        let answers = self.calls.iter().flat_map(|(id, _)| self.history.answers(*id));
        answers.flat_map(move |(_, answer)| events(answer))
    }

    /// The position after the events of these watches, if they have any.
    pub fn next_position(&self, events: fn(&A) -> Vec<(u64, u64)>) -> Option<u64> {
        self.events(events).map(|(position, _)| position.saturating_add(1)).max()
    }

    /// Holds if these watches have delivered all confirmed publications.
    ///
    /// # Errors
    ///
    /// The first one that is missing.
    pub fn show_publications(
        &self,
        published: fn(&Q) -> Option<u64>,
        events: fn(&A) -> Vec<(u64, u64)>,
    ) -> Verdict {
        let delivered = BTreeSet::from_iter(self.events(events).map(|(_, value)| value));
        for (id, call) in self.confirmed() {
            if let Some(lost) = published(&call.operation).filter(|it| !delivered.contains(it)) {
                let detail = format!("its watches lack {lost}, whose publication was confirmed");
                return Err(Violation::new(detail).shown_by([self.latest().0, id]));
            }
        }
        Ok(())
    }

    /// Holds if the latest read follows all confirmed transactions.
    ///
    /// # Errors
    ///
    /// The first change that is missing.
    pub fn show_transactions(
        &self,
        level: Level,
        steps: fn(&Q) -> &[Step],
        reads: fn(&A) -> Vec<Vec<u64>>,
    ) -> Verdict {
        // This level itself forbids stale reads.
        if level == Level::StrictSerializable {
            return Ok(());
        }
        let reads = |call: &Call<Q, A>| call.result().map(reads).unwrap_or_default();
        // The lowest levels allow lost updates.
        let may_be_lost = |id: CallId, call: &Call<Q, A>, key| {
            matches!(level, Level::ReadUncommitted | Level::ReadCommitted)
                && self.history.numbered().any(|(its, other)| {
                    its != id
                        && other.may_have_happened()
                        && !(other.precedes(call) || call.precedes(other))
                        && changes(steps(&other.operation), key).next().is_some()
                })
        };
        // The order of blind writes need not be that of time, so only a read proves that a value is replaced.
        let replaces = |call: &Call<Q, A>, key, value: &Vec<u64>| {
            results(steps(&call.operation), &reads(call)).any(|(its, old, later)| {
                (its, old) == (key, value) && changes(later, key).next().is_some()
            })
        };
        let (shown, latest) = self.latest();
        for (key, read, _) in results(steps(&latest.operation), &reads(latest)) {
            for (id, call) in self.confirmed() {
                let is_missing = |step: &&Step| match step {
                    _ if read.is_empty() => true,
                    Step::Append(_, value) => !read.contains(value) && !may_be_lost(id, call, key),
                    _ => replaces(call, key, read),
                };
                if let Some(step) = changes(steps(&call.operation), key).find(is_missing) {
                    let detail = format!("gets {read:?} for key {key}, but {step:?} has committed");
                    return Err(Violation::new(detail).shown_by([shown, id]));
                }
            }
        }
        Ok(())
    }
}
