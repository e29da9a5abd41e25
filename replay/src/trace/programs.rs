//! The steps of programs in their own terms: calls on files in place of records, and no timers.
//!
//! The one timer of a program stands for all its sleeps and timeouts, so it tells a reader nothing.

use std::mem::take;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::{
    Activity, FileAccess, FileCall, Names, Payload, ThreadAction, ThreadNote,
};
use stormglass_simulator::{Deviation, SiteFires};

use super::actions::{Action, Verb, in_program_order};
use super::entries::{Actor, Entry, EntryKind, NotedThread, Trace};
use super::words::as_it_is;

/// The input of a step in which a sleep or a timeout ends.
pub(super) const WAKES: &str = "wakes";

/// See [`Entry::content`].
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Content<'t> {
    pub(crate) actor: Actor,
    pub(crate) sender: Option<NodeId>,
    pub(crate) input: &'t str,
    /// The value of each effect, with the receiver of a packet.
    pub(crate) effects: Vec<(Option<NodeId>, &'t str)>,
    lines: &'t [String],
}

impl Entry {
    /// Completes the step of a program, whose actions are its effects so far.
    pub(super) fn add_activity(&mut self, activity: Activity, names: &Names) {
        self.actions.retain(|it| !matches!(it.verb, Verb::SetTimer { .. } | Verb::CancelTimer));
        self.actions.extend(activity.file_calls.into_iter().map(
            |FileCall { sends, later, texts, access }| {
                let [value, brief] = texts.map(|text| as_it_is(&text));
                Action { verb: Verb::FileCall { sends, later, brief, access }, value }
            },
        ));
        self.describe_actions(names);
        self.set_lines(&activity.printed);
    }

    /// Removes the actions of a program that a crash prevents after so many effects. Returns the first of them in words.
    fn cut_off(&mut self, happened: usize, names: &Names) -> Option<String> {
        let is_of_kernel = |it: &&Action| !matches!(it.verb, Verb::Answer | Verb::FileCall { .. });
        let undone = self.actions.iter().skip(happened).filter(is_of_kernel).count();
        let is_done = |(nth, action): &(usize, Action)| match action.verb {
            Verb::FileCall { later: [first, _], .. } => first >= undone,
            _ => *nth < happened,
        };
        let all = take(&mut self.actions);
        self.actions = all.iter().cloned().enumerate().filter(is_done).map(|it| it.1).collect();
        if let Some(Action { verb: Verb::FileCall { later: [_, last], brief, .. }, value }) =
            self.actions.last_mut()
            && *last < undone
        {
            [brief, value].into_iter().for_each(|text| text.push_str(", in part"));
        }
        self.describe_actions(names);
        let first = *in_program_order(&all).get(in_program_order(&self.actions).len())?;
        Some(match &first.verb {
            Verb::FileCall { brief, .. } => brief.clone(),
            Verb::Send { payload: Some(Payload::Data { text, .. }), .. } => {
                first.with_value(&as_it_is(text), names)
            }
            _ => first.text(names),
        })
    }

    fn describe_actions(&mut self, names: &Names) {
        self.effects = self.actions.iter().map(|it| it.text(names)).collect();
        self.summary = in_program_order(&self.actions).iter().map(|it| it.text(names)).collect();
        if self.summary.is_empty() && !self.actions.is_empty() {
            self.summary.push("writes its page cache to the disk".to_owned());
        }
    }

