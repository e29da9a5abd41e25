//! The faults that a seed draws for the tasks of a node.

use std::ops::RangeInclusive;

use stormglass_machine::internal::mix;
use stormglass_machine::{NodeId, Rng};
use stormglass_symbols::internal::{Disturbance, Fault, MAIN_TASK};

/// Most faults that a seed has in one start of a node. It bounds the size of a log.
const MOST_FAULTS: u32 = 500;
/// The longest delay that a log can have.
const MOST_TURNS: u32 = 100;
/// Number of the tasks, and of the polls of each, that count as early.
const EARLY: u32 = 16;

/// The faults of a seed. The faults of one task do not depend on other tasks, until there have been too many.
pub(super) struct Draws {
    seed: u64,
    /// Each task has a fault in so many polls.
    scattered: Option<u32>,
    /// One in so many tasks has a fault in each of some polls in a row.
    runs: Option<u64>,
    /// The first polls of the first tasks have further faults, since a small test has no other polls.
    favours_early: bool,
    /// Of eight faults of a spawned task, so many are low budgets, and so many are spurious polls. The others are delays.
    shares: [u64; 2],
    left: u32,
}

impl Draws {
    /// `None` for a quarter of the seeds, which keep the order of tokio.
    pub(super) fn new(seed: u64, node: NodeId) -> Option<Draws> {
        let rng = &mut Rng::new(seed, "task order", 0);
        let (has_scattered, has_runs) = match rng.below(4) {
            0 => return None,
            1 => (true, false),
            2 => (false, true),
            _ => (true, true),
        };
        let shares = *rng.pick(&[[0, 0], [0, 0], [4, 0], [4, 0], [0, 4], [2, 2]]);
        // Delays are as frequent in a seed that also has the other faults.
        let densest: u32 = if shares == [0, 0] { 2 } else { 1 };
        let mut rarity = |most| rng.below(most).min(rng.below(most));
        let (scattered, runs) = (densest << rarity(12), u64::from(densest) << rarity(5));
        Some(Draws {
            seed: mix(rng.next_u64() ^ u64::from(node.0)),
            scattered: has_scattered.then_some(scattered),
            runs: has_runs.then_some(runs),
            favours_early: rng.below(3) > 0,
            shares,
            left: MOST_FAULTS,
        })
    }

    /// The next fault of a task, for the numbers from its first poll to its coming one.
    pub(super) fn next(&mut self, task: u32, polls: RangeInclusive<u32>) -> Option<Fault> {
        let (first, coming) = polls.into_inner();
        let random = mix(self.seed ^ (u64::from(first) << 32 | u64::from(task)));
        let own = coming.checked_sub(first)?;
        let in_run = self.runs.and_then(|one_in| poll_in_run(random, one_in, own));
        let scattered = self.scattered.and_then(|one_in| scattered_poll(random, one_in, own));
        let early = if self.favours_early && task < EARLY { early_poll(random, own) } else { None };
        let poll = [in_run, scattered, early].into_iter().flatten().min()?;
        self.left = self.left.checked_sub((poll == own).into())?;
        let [kind, size, ..] = mix(mix(random) ^ !u64::from(poll)).to_le_bytes().map(|it| it % 8);
        let [budgets, polls] = if task == MAIN_TASK { [0, 0] } else { self.shares };
        let disturbance = match u64::from(kind) {
            kind if kind < budgets => {
                Disturbance::LowBudget([1, 1, 1, 1, 2, 2, 3, 5][size as usize])
            }
            kind if kind < budgets + polls => Disturbance::SpuriousPoll,
            _ if in_run == Some(poll) => Disturbance::Delay(MOST_TURNS),
            _ => Disturbance::Delay([1, 1, 1, 2, 4, 16, MOST_TURNS, MOST_TURNS][size as usize]),
        };
        Some(Fault { poll: first.checked_add(poll)?, disturbance })
    }
}

/// The next poll of a task's run of faults. Half of the runs begin with the first poll, and each lasts for up to 32 polls.
fn poll_in_run(random: u64, one_in: u64, polls: u32) -> Option<u32> {
    let draw = |nth: u64| mix(random.wrapping_add(nth));
    if !draw(1).is_multiple_of(one_in) {
        return None;
    }
    let first = if draw(2).is_multiple_of(2) { 0 } else { draw(3) % (2 << (draw(4) % 10)) };
    let end = first + (1 << (draw(5) % 6));
    (u64::from(polls) < end).then(|| polls.max(first as u32))
}

/// The next poll with a scattered fault. Each block of `one_in` polls has one.
fn scattered_poll(random: u64, one_in: u32, polls: u32) -> Option<u32> {
    let of_block = |block: u32| {
        let drawn = mix(mix(random) ^ u64::from(block));
        Some(block.checked_mul(one_in)? + drawn as u32 % one_in)
    };
    of_block(polls / one_in).filter(|poll| *poll >= polls).or_else(|| of_block(polls / one_in + 1))
}

/// The next early poll with a fault. The nth poll has one in one of 2n cases.
fn early_poll(random: u64, polls: u32) -> Option<u32> {
    let has_fault = |poll: u64| mix(mix(!random) ^ poll).is_multiple_of(2 * (poll + 1));
    (polls..EARLY).find(|poll| has_fault((*poll).into()))
}
