//! Lists of scenarios with the bugs that can be planted in them.

use serde::Serialize;
use stormglass_simulator::Scenario;

use crate::dynamic::world::Simulate;

/// A bug that can be planted in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Planted {
    /// Name of the bug.
    pub name: &'static str,
    /// Description in one sentence.
    pub about: &'static str,
    /// The property that must find it.
    pub caught_by: &'static str,
}

/// A collection of scenarios by name.
pub trait Catalogue {
    /// Adds a scenario with its bugs. `build` gets the name of the bug to plant, if there is one.
    #[must_use]
    fn with_planted<S: Scenario + 'static>(
        self,
        name: &'static str,
        about: &'static str,
        bugs: Vec<Planted>,
        build: impl Fn(Option<&'static str>) -> S + Send + Sync + 'static,
    ) -> Self;
}

/// Builds a scenario and plants the bug with this name, if there is one.
pub type Build = Box<dyn Fn(Option<&'static str>) -> Box<dyn Simulate> + Send + Sync>;

/// A scenario in a list. Its type is hidden, so that the code that runs it is compiled with the
/// crate that contains the list.
pub struct Listed {
    /// Name of the scenario.
    pub name: &'static str,
    /// Description in one sentence.
    pub about: &'static str,
    /// The bugs that can be planted in it.
    pub bugs: Vec<Planted>,
    /// Builds the scenario.
    pub build: Build,
}

impl Catalogue for Vec<Listed> {
    fn with_planted<S: Scenario + 'static>(
        mut self,
        name: &'static str,
        about: &'static str,
        bugs: Vec<Planted>,
        build: impl Fn(Option<&'static str>) -> S + Send + Sync + 'static,
    ) -> Self {
        let build: Build = Box::new(move |bug| Box::new(build(bug)));
        self.push(Listed { name, about, bugs, build });
        self
    }
}

/// Finds a bug by its name. `None` if there is no name.
///
/// # Panics
///
/// If no bug has this name. Registries only pass names from their own lists.
pub fn bug_called<B: Copy>(
    name: Option<&str>,
    all: &[B],
    name_of: impl Fn(B) -> &'static str,
) -> Option<B> {
    name.map(|name| {
        let found = all.iter().copied().find(|bug| name_of(*bug) == name);
        found.unwrap_or_else(|| panic!("no bug is called {name}"))
    })
}
