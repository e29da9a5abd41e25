//! `campaign` and `merge`: choose the jobs, get their results, and report.

mod compare;
mod findings;
mod github;
mod junit;
mod morning;
mod output;
mod parts;
mod sarif;
mod search;
mod text;
mod threads;

use std::ops::Range;
use std::time::Duration;

use stormglass_campaign::internal::OPEN_SEEDS;
use stormglass_campaign::{Entry, Job, Options, UnknownName};
use stormglass_exchange::Coordinator;
use stormglass_nightly::Ledger;

use self::output::Output;
pub(crate) use self::parts::merge;
use self::search::Prepared;
use crate::arguments::{ALL, Campaign, Reporting, Seeds};
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::{Session, is_many};

/// Number of seeds without `--seeds` and `--for`.
const DEFAULT_SEEDS: u64 = 1_000;

/// The same for flows. Their sweep comes first, and each seed costs as much as twenty of its runs.
const SEEDS_OF_FLOWS: Range<u64> = 0..3;

/// The seeds that must find a canary: those of the command `planted`.
const CANARY_SEEDS: Range<u64> = 0..2_000;

/// Time between two checkpoints, and so the work that is lost if the process is killed.
const CHECKPOINT: Duration = Duration::from_secs(30);

pub(crate) fn campaign(session: &mut Session, arguments: &Campaign) -> Result<Exit, Problem> {
    let chosen = choose(session, arguments)?;
    let options = &options(session, arguments, seeds(arguments, chosen.len())?)?;
    let mut jobs: Vec<_> =
        chosen.iter().map(|(entry, bug)| Job::new(entry.name, *bug, options)).collect();
    jobs.extend(arguments.canary.as_deref().map(|bug| canary(session, &chosen, bug)).transpose()?);
    if let (None, Some(ledger)) = (&arguments.seeds, &arguments.reporting.ledger) {
        Ledger::open(ledger)?.continue_seeds(&mut jobs);
    }
    let exchange = arguments.exchange.as_deref().map(super::exchange::open).transpose()?;
    let single = matches!(&arguments.scenarios[..], [one] if !is_many(one))
        && arguments.planted.as_deref() != Some(ALL);
    let output = Output::prepare(session, &arguments.reporting, &mut jobs, options, single)?;
    let prepared = Prepared::all(session, &jobs, |job, scenario| Options {
        seeds: match arguments.part {
            Some(share) => share.seeds(&job.seeds),
            None if search::sweeps_first(arguments, scenario) && !job.canary => SEEDS_OF_FLOWS,
            None => job.seeds.clone(),
        },
        time_limit: options.time_limit.filter(|_| !job.canary).map(|all| all / chosen.len() as u32),
        ..job.options(options)
    })?;
    let mut results = match (arguments.part, exchange.as_deref()) {
        (Some(share), _) => {
            return parts::write(session, &prepared, (share, arguments), options);
        }
        (None, None) => search::here(session, &output, &prepared, arguments),
        (None, Some(exchange)) => {
            let (registry, lease, works) =
                (session.registry, arguments.lease, !arguments.coordinate_only);
            let coordinator =
                Coordinator { exchange, registry, jobs: &jobs, options, lease, works };
            search::distributed(session, &output, &prepared, coordinator, arguments.sweep_size())?
        }
    };
    let is_whole = !session.interrupt.is_raised() && results.problem.is_none();
    if let Some(problem) = results.problem.take() {
        if !results.has_failures() {
            return Err(problem);
        }
        results.warnings.push(format!("the sweep has ended before its scripts: {problem}"));
    }
    let exit = output.finish(session, results)?;
    if is_whole {
        prepared.iter().for_each(Prepared::discard_checkpoint);
    }
    Ok(exit)
}

