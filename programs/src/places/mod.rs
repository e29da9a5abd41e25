//! Tries the places of programs with the faults that fit them.
//!
//! A place is a distinct action of a group of nodes: an operation on a kind of file, a kind of message, a call that can
//! fail, or a kind of printed line. A seed finds them while it runs, so those of recoveries count, too. It asks the
//! search for ordinary deviations, and replays know nothing of places.
//!
//! One pass of a place is a step. A run that names its steps takes the same way, and `steps` chooses its faults.

pub(crate) mod aim;
mod arrivals;
mod calls;
mod faults;
mod files;
mod kinds;
mod noted;
mod steps;
mod syncs;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::hash::Hash;
use std::time::Duration;

use stormglass_kernel::files::Change;
use stormglass_kernel::internal::{Families, Family};
use stormglass_kernel::{Action, Kernel};
use stormglass_machine::internal::{Point, hash_of};
use stormglass_machine::{Env, Machine, NodeId, Sites, Time};
use stormglass_simulator::internal::steps::Actor;
use stormglass_simulator::internal::strategy::Class;
use stormglass_simulator::internal::strategy::places::{
    Aiming, Aims, Harm, MOST_TRIES, Moment, Pass, Strike, choose, reach, recovery,
};

pub use self::aim::Aim;
use self::aim::Lookout;
pub(crate) use self::calls::{calls_on_files, tracker};
use self::faults::{Act, Fault, fitting};
use self::files::Databases;
use self::kinds::{FileKind, MessageKind, Words, verb};
pub use self::noted::NotedStep;
use self::syncs::{Call, Syncs, is_constant};
use crate::output::{without_colours, without_flood};
use crate::running::Running;
use crate::stalls::bounded;
use crate::wiretap::Tap;

/// An executable that has made no more system calls than this starts quickly.
const CHEAP: u64 = 500;

/// The places of one node, from one of its starts on.
#[derive(Default)]
pub(crate) struct Places {
    /// `None` for a node that is not tried, such as that of a check.
    group: Option<&'static str>,
    actor: Actor,
    families: Families,
    lookouts: Vec<Lookout>,
    /// The true times of its start and of the current step.
    started: Option<Duration>,
    now: Duration,
    /// The current input belongs to the fault phase of a seed that tries places.
    tries_places: bool,
    /// The same for a run that names its steps.
    names_steps: bool,
    /// It has changed a file since then.
    has_written: bool,
    /// A restart costs little.
    is_cheap: bool,
    /// The passes of the step, each with the position of its action.
    passes: Vec<(Pass, Act, usize)>,
    /// The place of the message that has caused the step, or 0.
    cause: u64,
    /// The place of the last message to each node. The next one from there probably answers it.
    sent: BTreeMap<NodeId, u64>,
    /// The family that is aimed at the arriving packet, with its parameter unless that is random.
    at_arrival: Option<(Family, Option<u64>)>,
    /// A change that stays in the page cache, and the most further inputs with actions before the power fails.
    cached: Option<(Choice, u64)>,
    /// The route of the request that a client sends in this input, if the run names its steps.
    route: Option<String>,
    syncs: Syncs,
    databases: Databases,
    /// The deadlines of the node after its previous input, if the run names its steps.
    deadlines: Vec<Time>,
    /// If a witness leaves a list here, it gets the steps of the next input.
    pub(crate) noted: std::cell::Cell<Option<Vec<NotedStep>>>,
    pub(crate) tap: Tap,
    /// The bound of the stalls that a search chooses.
    pub(crate) longest_stall: Option<Duration>,
    /// The same for the end of a segment. It counts only beside a longest stall.
    pub(crate) longest_delay: Option<Duration>,
}

/// A fault at one of the actions of an input.
#[derive(Clone, Copy)]
struct Choice {
    place: u64,
    /// The position of the action.
    position: usize,
    fault: Fault,
    /// Its duration, unless the seed draws that.
    lasts: Option<Duration>,
}

impl Places {
    pub(crate) fn new(group: &'static str, families: Families, aims: &[Aim]) -> Places {
        Places {
            group: Some(group),
            families,
            lookouts: Lookout::all(aims, group),
            ..Places::default()
        }
    }

    pub(crate) fn of_client(families: Families) -> Places {
        Places {
            actor: Actor::Client,
            tap: Tap::of_client(),
            ..Places::new("client", families, &[])
        }
    }

    pub(crate) fn of_outside(families: Families) -> Places {
        Places { actor: Actor::Outside, ..Places::new("outside", families, &[]) }
    }

