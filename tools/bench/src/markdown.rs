//! The tables of docs/results/performance.md.

use stormglass_bench::STRUCTURES;

use crate::goals::{Bound, Goal};
use crate::recording::Recording;
use crate::report::Report;
use crate::table::{Table, count, figure};

/// All tables that have rows, each with a heading.
pub fn markdown(report: &Report) -> String {
    let tables = [
        (!report.events.is_empty()).then(|| events(report)),
        (!report.threads.is_empty()).then(|| threads(report)),
        report.recording.as_ref().map(recording),
        (!report.queues.is_empty()).then(|| queues(report)),
    ];
    let rounds = report.rounds;
    let about = format!("Measured on {}; medians of {rounds} rounds.", report.computer);
    let mut parts = vec![about];
    parts.extend(tables.into_iter().flatten());
    parts.push(goals(report));
    parts.join("\n\n") + "\n"
}

fn part(heading: &str, table: &Table) -> String {
    format!("## {heading}\n\n{}", table.markdown().trim_end())
}

fn events(report: &Report) -> String {
    let mut table = Table::new([
        "work",
        "seeds",
        "events/seed",
        "ns/event",
        "M events/s",
        "seeds/s",
        "simulated s/s",
        "operations/s",
        "allocations/event",
        "instructions/event",
        "× floor",
    ]);
    for event in &report.events {
        let instructions = event.instructions_per_event;
        table.row([
            event.name.to_owned(),
            count(event.seeds),
            figure(event.events_per_seed),
            figure(event.ns_per_event),
            figure(event.million_events_per_cpu_s),
            figure(event.seeds_per_cpu_s),
            figure(event.simulated_s_per_cpu_s),
            event.operations_per_cpu_s.map_or_else(|| "-".to_owned(), figure),
            figure(event.allocations_per_event),
            instructions.map_or_else(|| "not available".to_owned(), figure),
            figure(event.times_the_floor),
        ]);
    }
    part("Cost of an event", &table)
}

fn threads(report: &Report) -> String {
    let mut table = Table::new([
        "campaign",
        "seeds",
        "seeds/s, one thread",
        "seeds/s, two",
        "× seeds",
        "× CPU time",
    ]);
    for threads in &report.threads {
        let [one, two] = threads.seeds_per_s.map(figure);
        table.row([
            threads.name.to_owned(),
            count(threads.seeds),
            one,
            two,
            figure(threads.speed_up),
            figure(threads.times_the_cpu),
        ]);
    }
    part("Two threads", &table)
}

fn recording(recording: &Recording) -> String {
    let mut table =
        Table::new(["cluster", "commands/s", "commands/s, recorded", "× throughput", "× CPU time"]);
    let [without, with] = recording.commands_per_s.map(figure);
    let (throughput, cpu) = (figure(recording.throughput), figure(recording.times_the_cpu));
    table.row([recording.name.to_owned(), without, with, throughput, cpu]);
    part("Recordings of real nodes", &table)
}

fn queues(report: &Report) -> String {
    let names = STRUCTURES.iter().map(|structure| structure.name);
    let mut table = Table::new(["ns to take one out and put it in again"].into_iter().chain(names));
    for row in &report.queues {
        table.row([row.name.clone()].into_iter().chain(row.ns.map(figure)));
    }
    part("Event queues", &table)
}

fn goals(report: &Report) -> String {
    let mut lines: Vec<_> = report.goals.iter().map(goal).collect();
    if let Some(idle) = &report.idle {
        let [bytes, nodes] = [figure(idle.bytes_per_node), count(idle.nodes.into())];
        let machine = idle.machine_bytes;
        lines.push(format!(
            "* an idle node in a world of {nodes} takes {bytes} bytes, {machine} of them its machine"
        ));
    }
    format!("## Goals\n\n{}", lines.join("\n"))
}

fn goal(goal: &Goal) -> String {
    let (word, bound) = match goal.bound {
        Bound::AtMost(bound) => ("at most", bound),
        Bound::AtLeast(bound) => ("at least", bound),
        Bound::LessThan(bound) => ("less than", bound),
    };
    let bound = figure(bound);
    let verdict = match (goal.figure, goal.met) {
        (Some(number), Some(true)) => format!("{}: **met**", figure(number)),
        (Some(number), _) => format!("{}: **not met**", figure(number)),
        (None, _) => "not measured".to_owned(),
    };
    format!("* {}, {word} {bound}: {verdict}", goal.what)
}
