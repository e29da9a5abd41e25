//! The steps of a run, under names by which a later run of changed code finds them again.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};
use stormglass_machine::internal::Fnv;
use stormglass_machine::{Effect, Input, Kind as _, NodeId, Time};
use stormglass_simulator::{Difference, Event, Step as StepInWords};

use crate::log::name::{EffectName, Sort, StepName};
use crate::trace::causes::Causes;
use crate::trace::untyped::{Moment, Observer, Untyped};

/// The steps of a run, to be compared with those of another. Fields that only a run needs are not
/// serialized.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Steps {
    pub(crate) all: Vec<Step>,
    /// Positions of the steps.
    by_name: BTreeMap<StepName, usize>,
    /// Number of inputs and effects of each name.
    #[serde(skip)]
    counts: BTreeMap<Counted, u32>,
    /// Kinds of messages, timers and records in the order of their first use, with their counts.
    pub(crate) kinds: Vec<(Sort, String, u32)>,
    /// For each node its latest step, and how many of the step's effects have happened.
    #[serde(skip)]
    latest: BTreeMap<NodeId, (usize, usize)>,
    /// Number of records of each node that are written and not yet flushed.
    #[serde(skip)]
    unflushed: BTreeMap<NodeId, u32>,
    /// Position of the episode that began last in the list of deviations.
    #[serde(skip)]
    latest_episode: Option<usize>,
    /// For each crash between two effects, by its position in the list of deviations: the step, and
    /// how many of its effects happened.
    pub(crate) cuts: BTreeMap<usize, (usize, usize)>,
    pub(crate) causes: Causes,
    /// True after `MOST_STEPS` steps: later ones are not kept.
    is_full: bool,
    /// The comparison with another run, if one was asked for.
    check: Option<DigestCheck>,
    /// True if steps get no digests.
    names_only: bool,
}

/// Compares a run with the digests of another.
#[derive(Default, Serialize, Deserialize)]
struct DigestCheck {
    digests: String,
    /// Input of the latest step.
    input: String,
    /// The first step that differs, and its position.
    difference: Option<(usize, StepInWords)>,
}

/// Maximum number of steps that are kept.
const MOST_STEPS: usize = 10_000;

/// One step of a machine.
#[derive(Serialize, Deserialize)]
pub(crate) struct Step {
    pub(crate) time: Time,
    pub(crate) name: StepName,
    /// True if its input is a request.
    pub(crate) is_asked: bool,
    pub(crate) effects: Vec<StepEffect>,
    pub(crate) digest: u16,
}

/// An effect of a step.
#[derive(Serialize, Deserialize)]
pub(crate) struct StepEffect {
    /// Its name within the step.
    pub(crate) name: EffectName,
    /// The number by which deviations name it. `None` before it has happened, and if faults cannot
    /// affect it.
    pub(crate) nth: Option<u32>,
}

/// Events that are numbered: inputs by node and sender, effects by node and receiver.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Counted {
    Input(NodeId, String, Option<NodeId>),
    Effect(NodeId, Sort, String, Option<NodeId>),
}

impl Steps {
    /// Keeps the names of steps without their digests, which take long to compute.
    pub(crate) fn names_only() -> Steps {
        Steps { names_only: true, ..Steps::default() }
    }

    /// Compares each new step with the digests of another run, if there are any.
    pub(crate) fn compared_with(digests: Option<&str>) -> Steps {
        let check = digests.map(|it| DigestCheck { digests: it.to_owned(), ..Default::default() });
        Steps { check, ..Steps::default() }
    }

    /// Continues the steps of a warm-up with other digests. Returns nothing if it has missed a difference from them.
    pub(crate) fn continued_with(self, digests: Option<&str>) -> Option<Steps> {
        if self.check.as_ref().map(|check| &*check.digests) == digests {
            return Some(self);
        }
        let is_same = digests.is_none_or(|it| it.starts_with(&self.digests()));
        is_same.then(|| Steps { check: Steps::compared_with(digests).check, ..self })
    }

