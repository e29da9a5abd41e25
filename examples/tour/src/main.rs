//! A first look at Stormglass, which builds in a fraction of the time of the whole command.
//!
//! It runs clusters of the faction and replica machines under faults. Then it plants a bug, and finds, shrinks
//! and explains it. With the path of a log as its argument, it replays that log.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use stormglass_campaign::{Options, Registry, Report, counted, quoted};
use stormglass_replay::{Form, RawLog, write_whole};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const COMMAND: &str = "cargo run -p stormglass-tour --";
const SEEDS: u64 = 1_000;
const HEALTHY: [&str; 4] =
    ["faction-bootstrap", "faction-churn", "replica-failover", "replica-partition"];
/// A scenario, and the bug that is planted in it.
const PLANTED: (&str, &str) = ("faction-churn", "ready-forgotten-on-restart");

fn main() -> ExitCode {
    let registry = Registry::new()
        .with_list(stormglass_faction_scenarios::list())
        .with_list(stormglass_replica_scenarios::list());
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let result = match &arguments[..] {
        [] => run_healthy(&registry).and_then(|()| find_planted(&registry)),
        [log] if !log.to_string_lossy().starts_with('-') => replay(&registry, log),
        _ => Err(format!("usage: {COMMAND} [LOG]").into()),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn campaign(registry: &Registry, scenario: &str, bug: Option<&str>) -> Result<Report> {
    Ok(registry.find(scenario)?.build(bug)?.campaign(&Options::new(0..SEEDS)))
}

fn run_healthy(registry: &Registry) -> Result<()> {
    println!(
        "1. Each seed is a cluster with its own partitions, delays, crashes, and faults of disks and clocks.\n   \
         This build is for a quick start: with --release, seeds run many times as fast.\n"
    );
    for scenario in HEALTHY {
        let report = campaign(registry, scenario, None)?;
        if !report.passed {
            return Err(report.to_string().into());
        }
        println!(
            "  {scenario:<18} {SEEDS} seeds pass: {:>7} events, {:.0} minutes simulated in {:.2} s",
            report.events,
            report.simulated_s / 60.0,
            report.elapsed_s,
        );
    }
    Ok(())
}

fn find_planted(registry: &Registry) -> Result<()> {
    let (scenario, bug) = PLANTED;
    let planted = registry.find(scenario)?.bugs.iter().find(|planted| planted.name == bug);
    let planted = planted.ok_or("the scenario has no such bug")?;
    println!("\n2. Now {scenario} gets a bug. {}\n", planted.about);

    let report = campaign(registry, scenario, Some(bug))?;
    let found = report.failures.iter().find(|found| found.property == planted.caught_by);
    let found = found.ok_or("no seed finds the bug")?;
    let (Some(size), Some(summary), Some(log)) = (&found.shrunk, &found.summary, &found.log) else {
        return Err(found.trouble.as_deref().unwrap_or("the failure was not shrunk").into());
    };
    println!(
        "  {} of {SEEDS} seeds fail. Seed {} has {} from the fault-free run, and shrinking leaves {}.\n",
        found.count,
        found.seed,
        counted(size.before.deviations as u64, "deviation"),
        size.after.deviations,
    );
    summary.lines(Form::default()).iter().for_each(|line| println!("  {line}"));

    let (raw, page) = (RawLog::open(log)?, log.with_extension("html"));
    write_whole(&page, registry.of(&raw, false)?.picture(&raw)?.html().as_bytes())?;
    println!("\n3. Step through the run in a browser:\n    {}", page.display());
    println!("   Replay it, and read its story:\n    {COMMAND} {}", quoted(log));
    Ok(())
}

fn replay(registry: &Registry, log: &Path) -> Result<()> {
    let log = RawLog::open(log)?;
    let replay = registry.of(&log, false)?.replay(&log)?;
    replay.story.iter().for_each(|line| println!("{line}"));
    println!("\nreplay: {}, run hash {}", replay.verdict, replay.chain);
    Ok(())
}
