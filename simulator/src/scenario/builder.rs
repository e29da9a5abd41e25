//! The builder of scenarios, shared by [`Plain`](crate::Plain) and the async programs of
//! `stormglass-process`. Not a stable API.
//!
//! Each of them has the fields `setup`, `workload` and `checks`, and gets its methods from the two macros
//! of this module. Macros make them inherent methods, so that users import no trait. Each method only
//! stores its arguments, and a run combines them, so the order of the calls does not matter.

use stormglass_machine::{FaultSwitch, NodeId};

use crate::checks::property::Property;
use crate::scenario::closures::Closures;
pub use crate::scenario::generator::Generated;
use crate::scenario::knob::Knob;
pub use crate::scenario::mix::Mix;
pub use crate::scenario::workload::{Draw, Receivers, Workload};
use crate::scenario::{Scenario, Settings};
use crate::world::World;

/// The part of a scenario that depends on none of its types. See the methods of [`Scenario`].
#[non_exhaustive]
pub struct Setup {
    /// The name.
    pub name: &'static str,
    /// Number of nodes, without those of clients.
    pub nodes: u32,
    /// The settings as the user has given them.
    pub settings: Settings,
    /// The switches of declared fault families.
    pub switches: Vec<FaultSwitch>,
    /// The tunables.
    pub knobs: Vec<Knob>,
    /// Names of the versions.
    pub versions: Vec<&'static str>,
    /// The failure domains of a number of nodes.
    pub domains: fn(u32) -> Vec<Vec<NodeId>>,
    /// Further failure domains.
    pub listed_domains: Vec<Vec<NodeId>>,
    /// Number of nodes that must be enough for liveness.
    pub core: Option<u32>,
    /// Most nodes that are faulty.
    pub faulty: u32,
    /// The world always counts as settled.
    pub ends_early: bool,
}

impl Setup {
    /// Creates one with the defaults of [`Scenario`].
    pub fn new(name: &'static str, nodes: u32) -> Self {
        Setup {
            name,
            nodes,
            settings: Settings::default(),
            switches: Vec::new(),
            knobs: Vec::new(),
            versions: Vec::new(),
            domains: |_| Vec::new(),
            listed_domains: Vec::new(),
            core: None,
            faulty: 0,
            ends_early: false,
        }
    }
}

