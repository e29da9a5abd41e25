//! The tables of benchmarks/bench/README.md.

use crate::events::Event;
use crate::idle::Idle;
use crate::recording::Recording;
use crate::report::Report;
use crate::table::{table, whole};
use crate::threads::Threads;

/// All parts that were measured, each with a heading.
pub fn markdown(report: &Report) -> String {
    let parts = [
        ("Cost of an event", table(report.events.iter().map(event))),
        ("Two threads", table(report.threads.iter().map(threads))),
        ("Recordings of real nodes", table(report.recording.iter().map(recording))),
        ("Memory", report.idle.iter().map(idle).collect()),
    ];
    let mut text =
        format!("Measured on {}; medians of {} rounds.\n", report.computer, report.rounds);
    for (heading, part) in parts.iter().filter(|(_, part)| !part.is_empty()) {
        text += &format!("\n## {heading}\n\n{part}");
    }
    text
}

fn event(event: &Event) -> [(&str, String); 11] {
    let optional = |number: Option<f64>| number.map_or_else(|| "-".to_owned(), figure);
    [
        ("work", event.name.to_owned()),
        ("seeds", whole(event.seeds as f64)),
        ("events/seed", figure(event.events_per_seed)),
        ("ns/event", figure(event.ns_per_event)),
        ("M events/s", figure(event.million_events_per_cpu_s)),
        ("seeds/s", figure(event.seeds_per_cpu_s)),
        ("simulated s/s", figure(event.simulated_s_per_cpu_s)),
        ("operations/s", optional(event.operations_per_cpu_s)),
        ("allocations/event", figure(event.allocations_per_event)),
        ("instructions/event", optional(event.instructions_per_event)),
        ("× floor", figure(event.times_the_floor)),
    ]
}

fn threads(threads: &Threads) -> [(&str, String); 6] {
    [
        ("campaign", threads.name.to_owned()),
        ("seeds", whole(threads.seeds as f64)),
        ("seeds/s, one thread", figure(threads.seeds_per_s[0])),
        ("seeds/s, two", figure(threads.seeds_per_s[1])),
        ("× seeds", figure(threads.speed_up)),
        ("× CPU time", figure(threads.times_the_cpu)),
    ]
}

fn recording(recording: &Recording) -> [(&str, String); 5] {
    [
        ("cluster", recording.name.to_owned()),
        ("commands/s", figure(recording.commands_per_s[0])),
        ("commands/s, recorded", figure(recording.commands_per_s[1])),
        ("× throughput", figure(recording.throughput)),
        ("× CPU time", figure(recording.times_the_cpu)),
    ]
}

fn idle(idle: &Idle) -> String {
    let (nodes, bytes) = (whole(idle.nodes.into()), figure(idle.bytes_per_node));
    format!("An idle node in a world of {nodes} takes {bytes} bytes, besides its machine.\n")
}

/// A number with at least three significant digits.
fn figure(number: f64) -> String {
    match number.abs() {
        0.0 => "0".to_owned(),
        size if size < 0.0005 => "< 0.001".to_owned(),
        size if size < 0.995 => format!("{number:.3}"),
        size if size < 9.995 => format!("{number:.2}"),
        size if size < 99.95 => format!("{number:.1}"),
        _ => whole(number),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_have_three_significant_digits() {
        let shown = [0.0, 0.0001, 0.25, 1.999, 9.999, 12.34, 99.99, 1_234_567.8].map(figure);
        let expected = ["0", "< 0.001", "0.250", "2.00", "10.0", "12.3", "100", "1,234,568"];
        assert_eq!(shown, expected);
    }
}