    /// What a program or a client does in it, without the time. Its repetitions have the same.
    pub(crate) fn content(&self) -> Content<'_> {
        let input = match self.payload() {
            Some(Payload::Data { text, .. }) => text,
            _ if self.is_step() => &self.label,
            // A request or an answer, which is only known as text.
            _ => &self.detail,
        };
        let (sender, actions) = (self.packet.as_ref().map(|it| it.0), self.actions.iter());
        let effects = actions.map(|it| (it.receiver(), &*it.value)).collect();
        Content { actor: self.actor, sender, input, effects, lines: &self.lines }
    }

    /// The payload of the packet that a program receives.
    pub(crate) fn payload(&self) -> Option<&Payload> {
        self.packet.as_ref().map(|(_, payload)| payload)
    }

    pub(crate) fn receives_data(&self) -> bool {
        matches!(self.payload(), Some(Payload::Data { .. }))
    }

    pub(crate) fn sends_data(&self) -> bool {
        self.actions.iter().any(Action::sends_data)
    }

    pub(crate) fn accesses_files(&self, wanted: FileAccess) -> bool {
        let mut verbs = self.actions.iter().map(|it| &it.verb);
        verbs.any(|it| matches!(it, Verb::FileCall { access, .. } if *access == wanted))
    }

    pub(crate) fn changes_files(&self) -> bool {
        self.accesses_files(FileAccess::Change)
    }
}

impl NotedThread {
    /// The preemption that it tells, if any.
    pub(crate) fn deviation(&self) -> Option<Deviation> {
        let ThreadAction::Stops { site, nth, .. } = &self.note.kind else { return None };
        Some(Deviation::Site(SiteFires { node: self.node, site: site.clone(), nth: *nth }))
    }
}

impl Trace {
    pub(super) fn add_threads(&mut self, (node, time): (NodeId, Time), notes: Vec<ThreadNote>) {
        self.threads.extend(notes.into_iter().map(|note| NotedThread { node, time, note }));
    }

    /// Adds the activity to the last step, if that has panicked and so has no effects. `activity` gets its node.
    pub(crate) fn add_last_activity(&mut self, activity: impl FnOnce(NodeId) -> Activity) {
        let (last, names) =
            (self.numbers().rfind(|number| self.entry(*number).is_step()), self.names.clone());
        if let Some(entry) = last.and_then(|number| self.get_mut(number))
            && let (Actor::Node(node), []) = (entry.actor, &entry.actions[..])
        {
            let (mut activity, time) = (activity(NodeId(node)), entry.time);
            let threads = take(&mut activity.threads);
            entry.add_activity(activity, &names);
            self.add_threads((NodeId(node), time), threads);
        }
    }

    /// See [`Entry::cut_off`].
    pub(super) fn cut_off(&mut self, step: usize, happened: usize) -> Option<String> {
        self.get(step)?;
        let names = self.names.clone();
        self.get_mut(self.step_of(step))?.cut_off(happened, &names)
    }

    /// The node of a client that has one. Other actors stand for themselves.
    pub(crate) fn host(&self, actor: Actor) -> Actor {
        match actor {
            Actor::Client(client) if let Some(node) = self.names.node_of(client) => {
                Actor::Node(node.0)
            }
            _ => actor,
        }
    }

    /// True for a node of the system under test.
    pub(crate) fn is_server(&self, actor: Actor) -> bool {
        matches!(actor, Actor::Node(node) if !self.names.is_of_test(NodeId(node)))
    }

    /// True for a step of a program that only passes something on: a request to its process, or a handshake. The
    /// receivers of its packets show these.
    pub(crate) fn is_plumbing(&self, number: usize) -> bool {
        let entry = self.entry(number);
        let passes_on = match entry.kind {
            EntryKind::Request | EntryKind::Continue => true,
            EntryKind::Message => {
                matches!(entry.payload(), Some(Payload::Handshake | Payload::Probe))
            }
            _ => false,
        };
        let is_violating = self.violation.as_ref().is_some_and(|it| it.at == Some(number));
        self.of_programs && passes_on && entry.lines.is_empty() && !is_violating
    }

    /// Removes the latest entry, if it has this number and is a wake without an effect.
    pub(super) fn take_idle_wake(&mut self, number: usize) -> Option<Entry> {
        let entry = self.get(number).filter(|_| number + 1 == self.numbers().end)?;
        let is_idle = entry.kind == EntryKind::Timer
            && entry.actions.is_empty()
            && entry.lines.is_empty()
            && !entry.changes();
        (is_idle && entry.cause.is_some()).then(|| self.pop())?
    }
}
