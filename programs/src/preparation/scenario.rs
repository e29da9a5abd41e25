//! The preparation of [`Programs`], which is made at its first use.

use std::fmt::Debug;
use std::hash::Hash;

use stormglass_machine::Kind;
use stormglass_simulator::{Checker, LoggedRequest, Scenario};

use super::{Inputs, Measurements, Prepared, Stage, StartFacts, Unprepared};
use crate::cache::Entry;
use crate::{Program, Programs};

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// The error of [`Scenario::prepare`] as data. A worker relies on the success of its parent.
    #[doc(hidden)]
    pub fn unprepared(&self) -> Option<&Unprepared> {
        self.inherited().is_none().then(|| self.preparation().as_ref().err())?
    }

    /// The result of its [study](crate::internal::Study), if it has one and is prepared.
    #[doc(hidden)]
    pub fn studied(&self) -> Option<&str> {
        match self.inherited() {
            Some(measurements) => measurements.studied.as_deref(),
            None => self.preparation().as_ref().ok()?.studied.as_deref(),
        }
    }

    /// The measurements of the parent, if this process is a worker.
    pub(crate) fn inherited(&self) -> Option<&Measurements> {
        self.servers.inherited.get_or_init(|| Measurements::inherited(self.setup.name)).as_ref()
    }

    /// # Panics
    ///
    /// If the scenario is [unprepared](Self::unprepared).
    pub(crate) fn start_facts(&self) -> StartFacts {
        self.inherited().map_or_else(|| self.prepared().start, |it| it.start)
    }

    pub(crate) fn preparation(&self) -> &Result<Prepared, Unprepared> {
        self.servers.prepared.get_or_init(|| {
            // A rewound process would forget them after each run.
            self.all_families();
            let stage = Stage {
                scenario: self.setup.name,
                nodes: *self.nodes().end(),
                knobs: &self.usual_knobs(),
                common: &self.servers.common,
                date: Scenario::start_date(self),
                settings: &self.setup.settings,
                step_limit: self.step_limit(),
                mix: self.mix(),
                least_warm_up: self.servers.warm_up + self.servers.age,
                study: self.driver.as_ref().and_then(|driver| driver.study()),
                inherited: self.inherited(),
            };
            Prepared::new(&self.servers.groups, &stage).inspect(|_| self.decode_functions())
        })
    }

    /// All that its system is made of. `None` if the preparation fails.
    pub(crate) fn system(&self) -> Option<&Inputs> {
        Some(&self.preparation().as_ref().ok()?.inputs)
    }

    /// The entry for a result of its runs, which also depends on `further` inputs. The scenario has one of each kind.
    ///
    /// `None` in a worker, without a rehearsal, and unless a driver describes all its requests and checks.
    pub(crate) fn entry_of_runs(&self, kind: &str, further: impl Hash) -> Option<Entry> {
        let driver = self.driver.as_ref()?.key()?;
        let timing = (Scenario::settings(self), self.hooks().seeds_per_start());
        let test = (driver, timing, &self.setup.switches, self.new_strategy());
        self.system()?.entry_of_runs(kind, (test, further))
    }

    /// # Panics
    ///
    /// If the preparation fails.
    pub(crate) fn prepared(&self) -> &Prepared {
        self.preparation().as_ref().unwrap_or_else(|error| panic!("{}: {error}", self.setup.name))
    }
}
