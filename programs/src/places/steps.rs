//! Names the [steps] of a node, lists them with the faults that fit them, and breaks those
//! that the description of the run names.

use std::fmt::Display;
use std::hash::Hash;
use std::time::Duration;

use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_kernel::internal::{Class, Family, FileOperation};
use stormglass_kernel::{Action, Kernel, Packet, Segment};
use stormglass_machine::internal::{Point, hash_of};
use stormglass_machine::{NodeId, Sites};
use stormglass_simulator::internal::steps::{
    self, Actor, Caller, Change, Meaning, Operation, Passage, PlaceKind, Step, StepFault, Visit,
    Way,
};
use stormglass_simulator::internal::strategy::places::{Aiming, Harm};

use super::calls::{ON_CONTENTS, ON_NAMES, is_on_files, tracker};
use super::faults::{Act, Fault};
use super::kinds::{FileKind, MessageKind, verb};
use super::noted::NotedStep;
use super::{Choice, Places};
use crate::preemption::Preemptor;
use crate::running::Running;
use crate::wiretap::Heard;

/// The steps within this time after a restart have keys of their own, since the node then recovers.
const RECOVERY: Duration = Duration::from_secs(1);
/// The time for which a sync holds its thread: the most that its fault allows.
const SYNC_HOLD: Duration = Duration::from_millis(100);
/// The seconds for which a provider holds its answer: the most that its fault allows.
const LATEST_ANSWER: u64 = 120;

/// A step before it is counted.
struct Occurrence<'o, D> {
    node: NodeId,
    /// The verb and the object of its place.
    place: (&'o str, D),
    /// Tells it from other steps at that place.
    context: u64,
    action: steps::Action,
    /// Its message, if it has one.
    heard: Option<&'o Heard>,
    /// The meaning of any other step.
    meaning: Meaning,
    timeout: Option<Duration>,
}

