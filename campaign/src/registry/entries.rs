use stormglass_replay::{Build, Catalogue, Listed, Planted, RawLog, Simulate};
use stormglass_simulator::Scenario;

use super::incident::Recordings;
use super::runnable::Runnable;
use crate::results::Job;
use crate::tested::Tested;
use crate::worker::{Launch, task};

/// Scenarios by name, and the bugs that can be planted in them.
#[derive(Default)]
pub struct Registry {
    entries: Vec<Entry>,
}

impl Catalogue for Registry {
    fn with_planted<S: Scenario + 'static>(
        self,
        name: &'static str,
        about: &'static str,
        bugs: Vec<Planted>,
        build: impl Fn(Option<&'static str>) -> S + Send + Sync + 'static,
    ) -> Self {
        self.with_planted(name, about, bugs, build)
    }
}

/// A scenario in a registry.
pub struct Entry {
    /// Its name.
    pub name: &'static str,
    /// A description in one sentence.
    pub about: &'static str,
    /// The bugs that can be planted in it.
    pub bugs: Vec<Planted>,
    build: Build,
    /// Reads the recordings of real nodes, if their machine allows that.
    pub recordings: Option<Box<dyn Recordings>>,
}

/// An unknown name, with similar ones.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("there is no {what} {name:?}{}", hint(.close, .all))]
pub struct UnknownName {
    /// The kind of the name, such as "scenario".
    pub what: &'static str,
    /// The name.
    pub name: String,
    /// Similar names.
    pub close: Vec<&'static str>,
    /// The command that lists all of them.
    pub all: String,
}

fn hint(close: &[&str], all: &str) -> String {
    match close {
        [] => format!("; {all} lists them"),
        close => format!("; did you mean {}?", close.join(" or ")),
    }
}

/// Longer names are not compared with others, which would take long.
const LONGEST_COMPARED: usize = 200;

impl UnknownName {
    /// A name that is none of `all`.
    pub fn new(what: &'static str, name: &str, all: impl Iterator<Item = &'static str>) -> Self {
        let comparable = name.len() <= LONGEST_COMPARED;
        let mut close: Vec<_> = all
            .filter(|_| comparable)
            .map(|known| (strsim::normalized_damerau_levenshtein(name, known), known))
            .filter(|(similarity, known)| *similarity > 0.4 || known.contains(name))
            .collect();
        close.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        let close = close.into_iter().take(3).map(|(_, known)| known).collect();
        UnknownName { what, name: name.to_owned(), close, all: "stormglass list".to_owned() }
    }
}

impl Registry {
    /// An empty registry.
    pub fn new() -> Self {
        Registry::default()
    }

