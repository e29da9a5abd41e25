//! Carries out the [`Pacing`](crate::internal::Pacing) of a scenario.

use std::mem::{replace, take};

use super::Run;
use crate::decisions::Decisions;
use crate::internal::{Admission, PacedRequest};
use crate::world::operations::Operation;
use crate::world::queued::QueuedEvent;
use crate::{Cluster, Scenario, World};

impl<S: Scenario> Run<'_, '_, S> {
    pub(super) fn is_paced(&self, position: usize) -> bool {
        self.scenario
            .hooks()
            .pacing()
            .is_some_and(|it| it.paces(self.cluster.operation(position).request))
    }

    /// Begins the requests whose turn has come, and pauses or resumes the faults.
    #[inline(always)]
    pub(super) fn pace(&mut self) {
        if self.scenario.hooks().pacing().is_some() && !self.cluster.is_warming_up() {
            let mut waiting = take(&mut self.world.cluster.paced.waiting);
            waiting.retain(|position| self.admit(*position) == Admission::Later);
            self.world.cluster.paced.waiting = waiting;
            self.ask_paced_requests();
            self.pause_or_resume();
        }
    }

    /// Begins the requests that follow from the course of the run.
    #[inline(never)]
    pub(super) fn ask_paced_requests(&mut self) {
        let Some(rules) = self.world.scenario.hooks().pacing() else { return };
        loop {
            let World { ghost, cluster, .. } = &mut *self.world;
            match rules.paced_request(ghost, cluster) {
                Some(PacedRequest::Ask(client, node, request)) => {
                    self.invoke_unplanned(client, node, request)
                }
                Some(PacedRequest::Wait(time)) if cluster.paced.awaited != Some(time) => {
                    cluster.paced.awaited = Some(time);
                    return cluster.queue.push(time, QueuedEvent::PacedRequest);
                }
                _ => return,
            }
        }
    }

    /// Pauses the faults in time for the first step after the warm-up.
    #[inline(always)]
    pub(super) fn begin_pacing(&mut self) {
        if self.scenario.hooks().pacing().is_some()
            && !self.cluster.is_warming_up()
            && !replace(&mut self.world.cluster.paced.has_begun, true)
        {
            self.pause_or_resume();
        }
    }

    fn admit(&mut self, position: usize) -> Admission {
        let Operation { client, node, request, .. } = self.cluster.operation(position);
        let rules =
            self.scenario.hooks().pacing().filter(|_| self.cluster.clients.open(client).is_none());
        let admission = rules.map_or(Admission::Later, |it| {
            it.admission(&self.ghost, &self.cluster, client, node, request)
        });
        if admission == Admission::Now {
            self.world.mark_requested(position);
            self.invoke(position);
        }
        admission
    }

    fn pause_or_resume(&mut self) {
        let Cluster { now, heal, .. } = self.cluster;
        let pauses = now < heal
            && self.scenario.hooks().pacing().is_some_and(|it| it.pauses_faults(&self.ghost, now));
        self.decisions.sites().into_iter().for_each(|sites| sites.pause(pauses));
        match (replace(&mut self.world.cluster.paced.is_paused, pauses), pauses) {
            (false, true) => self.end_faults(),
            (true, false) => {
                for position in take(&mut self.world.cluster.paced.postponed) {
                    if self.cluster.plan[position]
                        .impairment()
                        .is_some_and(|it| it.ends(heal) > now)
                    {
                        self.begin_episode(position);
                    }
                }
            }
            _ => {}
        }
    }

    /// Moves the ends of all faults to this moment, and lets the delayed messages arrive.
    fn end_faults(&mut self) {
        let arrival = self.cluster.now + self.settings.latency;
        let Cluster { now, queue, nodes, .. } = &mut self.world.cluster;
        for node in nodes {
            (node.armed, node.striking) = (None, None);
        }
        let events = Vec::from_iter(std::iter::from_fn(|| queue.pop()));
        queue.clear_at(*now);
        for (time, event) in events {
            let time = match event {
                QueuedEvent::Start { .. }
                | QueuedEvent::ImpairmentEnds(_)
                | QueuedEvent::BadDiskEnds(_)
                | QueuedEvent::PauseEnds { .. } => *now,
                QueuedEvent::Message { .. } => time.min(arrival),
                _ => time,
            };
            queue.push(time, event);
        }
    }
}