    #[inline]
    pub(crate) fn begin_step(&mut self, now: Duration, sites: Option<&mut Sites>) {
        self.started.get_or_insert(now);
        (self.now, self.cause, self.at_arrival) = (now, 0, None);
        let aims = sites.and_then(Sites::aims).filter(|_| self.group.is_some());
        (self.tries_places, self.names_steps) =
            aims.map_or((false, false), |aims| (aims.plan.is_some(), aims.tracker.is_some()));
    }

    fn is_active(&self) -> bool {
        self.tries_places || self.names_steps
    }

    /// Names a pass. The places just after a restart count apart, since the node then recovers.
    fn pass(
        &self,
        aims: &mut Aims,
        class: Class,
        (verb, object): (&str, impl Hash + Display),
        context: u64,
    ) -> Pass {
        let group = self.group.unwrap_or_default();
        let place = hash_of((group, verb, &object));
        reach(aims, place, || format!("{group} {verb} {object}"));
        let recovers =
            self.started.is_some_and(|at| !at.is_zero() && self.now < at + recovery(aims));
        let key = hash_of((place, context, recovers));
        Pass {
            class,
            place,
            key,
            is_cheap: self.is_cheap,
            earlier: aims.passes.get(&key).copied().unwrap_or(0),
        }
    }

    fn choose(&self, aims: &mut Aims, passes: impl Iterator<Item = Pass> + Clone) -> Option<usize> {
        choose(aims, self.now, passes).filter(|_| !self.syncs.awaits_retry())
    }

    fn allows(&self, node: NodeId, family: Family, sites: &Sites) -> bool {
        self.families.has(family) && sites.allows_on(node, family.row().point)
    }

    /// The point whose stalls keep their bound. `None` if it has no such stall.
    fn bounded<M: Machine>(&self, point: &Point, env: &mut Env<'_, M>) -> Option<Point> {
        let Some(longest) = self.longest_stall else { return Some(*point) };
        bounded(point, (longest, self.longest_delay), env.sites()?)
    }

    /// Asks for a fault at which the search does not aim.
    #[inline]
    pub(crate) fn fires<M: Machine>(
        &self,
        point: &Point,
        env: &mut Env<'_, M>,
    ) -> Option<[u64; 4]> {
        if self.longest_stall.is_none() {
            return env.fires(point);
        }
        let point = self.bounded(point, env)?;
        env.fires(&point)
    }

    /// Decides the faults of the call that waits for that. Returns false if there is none.
    #[inline]
    pub(crate) fn decide_call<M: Machine>(
        &mut self,
        kernel: &mut Kernel,
        env: &mut Env<'_, M>,
    ) -> bool {
        if !self.is_active() {
            return kernel.decide_call(&mut |point| self.fires(point, env));
        }
        let file = kernel.undecided_file();
        kernel.decide_call(&mut |point| self.decide(point, file.as_deref(), env))
    }

    /// Decides one fault of a call. `file` is the one for whose disk the call waits.
    pub(crate) fn decide<M: Machine>(
        &mut self,
        point: &Point,
        file: Option<&[u8]>,
        env: &mut Env<'_, M>,
    ) -> Option<[u64; 4]> {
        if !self.is_active() {
            return self.fires(point, env);
        }
        let point = &self.bounded(point, env)?;
        let chosen = self.choose_call((env.node(), point), file, env.sites()?);
        let place = chosen.map(|(place, _)| place);
        // These seeds crash a cheap node again and again instead.
        let is_constant =
            !self.is_cheap && env.sites()?.aims().is_some_and(|aims| is_constant(point, aims));
        let values = match chosen {
            Some((place, fault)) => self.fire(place, &fault, env),
            None if is_constant => env.fires(&point.aimed_if(true)),
            None => env.fires(point),
        };
        let call = Call { node: env.node(), now: self.now, point, file };
        match values.zip(env.sites().and_then(Sites::aims)) {
            Some((values, aims)) => {
                self.syncs.note_fault(place.unwrap_or_default(), call, values, aims)
            }
            None => self.syncs.note_success(call),
        }
        values
    }

    /// Returns the place of a call and its fault, if it gets that of this point.
    fn choose_call(
        &self,
        (node, point): (NodeId, &Point),
        file: Option<&[u8]>,
        sites: &mut Sites,
    ) -> Option<(u64, Point)> {
        if point.is_choice || !sites.allows(point) {
            return None;
        }
        match file {
            Some(file) => {
                self.try_call((node, point), ("waits for the disk at", FileKind(file)), sites)
            }
            None => {
                let fault = Words::of_line(point.description);
                self.try_call((node, point), ("makes a call that may meet", fault), sites)
            }
        }
    }

