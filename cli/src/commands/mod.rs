//! One module per subcommand.

pub(crate) mod calls;
mod campaign;
mod convert;
mod corpus;
mod debug;
pub(crate) mod doctor;
mod exchange;
mod exhaust;
mod explain;
mod files;
mod history;
mod incident;
mod list;
mod mutants;
pub(crate) mod new;
mod planted;
#[cfg(feature = "scenarios")]
mod prove;
#[cfg(feature = "manifests")]
mod record;
mod repair;
mod replay;
mod run;
mod setup;
mod shrink;
mod shrinking;
mod story;
mod walk;
mod watch;

use std::time::Duration;

use stormglass_campaign::internal::phase;
use stormglass_exchange::Coordinator;

use crate::arguments::Command;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::Session;

/// The time that a command may take in all.
pub(crate) fn time_limit(command: &Command) -> Option<Duration> {
    match command {
        Command::Campaign(it) if it.watch => None,
        Command::Campaign(it) if it.exchange.is_some() => {
            it.time_limit.map(|time| time.saturating_add(Coordinator::grace(it.lease)))
        }
        Command::Campaign(it) => it.time_limit,
        Command::Exhaust(it) => it.time_limit,
        Command::Replay(it) => it.time_limit,
        Command::Explain(it) => it.time_limit,
        Command::Shrink(it) => it.time_limit,
        Command::Incident(it) => it.time_limit,
        _ => None,
    }
}

/// The first phase of a command that runs executables.
fn first_phase(command: &Command, has_manifests: bool) -> Option<&'static str> {
    use Command::{Convert, Corpus, Exec, Exhaust, Files, Replay, Run, Shrink, Story, Walk};
    match command {
        Exec(_) | Files(_) => Some("replays the log"),
        _ if !has_manifests => None,
        Run(_) => Some("runs the seed"),
        Exhaust(_) => Some("searches"),
        Shrink(_) => Some("shrinks the log"),
        Replay(it) if it.repair => Some("repairs the log"),
        Convert(_) | Corpus(_) | Replay(_) | Story(_) | Walk(_) => Some("replays the log"),
        _ => None,
    }
}

pub(crate) fn execute(session: &mut Session, command: Command) -> Result<Exit, Problem> {
    stormglass_campaign::step_limit().map_err(Problem::new)?;
    first_phase(&command, session.manifests.is_some()).map(phase::begin);
    match command {
        Command::New(arguments) => new::new(session, &arguments),
        #[cfg(feature = "manifests")]
        Command::Record(arguments) => record::record(session, &arguments),
        Command::List(arguments) => list::list(session, &arguments),
        Command::Images(arguments) => crate::manifests::images(session, &arguments),
        Command::Doctor(_) => Ok(doctor::doctor(session)),
        Command::Completions(arguments) => Ok(setup::completions(session, &arguments)),
        Command::Schema(_) => Ok(setup::schema(session)),
        Command::Run(arguments) if arguments.calls => calls::of_seed(session, &arguments),
        Command::Run(arguments) => run::run(session, &arguments),
        Command::Campaign(arguments) if arguments.watch => watch::watch(session, &arguments),
        Command::Campaign(arguments) => campaign::campaign(session, &arguments),
        Command::Test(arguments) => crate::manifests::test(session, &arguments),
        Command::Merge(arguments) => campaign::merge(session, &arguments),
        Command::Worker(arguments) => exchange::worker(session, &arguments),
        Command::Status(arguments) => exchange::status(session, &arguments),
        Command::Planted(arguments) => planted::planted(session, &arguments),
        Command::Mutants(arguments) => mutants::mutants(session, &arguments),
        Command::Exhaust(arguments) => exhaust::exhaust(session, &arguments),
        Command::Replay(arguments) if arguments.calls => calls::of_log(session, &arguments),
        Command::Replay(arguments) if arguments.repair => repair::repair(session, &arguments),
        Command::Replay(arguments) => replay::replay(session, &arguments),
        Command::Accept(arguments) => crate::manifests::accept(session, &arguments),
        Command::Flow(arguments) => crate::manifests::flow(session, &arguments),
        Command::Confirm(arguments) => crate::manifests::confirm(session, &arguments),
        Command::Story(arguments) => story::story(session, &arguments),
        Command::Explain(arguments) => explain::explain(session, &arguments),
        Command::Walk(arguments) => walk::walk(session, &arguments, &mut std::io::stdin().lock()),
        Command::Debug(arguments) => debug::debug(session, &arguments),
        Command::Exec(arguments) => crate::manifests::exec(session, &arguments),
        Command::Files(arguments) => files::files(session, &arguments),
        Command::Shrink(arguments) => shrink::shrink(session, &arguments),
        Command::Shrinking(arguments) => Err(shrinking::moved(&arguments)),
        Command::Convert(arguments) => convert::convert(session, &arguments),
        Command::Corpus(arguments) => corpus::corpus(session, &arguments),
        Command::History(arguments) => history::history(session, &arguments),
        Command::Incident(arguments) => incident::incident(session, &arguments),
        #[cfg(feature = "scenarios")]
        Command::Prove(arguments) => prove::prove(session, &arguments),
    }
}
