//! The checker of periodic work that stops while a node gets old, as when a counter of milliseconds overflows.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::{Input, NodeId, Time};
use stormglass_simulator::{Cluster, Event, Verdict};

use super::Mode;
use crate::Manifest;
use crate::requests::Node;

pub(crate) const TIMERS: &str = "timers keep firing";

/// A rhythm counts once it has lasted so long. Its pauses then include those of a weekly schedule.
const WEEK: Duration = Duration::from_hours(7 * 24);
/// It must also have lasted so many of its longest pauses, which no exponential back-off does.
const FEWEST_PAUSES: u32 = 20;
/// It has stopped after so many of them without a timer.
const MISSED_PAUSES: u32 = 2;

/// The timers of a node so far.
#[derive(Default)]
struct Rhythm {
    /// The age of the node at the latest one.
    last: Duration,
    longest_pause: Duration,
}

impl Rhythm {
    fn has_stopped(&self, age: Duration) -> bool {
        self.last >= WEEK.max(self.longest_pause * FEWEST_PAUSES)
            && age - self.last > self.longest_pause * MISSED_PAUSES
    }
}

/// The ghost state of this checker. It sees only the warm-up.
#[derive(Default)]
pub(crate) struct Timers {
    rhythms: BTreeMap<NodeId, Rhythm>,
    /// The age of the nodes at the end of the warm-up.
    age: Duration,
}

impl Timers {
    pub(crate) fn observe(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        if !manifest.checks_timers() || cluster.now() >= cluster.end_of_warm_up() {
            return;
        }
        self.age = cluster.end_of_warm_up().since(Time::ZERO);
        match event {
            Event::Input { node, input: Input::Timer(_) } => {
                let (rhythm, age) =
                    (self.rhythms.entry(node).or_default(), cluster.now().since(Time::ZERO));
                rhythm.longest_pause = rhythm.longest_pause.max(age - rhythm.last);
                rhythm.last = age;
            }
            // Exits have their own verdicts.
            Event::Stepped { node, .. }
                if cluster.get(node).is_some_and(|it| it.exit_status().is_some()) =>
            {
                self.rhythms.remove(&node);
            }
            _ => {}
        }
    }

    /// The name and the detail of each finding.
    pub(crate) fn findings(&self, manifest: &Manifest) -> impl Iterator<Item = (String, String)> {
        let stopped = self.rhythms.iter().filter(|(_, it)| it.has_stopped(self.age));
        stopped.map(|(&node, &Rhythm { last, longest_pause })| {
            let [pause, last, silence] = [longest_pause, last, self.age - last]
                .map(|it| humantime::format_duration(Duration::from_secs(it.as_secs().max(1))));
            let name = format!("stopped timers: {}", manifest.group_of(node).name);
            let detail = format!(
                "a timer has woken {} at least every {pause} up to its age of {last}, and then none for {silence}",
                manifest.host(node)
            );
            (name, detail)
        })
    }

    pub(crate) fn verdict(&self, manifest: &Manifest) -> Verdict {
        let finding =
            self.findings(manifest).find(|(name, _)| !manifest.checks.automatic.accepts(name));
        finding.map_or(Ok(()), |(name, detail)| Err(super::violation(&name, &[], &detail)))
    }
}

impl Manifest {
    pub(crate) fn checks_timers(&self) -> bool {
        self.phases.warm_up > WEEK && self.checks.automatic.mode != Mode::Off
    }
}