    fn try_call(
        &self,
        call @ (_, point): (NodeId, &Point),
        (verb, object): (&str, impl Hash + Display),
        sites: &mut Sites,
    ) -> Option<(u64, Point)> {
        let context = hash_of((point.description, self.cause));
        let pass = self.pass(sites.aims()?, Class::Call, (verb, &object), context);
        let named = self.names_steps.then(|| self.break_call(call, (verb, &object), sites));
        let drawn = || self.choose(sites.aims()?, [pass].into_iter()).map(|_| *point);
        Some((pass.place, named.flatten().or_else(drawn)?))
    }

    fn fire<M: Machine>(
        &self,
        place: u64,
        point: &Point,
        env: &mut Env<'_, M>,
    ) -> Option<[u64; 4]> {
        let values = env.fires(&point.aimed_if(true))?;
        env.sites()?.aims()?.note_try(place, self.now..self.now);
        Some(values)
    }

    /// Passes the places of printed lines.
    pub(crate) fn prints(&mut self, printed: &str, sites: Option<&mut Sites>) {
        if self.lookouts.is_empty() && !self.tries_places {
            return;
        }
        let printed = without_colours(printed);
        self.lookouts.iter_mut().for_each(|lookout| lookout.read(&printed, self.now));
        let Some(aims) = sites.and_then(Sites::aims).filter(|_| self.tries_places) else { return };
        // Indented lines continue a message, as the frames of a stack trace do.
        for line in without_flood(&printed)
            .lines()
            .filter(|line| line.starts_with(|it: char| !it.is_whitespace()))
        {
            let pass = self.pass(aims, Class::Line, ("prints", Words::of_line(line)), 0);
            self.passes.push((pass, Act::Line, 0));
        }
    }

    /// Makes the write-back at the end of an input, and aims faults at its actions.
    #[inline]
    pub(crate) fn end_step<M: Machine>(
        &mut self,
        running: &mut Running,
        warm_up: Duration,
        env: &mut Env<'_, M>,
    ) {
        let (calls, traps) = match running {
            Running::Executable(it) => (it.call_count(), it.trap_count()),
            _ => (0, 0),
        };
        self.is_cheap = calls <= CHEAP;
        let kernel = running.kernel();
        self.tap.end_input(kernel, traps, self.now >= warm_up);
        if let Some(sites) = env.sites().filter(|_| self.is_active()) {
            self.try_actions(kernel, sites);
        }
        let noted = self.noted.get_mut().is_some().then(|| self.note_steps(kernel));
        kernel.write_back(&mut |point| env.fires(point));
        if let Some(aims) = env.sites().and_then(Sites::aims) {
            self.lose_cached(kernel, aims);
            if aims.follows_test {
                self.lookouts.iter_mut().for_each(|lookout| lookout.strike(aims, self.now));
            }
        }
        if let Some(steps) = noted {
            self.leave_steps(steps, running);
        }
    }

    fn try_actions(&mut self, kernel: &mut Kernel, sites: &mut Sites) {
        let mut choice = None;
        if self.names_steps {
            choice = self.break_actions(kernel, sites);
            self.list_calls(kernel, sites);
        }
        if self.tries_places {
            choice = choice.or(self.choose_action(kernel, sites));
        }
        choice.and_then(|choice| self.strike(choice, kernel, sites));
        if self.tries_places || self.names_steps {
            self.follow_syncs(kernel, sites);
            self.passes.clear();
        }
    }

    fn pass_actions(&mut self, kernel: &Kernel, aims: &mut Aims) {
        kernel.visit_file_operations(&mut |position, operation, path| {
            let pass = self.pass(aims, Class::File, (verb(operation), FileKind(path)), 0);
            self.passes.push((pass, Act::File(operation), position));
        });
        for (position, action) in kernel.pending_actions().iter().enumerate() {
            if let Action::Send { to, packet } = action
                && let Some(kind) = MessageKind::of(packet)
            {
                let pass = self.pass(aims, Class::Sending, ("sends", kind), self.cause);
                self.sent.insert(*to, pass.place);
                self.passes.push((pass, Act::Sending, position));
            }
        }
    }

    /// The faults that fit the action at a position, and that the node may get.
    fn faults(
        &self,
        kernel: &Kernel,
        (act, position): (Act, usize),
        sites: &mut Sites,
    ) -> Vec<Fault> {
        let (node, actions) = (kernel.node(), kernel.pending_actions());
        let to = if let Some(Action::Send { to, .. }) = actions.get(position) { *to } else { node };
        let mut faults = fitting(act, to);
        faults.retain(|fault| fault.family().is_none_or(|family| self.allows(node, family, sites)));
        faults.retain(|fault| {
            !matches!(fault, Fault::Overtakes(_)) || unsynced(actions, position) > 0
        });
        faults.retain(|fault| sites.aims().is_some_and(|aims| aims.allows(node, fault.harm())));
        faults
    }

