//! The first lines about a failure: the violation, the deviations that it takes, and the decisive steps.

use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_simulator::Deviation;

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::decisive::DecisiveSteps;
use crate::story::deviations::in_words;
use crate::story::ending::{repeats, states, stops};
use crate::story::judge::Judge;
use crate::story::lines::Form;
use crate::text::abridge::abridged;
use crate::text::escape::{shown, shown_line};
use crate::text::plural::counted;
use crate::text::wrap::{shortened, wrap};

/// Maximum number of lines.
const MOST_LINES: usize = 12;
/// Maximum number of deviations and of steps that are listed.
const MOST_NEEDS: usize = 5;
const MOST_STEPS: usize = 4;
/// Maximum number of lines for the violation or the last step, and for other parts.
const LONG_PART: usize = 3;
const SHORT_PART: usize = 2;
/// Number of columns that a line break usually leaves empty.
const RAGGED: usize = 6;

/// The shortest explanation of a failing run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The violated property, and the state that violates it.
    pub violated: String,
    /// The deviations without which the run does not fail like this.
    pub needs: Vec<Need>,
    /// The latest decisive steps.
    pub steps: Vec<String>,
    /// Numbers of the steps without each of which the run fails in the same way.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub irrelevant: Vec<usize>,
    /// The timers and lost messages that are not retried before a liveness property is violated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stops: Vec<String>,
    /// The steps that repeat until a liveness property is violated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repeats: Vec<String>,
    /// The final states of the nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub states: Vec<String>,
}

/// A deviation of a failing run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Need {
    /// The deviation in words.
    pub deviation: String,
    /// The outcome without it, if it was tried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without: Option<String>,
}

impl Summary {
    /// The lines of the summary, at most twelve.
    pub fn lines(&self, form: Form) -> Vec<String> {
        let mut lines = part("VIOLATED: ", &self.violated, room(form), LONG_PART);
        lines.extend(self.reasons_within(form, MOST_LINES - lines.len()));
        lines
    }

    /// The lines without the violation, at most ten.
    pub fn reasons(&self, form: Form) -> Vec<String> {
        self.reasons_within(form, MOST_LINES - 2)
    }

    fn reasons_within(&self, form: Form, most: usize) -> Vec<String> {
        let (room, mut lines) = (room(form), Vec::new());
        let width = |need: &Need| need.deviation.chars().count();
        let widest = self.needs.iter().map(width).max().unwrap_or_default();
        for (nth, Need { deviation, without }) in self.needs.iter().enumerate() {
            let without = without.as_ref().map(|without| format!("  without it: {without}"));
            let without = shortened(
                &without.unwrap_or_default(),
                room.saturating_sub(deviation.chars().count() + 2).max(room / 3),
            );
            let widest = widest.min(room.saturating_sub(without.chars().count()));
            let deviation = match deviation.chars().count() <= widest {
                true => deviation.clone(),
                false => abridged(deviation, widest.saturating_sub(2)),
            };
            let head = if nth == 0 { "  it takes  " } else { MARGIN };
            lines.push(shown_line(format!("{head}{deviation:widest$}{without}").trim_end()));
        }
        lines.extend(self.course(room, most.saturating_sub(lines.len())));
        lines
    }

    /// The steps, stops, repetitions and states that fit on so many lines.
    fn course(&self, room: usize, mut left: usize) -> Vec<String> {
        let [mut steps, mut stops, mut repeats, mut states] = [const { Vec::new() }; 4];
        let has_room = left >= 2 * LONG_PART + SHORT_PART;
        let mut add = |parts: &mut Vec<Vec<String>>, text: Option<&String>, height: usize| {
            if let Some(text) = text.filter(|_| left > 0) {
                let part = part(MARGIN, text, room, height.min(left));
                left -= part.len();
                parts.push(part);
            }
        };
        // In the order of importance.
        let mut latest = self.steps.iter().rev();
        add(&mut steps, latest.next(), LONG_PART);
        self.stops.iter().for_each(|stop| add(&mut stops, Some(stop), SHORT_PART));
        add(&mut repeats, self.repeats.first(), SHORT_PART);
        add(&mut steps, latest.next(), if has_room { LONG_PART } else { SHORT_PART });
        add(&mut steps, latest.next(), SHORT_PART);
        add(&mut states, self.states.first(), SHORT_PART);
        add(&mut repeats, self.repeats.get(1), SHORT_PART);
        add(&mut steps, latest.next(), SHORT_PART);
        self.states.iter().skip(1).for_each(|state| add(&mut states, Some(state), 1));
        steps.reverse();
        let named = |(name, parts): (&str, Vec<Vec<String>>)| {
            let mut lines = parts.concat();
            if let Some(line) = lines.first_mut() {
                line.replace_range(..name.len(), name);
            }
            lines
        };
        let all =
            [("  steps", steps), ("  stops", stops), ("  repeats", repeats), ("  ends as", states)];
        all.into_iter().flat_map(named).collect()
    }
}

