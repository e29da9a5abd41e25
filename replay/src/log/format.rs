use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

use serde::de::{Error as _, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use stormglass_machine::internal::{Numbers, without_numbers};
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::covers;
use stormglass_simulator::internal::unlisted;
use stormglass_simulator::{Deviation, Failure, NO_PANIC, RequestNumber, RequestOf, Signature};

use crate::files::limits::MOST_DEVIATIONS;
use crate::log::context::{Context, Place};

/// The version of the format that this program writes. It reads this one and all before it.
pub const FORMAT: u32 = 2;

/// The most episodes among the deviations: crashes, cuts, pauses, bad and replaced disks. A replay compares
/// each message with all impaired links, each flush with all bad disks and each crash with all torn
/// records, so that their number bounds its duration.
const MOST_EPISODES: usize = 1_000;
/// The most nodes of a cluster, unless the scenario has more.
const MOST_NODES: u32 = 1_000;
/// The most distances of a place. Logs are written with four or fewer.
const MOST_DISTANCES: usize = 8;
/// The most kinds of messages and timers, buggify points and knobs that they name.
const MOST_KINDS: usize = 1_000;

/// A failing run: enough to repeat it, and to verify that it is the same.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a log")]
#[serde(bound(serialize = "R: Serialize", deserialize = "R: Deserialize<'de>"))]
pub struct Log<R = RequestNumber> {
    /// The version of the format.
    pub format: u32,
    /// The name of the scenario.
    pub scenario: String,
    /// The bug that was planted, if one was.
    pub planted: Option<String>,
    /// The seed of the nodes' own random numbers.
    pub seed: u64,
    /// The program that wrote it, and its version. Further lines have the start date of the run and its
    /// [inputs](crate::RawLog::input).
    pub made_by: String,
    /// The failure.
    pub expected: Expected,
    /// The differences from the fault-free run.
    #[serde(deserialize_with = "read_deviations")]
    pub deviations: Vec<Deviation<R>>,
    /// The places of the deviations in the run. Missing in logs of the first format.
    #[serde(default)]
    pub context: Option<Context>,
    /// The run in words. Replays compare it, but the verdict ignores its wording, so that it can
    /// be improved.
    pub story: Vec<String>,
}

/// The part of a log that identifies its scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(expecting = "a log")]
pub struct Head {
    /// Version of the format.
    pub format: u32,
    /// Name of the scenario.
    pub scenario: String,
    /// The planted bug, if there is one.
    #[serde(default)]
    pub planted: Option<String>,
}

/// The failure that a replay is compared with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Expected {
    /// The property that is violated.
    pub property: String,
    /// Distinguishes the cause from others; may be empty.
    pub cause: String,
    /// Description for people.
    pub detail: String,
    /// Number of events up to the violation.
    pub event: u64,
    /// The run hash there.
    #[serde(serialize_with = "write_chain", deserialize_with = "read_chain")]
    pub chain: u64,
}

impl Expected {
    /// True if a failure is the expected one: the same property with the same cause. For panics,
    /// see [`is_same_panic`].
    pub fn is_of(&self, failure: &Failure) -> bool {
        let Failure { property, violation, .. } = failure;
        if self.property != *property {
            return false;
        }
        covers(unlisted(&self.cause), unlisted(&violation.cause))
            || property == NO_PANIC
                && is_same_panic((&self.cause, &self.detail), (&violation.cause, &violation.detail))
    }
}

/// True if two panics, each given by its place and its message, are the same: in the same file,
/// with the same message except for numbers. The line may differ, since code moves.
pub fn is_same_panic(one: (&str, &str), other: (&str, &str)) -> bool {
    panic_of(one) == panic_of(other)
}

/// The file of a panic, and the first line of its message without numbers.
fn panic_of<'p>((place, message): (&'p str, &str)) -> (Option<&'p str>, String) {
    let first = message.lines().next().unwrap_or_default();
    let file = place.rsplit_once(':').map(|(file, _)| file);
    let file = MOVED.iter().find(|(now, _)| file == Some(now)).map(|(_, then)| *then).or(file);
    (file, without_numbers(first.as_bytes(), Numbers::Digits))
}

/// Files of Stormglass that panic at wrong arguments, and their names in logs of the first release.
const MOVED: [(&str, &str); 5] = [
    ("src/rng.rs", "src/dice.rs"),
    ("world/cluster.rs", "src/cluster.rs"),
    ("scenario/closures.rs", "src/closures.rs"),
    ("scenario/knob.rs", "src/knob.rs"),
    ("scenario/tolerance.rs", "src/tolerance.rs"),
];

