//! The order of the swept runs that break one step.

use std::collections::BTreeMap;

use super::{Step, Way};

/// The order of the runs that break one step. A restart costs as much as many requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    Reset,
    Delay,
    /// Each request has only one for each node.
    Silence,
    /// A request is held at a step, while another one of its type runs from beginning to end.
    BesideCopy,
    /// A step of a flow is held, while its user sends it again.
    DoubleClick,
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

impl Stage {
    /// In the sweep of flows, it has a run in one of so many rounds. Expensive and rarely needed runs have fewer.
    fn period(self) -> usize {
        match self {
            Stage::Reset | Stage::BesideCopy | Stage::DoubleClick => 1,
            Stage::FailedCall | Stage::Restart => 2,
            Stage::Delay | Stage::Silence | Stage::BesideOther => 4,
            Stage::RepeatedReset | Stage::RepeatedDelay | Stage::RepeatedFailedCall => 32,
        }
    }
}

/// The rank of the `nth` step within a stage, by its distance from a change of a file.
///
/// A race needs a hold between a check and the change that relies on it. Other faults leave half-done work after a change.
pub(super) fn distance(stage: Stage, steps: &[Step], nth: usize, has_flows: bool) -> usize {
    match stage {
        Stage::BesideCopy | Stage::DoubleClick | Stage::BesideOther => {
            steps[nth..].iter().position(|it| it.is_change).unwrap_or(usize::MAX)
        }
        _ if !steps[nth].follows_change => usize::MAX,
        // The resets after one commit leave the same data, and a flow has dozens of commits. So each gets one at first.
        Stage::Reset if has_flows => {
            let earlier =
                steps[..nth].iter().rev().take_while(|it| it.follows_change && !it.is_change);
            earlier.filter(|it| !it.is_call && it.ways.contains(&Way::Error)).count()
        }
        _ => 0,
    }
}

/// Orders runs by their stages and distances. The stages of flows take turns, since each has hundreds of runs.
pub(super) fn in_order<T>(
    mut runs: Vec<((Stage, usize), T)>,
    has_flows: bool,
) -> impl Iterator<Item = T> {
    runs.sort_by_key(|(rank, _)| *rank);
    if has_flows {
        let mut rounds = BTreeMap::<Stage, usize>::new();
        for ((stage, round), _) in &mut runs {
            let latest = rounds.entry(*stage).or_default();
            *latest += stage.period();
            *round = *latest;
        }
        runs.sort_by_key(|((_, round), _)| *round);
    }
    runs.into_iter().map(|(_, run)| run)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_of_a_flow_gets_one_reset_first() {
        let step = |kind: char| {
            let (number, place, key, name, at, is_call) = Default::default();
            let (node, ways) = (stormglass_machine::NodeId(0), vec![Way::Error]);
            let (is_change, follows_change) = (kind == 'W', kind != '.');
            Step { number, place, key, name, at, node, is_call, is_change, follows_change, ways }
        };
        let steps = Vec::from_iter("Wmm.Wm".chars().map(step));
        let ranks =
            |has_flows| [1, 2, 3, 5].map(|it| distance(Stage::Reset, &steps, it, has_flows));
        assert_eq!([ranks(true), ranks(false)], [[0, 1, usize::MAX, 0], [0, 0, usize::MAX, 0]]);
    }

    #[test]
    fn only_the_stages_of_flows_take_turns() {
        let runs = |stage, names: &'static str| {
            names.chars().zip(0..).map(move |(it, nth)| ((stage, nth), it))
        };
        let order = |has_flows| {
            let all = runs(Stage::Restart, "XY").chain(runs(Stage::Reset, "abcde"));
            String::from_iter(in_order(
                all.chain(runs(Stage::BesideCopy, "12")).collect(),
                has_flows,
            ))
        };
        assert_eq!([order(false), order(true)], ["abcde12XY", "a1b2XcdYe"]);
    }
}