    /// The fault that a seed gives to one of the actions of an input.
    fn choose_action(&mut self, kernel: &Kernel, sites: &mut Sites) -> Option<Choice> {
        self.pass_actions(kernel, sites.aims()?);
        let chosen = self.choose(sites.aims()?, self.passes.iter().map(|(pass, ..)| *pass));
        let (Pass { place, .. }, act, position) =
            self.passes[chosen.filter(|_| self.cached.is_none())?];
        let faults = self.faults(kernel, (act, position), sites);
        Some(Choice { place, position, fault: draw(sites.aims()?, &faults)?, lasts: None })
    }

    fn strike(&mut self, choice: Choice, kernel: &mut Kernel, sites: &mut Sites) -> Option<()> {
        let Choice { place, position, fault, lasts } = choice;
        let (aims, actions) = (sites.aims()?, kernel.pending_actions());
        let moment = match fault {
            Fault::Before(_) => after_actions(actions, position),
            Fault::After(_) => after_actions(actions, position + 1),
            Fault::AfterStep(_) => Moment::After(Duration::ZERO),
            Fault::Cached(family) | Fault::Overtakes(family) => {
                let is_own = matches!(fault, Fault::Cached(_));
                let back = if is_own {
                    0
                } else {
                    aims.rng.within(1..=unsynced(actions, position)) as usize
                };
                kernel.aim_write_back(position - back, family);
                let inputs = lasts.map_or_else(|| *aims.rng.pick(&[0, 0, 1, 4, 16]), |_| 0);
                self.cached = Some((choice, inputs));
                sites.force();
                return Some(());
            }
        };
        aims.strikes.push(Strike { place, harm: fault.harm(), moment, lasts });
        Some(())
    }

    /// Lets the power fail after a failed sync, or after a message that overtakes a slow one.
    fn follow_syncs(&mut self, kernel: &Kernel, sites: &mut Sites) -> Option<()> {
        let (aims, harm) = (sites.aims()?, Harm::POWER_FAILURE);
        if !aims.strikes.is_empty() || self.cached.is_some() || !aims.allows(kernel.node(), harm) {
            return None;
        }
        let failed = match self.tries_places {
            true => self.syncs.take_failed(self.now, aims),
            false => Some(self.syncs.take_retried(aims)?),
        };
        let (place, delay) = failed.or_else(|| {
            let (pass, ..) = self.passes.iter().find(|it| it.0.class == Class::Sending)?;
            let is_free = aims.tries < MOST_TRIES && !self.syncs.awaits_retry();
            (is_free && self.syncs.is_pending(self.now) && aims.rng.below(2) == 0)
                .then_some((pass.place, Duration::ZERO))
        })?;
        aims.strikes.push(Strike { place, harm, moment: Moment::After(delay), lasts: None });
        Some(())
    }

    /// Lets the power fail while a change is in the page cache, at the latest when a sync begins to write it. That
    /// loses only the newest record, so the disk keeps all changes that have overtaken it.
    fn lose_cached(&mut self, kernel: &Kernel, aims: &mut Aims) {
        let (Some((choice, inputs)), actions) = (self.cached.take(), kernel.pending_actions())
        else {
            return;
        };
        let moment = match kernel.first_late_action() {
            Some(position) => after_actions(actions, position + 1),
            // A write within one sector cannot be torn.
            None if kernel.cached_writes(0).next().is_none() => return,
            None if inputs == 0 => Moment::After(Duration::ZERO),
            None => return self.cached = Some((choice, inputs - u64::from(!actions.is_empty()))),
        };
        let Choice { place, lasts, .. } = choice;
        aims.strikes.push(Strike { place, harm: Harm::Crash(1), moment, lasts });
    }
}

/// Draws one of the faults that fit a place.
fn draw<T: Copy>(aims: &mut Aims, faults: &[T]) -> Option<T> {
    (!faults.is_empty()).then(|| *aims.rng.pick(faults))
}

/// Number of the actions between the last flush and a position.
fn unsynced(actions: &[Action], position: usize) -> u64 {
    actions[..position].iter().rev().take_while(|it| **it != Action::Flush).count() as u64
}

/// The moment after so many actions of a step. A checkpoint has a flush as its second effect.
fn after_actions(actions: &[Action], count: usize) -> Moment {
    let effects =
        |action: &Action| 1 + u32::from(matches!(action, Action::Write(Change::Checkpoint(_))));
    Moment::Within(actions.iter().take(count).map(effects).sum())
}