    /// Adds a scenario.
    #[must_use]
    pub fn with<S: Scenario + 'static>(
        self,
        name: &'static str,
        about: &'static str,
        build: impl Fn() -> S + Send + Sync + 'static,
    ) -> Self {
        self.with_planted(name, about, Vec::new(), move |_| build())
    }

    /// Adds a scenario with bugs that can be planted in it. The function is called with the name of one of
    /// them, or without a bug.
    ///
    /// # Panics
    ///
    /// If there is a scenario of this name.
    #[must_use]
    pub fn with_planted<S: Scenario + 'static>(
        self,
        name: &'static str,
        about: &'static str,
        bugs: Vec<Planted>,
        build: impl Fn(Option<&'static str>) -> S + Send + Sync + 'static,
    ) -> Self {
        self.with_list(Vec::new().with_planted(name, about, bugs, build))
    }

    /// Adds the scenarios of a list.
    ///
    /// # Panics
    ///
    /// If there is a scenario of the same name.
    #[must_use]
    pub fn with_list(mut self, list: Vec<Listed>) -> Self {
        for Listed { name, about, bugs, build } in list {
            let taken = self.entries.iter().any(|entry| entry.name == name);
            assert!(!taken, "two scenarios are called {name:?}");
            self.entries.push(Entry { name, about, bugs, build, recordings: None });
        }
        self
    }

    /// Lets the command replay recordings of real nodes with the scenario of this name.
    ///
    /// # Panics
    ///
    /// If there is no scenario of this name.
    #[must_use]
    pub fn with_recordings(mut self, name: &str, recordings: impl Recordings + 'static) -> Self {
        let entry = self.entries.iter_mut().find(|entry| entry.name == name);
        let entry = entry.unwrap_or_else(|| panic!("add the scenario {name:?} first"));
        entry.recordings = Some(Box::new(recordings));
        self
    }

    /// All scenarios, in the order in which they were added.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// The scenario of this name. If there is none, the one with this [`Scenario::name`]: logs have that,
    /// and it may differ from the name in the registry.
    ///
    /// # Errors
    ///
    /// If there is none, with similar names; or if several scenarios have this [`Scenario::name`], with their
    /// names in the registry.
    pub fn find(&self, name: &str) -> Result<&Entry, UnknownName> {
        if let Some(entry) = self.entries.iter().find(|entry| entry.name == name) {
            return Ok(entry);
        }
        let has_name = |entry: &&Entry| (entry.build)(None).name() == name;
        let found: Vec<_> = self.entries.iter().filter(has_name).collect();
        let names = self.entries.iter().map(|entry| entry.name);
        match found[..] {
            [entry] => Ok(entry),
            [] => Err(UnknownName::new("scenario", name, names)),
            _ => Err(UnknownName {
                what: "single scenario",
                name: name.to_owned(),
                close: found.iter().map(|entry| entry.name).collect(),
                all: String::new(),
            }),
        }
    }

    /// The scenario of a log, with the planted bug that the log names, unless `healthy`.
    ///
    /// # Errors
    ///
    /// If there is no such scenario or bug.
    pub fn of(&self, log: &RawLog, healthy: bool) -> Result<Box<dyn Runnable>, UnknownName> {
        let planted = log.head().planted.as_deref().filter(|_| !healthy);
        self.find(&log.head().scenario)?.build(planted)
    }
}

impl Entry {
    /// The scenario, ready to run.
    ///
    /// # Errors
    ///
    /// If it has no bug of this name.
    pub fn build(&self, planted: Option<&str>) -> Result<Box<dyn Runnable>, UnknownName> {
        let built = |planted| {
            let (scenario, entry) = ((self.build)(planted), self.name);
            Ok(Box::new(Registered { scenario, entry, planted }) as Box<dyn Runnable>)
        };
        let Some(planted) = planted else { return built(None) };
        let names = self.bugs.iter().map(|bug| bug.name);
        match names.clone().find(|name| *name == planted) {
            Some(bug) => built(Some(bug)),
            None => Err(UnknownName::new("planted bug", planted, names)),
        }
    }
}

/// A scenario from a registry.
struct Registered {
    scenario: Box<dyn Simulate>,
    entry: &'static str,
    planted: Option<&'static str>,
}

impl Runnable for Registered {
    fn tested(&self) -> Tested<'_> {
        Tested::from_registry(&*self.scenario, self.entry, self.planted)
    }
}

/// Serves as a worker process if this process was started as one, and returns true at the end.
///
/// Otherwise, campaigns of this process run their seeds in workers from now on: a step that never
/// returns then ends a worker and not the campaign. So a program calls this first, with all its scenarios.
pub fn serve(registry: &Registry) -> bool {
    let Some(task) = task() else {
        Launch::enable();
        return false;
    };
    let entry = registry.find(&task.scenario);
    // The parent runs a scenario that is not in the registry itself.
    if let Ok(scenario) = entry.and_then(|entry| entry.build(task.planted.as_deref())) {
        scenario.serve();
    }
    true
}

impl Job {
    /// Builds the scenario.
    ///
    /// # Errors
    ///
    /// If the registry has no such scenario or bug.
    pub fn build(&self, registry: &Registry) -> Result<Box<dyn Runnable>, UnknownName> {
        registry.find(&self.scenario)?.build(self.planted.as_deref())
    }

    /// The property that must find its planted bug.
    pub fn caught_by(&self, registry: &Registry) -> Option<&'static str> {
        let mut bugs = registry.find(&self.scenario).ok()?.bugs.iter();
        bugs.find(|bug| Some(bug.name) == self.planted.as_deref()).map(|bug| bug.caught_by)
    }
}
