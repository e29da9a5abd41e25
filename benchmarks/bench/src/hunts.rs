//! The cost of finding planted bugs. Changes of the search are judged by it.

use serde::Serialize;
use stormglass_campaign::{Entry, Planted, Registry};
use stormglass_protocols::{Aimed, Bug, Protocol, Visitor};

use crate::arguments::Hunts;
use crate::table::{table, whole};
use crate::{bugs, cpu};

/// A bug is given up after so many seeds for each of its hunts.
const MOST_SEEDS: u64 = 20_000;

/// The hunts of all chosen bugs.
#[derive(Serialize)]
struct Table {
    bugs: Vec<Row>,
}

/// All hunts of a planted bug. Each begins with the seed after the last one.
#[derive(Serialize)]
struct Row {
    scenario: &'static str,
    bug: &'static str,
    /// Number of hunts that found it.
    found: u64,
    seeds: u64,
    events: u64,
    processor_s: f64,
}

/// Hunts the chosen bugs, and prints a table of the rare ones.
pub fn run(arguments: &Hunts) -> Result<(), String> {
    let table = measure(&registry(arguments.unaimed), arguments)?;
    crate::print(&table, &markdown(&table), arguments.json)
}

/// The scenarios of this project, and those with published bugs of protocols.
fn registry(unaimed: bool) -> Registry {
    let mut registering = Registering { registry: stormglass_scenarios::registry(), unaimed };
    stormglass_protocols::visit_all(&mut registering);
    registering.registry
}

/// Adds each protocol to a registry.
struct Registering {
    registry: Registry,
    unaimed: bool,
}

impl Visitor for Registering {
    fn visit<S: Aimed + 'static>(&mut self, protocol: Protocol<S>) {
        let planted = |&Bug { name, about, caught_by, .. }| Planted { name, about, caught_by };
        let bugs = protocol.bugs.iter().map(planted).collect();
        let Protocol { name, about, .. } = protocol;
        let switch = if self.unaimed { S::unaimed } else { std::convert::identity };
        let build = move |bug: Option<&str>| switch(protocol.scenario(bug));
        self.registry = std::mem::take(&mut self.registry).with_planted(name, about, bugs, build);
    }
}

fn measure(registry: &Registry, arguments: &Hunts) -> Result<Table, String> {
    let chosen = bugs::choose(registry, &arguments.bugs)?;
    let mut bugs = bugs::measure_all(&chosen, arguments.bugs.jobs, |entry, bug| {
        let row = hunt(entry, bug, arguments.hunts);
        crate::progress(&format!("{} {}: {} seeds", row.scenario, row.bug, row.seeds));
        row
    });
    bugs.retain(|row| row.seeds >= row.found * arguments.rare);
    Ok(Table { bugs })
}

/// Runs seeds until a bug has been found several times.
fn hunt(entry: &Entry, bug: Planted, hunts: u64) -> Row {
    let scenario = entry.build(Some(bug.name)).expect("a scenario knows the bugs it lists");
    let tested = scenario.tested();
    let world = tested.world(false);
    let (time, [found, seeds, events]) = cpu::time(|| {
        let [mut found, mut seeds, mut events] = [0; 3];
        while found < hunts && seeds < hunts * MOST_SEEDS {
            let outcome = world.search(seeds);
            found += u64::from(outcome.failure.is_some());
            seeds += 1;
            events += outcome.events;
        }
        [found, seeds, events]
    });
    let processor_s = time.as_secs_f64();
    Row { scenario: entry.name, bug: bug.name, found, seeds, events, processor_s }
}

/// The means of each bug's hunts, and their sums. A bug without a find has the figures of its whole search.
fn markdown(Table { bugs }: &Table) -> String {
    let means = |row: &Row| {
        let sums = [row.seeds as f64, row.events as f64, row.processor_s];
        sums.map(|sum| sum / row.found.max(1) as f64)
    };
    let cells = |scenario: &str, bug: &str, found: u64, [seeds, events, seconds]: [f64; 3]| {
        [
            ("scenario", scenario.to_owned()),
            ("bug", bug.to_owned()),
            ("finds", found.to_string()),
            ("seeds", whole(seeds)),
            ("events", whole(events)),
            ("CPU time", format!("{} ms", whole(seconds * 1e3))),
        ]
    };
    let total = std::array::from_fn(|column| bugs.iter().map(|row| means(row)[column]).sum());
    let rows = bugs.iter().map(|row| cells(row.scenario, row.bug, row.found, means(row)));
    let found = bugs.iter().map(|row| row.found).sum();
    table(rows.chain([cells(&format!("all {}", bugs.len()), "", found, total)]))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::arguments::{Arguments, Bugs, Command};
    use crate::counter;

    #[test]
    fn a_prefix_chooses_the_ten_bugs_of_protocols() {
        let registry = registry(false);
        let count = |name: &str| {
            let bugs = Bugs { scenarios: vec![name.to_owned()], only: None, jobs: None };
            bugs::choose(&registry, &bugs).map(|chosen| chosen.len())
        };
        assert_eq!(count("protocol-*"), Ok(10));
        assert!(count("protocols-*").is_err_and(|error| error.contains("there is no scenario")));
    }

    #[test]
    fn unaimed_seeds_differ_only_where_faults_are_aimed() {
        let bugs = Bugs { scenarios: vec!["protocol-*".to_owned()], only: None, jobs: None };
        let [aimed, unaimed] = [false, true].map(|unaimed| {
            let registry = registry(unaimed);
            let (entry, _) = bugs::choose(&registry, &bugs).expect("there are protocols")[0];
            let scenario = entry.build(None).expect("it needs no bug");
            let tested = scenario.tested();
            let world = tested.world(false);
            [94..100, 100..106].map(|seeds| Vec::from_iter(seeds.map(|it| world.search(it).chain)))
        });
        assert_eq!(aimed[0], unaimed[0]);
        assert_ne!(aimed[1], unaimed[1]);
    }

    #[test]
    fn the_table_tells_a_miss_from_a_costly_find() {
        let row = |bug, found| Row {
            scenario: "test",
            bug,
            found,
            seeds: 80,
            events: 400,
            processor_s: 0.2,
        };
        let text =
            markdown(&Table { bugs: vec![row("found", 4), row("missed", 0)] }).replace(' ', "");
        assert_eq!(
            Vec::from_iter(text.lines().skip(2)),
            [
                "|test|found|4|20|100|50ms|",
                "|test|missed|0|80|400|200ms|",
                "|all2||4|100|500|250ms|"
            ]
        );
    }

    #[test]
    fn each_hunt_ends_with_a_find_and_common_bugs_are_left_out() {
        let measure = |line: &[&str]| {
            let line = ["stormglass-bench", "hunts", "counter", "--hunts", "3"].iter().chain(line);
            match Arguments::try_parse_from(line).expect("they are valid").command {
                Some(Command::Hunts(arguments)) => measure(&counter::registry(), &arguments),
                other => panic!("{other:?}"),
            }
        };
        let all = measure(&["--rare", "1"]).expect("it has bugs").bugs;
        assert_eq!(all.len(), counter::BUGS.len());
        for row in &all {
            assert!(row.found == 3 && row.seeds >= 3 && row.events > row.seeds, "{}", row.bug);
        }
        let seldom = all.iter().map(|row| row.seeds / row.found).max().expect("it has bugs");
        let rarer = measure(&["--rare", &(seldom + 1).to_string()]).expect("it has bugs").bugs;
        assert_eq!(rarer.len(), 0);
    }
}
