//! The inputs of a run besides its deviations: its start date, and those of [`Scenario::inputs`].
//!
//! They follow the program in [`Log::made_by`], as a line `NAME = VALUE` each. So all releases read such a log.
//!
//! [`Scenario::inputs`]: stormglass_simulator::Scenario::inputs

use stormglass_machine::Time;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::{Names, USUAL_START_DATE};
use stormglass_simulator::{Deviation, Tuned};

use crate::log::context::Place;
use crate::log::format::Log;

/// The name of the start date, in nanoseconds since the Unix epoch. Logs leave the usual one out.
const START_DATE: &str = "start date";

/// The name of the number of seeds per start. Exactly the logs of learned plans have it.
const SEEDS_PER_START: &str = "seeds per start";

/// The name of a line that a log has if work took time in its scenario. Logs of 0.1.5 and earlier lack it.
const TIMED_WORK: &str = "work takes time";

/// The name of the [`Names`] of the nodes, as JSON. A log has it if each node has a name.
pub(crate) const HOSTS: &str = "host names";

/// The content of [`Log::made_by`].
pub(crate) fn made_by(scenario: &dyn AnyScenario, inputs: &[(String, String)]) -> String {
    let mut text = lines(scenario.start_date(), inputs);
    if scenario.hooks().strategy().is_some_and(|strategy| strategy.learns) {
        text += &format!("\n{SEEDS_PER_START} = {}", scenario.hooks().seeds_per_start());
    }
    if scenario.hooks().times_work() {
        text += &format!("\n{TIMED_WORK} = true");
    }
    text + &line_of_hosts(&scenario.hooks().node_names())
}

fn line_of_hosts(names: &Names) -> String {
    let json = names.count().and_then(|_| serde_json::to_string(names).ok());
    json.map(|json| format!("\n{HOSTS} = {}", escaped(&json))).unwrap_or_default()
}

fn lines(date: Time, inputs: &[(String, String)]) -> String {
    let mut text = concat!("stormglass ", env!("CARGO_PKG_VERSION")).to_owned();
    if date != USUAL_START_DATE {
        text += &format!("\n{START_DATE} = {}", date.as_nanos());
    }
    for (name, value) in inputs {
        text += &format!("\n{} = {}", escaped(name).replace('=', "%3D"), escaped(value));
    }
    text
}

/// The names and values in [`Log::made_by`].
pub(crate) fn inputs_in(made_by: &str) -> impl Iterator<Item = (String, String)> {
    let lines = made_by.split('\n').skip(1).filter_map(|line| line.split_once(" = "));
    lines.map(|(name, value)| (unescaped(name), unescaped(value)))
}

fn escaped(text: &str) -> String {
    text.replace('%', "%25").replace('\n', "%0A")
}

fn unescaped(text: &str) -> String {
    text.replace("%3D", "=").replace("%0A", "\n").replace("%25", "%")
}

impl<R> Log<R> {
    /// Adds a deviation that sets the start date of the log's run, if the scenario now has another one.
    pub(crate) fn keep_start_date(&mut self, now: Time) {
        let stored = inputs_in(&self.made_by).find(|(name, _)| name == START_DATE);
        let then = stored.and_then(|(_, nanos)| nanos.parse().ok());
        let then = then.map_or(USUAL_START_DATE, Time::from_nanos);
        let sets_date = |deviation: &Deviation<R>| matches!(deviation, Deviation::Knob(knob) if knob.start_date().is_some());
        if then == now || self.deviations.iter().any(sets_date) {
            return;
        }
        self.add_knob(Tuned::starting_on(then));
    }

    /// Adds a deviation that lets the run start and end as it did, if the scenario now has other rules for that.
    pub(crate) fn keep_timing(&mut self, scenario: &dyn AnyScenario) {
        let Some(strategy) = scenario.hooks().strategy() else { return };
        let stored = inputs_in(&self.made_by).find(|(name, _)| name == SEEDS_PER_START);
        let then = stored.and_then(|(_, seeds)| seeds.parse().ok());
        if let Some(knob) =
            strategy.knob_for_log(then, scenario.hooks().seeds_per_start(), &self.deviations)
        {
            self.add_knob(knob);
        }
    }

    /// Adds a deviation that lets no work take time, if it takes time now and took none in the log's run.
    pub(crate) fn keep_instant_work(&mut self, scenario: &dyn AnyScenario) {
        let knob = Tuned::instant_work();
        let is_knob = |deviation: &Deviation<R>| matches!(deviation, Deviation::Knob(other) if *other == knob);
        let was_timed = inputs_in(&self.made_by).any(|(name, _)| name == TIMED_WORK);
        if !was_timed && !self.deviations.iter().any(is_knob) && scenario.hooks().times_work() {
            self.add_knob(knob);
        }
    }

    /// Notes that its deviations now have the numbers of these names.
    pub(super) fn replace_hosts(&mut self, names: &Names) {
        let others =
            self.made_by.split('\n').filter(|line| !line.starts_with(&format!("{HOSTS} = ")));
        self.made_by = Vec::from_iter(others).join("\n") + &line_of_hosts(names);
    }

    fn add_knob(&mut self, knob: Tuned) {
        self.deviations.push(Deviation::Knob(knob));
        if let Some(context) = &mut self.context {
            context.places.push(Place::default());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_and_value_is_read_as_it_was_written() {
        let inputs = [("a = b", "x = 1\r\ny = \"%0A %3D\"\n"), ("", ""), ("=", " = ")];
        let inputs = inputs.map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(Vec::from_iter(inputs_in(&lines(USUAL_START_DATE, &inputs))), inputs);
    }
}
