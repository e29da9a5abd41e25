//! The requests of a scenario that a builder has made: their number, times, senders and contents.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};

use crate::scenario::closures::Stored;
use crate::scenario::{Asked, Settings};

/// The requests after the faults are sent within this time.
const SOON: Duration = Duration::from_secs(1);

/// The requests of a scenario. An option is `None` until it is set, so that a ready-made checker can
/// fill in its default.
#[non_exhaustive]
pub struct Workload<R> {
    /// Number of requests in the fault phase.
    pub times: u32,
    /// Number of requests after it.
    pub later: Option<u32>,
    /// Number of requests in a burst.
    pub burst: Option<u32>,
    /// Number of clients that wait for answers.
    pub clients: Option<u32>,
    /// The nodes that get the requests.
    pub receivers: Receivers,
    /// Draws a request.
    pub draw: Option<Draw<R>>,
    /// See [`MachineInfo::simpler`](crate::MachineInfo::simpler).
    pub simpler: fn(&R) -> Vec<R>,
}

/// The nodes that get the requests of a client.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum Receivers {
    /// Each request goes to a random node.
    Random,
    /// All its requests go to the same node.
    Sticky,
    /// It runs on a node of its own. The clients' nodes follow this number of servers.
    After(u32),
}

/// The function that draws a request. A function pointer is not boxed, since its request type may
/// borrow.
#[non_exhaustive]
pub enum Draw<R> {
    /// It gets only random numbers.
    Any(fn(&mut Rng) -> R),
    /// It also gets the number of the request, from 1.
    Numbered(fn(u64, &mut Rng) -> R),
    /// The same, as a closure.
    Closure(Stored<DrawClosure<R>>),
}

type DrawClosure<R> = dyn Fn(u64, &mut Rng) -> R + Send + Sync;

impl<R> Draw<R> {
    /// Stores a closure.
    pub fn closure(draw: impl Fn(u64, &mut Rng) -> R + Send + Sync + 'static) -> Self {
        Draw::Closure(AssertUnwindSafe(Box::new(draw)))
    }

    fn request(&self, number: u64, rng: &mut Rng) -> R {
        match self {
            Draw::Any(draw) => draw(rng),
            Draw::Numbered(draw) => draw(number, rng),
            Draw::Closure(draw) => draw.0(number, rng),
        }
    }
}

impl<R> Default for Workload<R> {
    fn default() -> Self {
        Workload {
            times: 0,
            later: None,
            burst: None,
            clients: None,
            receivers: Receivers::Random,
            draw: None,
            simpler: |_| Vec::new(),
        }
    }
}

impl<R> Workload<R> {
    /// Keeps all that does not depend on the type of the requests.
    pub fn with_other_requests<T>(self) -> Workload<T> {
        let Workload { times, later, burst, clients, receivers, draw: _, simpler: _ } = self;
        Workload { times, later, burst, clients, receivers, ..Workload::default() }
    }

    /// Number of the nodes of a cluster of `count` that are not those of clients.
    pub fn servers(&self, count: u32) -> u32 {
        if let Receivers::After(servers) = self.receivers { servers } else { count }
    }

    /// Draws the requests of a run. The order of the random draws is part of each run hash.
    pub fn requests(
        &self,
        settings: &Settings,
        count: u32,
        rng: &mut Rng,
        asked: &mut Vec<Asked<R>>,
    ) {
        let Some(draw) = &self.draw else { return };
        let Settings { storm, latency, .. } = *settings;
        let draw_client = |rng: &mut Rng| self.clients.map_or(0, |n| rng.below(n.into()) as u32);
        let mut begun = Duration::ZERO;
        for index in 0..self.times + self.later.unwrap_or(0) {
            let begins_burst = index % self.burst.unwrap_or(1) == 0;
            let (start, span) = match index < self.times {
                true if begins_burst => (Duration::ZERO, storm),
                true => (begun, (latency * 4).min(storm - begun)),
                false => (storm, SOON),
            };
            let at = start + Duration::from_millis(rng.below(span.as_millis() as u64 + 1));
            if begins_burst {
                begun = at;
            }
            let number = u64::from(index) + 1;
            let (client, node, request) = if let Receivers::After(servers) = self.receivers {
                let client = draw_client(rng);
                (client, servers + client, draw.request(number, rng))
            } else {
                let node = rng.below(count.into()) as u32;
                let request = draw.request(number, rng);
                let client = draw_client(rng);
                let is_sticky = matches!(self.receivers, Receivers::Sticky);
                (client, if is_sticky { client % count } else { node }, request)
            };
            asked.push(Asked { client, at, node: NodeId(node), request });
        }
    }
}
