use std::path::Path;
use std::sync::OnceLock;
use std::time::Duration;

use stormglass_searchers::{Depth, Run, Tried};
use stormglass_simulator::Signature;
use stormglass_simulator::internal::cancel;

use super::deadline::Deadline;
use super::diagnosis::{Diagnoser, Diagnosis};
use super::journal::Journal;
use super::split::Split;
use crate::limit::Limit;
use crate::options::Options;
use crate::progress::note;
use crate::results::{Hit, Part};
use crate::tested::Tested;
use crate::worker::{Launch, Processes, Task, step_limit_of};

/// The options of the command that [`Options`] does not have.
#[derive(Clone, Copy, Default)]
pub struct Extras<'e> {
    /// Each shrunk log gets a page. The command itself writes it if the scenario explains the failure.
    pub has_pages: bool,
    /// Most runs of the sweep.
    pub swept_runs: u64,
    /// The part of the sweep that it wants.
    pub depth: Depth,
    /// The first seed of the whole campaign, from which the sweep draws its random runs.
    pub first_seed: u64,
    /// The sweep takes the results of earlier commands from the cache, and leaves its own there.
    pub keeps_sweep: bool,
    /// It ignores those earlier results, and replaces them.
    pub sweeps_anew: bool,
    /// The campaign is the part with the first number, from 0, of so many parts.
    pub part: Option<(u64, u64)>,
    /// The folder of the ledger, which keeps the sweep for the next night.
    pub ledger: Option<&'e Path>,
    /// Gets the table of a reduced sweep, for which a report has no field.
    pub table: Option<&'e OnceLock<Vec<Tried>>>,
    /// Explains each failure that the scenario explains, as soon as its log allows that.
    pub diagnoser: Option<&'e dyn Diagnoser>,
    /// The part of the campaign that its scenario makes.
    pub split: Split<'e>,
}

/// A running campaign: all that its search and the shrinking of its failures share.
pub(crate) struct Campaign<'c> {
    pub(crate) scenario: Tested<'c>,
    pub(crate) options: &'c Options,
    pub(crate) journal: Journal<'c>,
    pub(crate) processes: Processes<'c>,
    /// The limit of the search and of all work on its failures.
    pub(crate) limit: Limit,
    /// Only a test has one. It limits the time after the first failure, and from there on the test shows its progress.
    pub(crate) deadline: Option<&'c Deadline>,
    /// The arguments of `cargo test` that run only this test, if it is one.
    #[cfg_attr(not(target_os = "linux"), expect(dead_code))]
    pub(crate) test: Option<&'c str>,
    pub(crate) extras: Extras<'c>,
}

impl<'c> Campaign<'c> {
    /// A campaign of a program. It has workers if that is a command.
    pub(crate) fn new(scenario: Tested<'c>, options: &'c Options, journal: Journal<'c>) -> Self {
        let limit = step_limit_of(scenario).unwrap_or_else(|error| panic!("{error}"));
        let (task, launch) = (Task::of_campaign(scenario, options), Launch::of_command());
        let processes = Processes::new(task, launch, launch, limit);
        Campaign::with_processes(scenario, options, journal, processes)
    }

    /// A campaign whose runs take place in these processes.
    pub(crate) fn with_processes(
        scenario: Tested<'c>,
        options: &'c Options,
        journal: Journal<'c>,
        processes: Processes<'c>,
    ) -> Self {
        let left = |time: Duration| time.saturating_sub(journal.searched().part.elapsed);
        let limit = Limit::new(options.stop, options.time_limit.map(left));
        Campaign {
            scenario,
            options,
            journal,
            processes,
            limit,
            deadline: None,
            test: None,
            extras: Extras::default(),
        }
    }

    /// [`new`](Campaign::new) at the first seed, or at the checkpoint that is resumed. Panics if that is not its own.
    pub(crate) fn open(scenario: Tested<'c>, options: &'c Options) -> Self {
        let journal = Journal::open(scenario, options).unwrap_or_else(|error| panic!("{error}"));
        journal.keep_earlier();
        Campaign::new(scenario, options, journal)
    }

    /// [`open`](Campaign::open) with the options of the command. A second half continues its first one.
    pub(super) fn with_extras(
        scenario: Tested<'c>,
        options: &'c Options,
        extras: Extras<'c>,
    ) -> Self {
        let Split::Second(handover) = extras.split else {
            return Campaign { extras, ..Campaign::open(scenario, options) };
        };
        let journal = Journal::of_logs(scenario, options).after(handover.take_journal());
        let limit = handover
            .limit()
            .expect("only a first half that waits for the scripts has a second one");
        Campaign { limit, extras, ..Campaign::new(scenario, options, journal) }
    }

    /// Continues with other known failures. Its files and its time limit stay.
    pub(super) fn with_options(self, options: &'c Options) -> Self {
        let Campaign { scenario, journal, limit, extras, .. } = self;
        Campaign {
            limit,
            extras,
            ..Campaign::new(scenario, options, journal.with_options(options))
        }
    }

    /// True if the command will explain a failure in the terms of its application.
    pub(crate) fn explains(&self, signature: &Signature) -> bool {
        self.extras.has_pages && self.scenario.hooks().explains(&signature.property)
    }

    /// Lets the command explain the log of a failure. Returns nothing if it cannot, or if its runs are cancelled.
    pub(super) fn diagnose(&self, signature: &Signature, log: Option<&Path>) -> Option<Diagnosis> {
        let diagnoser = self.extras.diagnoser.filter(|_| self.explains(signature))?;
        cancel::catch(|| diagnoser.diagnose(log?))?
    }

    /// Explains the first log of a failure, and prints the result.
    pub(super) fn diagnose_at_once(
        &self,
        signature: &Signature,
        print: &dyn Fn(String),
    ) -> Option<Diagnosis> {
        let diagnosis = self.diagnose(signature, self.journal.log(signature).as_deref())?;
        diagnosis.text.lines().for_each(|line| print(format!("  {line}")));
        Some(diagnosis)
    }

    /// True for a swept run with one fault, if the command will explain it. It is as small as that explanation needs it.
    pub(super) fn is_small(&self, signature: &Signature, hit: &Hit) -> bool {
        let has_one_fault =
            |it: &Run| matches!(it.proposal.spec.faults[..], [it] if it.repetition.is_none());
        self.explains(signature) && hit.swept.as_ref().is_some_and(has_one_fault)
    }

    /// Gives the command the table of the sweep, if it wants that.
    pub(crate) fn pass_on_table(&self, part: &Part) {
        if let Some((table, swept)) = self.extras.table.zip(part.swept.as_ref()) {
            table.get_or_init(|| swept.table.clone());
        }
    }

    /// True if the time for seeds is over, since one has failed.
    pub(crate) fn ends_search(&self) -> bool {
        self.deadline.is_some_and(Deadline::ends_search)
    }

    /// Prints that a seed has been running in this process for longer than the limit of a step.
    pub(crate) fn note_stall(&self, seed: u64) {
        let name = self.scenario.name();
        note(&format!("{name}: seed {seed} takes very long; a step may never return"));
    }

    /// True if it looks for a failure that [another one may hide](crate::needs).
    pub(super) fn wants_hidden(&self, hidden: &Signature) -> bool {
        let Campaign { scenario, options, .. } = self;
        !options.fail_fast && !options.known.contains(hidden) && scenario.hooks().is_expensive()
    }
}