/// The lines in the usual width.
impl fmt::Display for Summary {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.lines(Form::default()).join("\n"))
    }
}

/// Width of the names of the parts.
const MARGIN: &str = "            ";

/// The space beside the names of the parts.
fn room(form: Form) -> usize {
    form.width.saturating_sub(MARGIN.len()).max(MARGIN.len())
}

/// A text on at most so many lines.
fn part(head: &str, text: &str, room: usize, most: usize) -> Vec<String> {
    let mut lines = wrap(text, room);
    if lines.len() > most {
        lines = wrap(&abridged(text, room * most - 2 - RAGGED * (most - 1)), room);
    }
    if lines.len() > most {
        lines.truncate(most);
        lines[most - 1] = shortened(&format!("{} …", lines[most - 1]), room.saturating_sub(2));
    }
    let head = |nth| if nth == 0 { head } else { MARGIN };
    let line = |(nth, line)| shown_line(&format!("{}{line}", head(nth)));
    lines.iter().enumerate().map(line).collect()
}

impl dyn AnyWorld + '_ {
    /// The summary of a log that fails. `None` if it does not fail any more.
    pub fn summary_of(&self, log: &Log) -> Option<Summary> {
        self.summary_while(log, &|| true)
    }

    /// The summary of a log from its own run alone, for machines that loop or abort in similar runs.
    pub fn unproven_summary_of(&self, log: &Log) -> Option<Summary> {
        self.summary_while(log, &|| false)
    }

    /// The summary of a log, with similar runs only while `keep_going` returns true. It is called before each.
    pub fn summary_while(&self, log: &Log, keep_going: &dyn Fn() -> bool) -> Option<Summary> {
        let plan = &log.deviations;
        let traced = self.trace(log.seed, plan, Until::END, None);
        let failure = traced.replayed.outcome.failure.as_ref()?;
        let mut judge = Judge::new(self, log, &traced.replayed.outcome)?.keep_going(keep_going);
        let violated = match failure.violation.detail.lines().next() {
            Some(detail) => format!("{}: {detail}", failure.signature()),
            None => failure.signature().to_string(),
        };
        let needs = self.needs(plan, &mut judge);
        let trace = &traced.trace;
        let DecisiveSteps { steps, irrelevant } =
            DecisiveSteps::latest(trace, &mut judge, MOST_STEPS);
        let (stops, repeats, states) = (stops(trace), repeats(trace), states(trace));
        Some(
            Summary {
                violated: shown(&violated),
                needs,
                steps,
                irrelevant,
                stops,
                repeats,
                states,
            }
            .for_programs(self, log, trace),
        )
    }

    /// The deviations of a list. Of long lists, requests are only counted.
    fn needs(&self, plan: &[Deviation], judge: &mut Judge<'_>) -> Vec<Need> {
        let is_request = |position: &usize| matches!(plan[*position], Deviation::Request { .. });
        let mut order: Vec<_> = (0..plan.len()).collect();
        order.sort_by_key(is_request);
        let rest = match order.len() > MOST_NEEDS {
            true => order.split_off(MOST_NEEDS - 1),
            false => Vec::new(),
        };
        order.sort_unstable();
        let mut needs: Vec<_> = order
            .into_iter()
            .map(|position| {
                let without = judge.without(position);
                Need { deviation: shown(&in_words(&plan[position], self)), without }
            })
            .collect();
        if !rest.is_empty() {
            let requests = rest.iter().filter(|position| is_request(position)).count();
            let parts = [(rest.len() - requests, "more fault"), (requests, "more request")];
            let parts = parts.iter().filter(|(count, _)| *count > 0);
            let parts: Vec<_> = parts.map(|(count, noun)| counted(*count, noun)).collect();
            needs.push(Need { deviation: format!("and {}", parts.join(" and ")), without: None });
        }
        needs
    }
}