/// Fails at the first deviation too many, before it takes more memory.
fn read_deviations<'de, D, R>(from: D) -> Result<Vec<Deviation<R>>, D::Error>
where
    D: Deserializer<'de>,
    R: Deserialize<'de>,
{
    struct Deviations<R>(PhantomData<R>);

    impl<'de, R: Deserialize<'de>> Visitor<'de> for Deviations<R> {
        type Value = Vec<Deviation<R>>;

        fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            formatter.write_str("a list of deviations")
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut from: A) -> Result<Self::Value, A::Error> {
            let mut deviations = Vec::new();
            while let Some(deviation) = from.next_element()? {
                if deviations.len() == MOST_DEVIATIONS {
                    return Err(A::Error::custom(format_args!(
                        "a log has at most {MOST_DEVIATIONS} deviations"
                    )));
                }
                deviations.push(deviation);
            }
            Ok(deviations)
        }
    }

    from.deserialize_seq(Deviations(PhantomData))
}

fn write_chain<S: Serializer>(chain: &u64, to: S) -> Result<S::Ok, S::Error> {
    if to.is_human_readable() { format!("{chain:016x}").serialize(to) } else { chain.serialize(to) }
}

fn read_chain<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    if !from.is_human_readable() {
        return u64::deserialize(from);
    }
    let text = String::deserialize(from)?;
    let right = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    match u64::from_str_radix(&text, 16) {
        Ok(chain) if right => Ok(chain),
        _ => Err(D::Error::custom(format_args!(
            "a run hash has 16 hexadecimal digits, not {text:?}"
        ))),
    }
}

/// An error in a log, and its place.
pub(crate) struct Misfit {
    pub(crate) place: String,
    pub(crate) problem: String,
}

impl<R> Log<R> {
    /// The signature of the expected failure.
    pub fn signature(&self) -> Signature {
        let Expected { property, cause, .. } = self.expected.clone();
        Signature { property, cause }
    }

    /// The context, if it has a place for each deviation. A list that was changed by hand may have
    /// more or fewer deviations, and then the places cannot be assigned.
    pub(crate) fn places(&self) -> Option<&Context> {
        self.context.as_ref().filter(|context| context.places.len() == self.deviations.len())
    }

    /// The format, the scenario and the planted bug.
    pub(crate) fn head(&self) -> Head {
        let Log { format, scenario, planted, .. } = self;
        Head { format: *format, scenario: scenario.clone(), planted: planted.clone() }
    }
}

impl Log {
    /// The first words of the input at which one of its faults has hit a call of an executable.
    pub(crate) fn cause_of(&self, fault: &Deviation) -> Option<&str> {
        let position = self.deviations.iter().position(|it| it == fault)?;
        let call = self.places()?.places[position].step.as_ref()?;
        matches!(fault, Deviation::Site(_)).then_some(&call.kind)
    }

    /// The deviations, with the nearest size of the cluster that the scenario allows.
    pub(crate) fn plan_for(&self, scenario: &dyn AnyScenario) -> Vec<Deviation> {
        let (fewest, most) = scenario.nodes().into_inner();
        match Deviation::cluster_size(&self.deviations).unwrap_or(fewest) {
            count if (fewest..=most).contains(&count) => self.deviations.clone(),
            count => resized(&self.deviations, fewest, count.clamp(fewest, most)),
        }
    }
}

/// Changes the size of the cluster to `count`.
pub(crate) fn resized(all: &[Deviation], fewest: u32, count: u32) -> Vec<Deviation> {
    let size = (count > fewest).then_some(Deviation::Nodes { count });
    let others = all.iter().filter(|one| !matches!(one, Deviation::Nodes { .. }));
    size.into_iter().chain(others.cloned()).collect()
}

