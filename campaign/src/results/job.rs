use std::ops::Range;

use serde::{Deserialize, Serialize};
use stormglass_simulator::Signature;

use crate::options::Options;
use crate::words::title;

/// A scenario with its seeds, and with the options on which their results depend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// The name of the scenario in the registry.
    pub scenario: String,
    /// The planted bug.
    pub planted: Option<String>,
    /// The seeds.
    pub seeds: Range<u64>,
    /// See [`Options::strict`].
    pub strict: bool,
    /// See [`Options::twice`].
    pub twice: bool,
    /// See [`Options::beyond`].
    pub beyond: bool,
    /// See [`Options::known`].
    #[serde(default)]
    pub known: Vec<Signature>,
    /// The job only shows that the campaign can find its planted bug.
    #[serde(default)]
    pub canary: bool,
}

impl Job {
    /// The job of a campaign with these options.
    pub fn new(scenario: &str, planted: Option<&str>, options: &Options) -> Job {
        let Options { seeds, strict, twice, beyond, known, .. } = options.clone();
        let (scenario, planted) = (scenario.to_owned(), planted.map(str::to_owned));
        Job { scenario, planted, seeds, strict, twice, beyond, known, canary: false }
    }

    /// The options of this job, with the others taken from `rest`.
    pub fn options(&self, rest: &Options) -> Options {
        let Job { seeds, strict, twice, beyond, known, .. } = self.clone();
        Options { seeds, strict, twice, beyond, known, ..rest.clone() }
    }

    /// The scenario with its planted bug, for people.
    pub fn title(&self) -> String {
        title(&self.scenario, self.planted.as_deref())
    }
}
