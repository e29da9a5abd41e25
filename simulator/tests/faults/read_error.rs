//! Read errors: a record that is written again when it is missing, and counted twice when it is back.

use std::collections::BTreeSet;

use stormglass_machine::{AfterGap, Gap, NodeId};
use stormglass_simulator::{Faults, ensure};

use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, Toy, toys, under};

/// Writes the numbers from 1, ten a second. At a start it writes those again that are missing. With
/// the bug, it counts records instead of numbers.
#[derive(Default)]
struct Ledger {
    planted: bool,
    numbers: BTreeSet<u64>,
    records: usize,
}

impl Ledger {
    fn write(&mut self, number: u64, env: &mut Env) {
        self.restore(number);
        env.write(number);
    }

    fn count(&self) -> usize {
        if self.planted { self.records } else { self.numbers.len() }
    }
}

impl Behaviour for Ledger {
    fn restore(&mut self, number: u64) {
        self.numbers.insert(number);
        self.records += 1;
    }

    fn restore_gap(&mut self, _: Gap) -> AfterGap {
        AfterGap::Continue
    }

    fn step(&mut self, input: Input, env: &mut Env) {
        let last = self.numbers.last().copied().unwrap_or(0);
        if matches!(input, Input::Start) {
            let missing: Vec<_> = (1..last).filter(|one| !self.numbers.contains(one)).collect();
            missing.into_iter().for_each(|number| self.write(number, env));
        } else {
            self.write(last + 1, env);
        }
        env.flush();
        env.set_timer("tick", 100 * MS);
    }
}

#[test]
fn only_read_error_finds_a_record_that_is_counted_twice_when_it_is_back() {
    only_finds("read error", 0..400, |faults, planted| {
        // A record is missing after one crash, and back after the next.
        let faults = Faults { crash: true, ..faults };
        toys(1, under(faults), move || Ledger { planted, ..Ledger::default() })
            .tolerates(&[NodeId(0)], 1)
            .always("each number is counted once", |world, node| {
                let Some(ledger) = world.get(node).map(Toy::inner::<Ledger>) else { return Ok(()) };
                let (count, last) = (ledger.count(), ledger.numbers.last().copied().unwrap_or(0));
                ensure(count as u64 == last, || format!("{last} numbers are counted as {count}"))
            })
    });
}
