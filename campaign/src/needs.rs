//! Tells failures with the same signature apart by the faults that they need.
//!
//! A forgotten connection stays silent after the fault phase. A program without a timeout then fails each check of
//! progress, in many seeds. So a campaign counts a seed that passes without that fault under a longer signature, and
//! shrinks it by itself. That is only a suspicion, since any removal shifts the later faults of a run. A report names
//! the need only if the shrunk log [proves](proves_need) it. Runs and logs keep the signature of the violation.
//!
//! Likewise, many applications lose work in a crash, and one check sees that and all their other bugs. So a seed that
//! fails without a crash gets a longer signature, if the first one needs a crash. Reset connections and operators
//! get the same treatment as crashes.

use stormglass_replay::{AnyWorld, Log, most_events};
use stormglass_simulator::internal::strategy::SiteKind;
use stormglass_simulator::{Deviation, Failure, Fate, MessageFault, Signature};

/// The end of a longer signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    Forgotten,
    /// The failure occurs without these faults.
    NoneOf(Harsh),
    /// It occurs without an operator that the log of the plain signature needs.
    OtherOperators,
    /// Another searcher has found it than the one whose run has the plain signature.
    OtherRuns,
}

impl Need {
    const ALL: [Need; 5] = [
        Need::Forgotten,
        Need::NoneOf(Harsh::Crashes),
        Need::NoneOf(Harsh::CrashesAndResets),
        Need::OtherOperators,
        Need::OtherRuns,
    ];

    /// Reports and ledgers store these words, so they are final.
    fn words(self) -> &'static str {
        match self {
            Need::Forgotten => "needs a forgotten connection",
            Need::NoneOf(Harsh::Crashes) => "needs no crash",
            Need::NoneOf(Harsh::CrashesAndResets) => "needs no crash or reset",
            Need::OtherOperators => "needs other operators",
            Need::OtherRuns => "in another kind of run",
        }
    }

    /// Splits a stored text into the part before a need, and that need.
    fn read(text: &str) -> Option<(&str, Need)> {
        Need::ALL.into_iter().find_map(|need| {
            let rest = text.strip_suffix(need.words())?;
            Some((rest.strip_suffix("; ").unwrap_or(rest), need))
        })
    }

    pub(crate) fn of(signature: &Signature) -> Option<Need> {
        Some(Need::read(&signature.cause)?.1)
    }

    /// The need of a printed signature.
    pub(crate) fn of_printed(signature: &str) -> Option<Need> {
        Some(Need::read(signature.strip_suffix(']')?)?.1)
    }

    /// The signature of a further failure with this need. `None` if the failure names a need already.
    pub(crate) fn beside(self, signature: &Signature) -> Option<Signature> {
        Need::of(signature).is_none().then(|| self.added_to(signature))
    }

    pub(crate) fn added_to(self, signature: &Signature) -> Signature {
        let cause = match &*signature.cause {
            "" => self.words().to_owned(),
            cause => format!("{cause}; {}", self.words()),
        };
        Signature { property: signature.property.clone(), cause }
    }
}

/// A signature with the need that an earlier one names.
pub fn with_need_of(earlier: &Signature, signature: &Signature) -> Signature {
    Need::of(earlier).map_or_else(|| signature.clone(), |need| need.added_to(signature))
}

/// The signature of the violation itself.
pub(crate) fn without_need(signature: &Signature) -> Signature {
    let cause = Need::read(&signature.cause).map_or(&*signature.cause, |(rest, _)| rest);
    Signature { property: signature.property.clone(), cause: cause.to_owned() }
}

/// A printed signature without its need. `None` if it names no need.
pub fn strip_need(signature: &str) -> Option<String> {
    let (rest, _) = Need::read(signature.strip_suffix(']')?)?;
    Some(rest.strip_suffix(" [").map_or_else(|| format!("{rest}]"), str::to_owned))
}

/// Faults in which many applications lose work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Harsh {
    Crashes,
    CrashesAndResets,
}

impl Harsh {
    /// Each includes the one before it.
    pub(crate) const ALL: [Harsh; 2] = [Harsh::Crashes, Harsh::CrashesAndResets];

    pub(crate) fn includes(self, world: &dyn AnyWorld, deviation: &Deviation) -> bool {
        match kind_of(world, deviation) {
            Some(SiteKind::Stop) => true,
            Some(SiteKind::Reset) => self == Harsh::CrashesAndResets,
            _ => ends_program(deviation),
        }
    }

    pub(crate) fn is_in(self, world: &dyn AnyWorld, plan: &[Deviation]) -> bool {
        plan.iter().any(|deviation| self.includes(world, deviation))
    }

    /// The signature for a seed that needs none of them. `None` if the failure names a need already.
    pub(crate) fn absent_from(self, signature: &Signature) -> Option<Signature> {
        Need::NoneOf(self).beside(signature)
    }
}

/// The kinds of deviations, the mildest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Severity {
    /// A request, a setting or a choice of the workload.
    NoFault,
    /// It changes only timing, or the state that a crash leaves.
    Noise,
    Preemption,
    /// An outage or an error that ends no connection and no program.
    Outage,
    Reset,
    Crash,
    Forgotten,
}

