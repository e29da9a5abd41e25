//! Reads the *detours* in the replay logs of release 0.1.5 as scripts.

use serde::Deserialize;
use serde_json::Value;
use stormglass_flows::Flow;
use stormglass_oracle::data::census::Column;
use stormglass_oracle::references::OfFlow;
use stormglass_oracle::script::{Action, Script};

use super::notes::{Note, Part};

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Detour {
    GivesUp(usize),
    Retries(usize),
    Looks(usize),
    Overtakes(usize),
    Repeats,
    Second,
    Reversed,
    Redelivers(usize),
    Swaps(usize, usize),
    Approaches(usize, Edge),
    Gathers(usize),
    Resumes,
    Forks {
        from: usize,
        step: usize,
        earlier: u8,
    },
    Resends(usize),
    Floods(usize),
    /// With the write that meets the fault.
    Crosses(Crossing, usize),
}

#[derive(Deserialize)]
pub(super) struct Crossing {
    first: usize,
    second: usize,
    is_repeated: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Edge {
    LastUnit(Column),
    Repeated(u8),
    Expired(u32),
}

impl Detour {
    pub(super) fn of(fields: &Value) -> Option<Detour> {
        Detour::deserialize(fields.get("detour")?).ok()
    }

    /// Its note. It may continue the script that has `begun`, or join the replay that is at an `open` step.
    pub(super) fn note(
        self,
        (flow, known): (&Flow, &OfFlow),
        begun: Option<&Script>,
        open: Option<usize>,
    ) -> Option<Note> {
        let end = flow.steps().len();
        let (part, script) = match (self, begun) {
            (Detour::Resumes, _) => (Part::First, begun?.clone()),
            (Detour::Repeats | Detour::Second, Some(script)) => (Part::Second, script.clone()),
            (Detour::GivesUp(step), _) => (Part::Second, Script::beside(step, [])),
            (Detour::Retries(step), _) => {
                (Part::Second, Script { retries: true, ..Script::beside(step, []) })
            }
            (Detour::Looks(step), _) => (Part::Second, known.looks(step)),
            (Detour::Overtakes(later), _) => {
                let earlier = open.filter(|it| *it < later)?;
                let longer = Script::overtaking(earlier, later, end);
                let is_studied = known.of_script(&longer).is_some();
                (
                    Part::Second,
                    if is_studied { longer } else { Script::overtaking(earlier, later, later) },
                )
            }
            (Detour::Repeats, None) => (Part::Second, Script::double(open?, 0)),
            (Detour::Second, None) => {
                (Part::Second, Script::beside_user(open?, Action::NewUser, end))
            }
            (Detour::Reversed, _) => {
                (Part::Second, Script::beside_user(open?, Action::ReversedUser, end))
            }
            (Detour::Redelivers(step), _) => (Part::Before, Script::redelivery(step, end)),
            (Detour::Swaps(earlier, later), _) => {
                (Part::Before, Script::exchange(earlier, later, end))
            }
            (Detour::Resends(step), _) => (Part::Before, Script::twice(step, end)),
            (Detour::Floods(step), _) => (Part::Before, Script::burst(step)),
            (Detour::Approaches(step, edge), _) => (Part::Before, edge.script(step, end)),
            (Detour::Gathers(step), _) => (Part::Before, Script::two_users(step, end)),
            (Detour::Forks { from, step, earlier }, _) => {
                (Part::Before, Script::two_items(from, step, earlier.into()))
            }
            (Detour::Crosses(crossing, stalled), _) => {
                (Part::Before, crossing.script(flow, stalled))
            }
        };
        Some(Note { script, part })
    }
}

impl Edge {
    fn script(self, step: usize, end: usize) -> Script {
        match self {
            Edge::LastUnit(column) => Script::last_unit(column, step, end),
            Edge::Repeated(times) => Script::double(step, times.into()),
            Edge::Expired(pause) => Script { pause, ..Script::double(step, 0) },
        }
    }
}

impl Crossing {
    fn script(self, flow: &Flow, stalled: usize) -> Script {
        let script = match self.is_repeated {
            true => Script::repeated_beside(self.first, self.second),
            false => Script::postponed(flow, self.first, self.second),
        };
        if stalled == self.first { script.mirrored() } else { script }
    }
}
