//! Compares fresh seeds with guided search, which continues a run from a step that no earlier run has shown.
//!
//! A hunt mixes both, and ends at its first failure. Guidance wins if its continuations fail more often than fresh
//! seeds, for the same cost. The count favours it: a continuation costs only its share of the events of the run, and
//! neither the snapshot nor the search for new steps costs anything.

use std::collections::HashSet;
use std::error::Error;
use std::hash::{BuildHasher as _, RandomState};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use stormglass_campaign::Registry;
use stormglass_machine::Rng;
use stormglass_manifest::Manifest;
use stormglass_replay::{AnyWorld, Future, Simulate, Timeline};
use stormglass_simulator::Recorded;

const USAGE: &str = "usage: strength guided SECONDS (SCENARIO BUG | MANIFEST)";

/// Number of continuations of a run that has shown a new step.
const CONTINUATIONS: u32 = 3;

/// The runs of one kind.
#[derive(Default)]
struct Tally {
    /// In whole runs.
    cost: f64,
    finds: u32,
}

struct Search<'w> {
    world: &'w dyn AnyWorld,
    rng: Rng,
    /// The printed lines, inputs and faults of this hunt, without their numbers.
    seen: HashSet<String>,
    fresh: Tally,
    continued: Tally,
}

pub fn main(registry: &Registry, arguments: &[String]) -> ExitCode {
    let Err(error) = measure_named(registry, arguments) else { return ExitCode::SUCCESS };
    eprintln!("{error}");
    ExitCode::from(2)
}

fn measure_named(registry: &Registry, arguments: &[String]) -> Result<(), Box<dyn Error>> {
    let (seconds, names) = arguments.split_first().ok_or(USAGE)?;
    let time = Duration::from_secs(seconds.parse().map_err(|_| USAGE)?);
    match names {
        [name, bug] => measure(registry.find(name)?.build(Some(bug))?.tested().scenario(), time),
        [file] => measure(&Manifest::open(Path::new(file))?.scenario()?, time),
        _ => return Err(USAGE.into()),
    }
    Ok(())
}

/// Prints the name, the cost and the finds of fresh seeds, those of continuations, and the finds of fresh seeds for
/// the cost of the continuations.
fn measure(scenario: &dyn Simulate, time: Duration) {
    let world = &*scenario.world(false);
    world.use_snapshots();
    let rng = Rng::new(RandomState::new().hash_one(0), "guided", 0);
    let (seen, fresh, continued) = Default::default();
    let (mut search, began) = (Search { world, rng, seen, fresh, continued }, Instant::now());
    while began.elapsed() < time {
        if search.finds_with_next_seed() {
            search.seen.clear();
        }
    }
    let Search { fresh, continued, .. } = search;
    let expected = f64::from(fresh.finds) / fresh.cost * continued.cost;
    let [fresh, continued] = [fresh, continued].map(|it| format!("{:.0}\t{}", it.cost, it.finds));
    println!("{}\t{fresh}\t{continued}\t{expected:.1}", scenario.name());
}

impl Search<'_> {
    /// Runs a fresh seed and its continuations. True if one of them fails.
    fn finds_with_next_seed(&mut self) -> bool {
        let seed = self.rng.below(1 << 48);
        let recorded = self.world.record(seed, None);
        self.fresh.cost += 1.0;
        if recorded.outcome.failure.is_some() {
            self.fresh.finds += 1;
            return true;
        }
        let Some(after) = self.events_up_to_new_step(seed, &recorded) else { return false };
        let (plan, most_events) = (&*recorded.deviations, u64::MAX);
        let fails = (0..CONTINUATIONS).any(|_| {
            let future = Future { seed, plan, after, other: self.rng.below(1 << 48), most_events };
            let (outcome, _) = self.world.future(&future, false);
            self.continued.cost += 1.0 - (after as f64 / recorded.outcome.events as f64).min(1.0);
            outcome.failure.is_some()
        });
        self.continued.finds += u32::from(fails);
        fails
    }

    /// Draws one of the new steps in the fault phase of a run. In the first run of a hunt, none counts as new.
    fn events_up_to_new_step(&mut self, seed: u64, recorded: &Recorded) -> Option<u64> {
        let (plan, events) = (&recorded.deviations, recorded.outcome.events);
        let timeline = self.world.timeline_of(seed, plan, None);
        let (is_first, steps) = (self.seen.is_empty(), timeline.steps());
        let heal = self.world.scenario().settings().storm.as_secs_f64();
        let early = steps.iter().filter(|step| step.time_s < heal);
        let new = Vec::from_iter(early.filter(|step| {
            self.is_new(&timeline, step.number, step.deviation.then_some(step.text))
        }));
        if is_first || new.is_empty() {
            return None;
        }
        let step = new[self.rng.below(new.len() as u64) as usize];
        // Most events are inputs. The estimate grows until it has passed the time of the step.
        let inputs = timeline.inputs_up_to(steps.len()).max(1);
        let estimate = (timeline.inputs_up_to(step.number) * events).div_ceil(inputs);
        (estimate..events).step_by(1 + events as usize / 50).find(|after| {
            self.world.replay(seed, plan, *after).outcome.time.as_nanos() as f64 / 1e9
                >= step.time_s
        })
    }

    fn is_new(&mut self, timeline: &Timeline, number: usize, fault: Option<&str>) -> bool {
        let lines = timeline.printed_in(number).into_iter().flat_map(|all| all.split("[log: "));
        let before = self.seen.len();
        for text in lines.chain(timeline.input_of(number)).chain(fault) {
            let words = text.split(|letter: char| !letter.is_alphanumeric());
            let words =
                words.filter(|word| !word.is_empty() && word.chars().all(char::is_alphabetic));
            self.seen.insert(Vec::from_iter(words).join(" "));
        }
        self.seen.len() > before
    }
}
