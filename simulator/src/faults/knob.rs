//! A tunable of the machines is not at its usual value.

use std::time::{Duration, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Rng, Time};

use super::{Drawn, Entry, Episodes, Family, Fault, Fields, Onset, Setting, Size, Words};
use super::{FAULTY_NODE, LOAD};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::internal::Names;
use crate::scenario::knob::setting_of;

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

/// The knob that no scenario declares: the start date, in nanoseconds since the Unix epoch. A seed adds the reason for
/// its date to this name.
const START_DATE: &str = "start date of the run";

impl Tuned {
    /// True if it gives a setting of the scenario another value than the first one.
    pub(crate) fn is_value_of_setting(&self) -> bool {
        setting_of(&self.name).is_some()
    }

    /// Replaces the scenario's [start date](crate::Scenario::start_date), so that a log keeps its own.
    #[doc(hidden)]
    pub fn starting_on(date: Time) -> Tuned {
        Tuned { name: START_DATE.to_owned(), value: date.as_nanos() }
    }

    /// The same for a date that a seed has chosen for an occasion.
    pub(crate) fn starting_before(date: Time, occasion: &str) -> Tuned {
        Tuned { name: format!("{START_DATE}, before {occasion}"), value: date.as_nanos() }
    }

    /// The date of [`starting_on`](Tuned::starting_on).
    #[doc(hidden)]
    pub fn start_date(&self) -> Option<Time> {
        self.name.starts_with(START_DATE).then_some(Time::from_nanos(self.value))
    }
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

    /// The shrinker adds the distance from the usual value, which only the scenario knows.
    fn measure(&self, _: &mut Size) {}

    fn words(&self, names: &Names) -> Words {
        let begins = match (self.start_date(), self.name.as_str(), self.value) {
            (Some(date), name, _) => {
                let date = UNIX_EPOCH + Duration::from_nanos(date.as_nanos());
                let reason = &name[START_DATE.len()..];
                format!("the run starts on {}{reason}", humantime::format_rfc3339(date))
            }
            (None, FAULTY_NODE, node) => format!("{} is faulty", names.node(NodeId(node as u32))),
            (None, LOAD, rate) => format!("clients send {rate} requests per second"),
            (None, name, value) => match setting_of(name) {
                Some((setting, value)) => format!("the setting `{setting}` is {value}"),
                None => {
                    self.timing_in_words().unwrap_or_else(|| format!("knob {name:?} is at {value}"))
                }
            },
        };
        Words::Episode { begins, ends: None }
    }
}

impl Episodes<'_> {
    /// Draws one value of each setting. Settings are no faults, so no switch turns them off.
    fn values_of_settings(&mut self) {
        let all = Vec::from_iter(self.knobs.declared().filter(|knob| knob.setting().is_some()));
        for (unusual, nth) in all.chunk_by(|a, b| a.setting() == b.setting()).zip(0..) {
            let choice = Rng::new(self.seed, "settings", nth).below(unusual.len() as u64 + 1);
            if let Some(knob) = unusual.get(choice as usize) {
                let name = self.planner.name(knob.name());
                self.plan.push(Deviation::Knob(Tuned { name, value: 1 }));
            }
        }
    }

    /// Leaves every other knob alone in half of the seeds, and turns few in most others.
    pub(super) fn knobs(&mut self) {
        self.values_of_settings();
        if !self.settings.faults.knobs || self.knobs.declared().len() == 0 {
            return;
        }
        let mut rng = Rng::new(self.seed, "swarm-knobs", 0);
        if rng.per_million(500_000) {
            return;
        }
        let odds = 500_000 >> rng.below(4);
        for knob in self.knobs.declared().filter(|knob| knob.setting().is_none()) {
            let (turns, value) = (rng.per_million(odds), knob.draw(&mut rng));
            if turns && value != knob.usual() {
                let name = self.planner.name(knob.name());
                self.plan.push(Deviation::Knob(Tuned { name, value }));
            }
        }
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Knob(knob) = place else { return };
    if !list.settings.faults.knobs {
        return;
    }
    for value in knob.choices().into_iter().filter(|value| *value != knob.usual()) {
        list.add(Deviation::Knob(Tuned { name: knob.name().to_owned(), value }));
    }
}
