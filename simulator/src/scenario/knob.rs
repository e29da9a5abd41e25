//! The tunables of a scenario's machines.

use std::ops::RangeInclusive;

use stormglass_machine::{NodeId, Rng};

use crate::decisions::simpler::smaller;
use crate::faults::FaultyNodes;

/// Begins the name of the knob [of a setting](Knob::of_setting). Logs have only numbers as values of knobs, so the
/// value of a setting is a part of the name.
const SETTING: &str = "settings.";

/// The setting and the value for which a knob of this name stands.
pub(crate) fn setting_of(knob: &str) -> Option<(&str, &str)> {
    knob.strip_prefix(SETTING)?.split_once(" = ")
}

/// A tunable that seeds vary: a batch size, a timeout, a limit. Many bugs need unusual values, such
/// as a queue for one item or a timeout shorter than a round trip.
///
/// ```
/// use stormglass_simulator::Knob;
///
/// let knobs = [Knob::one_of("batch", 64, [16, 1]), Knob::within("patience ms", 100, 1..=1_000)];
/// assert!(knobs[0].allows(16) && !knobs[0].allows(2));
/// assert_eq!(knobs[0].simpler(1), [16]);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Knob {
    name: &'static str,
    usual: u64,
    others: Others,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Others {
    Listed(Vec<u64>),
    Within(RangeInclusive<u64>),
}

impl Knob {
    /// Creates a knob with a few other values, the simplest first.
    ///
    /// # Panics
    ///
    /// If there are no others.
    pub fn one_of(name: &'static str, usual: u64, others: impl Into<Vec<u64>>) -> Self {
        let others = others.into();
        assert!(!others.is_empty(), "the knob {name:?} has one value only");
        Knob { name, usual, others: Others::Listed(others) }
    }

    /// Creates a knob with all values of a range. The ends are drawn most often. Values close to
    /// the usual one are simpler.
    ///
    /// # Panics
    ///
    /// If the range is empty.
    pub fn within(name: &'static str, usual: u64, range: RangeInclusive<u64>) -> Self {
        assert!(!range.is_empty(), "the knob {name:?} has no value in {range:?}");
        Knob { name, usual, others: Others::Within(range) }
    }

    /// Creates the knob for one unusual value of a setting. It is 1 if the setting has this value, and 0 otherwise.
    /// Seeds draw all values of a setting equally often.
    #[doc(hidden)]
    pub fn of_setting(setting: &str, value: &str) -> Self {
        Knob::one_of(format!("{SETTING}{setting} = {value}").leak(), 0, [1])
    }

    /// The setting to which it belongs.
    pub(crate) fn setting(&self) -> Option<&'static str> {
        Some(setting_of(self.name)?.0)
    }

    /// Its name.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Its value in the fault-free run.
    pub fn usual(&self) -> u64 {
        self.usual
    }

    /// Former name of [`usual`](Knob::usual).
    #[doc(hidden)]
    pub fn dull(&self) -> u64 {
        self.usual
    }

    /// True if a seed may draw this value.
    pub fn allows(&self, value: u64) -> bool {
        match &self.others {
            Others::Listed(others) => others.contains(&value),
            Others::Within(range) => range.contains(&value),
        }
    }

    /// Draws one of the other values. A range may include the usual one.
    pub(crate) fn draw(&self, rng: &mut Rng) -> u64 {
        match &self.others {
            Others::Listed(others) => *rng.pick(others),
            Others::Within(range) => match rng.below(3) {
                0 => *range.start(),
                1 => *range.end(),
                _ => rng.within(range.clone()),
            },
        }
    }

    /// A few values for the shrinker: those that are listed, or both ends of a range and the
    /// neighbours of the usual value.
    pub(crate) fn choices(&self) -> Vec<u64> {
        let mut values = match &self.others {
            Others::Listed(others) => return others.clone(),
            Others::Within(range) => {
                let near = [self.usual.saturating_sub(1), self.usual.saturating_add(1)];
                vec![*range.start(), *range.end(), near[0], near[1]]
            }
        };
        values.sort_unstable();
        values.dedup();
        values.retain(|value| self.allows(*value));
        values
    }

    /// The distance of a value from the usual one. Each [simpler](Knob::simpler) value has a lower one.
    #[doc(hidden)]
    pub fn distance(&self, value: u64) -> u64 {
        match &self.others {
            Others::Listed(others) => {
                others.iter().take_while(|other| **other != value).count() as u64
            }
            Others::Within(_) => value.abs_diff(self.usual),
        }
    }

    /// Simpler values to try in place of this one, boldest first. The usual value is not among
    /// them.
    pub fn simpler(&self, value: u64) -> Vec<u64> {
        let mut values: Vec<u64> = match &self.others {
            Others::Listed(others) => {
                others.iter().copied().take_while(|other| *other != value).collect()
            }
            Others::Within(_) if value >= self.usual => {
                smaller(value - self.usual).map(|further| self.usual + further).collect()
            }
            Others::Within(_) => {
                smaller(self.usual - value).map(|further| self.usual - further).collect()
            }
        };
        values.retain(|value| *value != self.usual && self.allows(*value));
        values
    }
}

