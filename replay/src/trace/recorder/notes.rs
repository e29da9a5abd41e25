//! Records faults: those of single effects, episodes, and crashes.

use std::time::Duration;

use stormglass_machine::{Kind as _, NodeId, Time};
use stormglass_simulator::Deviation;
use stormglass_simulator::Fate;
use stormglass_simulator::internal::Gravity;

use super::Recorder;
use crate::text::plural::counted;
use crate::trace::entries::{
    Actor, Cause, Entry, EntryKind, Lasting, Note, Relation, Span, Weight,
};
use crate::trace::faults;
use crate::trace::untyped::{Moment, Value};
use crate::trace::words::{as_it_is, in_full, span};

impl Recorder {
    /// Notes a fault that affects the latest step of a node.
    pub(super) fn note(&mut self, now: Time, node: NodeId, weight: Weight, text: String) -> usize {
        let step = self.nodes[node.index()].step;
        let relation = Relation::Follows;
        let cause = self.trace.get(step).map(|_| Cause { number: step, relation });
        let actor = Actor::Node(node.0);
        self.trace.push(Entry { cause, weight, ..Entry::new(now, actor, EntryKind::Note, text) })
    }

    /// Notes a fault of this sort. Its sentence is the introduction and then the fault.
    fn note_sort(
        &mut self,
        now: Time,
        node: NodeId,
        (note, weight): (Note, Weight),
        [introduction, fault]: [String; 2],
    ) -> usize {
        let number = self.note(now, node, weight, format!("{introduction} {fault}"));
        let entry = self.trace.get_mut(number).expect("it is the latest");
        (entry.note, entry.detail) = (Some(note), fault);
        number
    }

    pub(super) fn note_disk(&mut self, now: Time, node: NodeId, fault: String) -> usize {
        let disk = format!("the disk of {}", self.trace.names.node(node));
        self.note_sort(now, node, (Note::Disk, Weight::Deviates), [disk, fault])
    }

    /// Notes a fault for which a machine has asked in the middle of its step.
    pub(super) fn note_in_step(&mut self, moment: &Moment<'_>, node: NodeId, site: &str) {
        let name = self.trace.names.node(node);
        let (note, words) = match (moment.fault)() {
            Some(fault) => (Note::Family, [format!("{name} has a fault:"), fault]),
            None => {
                (Note::BuggifyPoint, [format!("{name} triggers buggify point:"), site.to_owned()])
            }
        };
        self.note_sort(moment.now, node, (note, Weight::Deviates), words);
        self.trace.rank_latest(&(self.gravity_of_site)(site));
    }

    /// Notes a fault of the message that a node is sending.
    pub(super) fn note_message(
        &mut self,
        now: Time,
        link: (NodeId, NodeId),
        message: &Value<'_>,
        sort: (Note, Weight),
        fault: &str,
    ) {
        let [from, to] = [link.0, link.1].map(|node| self.trace.names.short(node));
        let words = [as_it_is(message.kind()), format!("from {from} to {to} {fault}")];
        let number = self.note_sort(now, link.0, sort, words);
        self.flights.noted(number);
    }

    /// Notes that a message is cut off or held up, also in the episodes that cover its link.
    pub(super) fn note_hit(
        &mut self,
        now: Time,
        link: (NodeId, NodeId),
        message: &Value<'_>,
        note: Note,
        fault: &str,
    ) {
        self.note_message(now, link, message, (note, Weight::Quiet), fault);
        let plane = message.plane();
        let (number, nodes) = (self.trace.numbers().end - 1, self.trace.nodes);
        for (episode, span) in &mut self.open {
            let covers = episode.is_some_and(|at| !self.deviations[at].spares(link, plane, nodes));
            span.hits.extend((covers && span.actor == Actor::Network).then_some(number));
        }
    }

    pub(super) fn late_timer(&mut self, now: Time, node: NodeId, timer: &Value<'_>, by: Duration) {
        let timer = match self.trace.of_programs {
            true => "the next timer".to_owned(),
            false => format!("timer {}", in_full(timer)),
        };
        let text = format!("{timer} of {} will be {} late", self.trace.names.node(node), span(by));
        self.note(now, node, Weight::Deviates, text);
    }

    /// Notes that a node gets an empty disk.
    pub(super) fn replaced(&mut self, moment: &Moment<'_>, node: NodeId, lost: usize) {
        let name = self.trace.names.node(node);
        let text = format!("{name} has an empty disk, without its {lost} records");
        self.note(moment.now, node, Weight::Matters, text);
        if let Some((number, _)) = self.node(node).crash {
            let crash = self.flights.crashed(node, moment.now, (moment.has_power)(node));
            self.node(node).crash = Some((number, crash));
        }
    }

    pub(super) fn begins(&mut self, now: Time, position: usize) {
        let deviation = &self.deviations[position];
        if now < self.warm && matches!(deviation, Deviation::Knob(it) if it.changes_only_end()) {
            return self.postponed.push(position);
        }
        let Some((text, _)) = deviation.episode_in_words(&self.trace.names) else { return };
        let (actor, lasting) = faults::of(deviation);
        let text = as_it_is(&text);
        let entry = Entry::new(now, actor, EntryKind::Begin, text.clone());
        let weight = if deviation.is_bound() { Weight::Quiet } else { Weight::Deviates };
        let from = self.trace.push(Entry { weight, ..entry });
        self.rank_episode(position);
        if let Some(state) = lasting {
            // A clock step replaces the earlier error of the clock.
            let clock = Lasting::WrongClock;
            self.close(from, |_, other| {
                state == clock && other.state == clock && other.actor == actor
            });
            self.open.push((
                Some(position),
                Span { state, actor, from, to: None, text, hits: Vec::new() },
            ));
        }
    }