impl<'o, D> Occurrence<'o, D> {
    fn of_call(node: NodeId, place: (&'o str, D), context: u64) -> Self {
        let meaning = Meaning { change: Change::Nothing, ..Meaning::default() };
        let action = steps::Action::Calls;
        Occurrence { node, place, context, action, heard: None, meaning, timeout: None }
    }

    fn of_message(
        node: NodeId,
        place: (&'o str, D),
        action: steps::Action,
        heard: &'o Heard,
    ) -> Self {
        let (context, meaning) = (heard.message.operation().key, Meaning::default());
        Occurrence { node, place, context, action, heard: Some(heard), meaning, timeout: None }
    }
}

fn passage(peer: NodeId, packet: &Packet) -> Passage {
    let (connection, position) = match packet.segment {
        Segment::Data { connection, nth, .. } => (Some(connection), nth),
        _ => (None, 0),
    };
    Passage { peer, connection, is_reply: packet.is_reply(), position }
}

impl Places {
    /// Counts a step, and lists it with the kinds of its faults if the run wants that. Returns its fault, if it gets one.
    fn visit(
        &self,
        occurrence: Occurrence<'_, impl Hash + Display>,
        ways: impl FnOnce(&mut Sites) -> Vec<Way>,
        sites: &mut Sites,
    ) -> Option<StepFault> {
        let Occurrence { node, place: (verb, object), context, action, heard, meaning, timeout } =
            occurrence;
        let (group, at) = (self.group?, self.now);
        let place = hash_of((group, verb, &object));
        let recovers = self.started.is_some_and(|start| !start.is_zero() && at < start + RECOVERY);
        let id = match tracker(sites)?.visit(at, node, (hash_of((place, context, recovers)), place))
        {
            Visit::Skip => return None,
            Visit::Break(fault) => return Some(fault),
            Visit::List(id) => id,
        };
        let (request, mut meaning) = match heard {
            Some(heard) => (heard.request, heard.message.meaning()),
            None => (self.tap.request(), meaning),
        };
        if matches!(action, steps::Action::Sends(_)) {
            meaning.route.clone_from(&self.route);
        }
        let words = heard.and_then(|it| it.message.name().or_else(|| it.message.operation().words));
        let object = words.unwrap_or_else(|| object.to_string());
        let name = format!("{group} {verb} {object}");
        let (actor, ways) = (self.actor, ways(sites));
        let step =
            Step { id, place, name, object, at, actor, action, request, meaning, timeout, ways };
        tracker(sites)?.list(step);
        None
    }

    /// The same for a step whose faults are buggify points.
    fn visit_point(
        &self,
        occurrence: Occurrence<'_, impl Hash + Display>,
        ways: &[Option<Way>],
        sites: &mut Sites,
    ) -> Option<Way> {
        let fault = self.visit(occurrence, |_| ways.iter().flatten().copied().collect(), sites)?;
        ways.contains(&Some(fault.way)).then(|| sites.force()).map(|()| fault.way)
    }

    /// Asks a client for the route of its messages, before the end of an input.
    #[inline]
    pub(crate) fn note_route(&mut self, kernel: &Kernel, route: impl FnOnce() -> Option<String>) {
        if self.names_steps && self.actor == Actor::Client && !kernel.pending_actions().is_empty() {
            self.route = route();
        }
    }

    /// Lists the system calls of an input before which a thread can be held, while a second request runs.
    pub(super) fn list_calls(&self, kernel: &Kernel, sites: &mut Sites) -> Option<()> {
        let (node, is_listing) = (kernel.node(), tracker(sites)?.lists_calls());
        (is_listing && self.allows(node, Family::HOLD_AT_CALL, sites)).then_some(())?;
        let mut changes_file = false;
        kernel.visit_file_operations(&mut |_, _, _| changes_file = true);
        let all = ON_NAMES.map(|it| (it, true)).into_iter();
        for (name, is_step) in all.chain(ON_CONTENTS.map(|it| (it, changes_file))) {
            let Ok(call) = name.parse::<Sysno>().map(|it| it.id() as u32) else { continue };
            let place = PreemptionPoint::before(call.into()).key();
            let count = sites.passes(node).get(&place).copied().unwrap_or(0);
            let new = tracker(sites)?.new_passes(node, call, count);
            // Those between the second and the last one behave like the second.
            for nth in
                new.clone().filter(|it| is_step && (*it < new.start + 2 || it + 1 == new.end))
            {
                let occurrence = Occurrence::of_call(node, ("calls", name), self.cause);
                self.visit(occurrence, |_| vec![Way::HoldBefore { call, nth }], sites);
            }
        }
        Some(())
    }

    /// Lists the callers of the locks, the clocks and the calls on files that the threads have passed in an input.
    #[inline]
    pub(crate) fn list_code(&self, kernel: &mut Kernel, preemptor: &Preemptor, sites: &mut Sites) {
        if !self.names_steps {
            return;
        }
        for (place, context) in kernel.take_callers() {
            let kind = match place.call() {
                _ if !preemptor.may_hold_at(place, sites) => continue,
                Some((call, false)) if is_on_files(call) => PlaceKind::Call,
                Some(_) => continue,
                None if place == PreemptionPoint::CLOCK => PlaceKind::Clock,
                None => PlaceKind::Lock,
            };
            let name = ("stands", preemptor.name_of(place));
            let way = Way::HoldAtCaller(Caller { place: place.key(), kind, context });
            self.visit(Occurrence::of_call(kernel.node(), name, context), |_| vec![way], sites);
        }
    }

    /// The fault of arriving data. The reset of a request comes before its effect, and that of an answer after it.
    /// A crash is that of the worker that has read the data.
    pub(super) fn break_arrival(
        &self,
        (from, packet): (NodeId, &Packet),
        kernel: &Kernel,
        sites: &mut Sites,
    ) -> Option<(Way, Family)> {
        let (node, passage) = (kernel.node(), passage(from, packet));
        let is_stream = passage.connection.is_some();
        let may_close =
            is_stream && passage.is_reply && self.allows(node, Family::CONNECTION_RESET, sites);
        let all = [
            (Way::Error, Family::CONNECTION_RESET, is_stream),
            (Way::Close(0), Family::CONNECTION_CLOSED, may_close),
            (Way::Close(50), Family::CONNECTION_CLOSED, may_close),
            (Way::Victim, Family::DEADLOCK_VICTIM, self.tap.victim(packet).is_some()),
            (Way::Stop, Family::GRACEFUL_STOP, true),
            (Way::KillWorker, Family::KILLED_WORKER, is_stream && kernel.has_workers()),
        ];
        let ways = all
            .map(|(way, family, fits)| (fits && self.allows(node, family, sites)).then_some(way));
        let (place, heard) = (("receives", MessageKind::of(packet)?), self.tap.cause.as_ref()?);
        let occurrence =
            Occurrence::of_message(node, place, steps::Action::Receives(passage), heard);
        let chosen = self.visit_point(occurrence, &ways, sites);
        if self.actor == Actor::Client
            && heard.message.meaning().status.is_some()
            && chosen.is_none()
        {
            tracker(sites)?.note_answer();
        }
        all.into_iter().find(|it| Some(it.0) == chosen).map(|it| (it.0, it.1))
    }

    /// The fault of a call, if it gets this one. Other faults of timing are left to seeds, which combine many of them.
    pub(super) fn break_call(
        &self,
        (node, point): (NodeId, &Point),
        place: (&str, impl Hash + Display),
        sites: &mut Sites,
    ) -> Option<Point> {
        let family = Family::ALL.iter().find(|it| it.row().point.shares_family(point))?;
        let (way, fault) = match (family, family.row().class) {
            (Family::LATE_ANSWER, _) => (Way::Error, point.aimed_with(LATEST_ANSWER)),
            (_, Class::Error) => (Way::Error, *point),
            (Family::SLOW_SYNC, _) => {
                let lasts =
                    SYNC_HOLD.min(self.longest_stall.unwrap_or(SYNC_HOLD)).as_millis() as u64;
                (Way::Hold(Duration::from_millis(lasts)), point.aimed_with(lasts))
            }
            _ => return None,
        };
        sites.allows_on(node, point).then_some(())?;
        let occurrence = Occurrence::of_call(node, place, hash_of((point.description, self.cause)));
        self.visit_point(occurrence, &[Some(way)], sites).map(|_| fault)
    }

    /// The milliseconds until the node gets its signal to stop, if a step must meet that soon.
    pub(crate) fn planned_stop(&self, node: NodeId, sites: Option<&mut Sites>) -> Option<u64> {
        let sites = sites.filter(|_| self.names_steps)?;
        let delay = tracker(sites)?.stop(node, self.now)?;
        sites.aims()?.note_try(0, self.now..self.now);
        sites.force();
        Some(delay.as_millis() as u64)
    }

    /// The longest timeout that has begun in this input.
    fn new_timeout(&mut self, kernel: &mut Kernel) -> Option<Duration> {
        let earlier = std::mem::replace(&mut self.deadlines, kernel.deadlines().collect());
        let new = self.deadlines.iter().filter(|it| !earlier.contains(it));
        new.max().map(|it| it.since(kernel.now()))
    }

    /// Counts the changes of files and the messages of an input, in their order. Returns the fault of one of them.
    pub(super) fn break_actions(
        &mut self,
        kernel: &mut Kernel,
        sites: &mut Sites,
    ) -> Option<Choice> {
        let (timeout, kernel) = (self.new_timeout(kernel), &*kernel);
        let (node, actions) = (kernel.node(), kernel.pending_actions());
        let mut all = Vec::new();
        kernel.visit_file_operations(&mut |position, operation, path| {
            all.push((position, Act::File(operation), path.to_vec()));
        });
        self.has_written |= !all.is_empty();
        let sends = (0..actions.len()).filter(|it| matches!(actions[*it], Action::Send { .. }));
        all.extend(sends.map(|position| (position, Act::Sending, Vec::new())));
        // A sync that has nothing to write is no action, and precedes the one at its position.
        all.sort_by_key(|&(position, act, _)| {
            (position, !matches!(act, Act::File(FileOperation::Sync)))
        });
        let cause = self.tap.cause.as_ref().map(|it| it.message.operation().key);
        all.into_iter().find_map(|(position, act, path)| {
            let action =
                actions.get(position).filter(|_| !matches!(act, Act::File(FileOperation::Sync)));
            let path = self.databases.path(path, action);
            let meaning =
                matches!(act, Act::File(_)).then(|| self.databases.meaning(&path, action));
            let faults = |sites: &mut Sites| {
                let mut all = self.faults(kernel, (act, position), sites);
                if matches!(action, Some(Action::Send { packet, .. }) if packet.is_reply())
                    && sites.aims().is_some_and(|it| it.allows(node, Harm::POWER_FAILURE))
                {
                    all.push(Fault::Before(Harm::POWER_FAILURE));
                }
                distinct_faults(&all, act, actions, position, self.has_written)
            };
            let ways = |sites: &mut Sites| faults(sites).into_iter().map(|it| it.0).collect();
            let chosen = match (act, action) {
                (Act::File(operation), _) => {
                    let call = Occurrence::of_call(node, (verb(operation), FileKind(&path)), 0);
                    let action = match operation {
                        FileOperation::Append
                        | FileOperation::HeaderWrite
                        | FileOperation::Overwrite => steps::Action::WritesFile,
                        FileOperation::Removal => steps::Action::RemovesFile,
                        _ => steps::Action::ChangesFile,
                    };
                    self.visit(Occurrence { action, meaning: meaning?, ..call }, ways, sites)
                }
                (_, Some(Action::Send { to, packet })) => {
                    let (place, heard) =
                        (("sends", MessageKind::of(packet)?), self.tap.heard(packet)?);
                    let action = steps::Action::Sends(passage(*to, packet));
                    let sent = Occurrence::of_message(node, place, action, &heard);
                    let context = hash_of((sent.context, self.cause, cause));
                    self.visit(Occurrence { context, timeout, ..sent }, ways, sites)
                }
                _ => None,
            }?;
            let mut of_way = faults(sites).into_iter().filter(|it| it.0 == chosen.way);
            let (_, fault) = of_way.nth(chosen.variant)?;
            Some(Choice { place: 0, position, fault, lasts: Some(chosen.lasts) })
        })
    }

    /// The steps of an input before its write-back, each with the kernel's progress in place of its later actions.
    #[cold]
    pub(super) fn note_steps(&mut self, kernel: &Kernel) -> Vec<NotedStep> {
        let (actions, mut all) = (kernel.pending_actions(), Vec::new());
        let step_at = |position| NotedStep {
            position,
            later: kernel.progress_after(position),
            ..NotedStep::default()
        };
        kernel.visit_file_operations(&mut |position, operation, path| {
            if !matches!(operation, FileOperation::Sync) {
                let path = &self.databases.path(path.to_vec(), actions.get(position));
                let words = Some(format!("{} {}", verb(operation), String::from_utf8_lossy(path)));
                let key =
                    stormglass_machine::internal::hash_of((verb(operation), super::FileKind(path)));
                let meaning = self.databases.meaning(path, actions.get(position));
                let (operation, request) = (Operation { key, words }, self.tap.request());
                all.push(NotedStep { operation, meaning, request, ..step_at(position) });
            }
        });
        for (position, action) in actions.iter().enumerate() {
            if let Action::Send { to, packet } = action
                && let Some(heard) = self.tap.heard(packet)
            {
                all.push(NotedStep {
                    message: Some((*to, packet.clone())),
                    operation: heard.message.operation(),
                    name: heard.message.name(),
                    calls: heard.message.calls().to_vec(),
                    meaning: heard.message.meaning(),
                    request: heard.request,
                    ..step_at(position)
                });
            }
        }
        all.sort_by_key(|it| it.position);
        all
    }

    /// Completes these steps after the write-back, and leaves them for the witness.
    #[cold]
    pub(super) fn leave_steps(&self, mut steps: Vec<NotedStep>, running: &mut Running) {
        let mut stacks =
            if let Running::Executable(it) = running { it.take_callers() } else { [].into() };
        for step in &mut steps {
            step.later = running.kernel().actions_after(step.later);
            step.stacks = stacks.remove(&step.position).unwrap_or_default();
        }
        self.noted.set(Some(steps));
    }
}

/// Those of the faults of an action whose effects differ from each other, and from those of the actions around it.
///
/// A kill after an action is one before the next. Only after the last message of an input does a power failure follow, so
/// that the node loses what it has just confirmed.
fn distinct_faults(
    all: &[Fault],
    act: Act,
    actions: &[Action],
    position: usize,
    has_written: bool,
) -> Vec<(Way, Fault)> {
    let receiver =
        |action: &Action| if let Action::Send { to, .. } = action { Some(*to) } else { None };
    let is_first_to = |to| actions[..position].iter().all(|it| receiver(it) != Some(to));
    // A sync that has nothing to write is no action, so its position may be the end.
    let later = || actions.iter().skip(position + 1);
    let is_last_message = !later()
        .any(|it| matches!(it, Action::Send { packet, .. } if MessageKind::of(packet).is_some()));
    // The end of a connection may follow, without which the client would not take the answer.
    let after_close = |fault| match fault {
        Fault::After(harm @ Harm::POWER_FAILURE) if later().any(|it| receiver(it).is_some()) => {
            Fault::AfterStep(harm)
        }
        _ => fault,
    };
    let way_of = |fault: Fault| match (fault, act) {
        // It holds all messages of the input to that node.
        (Fault::Before(Harm::Delay(to)), _) => is_first_to(to).then_some(Way::Delay(to)),
        (Fault::AfterStep(Harm::Isolation), _) => Some(Way::Silence),
        (Fault::AfterStep(Harm::Pause), _) => is_last_message.then_some(Way::Pause),
        (Fault::Before(Harm::KILL), _) => Some(Way::Kill),
        (Fault::Before(Harm::Crash(_)) | Fault::Cached(_) | Fault::Overtakes(_), _) => {
            Some(Way::PowerFailure)
        }
        (Fault::After(Harm::POWER_FAILURE), Act::Sending) => {
            (is_last_message && has_written).then_some(Way::CrashAfter)
        }
        (Fault::After(Harm::KILL), _) => {
            let is_last = position + 1 == actions.len();
            (is_last && !(has_written && matches!(act, Act::Sending))).then_some(Way::CrashAfter)
        }
        _ => None,
    };
    let distinct = all.iter().enumerate().filter(|(nth, it)| !all[..*nth].contains(it));
    distinct.filter_map(|(_, fault)| Some((way_of(*fault)?, after_close(*fault)))).collect()
}
