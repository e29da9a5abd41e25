//! The steps of programs in their own terms: calls on files in place of records, and no timers.
//!
//! The one timer of a program stands for all its sleeps and timeouts, so it tells a reader nothing.

use stormglass_machine::{Effect, NodeId};

use super::entries::{Actor, Entry, EntryKind, Trace};
use super::untyped::Untyped;
use super::words::{as_it_is, effect_in_full};

/// The input of a step in which a sleep or a timeout ends.
pub(super) const WAKES: &str = "wakes";

/// Describes the effects of a program's step. `calls` are its calls on files, each with the number of sends before it.
pub(super) fn describe_effects(
    entry: &mut Entry,
    effects: &[Effect<Untyped<'_>>],
    calls: Vec<(usize, String)>,
) {
    let is_timer = |effect: &&Effect<_>| {
        matches!(effect, Effect::SetTimer { .. } | Effect::CancelTimer { .. })
    };
    // Timers come last.
    let others = effects.len() - effects.iter().filter(is_timer).count();
    entry.effects.truncate(others);
    entry.effects.extend(calls.iter().map(|(_, call)| as_it_is(call)));
    // Responses follow all sends.
    let said =
        effects.iter().filter(|it| matches!(it, Effect::Send { .. } | Effect::Respond { .. }));
    let said = said.map(effect_in_full).enumerate();
    let mut all = Vec::from_iter(calls.iter().map(|(at, call)| (*at, as_it_is(call))).chain(said));
    all.sort_by_key(|(position, _)| *position);
    entry.summary = all.into_iter().map(|(_, text)| text).collect();
    if entry.summary.is_empty() && others > 0 {
        entry.summary.push("writes its page cache to the disk".to_owned());
    }
}

impl Trace {
    /// Adds the calls on files to the last step, if that has panicked and so has no effects. `calls` gets its node.
    pub(crate) fn add_last_calls(&mut self, calls: impl FnOnce(NodeId) -> Vec<(usize, String)>) {
        let last = self.numbers().rfind(|number| self.entry(*number).is_step());
        if let Some(entry) = last.and_then(|number| self.get_mut(number))
            && let (Actor::Node(node), []) = (entry.actor, &entry.effects[..])
        {
            describe_effects(entry, &[], calls(NodeId(node)));
        }
    }

    /// Removes the latest entry, if it has this number and is a wake without an effect.
    pub(super) fn take_idle_wake(&mut self, number: usize) -> Option<Entry> {
        let entry = self.get(number).filter(|_| number + 1 == self.numbers().end)?;
        let is_idle =
            entry.kind == EntryKind::Timer && entry.effects.is_empty() && !entry.changes();
        (is_idle && entry.cause.is_some()).then(|| self.pop())?
    }
}
