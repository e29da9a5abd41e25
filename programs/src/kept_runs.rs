//! Keeps the results of the searchers' runs in the cache.

use std::fmt::Debug;
use std::hash::Hash;

use stormglass_machine::Kind;
use stormglass_simulator::internal::KeptRuns;
use stormglass_simulator::{Checker, LoggedRequest, Scenario};

use crate::cache::{Entry, Moment, Sources};
use crate::lookups::{name_of, path_of};
use crate::{Program, Programs};

pub(crate) struct Kept {
    entry: Entry,
    /// The findings that the test accepts.
    accepted: Vec<String>,
    /// No run has read a file before this.
    began: Moment,
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// The place for the results with a name. Only a driver can describe all requests and checks.
    pub(crate) fn kept(&self, name: &str) -> Option<Kept> {
        let (driver, accepted) = self.driver.as_ref()?.key_and_accepted()?;
        let test = (driver, Scenario::settings(self), &self.setup.switches, self.new_strategy());
        let system = self.system()?;
        Some(Kept { entry: system.entry_of_searches(name, test)?, accepted, began: system.began })
    }
}

impl KeptRuns for Kept {
    fn read(&self) -> Option<(String, Vec<String>, bool)> {
        let ((results, accepted), sources): ((String, Vec<String>), _) = self.entry.read()?;
        // A run may have passed only since its finding was accepted.
        accepted.iter().all(|it| self.accepted.contains(it)).then_some(())?;
        let accepts_more = self.accepted.iter().any(|it| !accepted.contains(it));
        Some((results, sources.paths().map(name_of).collect(), accepts_more))
    }

    fn changed_files(&self) -> Vec<String> {
        let changed = self.entry.latest_sources().into_iter().flat_map(Sources::changed_files);
        changed.map(|path| name_of((path, false))).collect()
    }

    fn write(&self, results: &str, sources: &mut dyn Iterator<Item = &String>) {
        let sources = Sources::of_paths(sources.map(|it| path_of(it)), self.began);
        self.entry.write(&(results, &self.accepted), &sources);
    }
}
