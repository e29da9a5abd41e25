//! Properties of the values that programs publish. They depend on no type of the scenario.

mod state;

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::Kind;
use stormglass_simulator::{Checker, LoggedRequest, Verdict, World, ensure};

pub(crate) use self::state::Kept;
pub use self::state::Published;
use self::state::When;
use crate::{Program, Programs};

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Like [`always`](Programs::always), for a property of the published values.
    #[must_use]
    pub fn always_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Always, check: Arc::new(check) })
    }

    /// Like [`finally`](Programs::finally), for a property of the published values.
    #[must_use]
    pub fn finally_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Finally, check: Arc::new(check) })
    }

    /// Like [`sometimes`](Programs::sometimes), for a state of the published values.
    #[must_use]
    pub fn sometimes_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let check = Arc::new(move |values: &Published<'_>| ensure(check(values), String::new));
        self.keep(Kept { name, when: When::Sometimes, check })
    }

    /// Like [`eventually`](Programs::eventually), for a property of the published values.
    #[must_use]
    pub fn eventually_published(
        self,
        name: &'static str,
        within: Duration,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Eventually(within), check: Arc::new(check) })
    }

    /// Adds a property of the published values, and keeps it for the next type of the scenario.
    pub(crate) fn keep(mut self, kept: Kept) -> Self {
        self.servers.published.push(kept.clone());
        let Kept { name, when, check } = kept;
        let check = move |world: &World<'_, Self>| {
            check(&Published::new(world, world.scenario().setup.nodes))
        };
        match when {
            When::Always => self.always(name, move |world, _| check(world)),
            When::Finally => self.finally(name, check),
            When::Sometimes => self.sometimes(name, move |world, _| check(world).is_ok()),
            When::Eventually(within) => self.eventually(name, within, check),
        }
    }
}