/// The functions that take the [`World`] of a scenario, and so depend on its type.
#[non_exhaustive]
pub struct Checks<S: Scenario> {
    /// Those of the checker come first.
    pub properties: Vec<Property<S>>,
    /// The closures that they call.
    pub closures: Closures<S>,
    /// An `always` property is not one of the checker.
    pub has_own: bool,
    /// See [`Scenario::recoverable`].
    pub recoverable: Option<fn(&World<'_, S>) -> bool>,
    /// See [`Scenario::settled`].
    pub settled: Option<fn(&World<'_, S>) -> bool>,
}

impl<S: Scenario> Checks<S> {
    /// Begins with the properties of a checker.
    pub fn new(properties: Vec<Property<S>>) -> Self {
        let closures = Closures::default();
        Checks { properties, closures, has_own: false, recoverable: None, settled: None }
    }
}

/// Defines the methods that all builders have. The arguments are the type of requests, and the names of
/// the methods that take closures. The caller imports the types of the signatures.
#[doc(hidden)]
#[macro_export]
macro_rules! builder_methods {
    ($request:ty, $ask:ident, $always:ident, $finally:ident, $sometimes:ident, $eventually:ident) => {
        /// Lets clients make requests at random times of the fault phase. The closure `request` draws each.
        #[must_use]
        pub fn $ask(
            self,
            times: u32,
            request: impl Fn(&mut Rng) -> $request + Send + Sync + 'static,
        ) -> Self {
            self.drawing(times, Draw::closure(move |_, rng| request(rng)))
        }

        /// Lets clients make the requests of a generator, such as a proptest strategy. The shrinker then
        /// simplifies them, too.
        #[must_use]
        pub fn ask_from(
            self,
            times: u32,
            generator: impl $crate::Generator<$request> + 'static,
        ) -> Self {
            self.drawing(times, Draw::generator(generator))
        }

        /// Adds a steady load of so many requests per second, for the whole run; see [`Scenario::load`].
        /// `request` gets a number that no other request has.
        ///
        /// # Panics
        ///
        /// If the rate is not from 1 to a million.
        #[must_use]
        pub fn steady_load(
            mut self,
            per_second: u32,
            request: impl Fn(u64, &mut Rng) -> $request + Send + Sync + 'static,
        ) -> Self {
            self.workload.set_load(per_second, Draw::closure(request));
            self
        }

        /// Adds the property "throughput returns": from `within` after the faults on, nine of ten requests of
        /// the [steady load](Self::steady_load) are answered within `latency`.
        #[must_use]
        pub fn throughput_returns(self, within: Duration, latency: Duration) -> Self {
            self.$finally("throughput returns", move |world| world.serves_load(within, latency))
        }

        /// Lets at most so many nodes be faulty; see [`Scenario::most_faulty`]. A node that only runs a client
        /// never is.
        #[must_use]
        pub fn faulty(mut self, most: u32) -> Self {
            self.setup.faulty = most;
            self
        }

        fn drawing(mut self, times: u32, draw: Draw<$request>) -> Self {
            self.workload.times = times;
            self.workload.draw = Some(draw);
            self.replanned()
        }

        /// Adds requests in the first second of the recovery phase.
        #[must_use]
        pub fn ask_later(mut self, times: u32) -> Self {
            self.workload.later = Some(times);
            self
        }

        /// Sends the requests of the fault phase in bursts of this size, so that they overlap. A burst
        /// lasts for at most four latencies.
        ///
        /// # Panics
        ///
        /// If the size is 0.
        #[must_use]
        pub fn bursts(mut self, size: u32) -> Self {
            assert!(size > 0, "a burst has at least one request");
            self.workload.burst = Some(size);
            self
        }

        /// Sets the requests that the shrinker tries in place of one; see [`MachineInfo::simpler`].
        #[must_use]
        pub fn simpler(mut self, simpler: fn(&$request) -> Vec<$request>) -> Self {
            self.workload.simpler = simpler;
            self
        }

        /// Sets latencies, durations and allowed faults.
        #[must_use]
        pub fn settings(mut self, settings: Settings) -> Self {
            self.setup.settings = settings;
            self.replanned()
        }

        /// Switches a fault family on or off, as in `switch(SHORT_WRITE.off())`; see
        /// [`Scenario::fault_switches`].
        #[must_use]
        pub fn switch(mut self, switch: FaultSwitch) -> Self {
            self.setup.switches.push(switch);
            self.replanned()
        }

        /// Sets the failure domains; see [`Scenario::domains`]. The function gets the number of nodes,
        /// without those that only run clients.
        #[must_use]
        pub fn domains(mut self, domains: fn(u32) -> Vec<Vec<NodeId>>) -> Self {
            self.setup.domains = domains;
            self
        }

        /// Sets the number of nodes that must be enough for liveness; see [`Scenario::core`]. Nodes that
        /// only run clients count, too.
        #[must_use]
        pub fn core(mut self, size: u32) -> Self {
            self.setup.core = Some(size);
            self
        }

        /// Sets the function that recognises unrecoverable clusters; see [`Scenario::recoverable`].
        #[must_use]
        pub fn recoverable(mut self, recoverable: fn(&World<'_, Self>) -> bool) -> Self {
            self.checks.recoverable = Some(recoverable);
            self
        }

        /// Lets runs end early once nothing more can happen; see [`Scenario::settled`].
        #[must_use]
        pub fn settled(mut self, settled: fn(&World<'_, Self>) -> bool) -> Self {
            self.checks.settled = Some(settled);
            self
        }

        /// Lets runs end soon after their liveness properties hold, as `settled(|_| true)` does.
        #[must_use]
        pub fn end_early(mut self) -> Self {
            self.setup.ends_early = true;
            self
        }

        /// Adds a closure that holds after every event; see [`Property::always`].
        #[must_use]
        pub fn $always(
            mut self,
            name: &'static str,
            check: impl Fn(&World<'_, Self>, NodeId) -> Verdict + Send + Sync + 'static,
        ) -> Self {
            let property = self.checks.closures.always(name, check);
            self.property(property)
        }

        /// Adds a closure that holds at the end of the run; see [`Property::finally`].
        #[must_use]
        pub fn $finally(
            mut self,
            name: &'static str,
            check: impl Fn(&World<'_, Self>) -> Verdict + Send + Sync + 'static,
        ) -> Self {
            let property = self.checks.closures.finally(name, check);
            self.property(property)
        }

        /// Adds a closure that is true in some seed; see [`Property::sometimes`].
        #[must_use]
        pub fn $sometimes(
            mut self,
            name: &'static str,
            check: impl Fn(&World<'_, Self>, NodeId) -> bool + Send + Sync + 'static,
        ) -> Self {
            let property = self.checks.closures.sometimes(name, check);
            self.property(property)
        }

        /// Adds a closure that holds within a time after the fault phase; see [`Property::eventually`].
        #[must_use]
        pub fn $eventually(
            mut self,
            name: &'static str,
            within: Duration,
            check: impl Fn(&World<'_, Self>) -> Verdict + Send + Sync + 'static,
        ) -> Self {
            let property = self.checks.closures.eventually(name, within, check);
            self.property(property)
        }

        /// Adds a property.
        #[must_use]
        pub fn property(mut self, property: Property<Self>) -> Self {
            self.checks.has_own |= property.is_always();
            self.checks.properties.push(property);
            self
        }
    };
}

/// Defines the methods of [`Scenario`] that all builders have. Their ghost state is a checker.
#[doc(hidden)]
#[macro_export]
macro_rules! scenario_methods {
    () => {
        fn name(&self) -> &str {
            self.setup.name
        }

        #[inline(always)]
        fn hooks(&self) -> &dyn $crate::internal::Hooks<Self> {
            self
        }

        fn fault_switches(&self) -> Vec<FaultSwitch> {
            self.setup.switches.clone()
        }

        fn knobs(&self) -> Vec<Knob> {
            self.setup.knobs.clone()
        }

        fn versions(&self) -> &[&'static str] {
            &self.setup.versions
        }

        fn domains(&self, count: u32) -> Vec<Vec<NodeId>> {
            let mut domains = (self.setup.domains)(self.workload.servers(count));
            domains.extend_from_slice(&self.setup.listed_domains);
            domains
        }

        fn core(&self, _: u32) -> Option<u32> {
            self.setup.core
        }

        fn simpler(&self, request: &$crate::RequestOf<Self>) -> Vec<$crate::RequestOf<Self>> {
            self.workload.simpler_requests(request)
        }

        fn load(&self) -> Option<u32> {
            self.workload.load()
        }

        fn load_request(
            &self,
            nth: u32,
            count: u32,
            rng: &mut Rng,
        ) -> Option<(NodeId, $crate::RequestOf<Self>)> {
            self.workload.load_request(nth, count, rng)
        }

        fn most_faulty(&self, _: u32) -> u32 {
            self.setup.faulty
        }

        fn properties(&self) -> Vec<Property<Self>> {
            self.checks.properties.clone()
        }

        fn closures(&self) -> Option<&$crate::Closures<Self>> {
            Some(&self.checks.closures)
        }

        fn recoverable(&self, world: &World<'_, Self>) -> bool {
            self.checks.recoverable.is_none_or(|recoverable| recoverable(world))
        }

        fn settled(&self, world: &World<'_, Self>) -> bool {
            self.setup.ends_early || self.checks.settled.is_some_and(|settled| settled(world))
        }

        fn has_findings(&self, checker: &Self::Ghost) -> bool {
            self.checks.has_own || checker.has_findings()
        }
    };
}

/// The [hooks](crate::internal::AnyHooks) that all builders share.
#[doc(hidden)]
#[macro_export]
macro_rules! hook_methods {
    () => {
        fn has_generator(&self) -> bool {
            matches!(self.workload.draw, Some($crate::internal::builder::Draw::Generated(_)))
        }

        fn trace_requests(&self, rng: &mut Rng) {
            self.workload.trace(&self.setup.settings, *self.nodes().start(), rng);
        }

        fn server_count(&self, count: u32) -> u32 {
            self.workload.servers(count)
        }
    };
}