    /// The digests of all steps, four hexadecimal digits each.
    pub(crate) fn digests(&self) -> String {
        self.all.iter().map(|step| format!("{:04x}", step.digest)).collect()
    }

    /// The first difference from the run it was compared with. Digests do not tell the step of that
    /// run, so only `other` has one.
    pub(crate) fn difference(self) -> Option<Difference> {
        let DigestCheck { digests, difference, .. } = self.check?;
        let has_ended = self.all.len() < digests.len() / DIGITS;
        let (steps, other) = difference.unzip();
        let steps = steps.or(has_ended.then_some(self.all.len()))?;
        Some(Difference { steps, one: None, other })
    }

    pub(crate) fn find(&self, name: &StepName) -> Option<&Step> {
        self.by_name.get(name).map(|position| &self.all[*position])
    }

    /// Counts one, and returns how many there were before.
    fn count(&mut self, counted: Counted) -> u32 {
        let count = self.counts.entry(counted).or_default();
        *count += 1;
        *count - 1
    }

    fn input(&mut self, now: Time, node: NodeId, input: &Input<Untyped<'_>>) {
        let from = match input {
            Input::Message { from, .. } => Some(*from),
            _ => None,
        };
        let kind = input.kind().to_owned();
        let nth = self.count(Counted::Input(node, kind.clone(), from));
        let name = StepName { node, kind, nth, from };
        self.by_name.insert(name.clone(), self.all.len());
        self.latest.insert(node, (self.all.len(), 0));
        let digest = if self.names_only { 0 } else { digest((now, node, input)) };
        if let Some(check) = self.check.as_mut().filter(|one| one.difference.is_none()) {
            check.input = format!("{input:?}");
        }
        let is_asked = matches!(input, Input::Request { .. });
        self.all.push(Step { time: now, name, is_asked, effects: Vec::new(), digest });
    }

