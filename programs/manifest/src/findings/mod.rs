//! Gathers the facts for the [findings](stormglass_findings) of flows, and decides which failures fail a test.
//!
//! | module | job |
//! |---|---|
//! | `cause` | the typed name of a finding, and its text in logs |
//! | `severity` | the harm of a failure, and the failures that only warn or are accepted |
//! | `baseline` | adds findings to `accept` in the text of a manifest |
//! | `steps` | names the step of a repeated call, an open transaction or a stuck flow |
//! | `witness` | writes the account of a run |
//! | `changes` | finds the work in an account that runs changed files |
//! | `faults` | adds the faults to that account |
//! | `exceptions` | reads the exceptions that an application prints |
//! | `rows` | adds the rows that a statement has left |
//! | `sources`, `source_maps`, `node_files` | turn stacks into lines of files |
//! | `runtimes` | recognizes the standard library of a language |

mod baseline;
mod cause;
mod changes;
mod exceptions;
mod faults;
mod node_files;
mod rows;
mod runtimes;
mod severity;
mod source_maps;
mod sources;
mod steps;
mod witness;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_findings::account::{Account, ActId};
use stormglass_findings::{Analysis, Finding, Harm};
use stormglass_replay::internal::{View, is_fault};
use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::internal::execution::Spec;
use stormglass_simulator::internal::{Excuse, unlisted};
use stormglass_simulator::{Deviation, Failure, Signature};

pub use self::cause::{Cause, RequestError};
pub use self::node_files::NodeFiles;
pub(crate) use self::severity::EXPLAINED;
use self::severity::plain_signature;
pub use self::sources::Sources;
pub(crate) use self::steps::{names_steps, without_steps};
pub(crate) use self::witness::{Witness, answer_in_words};
use crate::Manifest;

/// A finding, with the knowledge that [confirms](Manifest::confirm) it without the simulator.
#[derive(Clone, Serialize, Deserialize)]
pub struct Explained {
    /// The finding.
    pub finding: Finding,
    /// The result of the study of its flows.
    pub(crate) studied: String,
    /// The tables whose data are wrong.
    pub tables: BTreeSet<String>,
}

/// The account of a run, the result of its study, and its failure.
type Witnessed = (Account, String, Option<Failure>);

fn witness(
    world: &dyn AnyWorld,
    seed: u64,
    plan: &[Deviation],
    asked: &[ActId],
) -> Option<Witnessed> {
    let view = View::Account(serde_json::to_string(asked).ok()?);
    let executed = world.runs().execute(&Spec::of_list(seed, plan), &view);
    let (account, studied) = serde_json::from_str(executed.account()?).ok()?;
    Some((account, studied, executed.observed.outcome.failure))
}

#[doc(hidden)]
impl Manifest {
    /// True if its clients replay flows, whose failures it can [explain](Manifest::explain).
    pub fn has_flows(&self) -> bool {
        self.flows.is_some()
    }

    /// True if one of its flows has this name.
    pub fn has_flow(&self, name: &str) -> bool {
        self.flows.as_ref().is_some_and(|flows| flows.all().any(|it| it.name() == name))
    }

    /// Its file, as the command has named it.
    pub fn file(&self) -> &std::path::Path {
        &self.file
    }

    /// Explains the failure of a log in up to four runs. `None` if it no longer fails, or if only its summary explains it.
    pub fn explain(&self, world: &dyn AnyWorld, log: &Log) -> Option<Explained> {
        if !world.scenario().hooks().explains(&log.signature().property) {
            return None;
        }
        let (mut seed, mut plan) = (log.seed, log.deviations.clone());
        let mut failing = witness(world, seed, &plan, &[])?;
        if failing
            .2
            .as_ref()
            .is_none_or(|it| unlisted(&it.violation.cause) != unlisted(&log.signature().cause))
        {
            let adapted = world.replay_log(log);
            (seed, plan) = (adapted.seed, adapted.deviations);
            failing = witness(world, seed, &plan, &[])?;
        }
        let (run, studied, failure) = (failing.0, failing.1, failing.2?);
        let (harm, name) = (self.harm_of(&failure), plain_signature(&failure));
        if matches!(harm, Harm::Other(_)) {
            return None;
        }
        // The further runs need no final checks. A wrong clock stays, since it belongs to the start.
        let end = Deviation::end_of_faults(&plan, &world.scenario().settings());
        plan.retain(|it| !matches!(it, Deviation::Request { at, .. } if *at > end));
        let usual = plan.iter().filter(|it| !is_fault(it) || matches!(it, Deviation::Clock(_)));
        let plans = [plan.clone(), usual.cloned().collect()];
        let mut accounts = [run, witness(world, seed, &plans[1], &[])?.0];
        let questions = Analysis::new(&harm, &name, accounts.each_ref()).questions();
        for ((account, plan), asked) in
            accounts.iter_mut().zip(&plans).zip(questions).filter(|it| !it.1.is_empty())
        {
            let answers = witness(world, seed, plan, &asked)?.0.acts;
            for (act, answer) in account
                .acts
                .iter_mut()
                .zip(answers)
                .filter(|(it, its)| (it.id, it.key) == (its.id, its.key))
            {
                act.stack = answer.stack;
            }
        }
        let is_warning = self.excuse(&failure) == Some(Excuse::Warning);
        let plain = Finding {
            is_warning,
            ..Finding::plain(harm.clone(), &name, &failure.violation.detail)
        };
        let analysis = Analysis::new(&harm, &name, accounts.each_ref());
        let signature = |cause: &String| {
            Signature { property: failure.property.clone(), cause: cause.clone() }.to_string()
        };
        let names = analysis.names_of_cause().into_iter().filter(|_| harm == Harm::WrongAmount);
        let synonyms = names.map(signature).filter(|it| *it != name).collect();
        let finding = Finding { synonyms, ..analysis.explain(plain) };
        Some(Explained {
            finding,
            studied,
            tables: accounts[0].residue.take().unwrap_or_default().tables,
        })
    }
}
