//! Runs of events that have happened outside of the simulator: the recorded inputs of real nodes,
//! with the readings of their clocks and the results of their flushes.
//!
//! Nothing is decided here. Messages and timers are inputs at their recorded times, and what the
//! machines send is only observed. Afterwards the cluster can run on as a simulated one.

use std::time::Duration;

use stormglass_machine::{AfterFlush, FlushError, Input, Machine, NodeId, Rng, Time};

use super::Run;
use crate::decisions::deviation::Deviation;
use crate::decisions::{Decider, Replay};
use crate::faults::{Onset, load_gap};
use crate::world::clock::Clock;
use crate::world::cluster::Cluster;
use crate::world::disk::{Kind, RecordOutcome};
use crate::world::queued::QueuedEvent;
use crate::{Event, Outcome, Scenario, Watch, World};

/// An event of a node outside of the simulator.
pub enum Happened<M: Machine> {
    /// A process runs from now on.
    Runs(Box<Process<M>>),
    /// The machine gets an input.
    Input {
        /// The input.
        input: Input<M>,
        /// Reading of the monotonic clock.
        now: Time,
        /// Reading of the wall clock.
        wall: Time,
    },
    /// A flush has ended, or has failed.
    Flushed(Result<(), FlushError>),
    /// The process has ended.
    Ended,
}

/// The state of a process outside of the simulator.
pub struct Process<M: Machine> {
    /// Its machine.
    pub machine: M,
    /// Its random number generator.
    pub rng: Rng,
    /// The timers that are set, with the time until they fire.
    pub timers: Vec<(M::Timer, Duration)>,
    /// The records on its disk, oldest first.
    pub records: Vec<M::Record>,
}

impl<S: Scenario> World<'_, S> {
    /// Lets a cluster of `count` nodes repeat what has happened, and checks the `always`
    /// properties. The events are in order of their times. Ends at the first violation.
    pub fn follow(
        &mut self,
        count: u32,
        events: impl IntoIterator<Item = (Time, NodeId, Happened<S::Machine>)>,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Outcome {
        let plan = [Deviation::Nodes { count }];
        self.take_plan(plan.iter());
        // The recording says when a flush ends.
        let flush = std::mem::replace(&mut self.settings.flush, Duration::MAX);
        let mut replay = Replay::new(&plan);
        self.guard(|world| {
            let mut run = Run::new(world, Decider::Replay(&mut replay), Some(watch));
            run.begin(0, u64::MAX);
            run.world.cluster.heal = Time::MAX;
            run.world.cluster.queue.clear();
            for (time, node, event) in events {
                run.world.advance_to(time);
                run.happened(node, event);
                run.world.keep_timers();
                if run.failure.is_some() {
                    break;
                }
            }
        });
        self.settings.flush = flush;
        self.outcome()
    }

    /// Removes all events from the queue except for timers that are set: the recording has the
    /// others.
    fn keep_timers(&mut self) {
        let Cluster { queue, nodes, .. } = &mut self.cluster;
        let timers = queue.in_order().filter_map(|(due, event)| match *event {
            QueuedEvent::Timer { node, token } => {
                let is_set = nodes[node.index()].timers.iter().any(|(_, set)| *set == token);
                is_set.then_some((due, node, token))
            }
            _ => None,
        });
        let timers: Vec<_> = timers.collect();
        queue.clear();
        for (due, node, token) in timers {
            queue.push(due, QueuedEvent::Timer { node, token });
        }
        nodes.iter_mut().for_each(|slot| slot.to_itself.clear());
    }

    /// Continues after [`follow`](World::follow) in the simulator, with the faults and requests of a
    /// seed, or without any. Then the recovery phase follows, and all properties are checked.
    ///
    /// Messages that are in flight are lost. Nodes start again if they have run before.
    pub fn run_on(&mut self, seed: Option<u64>, watch: &mut dyn Watch<S::Machine>) -> Outcome {
        let mut search = self.draw_rest(seed.unwrap_or(0), Duration::ZERO);
        if seed.is_none() {
            self.cluster.plan.clear();
        }
        let mut calm = Replay::new(&[]);
        self.guard(|world| {
            world.schedule_rest(seed);
            let decisions = match seed {
                Some(_) => Decider::Search(&mut search),
                None => Decider::Replay(&mut calm),
            };
            Run::new(world, decisions, Some(watch)).finish();
        });
        self.sites = search.sites;
        self.outcome()
    }

    /// Fills the event queue for the rest of a run. The times of the plan count from now.
    fn schedule_rest(&mut self, seed: Option<u64>) {
        let World { scenario, cluster, settings, applied, .. } = self;
        let (now, count) = (cluster.now, cluster.count());
        let passed = now.since(Time::ZERO);
        let faults = seed.map_or(Duration::ZERO, |_| settings.storm);
        cluster.heal = now + faults;
        applied.clear();
        applied.resize(cluster.plan.len(), false);
        let timers: Vec<_> = std::iter::from_fn(|| cluster.queue.pop()).collect();
        cluster.queue.clear_at(now);
        cluster.queue.push(cluster.heal, QueuedEvent::Heal);
        for (slot, id) in cluster.nodes.iter().zip(0..) {
            let (node, boot) = (NodeId(id), slot.boot);
            if slot.flushing {
                cluster.queue.push(now, QueuedEvent::Flushed { node, boot });
            } else if slot.machine.is_none() && boot > 0 {
                cluster.queue.push(now, QueuedEvent::Start { node, boot });
            }
        }
        for (position, deviation) in cluster.plan.iter_mut().enumerate() {
            let exists = deviation.last_node().is_none_or(|node| node.0 < count);
            let is_setting = matches!(deviation.onset(), Some(Onset::Start(_)));
            if let Some(at) = deviation.at_mut().filter(|_| exists && !is_setting) {
                *at += passed;
                cluster.queue.push(Time::ZERO + *at, QueuedEvent::Planned(position));
            }
        }
        for (due, timer) in timers {
            cluster.queue.push(due.max(now), timer);
        }
        cluster.queue.push(cluster.heal + settings.calm, QueuedEvent::End);
        cluster.made.gap = seed.and(scenario.load()).and_then(|it| load_gap(it.into()));
        if let Some(gap) = cluster.made.gap {
            cluster.queue.push(now + gap, QueuedEvent::Load { nth: 0 });
        }
        self.set_bounds(self.settings.max_events.saturating_add(self.events));
        self.liveness.begin(self.cluster.heal);
    }
}

