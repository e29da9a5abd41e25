//! A tunable of the machines is not at its usual value.

use serde::{Deserialize, Serialize};
use stormglass_machine::Rng;

use super::{Drawn, Entry, Episodes, Family, Fault, Fields, Onset, Setting, Size, Words};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Place};

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "knob",
        what: "A tunable that the scenario declares has an unusual value for the whole run.",
        parameters: "name, value",
        dull: "the usual value",
        only_finds: "an outbox that overflows only if it is small",
        switch: |faults, on| faults.knobs = on,
    }],
    drawn: Drawn::Otherwise,
    recorded: |_| None,
    candidates,
};

/// A tunable of the machines is not at its usual value. Has no effect if the scenario does not
/// declare the knob, or does not allow the value.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tuned {
    /// The name of the knob.
    pub name: String,
    /// Its value.
    pub value: u64,
}

impl Fault for Tuned {
    fn onset(&self) -> Onset<'_> {
        Onset::Start(Setting::Knob(self))
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { name: Some(&mut self.name), ..Fields::default() }
    }

    /// The scenario knows the simpler values, see [`Knob::simpler`](crate::Knob::simpler).
    fn simpler(&self) -> Vec<Self> {
        Vec::new()
    }

    /// The shrinker counts the simpler values instead.
    fn measure(&self, _: &mut Size) {}

    fn words(&self) -> Words {
        let begins = format!("knob {:?} is at {}", self.name, self.value);
        Words::Episode { begins, ends: None }
    }
}

impl Episodes<'_> {
    /// Leaves every knob alone in half of the seeds, and turns few in most others.
    pub(super) fn knobs(&mut self) {
        if !self.settings.faults.knobs || self.knobs.declared().len() == 0 {
            return;
        }
        let mut rng = Rng::new(self.seed, "swarm-knobs", 0);
        if rng.per_million(500_000) {
            return;
        }
        let odds = 500_000 >> rng.below(4);
        for knob in self.knobs.declared() {
            let (turns, value) = (rng.per_million(odds), knob.draw(&mut rng));
            if turns && value != knob.usual() {
                let name = self.planner.name(knob.name());
                self.plan.push(Deviation::Knob(Tuned { name, value }));
            }
        }
    }
}

fn candidates(list: &mut Listing<'_>, place: Place<'_>) {
    let Place::Knob(knob) = place else { return };
    if !list.settings.faults.knobs {
        return;
    }
    for value in knob.choices().into_iter().filter(|value| *value != knob.usual()) {
        list.add(Deviation::Knob(Tuned { name: knob.name().to_owned(), value }));
    }
}
