//! Causal consistency, by the patterns that violate it (Bouajjani, Enea, Guerraoui and Hamza 2017).

use super::{Call, Operation};

/// An operation happens before another if the same client has done it before, or if the other has read
/// what it has written. No operation happens before itself, and no read returns a value that was
/// overwritten before the read.
pub fn check(calls: &[Call]) -> Result<(), String> {
    // The shrinker may repeat a write. The source of a read of its value is unknown.
    let is_ambiguous = |call: &Call| {
        let (Operation::Read { key }, Some(value)) = (call.operation, call.read) else {
            return false;
        };
        calls.iter().filter(|other| other.operation == Operation::Write { key, value }).count() > 1
    };
    let calls: Vec<_> = calls.iter().copied().filter(|call| !is_ambiguous(call)).collect();
    let order = Order::of(&calls)?;
    for (reader, call) in calls.iter().enumerate() {
        let Operation::Read { key } = call.operation else { continue };
        let written = |other: &Call| match other.operation {
            Operation::Write { key: other, value } if other == key => Some(value),
            _ => None,
        };
        let source =
            calls.iter().position(|other| call.read.is_some() && written(other) == call.read);
        let overwrites = |(writer, other): &(usize, &Call)| {
            written(other).is_some()
                && order.is_before(*writer, reader)
                && source.is_none_or(|source| order.is_before(source, *writer))
        };
        if let Some((_, later)) = calls.iter().enumerate().find(overwrites) {
            let (client, read, later) =
                (call.client, call.read, written(later).unwrap_or_default());
            return Err(format!(
                "client {client} has read {read:?} for key {key}, though it has seen the later {later}"
            ));
        }
    }
    Ok(())
}

/// The transitive order of calls: for each, a bit for every call after it.
struct Order(Vec<Vec<u64>>);

impl Order {
    fn of(calls: &[Call]) -> Result<Self, String> {
        let mut order = Order(vec![vec![0; calls.len().div_ceil(64)]; calls.len()]);
        for (later, call) in calls.iter().enumerate() {
            for (earlier, other) in calls[..later].iter().enumerate() {
                // A client does not wait for a write that has no answer.
                if other.client == call.client && other.is_complete {
                    order.add(earlier, later);
                }
            }
            if let (Operation::Read { key }, Some(value)) = (call.operation, call.read) {
                let write = Operation::Write { key, value };
                match calls.iter().position(|other| other.operation == write) {
                    Some(source) => order.add(source, later),
                    None => {
                        return Err(format!("{value} was read for key {key}, and never written"));
                    }
                }
            }
        }
        for between in 0..calls.len() {
            let after = order.0[between].clone();
            for first in 0..calls.len() {
                if order.is_before(first, between) {
                    let merged = order.0[first].iter_mut().zip(&after);
                    merged.for_each(|(bits, more)| *bits |= more);
                }
            }
        }
        match (0..calls.len()).find(|call| order.is_before(*call, *call)) {
            Some(call) => {
                Err(format!("{:?} was read before it was written", calls[call].operation))
            }
            None => Ok(order),
        }
    }

    fn add(&mut self, earlier: usize, later: usize) {
        self.0[earlier][later / 64] |= 1 << (later % 64);
    }

    fn is_before(&self, earlier: usize, later: usize) -> bool {
        self.0[earlier][later / 64] >> (later % 64) & 1 == 1
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{maybe, read, two_orders, write};
    use super::*;

    #[test]
    fn clients_may_disagree_on_the_order_of_independent_writes() {
        let calls = two_orders();
        assert_eq!(check(&calls), Ok(()));
    }

    #[test]
    fn an_effect_is_not_seen_without_its_cause() {
        let calls = [
            write(0, 1, 10),
            read(1, 1, Some(10)),
            write(1, 2, 20),
            read(2, 2, Some(20)),
            read(2, 1, None),
        ];
        assert!(check(&calls).is_err());
        assert_eq!(check(&calls[..4]), Ok(()));
    }

    #[test]
    fn sessions_keep_their_guarantees() {
        assert!(check(&[write(0, 1, 10), read(0, 1, None)]).is_err(), "reads its own write");
        let back = [write(0, 1, 10), write(0, 1, 20), read(1, 1, Some(20)), read(1, 1, Some(10))];
        assert!(check(&back).is_err(), "does not go back");
    }

    #[test]
    fn a_value_may_be_written_again() {
        let calls = [write(0, 1, 10), write(0, 1, 20), write(0, 1, 10), read(0, 1, Some(10))];
        assert_eq!(check(&calls), Ok(()));
    }

    #[test]
    fn only_written_values_are_read() {
        assert!(check(&[read(0, 1, Some(10))]).is_err());
        assert_eq!(check(&[maybe(0, 1, 10), read(0, 1, None), read(0, 1, Some(10))]), Ok(()));
        assert!(check(&[read(0, 1, Some(10)), write(0, 1, 10)]).is_err(), "before it is written");
    }
}
