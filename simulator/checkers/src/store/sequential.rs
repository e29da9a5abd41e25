//! Sequential consistency (Lamport 1979), by a search for an order of all operations.

use std::collections::{BTreeMap, BTreeSet};

use super::{Call, Operation};

/// Largest number of states of the search.
const MOST_STATES: usize = 20_000;

/// The operations that have taken effect, and the values after them.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    /// Number of operations of each client.
    done: Vec<usize>,
    /// The writes of unknown outcome that have taken effect.
    late: BTreeSet<usize>,
    values: BTreeMap<u64, u64>,
}

/// Looks for one order of all operations that contains those of each client in its order, such that
/// each read returns the latest write. Returns nothing if the search needs too many states.
pub fn search(calls: &[Call]) -> Option<Result<(), String>> {
    let clients: BTreeSet<u32> = calls.iter().map(|call| call.client).collect();
    let of = |client| calls.iter().filter(move |call| call.client == client && call.is_complete);
    let queues: Vec<Vec<&Call>> = clients.iter().map(|client| of(*client).collect()).collect();
    // Each with its client, and the number of operations that the client had completed before.
    let late: Vec<(usize, usize, &Call)> = { calls.iter().enumerate() }
        .filter(|(_, call)| !call.is_complete && is_read(calls, call))
        .map(|(position, call)| {
            let client = clients.iter().position(|client| *client == call.client);
            let before = calls[..position].iter();
            let before = before.filter(|other| other.client == call.client && other.is_complete);
            (client.expect("it is one of them"), before.count(), call)
        })
        .collect();
    let (mut seen, mut furthest) = (BTreeSet::new(), State::default());
    let mut open = vec![State { done: vec![0; queues.len()], ..State::default() }];
    while let Some(mut state) = open.pop() {
        // A read that returns the current value can take effect at once: it changes nothing.
        while let Some(client) = (0..queues.len()).find(|client| {
            let next = queues[*client].get(state.done[*client]);
            next.is_some_and(|call| match call.operation {
                Operation::Read { key } => state.values.get(&key).copied() == call.read,
                Operation::Write { .. } => false,
            })
        }) {
            state.done[client] += 1;
        }
        if queues.iter().zip(&state.done).all(|(queue, done)| queue.len() == *done) {
            return Some(Ok(()));
        }
        if seen.len() >= MOST_STATES {
            return None;
        }
        if !seen.insert(state.clone()) {
            continue;
        }
        if state.done.iter().sum::<usize>() > furthest.done.iter().sum() {
            furthest = state.clone();
        }
        for (number, (client, before, call)) in late.iter().enumerate() {
            if state.done[*client] >= *before && !state.late.contains(&number) {
                let mut next = state.clone();
                next.late.insert(number);
                next.write(call);
                open.push(next);
            }
        }
        for (client, queue) in queues.iter().enumerate() {
            if let Some(call) = queue.get(state.done[client])
                && matches!(call.operation, Operation::Write { .. })
            {
                let mut next = state.clone();
                next.done[client] += 1;
                next.write(call);
                open.push(next);
            }
        }
    }
    let next = queues.iter().enumerate().find_map(|(client, queue)| {
        queue.get(furthest.done.get(client).copied().unwrap_or_default())
    });
    Some(Err(match next {
        Some(Call { client, operation, read, .. }) => {
            format!(
                "no order of all operations explains {operation:?} -> {read:?} of client {client}"
            )
        }
        None => "no order explains the operations".to_owned(),
    }))
}

/// True if a client has read the value of a write. Each write has another value.
fn is_read(calls: &[Call], write: &Call) -> bool {
    let Operation::Write { key, value } = write.operation else { return false };
    let read = Operation::Read { key };
    calls.iter().any(|call| call.operation == read && call.read == Some(value))
}

impl State {
    fn write(&mut self, call: &Call) {
        if let Operation::Write { key, value } = call.operation {
            self.values.insert(key, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{maybe, read, two_orders, write};
    use super::*;

    fn check(calls: &[Call]) -> Result<(), String> {
        search(calls).expect("the history is small")
    }

    #[test]
    fn a_history_with_too_many_orders_has_no_verdict() {
        let writes = (0..16).map(|client| write(client, client.into(), 10));
        let impossible = [write(16, 16, 10), read(16, 16, None)];
        assert_eq!(search(&Vec::from_iter(writes.chain(impossible))), None);
    }

    #[test]
    fn a_read_may_be_old() {
        assert_eq!(check(&[write(0, 1, 10), read(1, 1, None), read(1, 1, Some(10))]), Ok(()));
    }

    #[test]
    fn all_clients_see_one_order() {
        let calls = two_orders();
        assert!(check(&calls).is_err());
        assert_eq!(check(&calls[..5]), Ok(()));
    }

    #[test]
    fn a_client_reads_its_own_write() {
        assert!(check(&[write(0, 1, 10), read(0, 1, None)]).is_err());
    }

    #[test]
    fn a_write_without_an_answer_takes_effect_late_or_never() {
        let calls = [maybe(0, 1, 10), read(0, 1, None), read(1, 1, Some(10)), read(1, 1, None)];
        assert_eq!(check(&calls[..3]), Ok(()));
        assert!(check(&calls).is_err());
    }
}
