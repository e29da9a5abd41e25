//! The requests of a scenario that a builder has made: their number, times, senders and contents.

use std::fmt::Debug;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use stormglass_machine::{Kind, NodeId, Rng};

use crate::faults::MOST_LOAD;
use crate::scenario::closures::Stored;
use crate::scenario::generator::{Generated, Generator};
use crate::scenario::mix::Mix;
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
    /// The rate of a steady load, and the function that draws its requests.
    load: Option<(u32, Draw<R>)>,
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
    /// It runs on a node of its own.
    After {
        /// Number of the nodes before those of the clients.
        servers: u32,
        /// Number of the nodes of clients.
        clients: u32,
    },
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
    /// A generator, which also simplifies its requests.
    Generated(Stored<Generated<R>>),
}

type DrawClosure<R> = dyn Fn(u64, &mut Rng) -> R + Send + Sync;

impl<R> Draw<R> {
    /// Stores a closure.
    pub fn closure(draw: impl Fn(u64, &mut Rng) -> R + Send + Sync + 'static) -> Self {
        Draw::Closure(AssertUnwindSafe(Box::new(draw)))
    }

    /// Stores a generator.
    pub fn generator(generator: impl Generator<R> + 'static) -> Self
    where
        R: Debug,
    {
        Draw::Generated(AssertUnwindSafe(Box::new(Generated::new(Box::new(generator)))))
    }

    fn request(&self, number: u64, rng: &mut Rng) -> R {
        match self {
            Draw::Any(draw) => draw(rng),
            Draw::Numbered(draw) => draw(number, rng),
            Draw::Closure(draw) => draw.0(number, rng),
            Draw::Generated(generated) => generated.generator.generate(rng.next_u64()),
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
            load: None,
            simpler: |_| Vec::new(),
        }
    }
}

impl<R> Workload<R> {
    /// Keeps all that does not depend on the type of the requests.
    pub fn with_other_requests<T>(self) -> Workload<T> {
        let Workload { times, later, burst, clients, receivers, .. } = self;
        Workload { times, later, burst, clients, receivers, ..Workload::default() }
    }

    /// Number of the nodes of a cluster of `count` that are not those of clients.
    pub fn servers(&self, count: u32) -> u32 {
        if let Receivers::After { servers, .. } = self.receivers { servers } else { count }
    }

    /// Adds a steady load.
    ///
    /// # Panics
    ///
    /// If the rate is out of range.
    pub fn set_load(&mut self, rate: u32, draw: Draw<R>) {
        assert!((1..=MOST_LOAD).contains(&rate), "a load has 1 to {MOST_LOAD} requests per second");
        self.load = Some((rate, draw));
    }

    /// See [`Scenario::load`](crate::Scenario::load).
    pub fn load(&self) -> Option<u32> {
        self.load.as_ref().map(|(rate, _)| *rate)
    }

    /// See [`Scenario::load_request`](crate::Scenario::load_request). Its numbers follow those of the other
    /// requests.
    pub fn load_request(&self, nth: u32, count: u32, rng: &mut Rng) -> Option<(NodeId, R)> {
        let node = NodeId(match self.receivers {
            Receivers::After { servers, clients } => servers + rng.below(clients.into()) as u32,
            _ => rng.below(count.into()) as u32,
        });
        let number =
            u64::from(self.times) + u64::from(self.later.unwrap_or(0)) + u64::from(nth) + 1;
        Some((node, self.load.as_ref()?.1.request(number, rng)))
    }
}

impl<R: Kind + Debug> Workload<R> {
    /// The requests that the shrinker tries in place of one.
    pub fn simpler_requests(&self, request: &R) -> Vec<R> {
        let mut simpler = (self.simpler)(request);
        if let Some(Draw::Generated(generated)) = &self.draw {
            simpler.extend(generated.simpler(request));
        }
        simpler
    }

    /// Draws the requests of a run once more, so that a generator learns their origins.
    pub fn trace(&self, settings: &Settings, count: u32, rng: &mut Rng) {
        if let Some(Draw::Generated(generated)) = &self.draw {
            generated.trim();
            let draw = |_, rng: &mut Rng| generated.trace(rng.next_u64());
            self.draw_all(settings, count, rng, &draw, &mut Vec::new());
        }
    }

    /// Draws the requests of a run.
    pub fn requests(
        &self,
        settings: &Settings,
        count: u32,
        rng: &mut Rng,
        asked: &mut Vec<Asked<R>>,
    ) {
        if let Some(draw) = &self.draw {
            self.draw_all(settings, count, rng, &|number, rng| draw.request(number, rng), asked);
        }
    }

    /// The order of the random draws is part of each run hash.
    fn draw_all(
        &self,
        settings: &Settings,
        count: u32,
        rng: &mut Rng,
        draw: &dyn Fn(u64, &mut Rng) -> R,
        asked: &mut Vec<Asked<R>>,
    ) {
        let mix = Mix::of(rng);
        let Settings { storm, latency, .. } = *settings;
        let draw_client = |rng: &mut Rng| self.clients.map_or(0, |n| rng.below(n.into()) as u32);
        let mut begun = Duration::ZERO;
        for index in 0..self.times + self.later.unwrap_or(0) {
            let begins_burst = index % self.burst.or(mix.burst).unwrap_or(1) == 0;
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
            // The requests after the faults show whether all kinds work again.
            let request = |rng: &mut Rng| match index < self.times {
                true => mix.request(rng, |rng| draw(number, rng), |request| request.kind()),
                false => draw(number, rng),
            };
            let (client, node, request) = if let Receivers::After { servers, .. } = self.receivers {
                let client = draw_client(rng);
                (client, servers + client, request(rng))
            } else {
                let node = rng.below(count.into()) as u32;
                let request = request(rng);
                let client = draw_client(rng);
                let is_sticky = matches!(self.receivers, Receivers::Sticky);
                (client, if is_sticky { client % count } else { node }, request)
            };
            asked.push(Asked { client, at, node: NodeId(node), request });
        }
    }
}
