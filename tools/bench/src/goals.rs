//! Goals for the figures.

use serde::Serialize;

use crate::report::Report;
use crate::rounds;

/// A bound for a figure.
#[derive(Clone, Debug, Serialize)]
pub struct Goal {
    /// Description of the figure.
    pub what: String,
    pub bound: Bound,
    /// The figure, if it was measured.
    pub figure: Option<f64>,
    /// True if the figure is within the bound.
    pub met: Option<bool>,
}

/// Bound of a figure.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Bound {
    AtMost(f64),
    AtLeast(f64),
    LessThan(f64),
}

impl Bound {
    fn holds(self, figure: f64) -> bool {
        match self {
            Bound::AtMost(bound) => figure <= bound,
            Bound::AtLeast(bound) => figure >= bound,
            Bound::LessThan(bound) => figure < bound,
        }
    }
}

impl Goal {
    fn new(what: impl Into<String>, bound: Bound, figure: Option<f64>) -> Goal {
        let met = figure.map(|figure| bound.holds(figure));
        Goal { what: what.into(), bound, figure, met }
    }
}

/// All goals with their figures.
pub fn judge(report: &Report) -> Vec<Goal> {
    let mut goals = vec![
        times_the_floor(report, "ping-pong", 1.5),
        times_the_floor(report, "ping-pong, faults", 2.0),
        large_and_small(report, "gossip"),
        large_and_small(report, "gossip, faults"),
    ];
    let without =
        ["ping-pong", "ping-pong, faults", "gossip, 5000 nodes", "gossip, faults, 5000 nodes"];
    goals.extend(without.map(|name| allocations(report, name)));
    let beside = report.idle.as_ref().map(|idle| idle.bytes_per_node - idle.machine_bytes as f64);
    goals.push(Goal::new(
        "bytes of an idle node, besides its machine",
        Bound::LessThan(2048.0),
        beside,
    ));
    goals.extend(report.threads.iter().map(|threads| {
        let what = format!("{}: times the seeds of one", threads.name);
        Goal::new(what, Bound::AtLeast(1.9), Some(threads.speed_up))
    }));
    let throughput = report.recording.as_ref().map(|recording| recording.throughput);
    let what = "recorded raft nodes: times the throughput of others";
    goals.push(Goal::new(what, Bound::AtLeast(0.95), throughput));
    goals
}

fn times_the_floor(report: &Report, name: &str, bound: f64) -> Goal {
    let figure = report.event(name).map(|event| event.times_the_floor);
    Goal::new(format!("{name}: times the floor"), Bound::AtMost(bound), figure)
}

fn large_and_small(report: &Report, name: &str) -> Goal {
    let of = |nodes: u32| report.event(&format!("{name}, {nodes} nodes"));
    let figure = of(5_000).zip(of(5));
    let figure =
        figure.map(|(large, small)| rounds::ratio(&large.ns_in_rounds, &small.ns_in_rounds));
    let what = format!("{name}: an event among 5000 nodes, times one among 5");
    Goal::new(what, Bound::AtMost(2.5), figure)
}

fn allocations(report: &Report, name: &str) -> Goal {
    let figure = report.event(name).map(|event| event.allocations_per_event);
    Goal::new(format!("{name}: allocations per event"), Bound::AtMost(0.0), figure)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_include_their_value_except_less_than() {
        let met = |bound, figure| Goal::new("", bound, figure).met;
        assert_eq!(met(Bound::AtMost(2.0), Some(2.0)), Some(true));
        assert_eq!(met(Bound::AtMost(2.0), Some(2.1)), Some(false));
        assert_eq!(met(Bound::AtLeast(1.9), Some(1.9)), Some(true));
        assert_eq!(met(Bound::AtLeast(1.9), Some(1.8)), Some(false));
        assert_eq!(met(Bound::LessThan(2.0), Some(2.0)), Some(false));
        assert_eq!(met(Bound::AtMost(2.0), None), None);
    }
}