impl Severity {
    pub(crate) fn of(world: &dyn AnyWorld, deviation: &Deviation) -> Severity {
        use Deviation::{Clock, Flush, Message, Timer};
        match (kind_of(world, deviation), deviation) {
            (Some(SiteKind::Forgotten), _) => Severity::Forgotten,
            (Some(SiteKind::Reset), _) => Severity::Reset,
            (Some(SiteKind::Preemption(_)), _) => Severity::Preemption,
            (Some(SiteKind::Noise | SiteKind::TaskOrder(_)), _)
            | (_, Clock(_) | Flush(_) | Timer(_))
            | (_, Message(MessageFault { fate: Fate::Delayed { .. }, .. })) => Severity::Noise,
            _ if Harsh::Crashes.includes(world, deviation) => Severity::Crash,
            _ if world.scenario().hooks().strategy().is_some_and(|it| !it.is_fault(deviation)) => {
                Severity::NoFault
            }
            _ => Severity::Outage,
        }
    }
}

/// The faults of a whole disk end a program in its sync.
fn ends_program(deviation: &Deviation) -> bool {
    use Deviation::{Crash, FailedWriteBack, FailingFlush, FullDisk, Upgrade};
    matches!(deviation, Crash(_) | Upgrade(_) | FailingFlush(_) | FailedWriteBack(_) | FullDisk(_))
}

fn kind_of(world: &dyn AnyWorld, deviation: &Deviation) -> Option<SiteKind> {
    world.scenario().hooks().strategy()?.site_kind(deviation)
}

pub(crate) fn forgets(world: &dyn AnyWorld, deviation: &Deviation) -> bool {
    kind_of(world, deviation) == Some(SiteKind::Forgotten)
}

pub(crate) fn any_forgets(world: &dyn AnyWorld, plan: &[Deviation]) -> bool {
    plan.iter().any(|deviation| forgets(world, deviation))
}

/// False if only the first plan has a forgotten connection. Another fault in its place would show another failure.
pub(crate) fn keeps_need(world: &dyn AnyWorld, plan: &[Deviation], changed: &[Deviation]) -> bool {
    !any_forgets(world, plan) || any_forgets(world, changed)
}

/// True if a run in the totals of this world has had a forgotten connection.
pub(crate) fn has_forgotten(world: &dyn AnyWorld) -> bool {
    let Some(read) = world.scenario().hooks().strategy().and_then(|it| it.read_site) else {
        return false;
    };
    let sites = world.totals().sites;
    sites.iter().any(|(name, tally)| tally.fired > 0 && read(name) == Some(SiteKind::Forgotten))
}

/// True if forgotten connections are the only faults of a log, and its run passes without them. Beside another fault,
/// they may only keep the timing by which that fault does the harm.
pub(crate) fn proves_need(world: &dyn AnyWorld, log: &Log) -> bool {
    let Some(strategy) = world.scenario().hooks().strategy() else { return false };
    let rest = without_forgotten(world, &log.deviations);
    rest.len() < log.deviations.len()
        && !rest.iter().any(|deviation| strategy.is_fault(deviation))
        && world
            .replay(log.seed, &rest, u64::MAX)
            .outcome
            .failure
            .is_none_or(|it| it.signature() != log.signature())
}

pub(crate) fn without_forgotten(world: &dyn AnyWorld, plan: &[Deviation]) -> Vec<Deviation> {
    plan.iter().filter(|deviation| !forgets(world, deviation)).cloned().collect()
}

/// The part of forgotten connections in a failure.
pub(crate) enum Forgotten {
    Absent,
    /// The plan does not fail in the same way without them.
    Suspected,
    /// This plan has none, and fails in the same way.
    Needless(Vec<Deviation>),
}

impl Forgotten {
    /// Runs a failing plan without its forgotten connections, if it has any. `before_run` gets that plan.
    pub(crate) fn of(
        world: &dyn AnyWorld,
        (seed, plan): (u64, &[Deviation]),
        failure: &Failure,
        before_run: &dyn Fn(&[Deviation]),
    ) -> Forgotten {
        if !any_forgets(world, plan) {
            return Forgotten::Absent;
        }
        let rest = without_forgotten(world, plan);
        before_run(&rest);
        match world.replay(seed, &rest, most_events(failure.event)).outcome.failure {
            Some(again) if again.signature() == failure.signature() => Forgotten::Needless(rest),
            _ => Forgotten::Suspected,
        }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::NodeId;
    use stormglass_simulator::FailedWriteBack;

    use super::*;

    #[test]
    fn a_flush_that_ends_a_program_counts_as_a_crash() {
        let fault = FailedWriteBack { node: NodeId(0), nth: 0, times: 1 };
        assert!(ends_program(&Deviation::FailedWriteBack(fault)));
    }

    #[test]
    fn a_need_is_read_as_it_is_written() {
        for (need, cause) in Need::ALL.into_iter().flat_map(|it| [(it, ""), (it, "a; b")]) {
            let plain = Signature { property: "checks pass".to_owned(), cause: cause.to_owned() };
            let long = need.added_to(&plain);
            assert_eq!([Need::of(&long), Need::of_printed(&long.to_string())], [Some(need); 2]);
            assert_eq!(strip_need(&long.to_string()), Some(plain.to_string()));
            assert_eq!(without_need(&long), plain);
        }
    }
}
