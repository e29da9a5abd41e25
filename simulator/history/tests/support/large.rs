//! Large histories, for the benchmark and the tests of the checker's cost.

use std::fmt;

use stormglass_history::models::keyed::Keyed;
use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
use stormglass_history::{HistoryOf, Object};

use super::clients::Clients;
use super::rng::TestRng;
use super::script::{Script, Step};

pub type Registers = Keyed<Register, i64>;

pub const SEED: u64 = 1;

/// The place of a planted violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    Nothing,
    NearTheStart,
    AtTheEnd,
}

impl fmt::Display for Planted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Planted::Nothing => "linearizable",
            Planted::NearTheStart => "violation near the start",
            Planted::AtTheEnd => "violation at the end",
        })
    }
}

pub fn model() -> Registers {
    Keyed::new(Register::default())
}

/// 10,000 calls of 10 clients on registers with five values: 50 % reads, 30 % writes and 20 %
/// compare-and-sets. One call in a hundred is of unknown outcome.
///
/// A planted violation is a read of a value that is never written.
pub fn history(seed: u64, keys: usize, planted: Planted) -> HistoryOf<Registers> {
    let clients = Clients { clients: 10, calls: 10_000, unknown: 10, failing: 0 };
    let mut draw = |rng: &mut TestRng| {
        let key = rng.below(keys) as i64;
        let (first, second) = (rng.below(5) as i64, rng.below(5) as i64);
        let operation = match rng.below(10) {
            0..5 => RegisterOperation::Read,
            5..8 => RegisterOperation::Write(first),
            _ => RegisterOperation::CompareAndSet(first, second),
        };
        (key, operation)
    };
    let mut states = vec![None; keys];
    let mut script = clients.run_on(&mut TestRng::new(seed), &mut draw, &mut |(key, operation)| {
        Register::default().apply_in_place(&mut states[*key as usize], operation)
    });
    plant(&mut script, planted);
    script.history().expect("the clients produce a well-formed history")
}

fn plant<O>(script: &mut Script<O, RegisterResult>, planted: Planted) {
    let is_read = |step: &Step<O, _>| matches!(step, Step::Complete(RegisterResult::Value(_)));
    let mut reads = script.steps.iter_mut().filter(|(_, step)| is_read(step));
    let read = match planted {
        Planted::Nothing => return,
        Planted::NearTheStart => reads.nth(100),
        Planted::AtTheEnd => reads.next_back(),
    };
    let read = read.expect("there are reads");
    read.1 = Step::Complete(RegisterResult::Value(Some(99)));
}