impl<S: Scenario> Run<'_, '_, S> {
    fn happened(&mut self, node: NodeId, event: Happened<S::Machine>) {
        let is_up = self.cluster.is_up(node);
        match event {
            Happened::Runs(process) => {
                let Process { machine, rng, timers, records } = *process;
                let slot = &mut self.world.cluster.nodes[node.index()];
                slot.disk.clear();
                for record in records {
                    slot.disk.write(record, Kind::Record, RecordOutcome::Sound);
                }
                slot.disk.flush();
                (slot.machine, slot.rng) = (Some(machine), rng);
                self.emit(Event::Started { node });
                for (timer, after) in timers {
                    self.set_timer(node, timer, after);
                }
            }
            Happened::Input { input, now, wall } if is_up => {
                // The recording of a process that was killed may lack the end of a flush.
                self.flush_ends(node);
                let time = self.cluster.now;
                let slot = &mut self.world.cluster.nodes[node.index()];
                slot.clock = Clock::showing(time, now, wall);
                if let Input::Timer(timer) = input {
                    slot.cancel_timer(timer);
                }
                self.step(node, input);
            }
            Happened::Flushed(Ok(())) if is_up => self.flush_ends(node),
            Happened::Flushed(Err(error)) if is_up => {
                let after = self.after_failed_flush(node, error);
                if after == AfterFlush::Stop {
                    self.process_ends(node);
                }
            }
            Happened::Ended if is_up => self.process_ends(node),
            _ => {}
        }
    }

    fn flush_ends(&mut self, node: NodeId) {
        let slot = &self.cluster.nodes[node.index()];
        // A step may flush several times.
        let boot = slot.boot;
        if slot.flushing {
            self.flush_is_due(node, boot);
        }
    }

    fn process_ends(&mut self, node: NodeId) {
        let ended = self.go_down(node, Duration::ZERO, 0);
        self.crashed(node, ended);
    }
}