    pub(super) fn ended(&mut self, now: Time, position: usize) {
        let deviation = &self.deviations[position];
        let Some((_, Some(text))) = deviation.episode_in_words(&self.trace.names) else { return };
        let (actor, _) = faults::of(deviation);
        let number = self.trace.push(Entry::new(now, actor, EntryKind::End, as_it_is(&text)));
        self.rank_episode(position);
        self.close(number, |episode, _| episode == Some(position));
    }

    /// Gives the latest entry the gravity of the deviation at this position.
    fn rank_episode(&mut self, position: usize) {
        if let Some(Some(gravity)) = self.trace.gravities.get(position).cloned() {
            self.trace.rank_latest(&gravity);
        }
    }

    pub(super) fn healed(&mut self, now: Time) {
        let text = "every fault is over".to_owned();
        let number = self.trace.push(Entry::new(now, Actor::Network, EntryKind::Heal, text));
        // Faults that outlast the fault phase begin only now. Clocks stay wrong, and pauses report
        // their own end.
        self.close(number, |episode, span| {
            episode.is_some() && !matches!(span.state, Lasting::WrongClock | Lasting::Paused)
        });
    }

    pub(super) fn crashed(&mut self, moment: &Moment<'_>, node: NodeId, lost: usize) {
        let now = moment.now;
        let slot = &self.nodes[node.index()];
        let names = &self.trace.names;
        let mut open = self.trace.operations.iter().filter(|it| it.ends.is_none());
        let is_stopped_by_platform =
            open.any(|it| names.is_platform(it.client) && names.node_of(it.client) == Some(node));
        let has_stopped = slot.has_stopped && slot.happened == slot.effects;
        let is_planned = (moment.has_power)(node) && (is_stopped_by_platform || has_stopped);
        let predicate = if is_planned { "stops" } else { "crashes" };
        let mut text = predicate.to_uppercase();
        if !(moment.has_power)(node) {
            text.push_str(" in a power failure");
        }
        let relation = Relation::Follows;
        let mut cause = slot.disk_fault.map(|number| Cause { number, relation });
        let interrupts = (slot.happened < slot.effects).then_some((slot.step, slot.happened));
        if interrupts.is_some() {
            let (happened, all) = (slot.happened, slot.effects);
            if !self.trace.of_programs {
                text.push_str(&format!(" after {happened} of the {all} effects of its step"));
            } else if let Some(action) = self.trace.cut_off(slot.step, happened) {
                text.push_str(&format!(" before it {action}"));
            }
            cause = cause.or(Some(Cause { number: slot.step, relation }));
        }
        let unsynced = slot
            .unsynced
            .lock()
            .ok()
            .map(|mut it| std::mem::take(&mut *it))
            .filter(|_| !(moment.has_power)(node));
        let files = unsynced.and_then(|it| faults::lost_files(it, lost));
        let loses_changes = files.is_some();
        if let Some(files) = files {
            text.push_str(&format!(", losing {files}"));
        } else if lost > 0 {
            let noun = if self.trace.of_programs { "unsynced change" } else { "unflushed record" };
            text.push_str(&format!(", losing {}", counted(lost, noun)));
        }
        let actor = Actor::Node(node.0);
        let before = slot.snapshot.clone();
        let entry = Entry::new(now, actor, EntryKind::Crash, text);
        let entry = Entry { predicate: predicate.to_owned(), ..entry }.by(self.trace.name(actor));
        let (weight, entry) =
            (Weight::Deviates, Entry { lost_records: lost, loses_changes, ..entry });
        let number = self.trace.push(Entry { before, cause, interrupts, weight, ..entry });
        self.trace.rank_latest(&Gravity::Outage);
        let crash = self.flights.crashed(node, now, (moment.has_power)(node));
        // A crash ends a pause.
        self.close(number, |_, span| span.state == Lasting::Paused && span.actor == actor);
        let (state, text) = (Lasting::Down, "is down".to_owned());
        self.open
            .push((None, Span { state, actor, from: number, to: None, text, hits: Vec::new() }));
        let slot = self.node(node);
        (slot.snapshot, slot.disk_fault, slot.effects, slot.happened) = (None, None, 0, 0);
        slot.crash = Some((number, crash));
        slot.timers.crash(number);
    }

    /// Applies the outcome of the message that is being sent. Returns its description, if it is a
    /// fault.
    pub(super) fn message_fault(&mut self, moment: &Moment<'_>, fate: Fate) -> Option<String> {
        let corrupted = moment.corrupted.as_ref();
        self.flights.set_fate(fate, corrupted.map(Value::digest));
        Some(match fate {
            Fate::Dull => return None,
            Fate::Delayed { by } => format!("is delayed by {}", span(by)),
            Fate::Dropped => "is lost".to_owned(),
            Fate::Duplicated { by } => {
                format!("is duplicated, and arrives again {} later", span(by))
            }
            Fate::Corrupted { .. } => match corrupted {
                Some(other) => format!("is corrupted: {}", in_full(other)),
                None => "is corrupted, and a checksum detects it".to_owned(),
            },
        })
    }

    pub(super) fn held_up(&mut self, now: Time, by: Duration) {
        let base = now + self.trace.latency;
        self.flights.held_up(by, base, self.heal);
    }
}