impl Log<()> {
    /// Checks the log against its scenario.
    pub(crate) fn check(&self, scenario: &dyn AnyScenario) -> Result<(), Misfit> {
        let misfit = |place: String, problem: String| Err(Misfit { place, problem });
        if self.scenario != scenario.name() {
            let problem =
                format!("the log is for {:?}, not for {:?}", self.scenario, scenario.name());
            return misfit("scenario".into(), problem);
        }
        if let Some(context) = &self.context {
            if context.fewest == 0 {
                let problem = "a cluster needs at least one node".to_owned();
                return misfit("context: fewest".into(), problem);
            }
            if context.kinds.len() > MOST_KINDS {
                let problem = format!("at most {MOST_KINDS} kinds are read");
                return misfit("context: kinds".into(), problem);
            }
            let far = |place: &Place| place.begins.len().max(place.ends.len()) > MOST_DISTANCES;
            if let Some(position) = context.places.iter().position(far) {
                let problem = format!("at most {MOST_DISTANCES} distances are read");
                return misfit(format!("context: places[{position}]"), problem);
            }
        }
        let (least, most) = scenario.nodes().into_inner();
        let mut counts = self.deviations.iter().filter_map(|deviation| match deviation {
            Deviation::Nodes { count } => Some(*count),
            _ => None,
        });
        let fewest = self.context.as_ref().map_or(least, |context| context.fewest);
        let count = counts.next().unwrap_or(fewest);
        if counts.next().is_some() {
            return misfit("deviations".into(), "the number of nodes is given twice".into());
        }
        // A log that knows the smallest cluster of its time is converted to today's sizes.
        let too_many = count.max(fewest) > MOST_NODES.max(most);
        if count == 0 || too_many || fewest == least && !(least..=most).contains(&count) {
            let problem = format!("a cluster of {count}; the scenario has {least} to {most} nodes");
            return misfit("deviations: nodes".into(), problem);
        }
        let mut asked = BTreeSet::new();
        let mut again = self.deviations.iter().filter_map(|deviation| match deviation {
            Deviation::Request { client, nth, .. } => {
                (!asked.insert((*client, *nth))).then_some((client, nth))
            }
            _ => None,
        });
        if let Some((client, nth)) = again.next() {
            let problem = format!("request {nth} of client {client} occurs twice: renumber one");
            return misfit("deviations".into(), problem);
        }
        if let Some(problem) = self.excess() {
            return misfit("deviations".into(), problem);
        }
        for (position, deviation) in self.deviations.iter().enumerate() {
            if let Err(nonsense) = deviation.check(count, most.max(count)) {
                return misfit(format!("deviations[{position}]"), nonsense.to_string());
            }
        }
        Ok(())
    }

    /// Describes what the log has too many of.
    fn excess(&self) -> Option<String> {
        let (mut episodes, mut kinds) = (0, BTreeSet::<&str>::new());
        for deviation in &self.deviations {
            episodes += usize::from(deviation.slows_replays());
            kinds.extend(deviation.looked_up_name());
        }
        if episodes > MOST_EPISODES {
            Some(format!(
                "{episodes} crashes, cuts, pauses and the like; at most {MOST_EPISODES} are read"
            ))
        } else if kinds.len() > MOST_KINDS {
            let kinds = kinds.len();
            Some(format!(
                "{kinds} kinds of messages, timers and the like; at most {MOST_KINDS} are read"
            ))
        } else {
            None
        }
    }
}

/// The log of a scenario's runs.
pub type LogOf<S> = Log<RequestOf<S>>;

#[cfg(test)]
mod tests {
    use stormglass_simulator::Violation;

    use super::*;

    #[test]
    fn a_panic_is_the_same_some_lines_further_down() {
        let failure = |property: &str, cause: &str, detail: &str| Failure {
            property: property.to_owned(),
            violation: Violation::new(detail).because(cause),
            event: 1,
        };
        let expected = |Failure { property, violation, event }| Expected {
            property,
            cause: violation.cause,
            detail: violation.detail,
            event,
            chain: 0,
        };
        let then = expected(failure(NO_PANIC, "src/log.rs:12", "index 7 of 3\nmore"));
        assert!(then.is_of(&failure(NO_PANIC, "src/log.rs:345", "index 11 of 9")));
        assert!(!then.is_of(&failure(NO_PANIC, "src/vote.rs:12", "index 7 of 3")));
        assert!(!then.is_of(&failure(NO_PANIC, "src/log.rs:13", "there is no leader")));
        let then = expected(failure(NO_PANIC, "src/dice.rs:91", "nothing is below 0"));
        assert!(then.is_of(&failure(NO_PANIC, "src/rng.rs:91", "nothing is below 0")));
        let then = expected(failure("order", "src/log.rs:12", "index 7 of 3"));
        assert!(!then.is_of(&failure("order", "src/log.rs:345", "index 11 of 9")));
    }
}
