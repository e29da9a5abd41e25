//! The order of the swept runs that break one step.

use std::collections::BTreeMap;

use stormglass_simulator::internal::steps::{Action, Change, Step, Way};

/// The uses of a fault at one step, in their order. A restart costs as much as many requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tactic {
    /// A store or an operator crashes at a change of a file.
    Durability,
    /// An operator meets an error of the disk.
    FailedOperator,
    /// A whole run has a shape that random times seldom give, such as a convoy or an absent member.
    Shape,
    /// Requests pile up behind a clogged link. Each request has only one for each link.
    Backlog,
    Reset,
    Delay,
    /// Each request has only one for each node.
    Silence,
    /// A request is held at a step, while another one of its type runs from beginning to end.
    BesideCopy,
    /// A request is held, while a second client sends the note of a variation, such as a double click.
    BesideNote,
    /// Most clients treat an orderly close like a reset.
    Close,
    /// The client gives up while a message between two servers is late.
    Cancel,
    /// A node stands still beyond a timeout, and then finds both its answer and its timer.
    Pause,
    /// An error of the disk is rarer than one of the network, and often stops a server.
    FailedCall,
    /// Repeated faults come after single ones, whose failures need no shrinking.
    RepeatedReset,
    RepeatedDelay,
    Restart,
    RepeatedFailedCall,
    /// The other request has another type. These runs grow with the square of the number of types.
    BesideOther,
}

impl Tactic {
    /// In the sweep of flows, it has a run in one of so many rounds. Expensive and rarely needed runs have fewer.
    fn period(self) -> usize {
        match self {
            Tactic::Reset | Tactic::BesideCopy | Tactic::BesideNote => 1,
            Tactic::FailedCall | Tactic::Restart | Tactic::Durability | Tactic::FailedOperator => 2,
            Tactic::Delay
            | Tactic::Silence
            | Tactic::BesideOther
            | Tactic::Close
            | Tactic::Backlog
            | Tactic::Cancel
            | Tactic::Pause
            | Tactic::Shape => 4,
            Tactic::RepeatedReset | Tactic::RepeatedDelay | Tactic::RepeatedFailedCall => 32,
        }
    }
}

/// Ranks the runs of a tactic, so that each place gets one before any gets its second. Most requests of a store share their places.
#[derive(Default)]
pub(super) struct Turns(BTreeMap<(Tactic, u64), usize>);

impl Turns {
    pub(super) fn next(&mut self, tactic: Tactic, step: &Step) -> (Tactic, usize) {
        (tactic, *self.0.entry((tactic, step.place)).and_modify(|it| *it += 1).or_default())
    }
}

/// True if a step changes stored data: it changes a file, or sends a durable request or its reply.
fn is_effect(step: &Step) -> bool {
    match step.action {
        Action::WritesFile | Action::ChangesFile | Action::RemovesFile => true,
        Action::Sends(_) => step.meaning.change == Change::Durable,
        Action::Receives(_) | Action::Calls => false,
    }
}

/// The rank of the `nth` step within a tactic, by its distance from an effect.
///
/// A race needs a hold between a check and the effect that relies on it. Other faults leave half-done work after an effect.
pub(super) fn distance(tactic: Tactic, steps: &[Step], nth: usize) -> usize {
    let (earlier, later) = (&steps[..=nth], &steps[nth..]);
    let distance = match tactic {
        Tactic::BesideCopy | Tactic::BesideNote | Tactic::BesideOther => {
            later.iter().position(is_effect)
        }
        // The faults after one effect leave the same data, and a flow has dozens of effects. So each gets one at first.
        _ => earlier.iter().rposition(is_effect).map(|effect| {
            let can_be_reset =
                |it: &&Step| it.action != Action::Calls && it.ways.contains(&Way::Error);
            steps[effect..nth].iter().filter(can_be_reset).count()
        }),
    };
    distance.unwrap_or(usize::MAX)
}

/// Orders runs by their tactics and distances. The tactics of flows take turns, since each has hundreds of runs.
/// The crashes of a store, the errors of operators and the shapes take turns with all other runs, or they would delay a cheap reset by minutes.
pub(super) fn in_order<T>(
    mut runs: Vec<((Tactic, usize), T)>,
    has_flows: bool,
) -> impl Iterator<Item = T> {
    runs.sort_by_key(|(rank, _)| *rank);
    let mut rounds = BTreeMap::<Option<Tactic>, usize>::new();
    for ((tactic, round), _) in &mut runs {
        // A backlog is a further shape, and must not take more turns from the crashes.
        let own = if *tactic == Tactic::Backlog { Tactic::Shape } else { *tactic };
        let queue = (has_flows || own < Tactic::Reset).then_some(own);
        let latest = rounds.entry(queue).or_default();
        *latest += if has_flows { tactic.period() } else { 1 };
        *round = *latest;
    }
    runs.sort_by_key(|((_, round), _)| *round);
    runs.into_iter().map(|(_, run)| run)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_crashes_of_a_store_begin_and_take_each_second_turn() {
        let runs = [
            (Tactic::Restart, 'b'),
            (Tactic::Reset, 'a'),
            (Tactic::Durability, 'X'),
            (Tactic::Durability, 'Y'),
        ];
        let ranked = runs.map(|(tactic, name)| ((tactic, 0), name));
        assert_eq!(String::from_iter(in_order(ranked.into(), false)), "XaYb");
    }

    #[test]
    fn the_tactics_of_flows_take_turns() {
        let runs = |tactic, names: &'static str| {
            names.chars().zip(0..).map(move |(it, nth)| ((tactic, nth), it))
        };
        let order = |has_flows| {
            let all = runs(Tactic::Restart, "XY").chain(runs(Tactic::Reset, "abcde"));
            String::from_iter(in_order(
                all.chain(runs(Tactic::BesideCopy, "12")).collect(),
                has_flows,
            ))
        };
        assert_eq!([order(false), order(true)], ["abcde12XY", "a1b2XcdYe"]);
    }
}