    fn stepped(&mut self, effects: &[Effect<Untyped<'_>>]) {
        let position = self.all.len() - 1;
        let step = &mut self.all[position];
        if !self.names_only {
            step.digest = digest((step.digest, effects));
        }
        for effect in effects {
            let mut name = name_of(effect);
            let alike = |StepEffect { name: other, .. }: &&StepEffect| {
                (other.sort, other.to) == (name.sort, name.to) && other.kind == name.kind
            };
            name.nth = step.effects.iter().filter(alike).count() as u32;
            step.effects.push(StepEffect { name, nth: None });
        }
        let Some(check) = &mut self.check else { return };
        let known = check.digests.get(position * DIGITS..(position + 1) * DIGITS);
        if check.difference.is_none() && known != Some(format!("{:04x}", step.digest).as_str()) {
            let (time, node) = (step.time.to_string(), step.name.node.0);
            let input = std::mem::take(&mut check.input);
            let effects = effects.iter().map(|effect| format!("{effect:?}")).collect();
            check.difference = Some((position, StepInWords { time, node, input, effects }));
        }
    }

    /// Numbers an effect when it happens.
    fn effect(&mut self, moment: &Moment<'_>, node: NodeId, effect: &Effect<Untyped<'_>>) {
        let Some((step, happened)) = self.latest.get_mut(&node) else {
            // It is a message of an operating system whose process is down.
            self.number(moment, node, name_of(effect));
            return;
        };
        let (step, position) = (*step, *happened);
        *happened += 1;
        let name = self.all[step].effects[position].name.clone();
        self.all[step].effects[position].nth = self.number(moment, node, name);
    }

    /// The number by which deviations name an effect, if faults can affect it.
    fn number(&mut self, moment: &Moment<'_>, node: NodeId, name: EffectName) -> Option<u32> {
        let EffectName { sort, kind, to, .. } = name;
        // After the fault phase the world does not ask for outcomes, and so does not count.
        let has_faults = !moment.is_healed;
        let is_numbered = match sort {
            Sort::Message => to.is_some_and(|to| to.0 < moment.nodes && to != node) && has_faults,
            Sort::Timer => has_faults,
            Sort::Flush => self.unflushed.remove(&node).is_some() && has_faults,
            Sort::Record => true,
            Sort::Cancel | Sort::Answer => false,
        };
        if let Sort::Message | Sort::Timer | Sort::Record = sort {
            self.count_kind(sort, &kind);
        }
        if sort == Sort::Record {
            *self.unflushed.entry(node).or_default() += 1;
        }
        if !is_numbered {
            return None;
        }
        // Records of all kinds are numbered together.
        let kind = if sort == Sort::Record { String::new() } else { kind };
        Some(self.count(Counted::Effect(node, sort, kind, to)))
    }

    fn count_kind(&mut self, sort: Sort, kind: &str) {
        match self.kinds.iter_mut().find(|(known, name, _)| *known == sort && name == kind) {
            Some((_, _, count)) => *count += 1,
            None => self.kinds.push((sort, kind.to_owned(), 1)),
        }
    }
}

impl Observer for Steps {
    fn event(&mut self, moment: &Moment<'_>, event: Event<'_, Untyped<'_>>) {
        self.causes.event(moment, event);
        if self.all.len() == MOST_STEPS && matches!(event, Event::Input { .. }) {
            self.is_full = true;
        }
        if self.is_full {
            return;
        }
        match event {
            Event::Input { node, input } => self.input(moment.now, node, input),
            Event::Stepped { effects, .. } => self.stepped(effects),
            Event::Effect { node, effect } => self.effect(moment, node, effect),
            Event::Struck(position) => self.latest_episode = Some(position),
            Event::Crashed { node, .. } => {
                self.unflushed.remove(&node);
                let cut = self.latest.remove(&node);
                if let (Some((step, happened)), Some(position)) = (cut, self.latest_episode)
                    && happened < self.all[step].effects.len()
                {
                    self.cuts.entry(position).or_insert((step, happened));
                }
            }
            _ => {}
        }
    }
}

/// The name of an effect, as if it were the first of its kind in its step.
pub(crate) fn name_of(effect: &Effect<Untyped<'_>>) -> EffectName {
    let (sort, kind, to) = match effect {
        Effect::Send { to, message } => (Sort::Message, message.kind().to_owned(), Some(*to)),
        Effect::SetTimer { timer, .. } => (Sort::Timer, timer.kind().to_owned(), None),
        Effect::CancelTimer { timer } => (Sort::Cancel, timer.kind().to_owned(), None),
        Effect::Write(record) | Effect::Checkpoint(record) => {
            (Sort::Record, first_word(record), None)
        }
        Effect::Flush => (Sort::Flush, String::new(), None),
        Effect::Respond { .. } => (Sort::Answer, String::new(), None),
    };
    EffectName { sort, kind, nth: 0, to }
}

/// The first word of a value's `Debug` form. It serves as the kind of records, which have none.
fn first_word(value: &dyn fmt::Debug) -> String {
    struct Word(String);

    impl fmt::Write for Word {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            let end = text.find(|letter: char| !letter.is_alphanumeric() && letter != '_');
            self.0.push_str(&text[..end.unwrap_or(text.len())]);
            // An error stops the formatting.
            end.map_or(Ok(()), |_| Err(fmt::Error))
        }
    }

    let mut word = Word(String::new());
    let _ = write!(word, "{value:?}");
    word.0
}

/// Hexadecimal digits of a digest.
const DIGITS: usize = 4;

/// FNV-1a, folded to 16 bits. They suffice to find the first difference of two runs.
fn digest(value: impl Hash) -> u16 {
    let mut hasher = Fnv::default();
    value.hash(&mut hasher);
    let all = hasher.finish();
    (all ^ all >> 16 ^ all >> 32 ^ all >> 48) as u16
}