/// The knobs of a scenario with their values in this run. See
/// [`Scenario::tuned_machine`](crate::Scenario::tuned_machine).
#[derive(Clone, Debug, Default)]
pub struct Knobs {
    all: Vec<(Knob, u64)>,
    pub(crate) faulty: FaultyNodes,
    pub(crate) is_work_instant: bool,
}

impl Knobs {
    /// All knobs at their usual values.
    pub(crate) fn new(declared: Vec<Knob>) -> Self {
        let mut names = std::collections::BTreeSet::new();
        for Knob { name, .. } in &declared {
            assert!(names.insert(*name), "two knobs are called {name:?}");
        }
        let all = declared.into_iter().map(|knob| (knob.clone(), knob.usual)).collect();
        Knobs { all, faulty: FaultyNodes::new(), is_work_instant: false }
    }

    pub(crate) fn reset(&mut self) {
        self.all.iter_mut().for_each(|(knob, value)| *value = knob.usual);
        self.faulty.clear();
        self.is_work_instant = false;
    }

    /// True in a run with the knob [`Tuned::instant_work`](crate::Tuned::instant_work).
    #[doc(hidden)]
    pub fn is_work_instant(&self) -> bool {
        self.is_work_instant
    }

    /// Makes one of the first `count` nodes faulty, unless `most` nodes are.
    pub(crate) fn add_faulty(&mut self, node: u64, count: u32, most: u32) -> bool {
        let (exists, node) = (node < count.into(), NodeId(node as u32));
        let adds = exists && self.faulty.len() < most as usize && !self.is_faulty(node);
        self.faulty.extend(adds.then_some(node));
        adds
    }

    /// True if a node is [faulty](crate::Scenario::most_faulty) in this run. Its machine may then misbehave in
    /// ways of its own.
    pub fn is_faulty(&self, node: NodeId) -> bool {
        self.faulty.contains(&node)
    }

    /// Sets a knob, if there is one with this name that allows the value.
    pub(crate) fn turn(&mut self, name: &str, to: u64) -> bool {
        let knob = self.all.iter_mut().find(|(knob, _)| knob.name == name && knob.allows(to));
        let Some((_, value)) = knob else { return false };
        *value = to;
        true
    }

    pub(crate) fn declared(&self) -> impl ExactSizeIterator<Item = &Knob> {
        self.all.iter().map(|(knob, _)| knob)
    }

    /// The value of a knob.
    ///
    /// # Panics
    ///
    /// If the scenario declares no knob of this name.
    pub fn get(&self, name: &str) -> u64 {
        let knob = self.all.iter().find(|(knob, _)| knob.name == name);
        let known = || self.all.iter().map(|(knob, _)| knob.name).collect::<Vec<_>>().join(", ");
        knob.unwrap_or_else(|| {
            panic!("there is no knob {name:?} among those declared: {}", known())
        })
        .1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_closer_to_the_usual_one_are_simpler() {
        let listed = Knob::one_of("batch", 64, [32, 1, 1_000]);
        assert_eq!(listed.simpler(1_000), [32, 1]);
        assert!(listed.simpler(32).is_empty());
        let within = Knob::within("wait", 10, 8..=14);
        assert_eq!(within.simpler(14), [12, 13]);
        assert_eq!(within.simpler(8), [9]);
        assert!(within.simpler(11).is_empty());
        // The usual value need not be near the others.
        assert_eq!(Knob::within("off", 0, 5..=8).simpler(8), [6, 7]);
    }

    #[test]
    fn every_value_is_drawn_and_the_ends_most_often() {
        let knob = Knob::within("wait", 10, 8..=14);
        let mut rng = Rng::new(0, "test", 0);
        let mut counts = [0; 7];
        for _ in 0..700 {
            counts[knob.draw(&mut rng) as usize - 8] += 1;
        }
        let [first, inner @ .., last] = counts;
        assert!(inner.iter().all(|count| (1..first.min(last)).contains(count)), "{counts:?}");
    }

    #[test]
    fn undeclared_knobs_and_values_have_no_effect() {
        let mut knobs = Knobs::new(vec![Knob::one_of("batch", 64, [1])]);
        assert!(!knobs.turn("patch", 1) && !knobs.turn("batch", 2));
        assert_eq!(knobs.get("batch"), 64);
        assert!(knobs.turn("batch", 1));
        assert_eq!(knobs.get("batch"), 1);
        knobs.reset();
        assert_eq!(knobs.get("batch"), 64);
    }

    #[test]
    #[should_panic(expected = "there is no knob \"patch\" among those declared: batch, wait")]
    fn reading_an_unknown_knob_panics() {
        let declared = vec![Knob::one_of("batch", 64, [1]), Knob::within("wait", 1, 1..=2)];
        Knobs::new(declared).get("patch");
    }
}
