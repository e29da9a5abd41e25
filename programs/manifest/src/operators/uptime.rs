//! Judges if each server comes back after the faults: it opens its port again, stops ending with errors, and has not given up.
//!
//! The checker sends no request. It lengthens a run only while a server is down, or has lately failed.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_process::internal::CHANGES;
use stormglass_simulator::{Cluster, Event, Tuned, Verdict, Violation};

use crate::Manifest;
use crate::healed::Healed;
use crate::properties::PROGRESS;
use crate::requests::Node;

pub(crate) const UP: &str = "servers stay up after the faults";

/// A process that runs for so long has started successfully, as in Docker's restart policy.
const STABLE: Duration = Duration::from_secs(10);
/// So many failed starts in a row make a loop.
const LOOP: u32 = 3;
/// Longest time for which the end of a run waits to see the starts after the deadline.
const OVERTIME: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(crate) struct Uptime {
    servers: BTreeMap<NodeId, Server>,
    /// `None` during the faults.
    window: Option<Window>,
    /// The run already fails for a request of a client.
    has_failed: bool,
}

/// The time that the servers have to come back.
#[derive(Clone, Copy)]
struct Window {
    /// The end of the recovery.
    recovered: Time,
    /// The end of the recovery, or the later return of a server that the others may need.
    begins: Time,
    length: Duration,
}

impl Window {
    fn deadline(self) -> Time {
        self.begins + self.length
    }
}

#[derive(Default)]
struct Server {
    /// Number of the ends of its first process since the node's start.
    ends: u32,
    /// The time of the latest start or end of that process.
    changed: Time,
    /// Number of its latest starts that have ended with an error.
    failed_starts: u32,
    /// The time by which the present start would have failed as the last one has.
    relapse: Time,
    /// The time until which the present start is watched.
    unstable_until: Time,
    /// The declared port at which it has listened last.
    port: Option<u16>,
    /// It has first listened after the warm-up, as a standby does that takes over.
    is_successor: bool,
    /// The time of the first end or restart after which it has not listened.
    closed: Option<Time>,
    /// The time at which a later start than the first has closed its port, while it keeps running without one.
    shut: Option<Time>,
    /// It has opened its port again after the faults.
    has_returned: bool,
    /// The time of its crash, while it is down.
    crashed: Option<Time>,
    /// The time for which crashes have kept it down.
    downtime: Duration,
    /// The time for which it had been up when it exited for good.
    lifetime: Option<Duration>,
}

/// The unit of the lower bound for the lifetime of a server.
fn lifetime_of(host: &str) -> String {
    format!("ms in which {host} keeps running")
}

impl Manifest {
    /// The lifetimes of the servers that may exit for good, and have not done so in this fault-free run.
    ///
    /// A job and a service that gives up both exit with 0. But faults do not let a job finish sooner.
    pub(crate) fn lifetimes(&self, cluster: &Cluster<Node>) -> Vec<Tuned> {
        let millis = cluster.now().since(Time::ZERO).as_millis() as u64;
        let servers = self.operators.recovering.difference(&self.operators.spares);
        servers
            .filter(|node| !self.node(**node).1.rules.allowed_exits.is_empty())
            .filter(|node| cluster.get(**node).is_some_and(|it| it.exit_status().is_none()))
            .map(|node| Tuned::bound(millis, &lifetime_of(&self.host(*node))))
            .collect()
    }
}

impl Server {
    fn note_end(&mut self, has_failed: bool, window: Option<Window>, now: Time) {
        // A stable start ends a loop. After the recovery it does not, so that slow loops show.
        if now.since(self.changed) >= STABLE && window.is_none_or(|it| self.changed < it.recovered)
        {
            self.failed_starts = 0;
        }
        self.failed_starts = if has_failed { self.failed_starts + 1 } else { 0 };
        self.relapse = now + 2 * now.since(self.changed) + Duration::from_secs(1);
        // A start may fail slowly, at a timeout. The life of the first process says nothing about that.
        let may_repeat = window.is_some() && self.changed > Time::ZERO;
        self.unstable_until = (now + STABLE).max(if may_repeat { self.relapse } else { now });
        (self.changed, self.shut) = (now, None);
        self.closed = self.closed.or(self.port.and(Some(now)));
    }

    /// True if its present start follows a failed one, and has yet to show if it keeps dying.
    fn is_undecided(&self, window: Window, now: Time) -> bool {
        let is_lost = self.failed_starts >= LOOP && self.changed >= window.deadline();
        self.failed_starts > 0 && now < self.unstable_until && !is_lost
    }

    fn keeps_dying(&self, window: Window, now: Time) -> bool {
        self.failed_starts >= LOOP && self.changed >= window.recovered && now < self.relapse
    }
}

