//! The places at which the study or the checker of data gives up.

use serde::{Deserialize, Serialize};
use stormglass_decoders::secrets::masked;
use stormglass_simulator::internal::ScopePart;
use stormglass_simulator::{Counters, GapKind};

/// Each string names a step, a table or a column, unless its variant says otherwise.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Gap {
    /// An error has ended the reference runs of a kind.
    Ended { trials: Trial, error: String },
    /// The reference runs of a kind cover only some of their candidates in a flow.
    Capped { trials: Trial, flow: String, tried: usize, all: usize },
    /// A step fails if the requests of two users alternate.
    Disturbed(String),
    /// A step fails in a later reference run.
    Unrepeatable(String),
    /// A column limits a flow, but no tried number is enough for exactly one replay.
    UnknownLimit(String),
    /// The data were not read after each commit of a step.
    UnseenCommits(String),
    /// The data have kept changing after a step.
    Unsettled,
    /// So many rows of a table have changed at once that only some were examined.
    ManyRows(String),
    /// A flow changes a table whose rows are only counted.
    LargeTable(String),
    /// A server with this address does not tell whether it is a proxy of another one.
    Unidentified(String),
    /// The search among the outcomes of failed requests has used up its tries.
    ManyOutcomes,
    /// No outcome explains the data, but neither does any single defect.
    UnknownDefect,
    /// A column has values that are too long to be read whole.
    LongValues(String),
    /// A node is down, so its files cannot be listed.
    UnlistedFiles,
    /// A request of the checker for this step has got no answer.
    Unanswered(String),
    /// The user who has left at this step has not come back.
    NoComeback(String),
    /// The retry of this step has found its session ended.
    Unhealed(String),
}

/// A comparison that some runs of most campaigns cannot have. The scope names it, and it is no gap.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Omission {
    RowsWithoutReference,
    RowsOfSeveralUsers,
    Amounts,
    TotalsOfScript,
    LastRequests,
}

impl Omission {
    pub fn count(self, counters: &mut Counters) {
        let (name, reason) = match self {
            Omission::RowsWithoutReference => {
                ("the single rows of some runs", "no reference run has their requests")
            }
            Omission::TotalsOfScript => {
                ("the totals of some scripts", "no reference run has their requests")
            }
            Omission::RowsOfSeveralUsers => {
                ("the single rows of several users", "users disturb each other")
            }
            Omission::Amounts => (
                "the amounts in new rows of some runs",
                "their date or their seed data differ from the study",
            ),
            Omission::LastRequests => {
                ("the data of some last requests", "earlier work is open, or one of them fails")
            }
        };
        counters.raise(ScopePart::LeftOut.of(name, reason));
    }
}

/// A kind of reference runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Trial {
    References,
    Refusals,
    Paces,
    Interruptions,
    EarlyEnds,
    Pages,
    Writes,
    Repetitions,
    Limits,
    Lifetimes,
    Pairs,
    Crossings,
    Conflicts,
    Siblings,
    Bursts,
    Departures,
    Gatherings,
}

impl Trial {
    /// A plural noun for these runs.
    fn name(self) -> &'static str {
        match self {
            Trial::References => "overlaps and limits",
            Trial::Refusals => "refused requests",
            Trial::Paces => "slow requests",
            Trial::Interruptions => "pauses after a write",
            Trial::EarlyEnds => "users who leave after a write",
            Trial::Pages => "pages",
            Trial::Writes => "writes",
            Trial::Repetitions => "repetitions up to a limit",
            Trial::Limits => "stocks and quotas",
            Trial::Lifetimes => "expiries",
            Trial::Pairs => "second items",
            Trial::Crossings => "pairs of an earlier and a later write",
            Trial::Conflicts => "races between conflicting writes",
            Trial::Siblings => "races for two rows of a list",
            Trial::Departures => "steps at which a user leaves",
            Trial::Bursts => "bursts",
            Trial::Gatherings => "races of two users at a later write",
        }
    }
}

impl Gap {
    pub fn count(&self, counters: &mut Counters) {
        counters.raise(self.kind().of(&masked(&self.text()), self.remedy()));
    }

    fn kind(&self) -> GapKind {
        match self {
            Gap::Ended { .. }
            | Gap::Capped { .. }
            | Gap::Disturbed(_)
            | Gap::Unrepeatable(_)
            | Gap::UnknownLimit(_)
            | Gap::UnseenCommits(_)
            | Gap::Unsettled => GapKind::Unstudied,
            Gap::ManyRows(_)
            | Gap::LargeTable(_)
            | Gap::Unidentified(_)
            | Gap::LongValues(_)
            | Gap::UnlistedFiles => GapKind::Uncompared,
            Gap::ManyOutcomes | Gap::UnknownDefect => GapKind::Undecided,
            Gap::Unanswered(_) | Gap::NoComeback(_) | Gap::Unhealed(_) => GapKind::Unchecked,
        }
    }

    fn text(&self) -> String {
        match self {
            Gap::Ended { trials, error } => {
                format!("an error has ended the reference runs of {}: {error}", trials.name())
            }
            Gap::Capped { trials, flow, tried, all } => {
                format!("only {tried} of {all} {} are tried in `{flow}`", trials.name())
            }
            Gap::Disturbed(step) => {
                format!(
                    "most overlaps and limits are not tried, since {step} fails beside a second user"
                )
            }
            Gap::Unrepeatable(step) => {
                format!(
                    "some overlaps and limits are not tried, since {step} fails in later replays"
                )
            }
            Gap::UnknownLimit(column) => {
                format!(
                    "no race for the last unit of {column} is tried, since that unit was not found"
                )
            }
            Gap::UnseenCommits(step) => {
                format!("the data between the commits of {step} are unknown")
            }
            Gap::Unsettled => {
                "the footprints may be incomplete, since the data keep changing after a step".into()
            }
            Gap::ManyRows(table) => {
                format!("only some of the changed rows of {table} are examined")
            }
            Gap::LargeTable(table) => {
                format!(
                    "the columns of {table} are not compared, although a flow changes that table"
                )
            }
            Gap::Unidentified(address) => {
                format!("{address} may be a proxy, whose data count twice")
            }
            Gap::ManyOutcomes => {
                "some runs have too many possible outcomes to compare their data".into()
            }
            Gap::UnknownDefect => {
                "the data of some runs differ in a way that fits no known defect".into()
            }
            Gap::LongValues(column) => format!("{column} has values that are too long to compare"),
            Gap::UnlistedFiles => {
                "some runs have not looked for the files that rows name, since a node was down"
                    .into()
            }
            Gap::Unanswered(step) => format!("{step} has not answered the checker in some runs"),
            Gap::Unhealed(step) => format!(
                "{step} stays half done in some runs, in which its user cannot retry without a new login"
            ),
            Gap::NoComeback(step) => {
                format!("some runs have not checked whether {step} stays blocked")
            }
        }
    }

    fn remedy(&self) -> &'static str {
        match self {
            Gap::Capped { .. } => "split the flow into shorter ones",
            Gap::Disturbed(_) => "let the flow sign up its own user",
            Gap::Unrepeatable(_) => "seed more stock, or raise the limits of the application",
            Gap::LargeTable(_) => "seed fewer rows",
            Gap::Unidentified(_) => "list each database once in `checks.stores`",
            Gap::ManyOutcomes => "lower `clients.operations`",
            _ => "",
        }
    }
}
