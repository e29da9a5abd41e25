//! The closest passing run beside a failing one: the same run without one deviation.

use std::fmt::Write as _;

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::lines::caption;
use crate::story::needs::closest_passing;
use crate::story::summary::Summary;
use crate::text::escape::escaped;
use crate::trace::entries::{Entry, Trace};
use crate::trace::words::clock;

/// Number of events for which the passing run goes on after the other has failed.
const FURTHER: u64 = 10;
/// Most rows of the table.
const MOST_ROWS: usize = 600;
/// Number of equal steps that are shown before a difference.
const CONTEXT: usize = 2;

/// A run that passes, up to shortly after the violation of the other.
pub(super) struct Passing {
    /// The deviation that it lacks.
    without: String,
    trace: Trace,
}

/// A step of the failing run, of the passing one, or of both.
type Pair = [Option<usize>; 2];

impl Passing {
    /// Leaves out a fault, or else a request, without which the summary has seen the run pass. Other runs might
    /// never return.
    pub(super) fn of(world: &dyn AnyWorld, log: &Log, summary: &Summary) -> Option<Passing> {
        let (position, need) = closest_passing(world, &log.deviations, &summary.needs)?;
        let without = need.deviation.clone();
        let mut fewer = log.deviations.clone();
        fewer.remove(position);
        let until = Until::Exactly(log.expected.event.saturating_add(FURTHER));
        Some(Passing { without, trace: world.trace(log.seed, &fewer, until, None).trace })
    }

    /// A table of both runs, in which sequences of equal steps are folded.
    pub(super) fn table(&self, failing: &Trace) -> String {
        let mut pairs = aligned([failing, &self.trace]);
        let tells = |trace: &Trace, number: Option<usize>| {
            number.is_some_and(|it| !trace.is_plumbing(it) && !trace.is_poll(it))
        };
        pairs.retain(|[left, right]| tells(failing, *left) || tells(&self.trace, *right));
        let differs = |pair: &Pair| pair.contains(&None);
        let (mut rows, mut count, mut equal) = (String::new(), 0, 0);
        for (position, pair) in pairs.iter().enumerate() {
            if !pairs[position..].iter().take(CONTEXT + 1).any(differs) {
                equal += 1;
                continue;
            }
            if count == MOST_ROWS {
                rows +=
                    "<tr class=\"fold\"><td colspan=\"3\">later steps are not compared</td></tr>\n";
                break;
            }
            if equal > 0 {
                let _ = writeln!(
                    rows,
                    "<tr class=\"fold\"><td colspan=\"3\">{equal} equal steps</td></tr>"
                );
            }
            (count, equal) = (count + 1, 0);
            rows += &self.row(failing, *pair);
        }
        format!(
            "<table><thead><tr><th>Time</th><th>This run</th><th>A run that passes. It lacks: {}</th></tr>\
             </thead><tbody>\n{rows}</tbody></table>",
            escaped(&self.without)
        )
    }

    fn row(&self, failing: &Trace, [left, right]: Pair) -> String {
        let entries = [
            left.map(|number| failing.entry(number)),
            right.map(|number| self.trace.entry(number)),
        ];
        let time = entries.iter().flatten().next().expect("a pair has a step").time;
        let time = clock(time);
        let [own, other] = [(failing, left), (&self.trace, right)]
            .map(|(trace, number)| Some(escaped(&caption(trace, number?))));
        let link = left.map(|number| {
            format!("<button type=\"button\" data-entry=\"{0}\">{0}</button> ", number + 1)
        });
        let class = match (left, right) {
            (Some(_), Some(_)) => "both",
            (Some(_), None) => "failing",
            (None, _) => "passing",
        };
        let [link, own, other] = [link, own, other].map(Option::unwrap_or_default);
        format!("<tr class=\"{class}\"><td>{time}</td><td>{link}{own}</td><td>{other}</td></tr>\n")
    }
}

/// Merges two runs in the order of time. Equal steps at the same time are a pair.
fn aligned(traces: [&Trace; 2]) -> Vec<Pair> {
    let is_same = |one: &Entry, other: &Entry| {
        (one.time, &one.text, &one.effects) == (other.time, &other.text, &other.effects)
    };
    let ([mut left, mut right], mut pairs) =
        (traces.map(|trace| trace.numbers().start), Vec::new());
    loop {
        let pair = match (traces[0].get(left), traces[1].get(right)) {
            (None, None) => return pairs,
            (Some(one), Some(other)) if is_same(one, other) => [Some(left), Some(right)],
            (Some(one), Some(other)) if one.time == other.time => {
                let later = (right..).map_while(|number| traces[1].get(number));
                let mut now = later.take_while(|other| other.time == one.time).take(MOST_ROWS);
                if now.any(|other| is_same(one, other)) {
                    [None, Some(right)]
                } else {
                    [Some(left), None]
                }
            }
            (Some(one), other) if other.is_none_or(|other| one.time < other.time) => {
                [Some(left), None]
            }
            _ => [None, Some(right)],
        };
        (left, right) =
            (left + usize::from(pair[0].is_some()), right + usize::from(pair[1].is_some()));
        pairs.push(pair);
    }
}