impl Uptime {
    pub(super) fn observe(
        &mut self,
        manifest: &Manifest,
        healed: Option<Healed>,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        let now = cluster.now();
        if let Some(Healed { recovered, .. }) = healed {
            let length = manifest.phases.check;
            self.window.get_or_insert(Window { recovered, begins: recovered, length });
            self.has_failed = self.has_failed
                || [PROGRESS, CHANGES].iter().any(|it| cluster.meets_demands(it).is_err());
        }
        if let Event::Crashed { node, .. } = event {
            self.servers.entry(node).and_modify(|it| it.crashed = Some(now));
        }
        let (Event::Started { node } | Event::Stepped { node, .. }) = event else { return };
        let Some(program) = cluster.get(node) else { return };
        if !manifest.operators.recovering.contains(&node) || cluster.is_faulty(node) {
            return;
        }
        let server = self.servers.entry(node).or_default();
        if matches!(event, Event::Started { .. }) {
            server.ends = 0;
            server.downtime += now.since(server.crashed.take().unwrap_or(now));
            return server.note_end(false, None, now);
        }
        if std::mem::replace(&mut server.ends, program.ends()) != program.ends() {
            server.note_end(program.last_error().is_some(), self.window, now);
        }
        if program.exit_status().is_some() {
            server.lifetime.get_or_insert(now.since(Time::ZERO + server.downtime));
            // A job may listen while it works, so only its lifetime tells it from a server that gives up.
            server.port.take_if(|_| server.closed.is_none());
        } else if let Some(port) = program.opened_port() {
            server.shut = None;
            server.is_successor |= server.port.replace(port).is_none()
                && now > cluster.end_of_warm_up()
                && !manifest.operators.spares.contains(&node);
            if server.closed.take().is_some()
                && self.window.is_some()
                && !std::mem::replace(&mut server.has_returned, true)
            {
                self.postpone(now);
            }
        } else if server.port.is_some() && server.changed > Time::ZERO {
            server.shut.get_or_insert(now);
        }
    }

    /// Lets the time of the servers count from this moment, if it would begin earlier.
    pub(super) fn postpone(&mut self, time: Time) {
        self.window.iter_mut().for_each(|it| it.begins = it.begins.max(time));
    }

    /// Stops judging a server that has left the cluster.
    pub(super) fn forget(&mut self, node: NodeId) {
        self.servers.remove(&node);
    }

    /// The port that a server has yet to open again. A later end than the recovery is not the work of a fault.
    fn missing_port(&self, server: &Server, window: Window) -> Option<u16> {
        let has_taken_over = |other: &Server| {
            (other.port, other.closed) == (server.port, None)
                && (other.is_successor || server.is_successor)
        };
        let is_closed = server.closed.or(server.shut).is_some_and(|time| time <= window.recovered);
        server.port.filter(|_| is_closed && !self.servers.values().any(has_taken_over))
    }

    /// True if the end of the run must wait for a server.
    pub(super) fn has_time(&self, now: Time) -> bool {
        let Some(window) = self.window.filter(|_| !self.has_failed) else { return false };
        self.servers.values().any(|it| {
            now < window.deadline() + OVERTIME && it.is_undecided(window, now)
                || now < window.deadline() && self.missing_port(it, window).is_some()
        })
    }

    /// The problem of a server that has had all its time.
    fn problem(&self, server: &Server, program: &Node, now: Time) -> Option<String> {
        let window = self.window.filter(|it| now >= it.deadline())?;
        Some(match program.last_error().filter(|_| server.keeps_dying(window, now)) {
            Some(error) => format!(
                "keeps dying: {} starts in a row have failed. The last one {error}",
                server.failed_starts
            ),
            None => format!(
                "no longer listens for other nodes at port {}: {}",
                self.missing_port(server, window)?,
                program.condition()
            ),
        })
    }

    pub(crate) fn verdict(&self, manifest: &Manifest, cluster: &Cluster<Node>) -> Verdict {
        for (&node, server) in self.servers.iter().filter(|_| !self.has_failed) {
            let (Some(program), host) = (cluster.get(node), manifest.host(node)) else { continue };
            let switch = || manifest.node(node).1.rules.key("must_recover", "false");
            let detail = if let Some(problem) = self.problem(server, program, cluster.now()) {
                format!(
                    "after {} without faults, {host} {problem}. If it needs more time, raise `checks.within`; \
                     if this is intended, {} allows it",
                    humantime::format_duration(manifest.phases.check),
                    switch()
                )
            } else if let Some(lifetime) = server.lifetime
                && cluster.bound(&lifetime_of(&host)) > Some(lifetime.as_millis() as u64)
            {
                format!(
                    "{host} keeps running without faults, but in this run {}. If this is intended, {} allows it",
                    program.condition(),
                    switch()
                )
            } else {
                continue;
            };
            return Err(Violation::new(detail).because(manifest.group_of(node).name.clone()));
        }
        Ok(())
    }
}
