//! The number of causes that campaigns report for a known number of planted bugs.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde::Serialize;
use stormglass_campaign::{Found, Options, Runnable};
use stormglass_machine::Rng;
use stormglass_raft::Bug;
use stormglass_replay::RawLog;
use stormglass_scenarios::raft::{PLANS, Plan, Replicated};

use crate::arguments::Causes;
use crate::table::table;

/// Number of seeds in a campaign.
const SEEDS: u64 = 300;
/// Limit of the runs that shrink a failure.
const SHRINK_ATTEMPTS: u64 = 1_500;

#[derive(Default, Serialize)]
struct Table {
    campaigns: Vec<Row>,
    /// Number of campaigns that missed one of their bugs.
    skipped: usize,
}

/// A campaign that has found all its bugs.
#[derive(Serialize)]
struct Row {
    scenario: &'static str,
    bugs: Vec<&'static str>,
    failures: usize,
    causes: usize,
    /// Some cause has failures of different bugs.
    mixed: bool,
}

/// Runs campaigns with random sets of bugs, and prints a table of their causes.
pub fn run(arguments: &Causes) -> Result<(), String> {
    let mut rng = Rng::new(arguments.seed, "causes", 0);
    let sets_of = |plan: &'static Plan| {
        subsets(plan.bugs, arguments.bugs).into_iter().map(move |bugs| (plan, bugs))
    };
    let mut sets: Vec<_> = PLANS.into_iter().flat_map(sets_of).collect();
    rng.shuffle(&mut sets);
    let mut table = Table::default();
    for (plan, bugs) in sets {
        if table.campaigns.len() == arguments.campaigns {
            break;
        }
        crate::progress(&format!("{} with {bugs:?}", plan.name));
        match measure(plan, &bugs, rng.next_u32().into())? {
            Some(row) => table.campaigns.push(row),
            None => table.skipped += 1,
        }
    }
    crate::print(&table, &markdown(&table), arguments.json)
}

/// All subsets of this size.
fn subsets<T: Copy>(items: &[T], size: u8) -> Vec<Vec<T>> {
    let Some(smaller) = size.checked_sub(1) else { return vec![Vec::new()] };
    let ending_with = |last: usize| {
        let beginnings = subsets(&items[..last], smaller).into_iter();
        beginnings.map(move |beginning| [beginning, vec![items[last]]].concat())
    };
    (0..items.len()).flat_map(ending_with).collect()
}

/// Runs a campaign from this seed on. Returns nothing unless each bug has a failure of its own.
fn measure(plan: &'static Plan, bugs: &[Bug], first: u64) -> Result<Option<Row>, String> {
    let folder = tempfile::tempdir().map_err(|error| format!("no folder for logs: {error}"))?;
    let (out, seeds) = (folder.path().to_owned(), first..first + SEEDS);
    let options = Options { out, shrink_attempts: SHRINK_ATTEMPTS, ..Options::new(seeds) };
    let scenario = bugs.iter().copied().fold(Replicated::new(plan), Replicated::and_bug);
    let report = scenario.campaign(&options);
    let known: BTreeSet<_> = (report.failures.iter().zip(report.causes()))
        .filter_map(|(found, cause)| Some((cause, culprit(plan, bugs, found)?.name())))
        .collect();
    let (causes, culprits): (BTreeSet<_>, BTreeSet<_>) = known.iter().copied().unzip();
    Ok((culprits.len() == bugs.len()).then(|| Row {
        scenario: plan.name,
        bugs: Vec::from_iter(culprits),
        failures: report.failures.len(),
        causes: report.cause_count(),
        mixed: known.len() > causes.len(),
    }))
}

/// The bug with which the log of a failure fails in the same way, if exactly one does that alone.
fn culprit(plan: &'static Plan, bugs: &[Bug], found: &Found) -> Option<Bug> {
    let raw = RawLog::open(found.log.as_ref()?).ok()?;
    let mut sufficient = bugs.iter().copied().filter(|bug| {
        let scenario = Replicated::new(plan).and_bug(*bug);
        let tested = scenario.tested();
        let world = tested.world(false);
        let log = world.read(&raw).expect("the same scenario has written it");
        let failure = world.replay(log.seed, &log.deviations, u64::MAX).outcome.failure;
        failure.is_some_and(|failure| log.expected.is_of(&failure))
    });
    sufficient.next().filter(|_| sufficient.next().is_none())
}

fn markdown(Table { campaigns, skipped }: &Table) -> String {
    let mut text = table(campaigns.iter().map(|row| {
        [
            ("scenario", row.scenario.to_owned()),
            ("bugs", row.bugs.join(", ")),
            ("failures", row.failures.to_string()),
            ("causes", row.causes.to_string()),
            ("mixed", if row.mixed { "yes" } else { "" }.to_owned()),
        ]
    }));
    let right = || campaigns.iter().filter(|row| row.causes == row.bugs.len());
    let _ = writeln!(
        text,
        "\n{} of {} campaigns report as many causes as bugs, {} without mixing their failures; \
         {skipped} more missed a bug",
        right().count(),
        campaigns.len(),
        right().filter(|row| !row.mixed).count(),
    );
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_pair_can_be_drawn_once() {
        assert_eq!(subsets(&[1, 2, 3], 2), [[1, 2], [1, 3], [2, 3]]);
    }
}