/// The job of a canary, in one of the chosen scenarios if it has this bug.
fn canary(session: &Session, chosen: &[(&Entry, Option<&str>)], bug: &str) -> Result<Job, Problem> {
    let mut entries = chosen.iter().map(|(entry, _)| *entry).chain(session.registry.entries());
    let entry = entries.find(|entry| entry.bugs.iter().any(|known| known.name == bug));
    let entry = entry
        .ok_or_else(|| session.unknown(UnknownName::new("planted bug", bug, std::iter::empty())))?;
    Ok(Job { canary: true, ..Job::new(entry.name, Some(bug), &Options::new(CANARY_SEEDS)) })
}

/// The scenarios to run, each with the bug to plant.
fn choose<'t>(
    session: &Session<'t>,
    arguments: &Campaign,
) -> Result<Vec<(&'t Entry, Option<&'t str>)>, Problem> {
    let entries = session.all_scenarios(&arguments.scenarios)?;
    let Some(wanted) = arguments.planted.as_deref() else {
        return match entries.is_empty() {
            true => Err(Problem::new("there are no scenarios; add one to the registry")),
            false => Ok(entries.into_iter().map(|entry| (entry, None)).collect()),
        };
    };
    let mut chosen = Vec::new();
    for entry in &entries {
        let bugs = entry.bugs.iter().map(|bug| bug.name);
        chosen.extend(
            bugs.filter(|bug| wanted == ALL || *bug == wanted).map(|bug| (*entry, Some(bug))),
        );
    }
    if chosen.is_empty() && wanted == ALL {
        return Err(session.no_bugs(&arguments.scenarios));
    }
    if chosen.is_empty() {
        let names = entries.iter().flat_map(|entry| entry.bugs.iter().map(|bug| bug.name));
        return Err(session.unknown(UnknownName::new("planted bug", wanted, names)));
    }
    Ok(chosen)
}

/// The seeds of each of so many campaigns.
fn seeds(arguments: &Campaign, campaigns: usize) -> Result<Range<u64>, Problem> {
    let (has_limit, is_part) = (arguments.time_limit.is_some(), arguments.part.is_some());
    let is_night = arguments.reporting.ledger.is_some();
    let usual = Seeds { start: 0, end: (!has_limit).then_some(DEFAULT_SEEDS) };
    match arguments.seeds.unwrap_or(usual) {
        Seeds { start, end: None } if !has_limit && (campaigns > 1 || is_part || is_night) => {
            Err(Problem::new(format!(
                "--seeds {start}..: several campaigns, --part and --ledger need an end; add one, or \
                 a time limit with --for"
            )))
        }
        // Parts divide their range, so they must leave some seeds for later nights.
        Seeds { start, end: None } if is_part && is_night => {
            Ok(start..start.saturating_add(OPEN_SEEDS))
        }
        seeds => Ok(seeds.range()),
    }
}

/// The options of all jobs together.
fn options(session: &Session, arguments: &Campaign, seeds: Range<u64>) -> Result<Options, Problem> {
    let usual = Options::new(seeds);
    let search = Options {
        time_limit: arguments.time_limit,
        jobs: arguments.jobs.unwrap_or(usual.jobs),
        strict: arguments.strict,
        twice: arguments.twice,
        beyond: arguments.beyond,
        checkpoint: (!arguments.watched).then_some(CHECKPOINT),
        // An exchange has the progress, and always continues.
        resume: arguments.resume && arguments.exchange.is_none(),
        fail_fast: arguments.fail_fast,
        ..usual
    };
    reporting_options(session, &arguments.reporting, search)
}

/// Adds the options for shrinking and logs to those of a search.
fn reporting_options(
    session: &Session,
    arguments: &Reporting,
    search: Options,
) -> Result<Options, Problem> {
    Session::probe_logs(&arguments.out, "--out")?;
    Ok(Options {
        out: arguments.out.clone(),
        shrink_attempts: arguments.shrink_runs,
        shrink_time: arguments.shrink_for,
        progress: session.progress,
        stop: session.interrupt.heed(),
        ..search
    })
}
