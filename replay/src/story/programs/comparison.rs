//! Compares a run that has one fault with the run without it, from the step at which they part.

use std::collections::{BTreeMap, BTreeSet};

use super::choice::acts;
use super::words::{describe, without_output};
use crate::story::stored::{comparison, numbered};
use crate::text::wrap::shortened;
use crate::trace::entries::{EntryKind, Trace, Weight};
use crate::trace::words::{clock, roughly};

/// Most steps that are listed of each run, and most characters of each.
const MOST_STEPS: usize = 5;
const LONGEST_STEP: usize = 240;

/// The item of a summary with the first steps that only one of the runs has. `None` if no program notices the fault.
pub(crate) fn item(failing: &Trace, without: &Trace) -> Option<String> {
    let tells = |trace: &Trace, number: &usize| {
        let entry = trace.entry(*number);
        let is_telling = match entry.kind {
            EntryKind::Client => entry.cause.is_some(),
            EntryKind::Start | EntryKind::Crash => true,
            EntryKind::Request => false,
            _ => acts(entry) || entry.receives_data() && trace.is_server(entry.actor),
        };
        is_telling || entry.weight == Weight::Deviates && entry.kind == EntryKind::Begin
    };
    let [own, other] = [failing, without]
        .map(|trace| Vec::from_iter(trace.numbers().filter(|it| tells(trace, it))));
    let alike = own.iter().zip(&other).take_while(|(own, other)| {
        let [own, other] = [failing.entry(**own), without.entry(**other)];
        own.time == other.time && own.content() == other.content()
    });
    let alike = alike.count();
    // The beginning of a very long run is not known.
    let parts = *own.get(alike).filter(|_| failing.forgotten + without.forgotten == 0)?;
    let [own, other] = [(failing, &own[alike..]), (without, &other[alike..])];
    // The summary has the unusual output of the failing run already.
    let with = only_in(own, other).map(|it| {
        format!(
            "  {}",
            numbered(failing, it, &shortened(&without_output(failing, it), LONGEST_STEP))
        )
    });
    let others = only_in(other, own).map(|number| {
        let time = roughly(&clock(without.entry(number).time));
        format!("  at {time} {}", shortened(&describe(without, number), LONGEST_STEP))
    });
    let mut lines = Vec::new();
    for (head, steps) in
        [("only with the fault:", Vec::from_iter(with)), ("only without it:", others.collect())]
    {
        lines.extend((!steps.is_empty()).then(|| head.to_owned()));
        lines.extend(steps);
    }
    (!lines.is_empty()).then(|| comparison(failing, parts, &lines))
}

/// The first of some steps of a run for which the steps of another run have no equal at any time. Repetitions count once.
fn only_in<'t>(
    (trace, steps): (&'t Trace, &'t [usize]),
    (other, others): (&'t Trace, &'t [usize]),
) -> impl Iterator<Item = usize> {
    let mut unpaired = BTreeMap::<_, usize>::new();
    others.iter().for_each(|it| *unpaired.entry(other.entry(*it).content()).or_default() += 1);
    let mut listed = BTreeSet::new();
    let is_own = move |number: &usize| {
        let entry = trace.entry(*number);
        match unpaired.get_mut(&entry.content()) {
            Some(count @ 1..) => {
                *count -= 1;
                false
            }
            // One of the runs may end earlier.
            _ => entry.time <= other.end && listed.insert(entry.content()),
        }
    };
    steps.iter().copied().filter(is_own).take(MOST_STEPS)
}
