//! Properties that must hold, and their violations.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_history::CallId;
use stormglass_machine::NodeId;

use crate::scenario::closures::{Function, NodeCheck, NodeCondition, WorldCheck};
use crate::{Scenario, World};

/// The result of checking a property.
///
/// ```
/// # use stormglass_simulator::{Verdict, ensure};
/// fn has_one_leader(leaders: usize) -> Verdict {
///     ensure(leaders > 0, || "no node leads")?;
///     ensure(leaders < 2, || format!("{leaders} nodes lead"))
/// }
///
/// assert!(has_one_leader(1).is_ok() && has_one_leader(2).is_err());
/// ```
pub type Verdict = Result<(), Violation>;

/// A violation of a property.
///
/// ```
/// # use stormglass_simulator::{Verdict, Violation};
/// fn is_kept(key: &str, value: Option<u64>) -> Verdict {
///     match value {
///         Some(_) => Ok(()),
///         None => Err(Violation::new(format!("the key {key} is lost"))),
///     }
/// }
///
/// assert_eq!(is_kept("a", None).unwrap_err().detail, "the key a is lost");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// Distinguishes this cause from others of the same property; may be empty. Violations of one
    /// property with the same cause count as the same failure.
    pub cause: String,
    /// True if the cause is a known defect of the system under test. It is counted, and is a
    /// failure only in strict campaigns.
    pub known: bool,
    /// Description for people.
    pub detail: String,
    /// True if the run had continued after a [known failure](crate::KnownFailure) before.
    #[serde(default)]
    pub follows_known: bool,
    /// Names the switch of the test that allows it. Reports show that below the description.
    #[doc(hidden)]
    #[serde(default)]
    pub hint: Option<Box<str>>,
    /// Calls of the [history](crate::Cluster::history) that contradict each other, the one with the
    /// wrong result first; empty if the violation is not about a history.
    #[serde(skip)]
    pub calls: Vec<CallId>,
    /// The first cycle of transactions that it describes. The box keeps a [`Verdict`] small.
    #[doc(hidden)]
    #[serde(skip)]
    pub cycle: Option<Box<TransactionCycle>>,
    /// The violated property, if it is not the one that was checked.
    #[serde(skip)]
    pub(crate) stands_for: Option<&'static str>,
}

/// Transactions of which each must come before the next, and the last before the first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransactionCycle {
    /// Their numbers in the description of the violation.
    pub transactions: Vec<u32>,
    /// The line of that description, from 0, with the reason for the first edge. The other reasons follow it.
    pub first_line: usize,
}

impl Violation {
    /// Creates a violation with a description.
    pub fn new(detail: impl Into<String>) -> Self {
        Violation {
            cause: String::new(),
            known: false,
            detail: detail.into(),
            follows_known: false,
            hint: None,
            calls: Vec::new(),
            cycle: None,
            stands_for: None,
        }
    }

    /// Sets the cause, which distinguishes it from other violations of the property.
    pub fn because(self, cause: impl Into<String>) -> Self {
        Violation { cause: cause.into(), ..self }
    }

    /// Sets the calls of the [history](crate::Cluster::history) that contradict each other, the one
    /// with the wrong result first. A story ends with its answer.
    #[must_use]
    pub fn shown_by(self, calls: impl IntoIterator<Item = CallId>) -> Self {
        Violation { calls: calls.into_iter().collect(), ..self }
    }

    /// Sets the known defect that causes it.
    pub fn known(self, defect: impl Into<String>) -> Self {
        Violation { cause: defect.into(), known: true, ..self }
    }

    /// Marks it as a defect that its test lists. The cause stays, so that a log from before the listing still matches.
    pub(crate) fn list_as(&mut self, defect: &str) {
        let separator = if self.cause.is_empty() { "" } else { "; " };
        (self.cause, self.known) = (format!("{}{separator}{LISTED}{defect}", self.cause), true);
    }
}

/// Precedes the name of a listed defect in a cause. Logs contain it, so it is final.
const LISTED: &str = "known as: ";

/// A cause without the name of a listed defect.
pub fn unlisted(cause: &str) -> &str {
    cause.split_once(LISTED).map_or(cause, |(own, _)| own.strip_suffix("; ").unwrap_or(own))
}

/// The reason why a failure counts as known, although its test lists no defect for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Excuse {
    /// Its damage is milder than the test demands for a failure.
    Warning,
    /// The test accepts its signature.
    Accepted,
}

impl Excuse {
    /// The name under which the failure is listed. Logs contain it, so it is final.
    pub fn name(self) -> &'static str {
        match self {
            Excuse::Warning => "a warning",
            Excuse::Accepted => "an accepted finding",
        }
    }

    /// Reads a printed signature. Returns its excuse, and the signature without that.
    pub fn of(signature: &str) -> Option<(Excuse, String)> {
        let (own, name) = signature.rsplit_once(LISTED)?;
        let mut all = [Excuse::Warning, Excuse::Accepted].into_iter();
        let excuse = all.find(|it| name.starts_with(it.name()))?;
        let plain = own.strip_suffix("; ").map(|own| format!("{own}]"));
        Some((excuse, plain.or(own.strip_suffix(" [").map(str::to_owned))?))
    }
}

/// Precedes the particulars in a cause, such as the tables of a half-done step. Logs contain it, so it is final.
pub const NAMELY: &str = ", namely ";

/// True if a stored cause names a cause of today, with or without its [particulars](NAMELY).
pub fn covers(stored: &str, cause: &str) -> bool {
    cause.strip_prefix(stored).is_some_and(|rest| rest.is_empty() || rest.starts_with(NAMELY))
}

impl From<String> for Violation {
    fn from(detail: String) -> Self {
        Violation::new(detail)
    }
}

impl From<&str> for Violation {
    fn from(detail: &str) -> Self {
        Violation::new(detail)
    }
}

/// Checks a condition. `detail` is called only if it is false.
///
/// ```
/// # use stormglass_simulator::ensure;
/// let leaders = [0, 2];
/// let verdict = ensure(leaders.len() < 2, || format!("{leaders:?} lead"));
/// assert_eq!(verdict.unwrap_err().detail, "[0, 2] lead");
/// ```
///
/// # Errors
///
/// The violation, if the condition is false.
pub fn ensure<D: Into<String>>(condition: bool, detail: impl FnOnce() -> D) -> Verdict {
    if condition { Ok(()) } else { Err(Violation::new(detail())) }
}

/// A named property of a world, as a plain function.
///
/// ```
#[doc = include_str!("../example_machine.txt")]
/// let is_small = Property::always("totals stay small", |world: &World<'_, Plain<Sum>>, node| {
///     ensure(world.machine(node).total < 100, || "too large")
/// });
/// let sums = Plain::new("sums", 3, |_| Sum { total: 0 }).property(is_small);
/// ```
pub struct Property<S: Scenario> {
    pub(crate) name: &'static str,
    pub(crate) check: Check<S>,
}

impl<S: Scenario> Clone for Property<S> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S: Scenario> Copy for Property<S> {}

/// The time at which a property is checked, with the function that checks it.
pub(crate) enum Check<S: Scenario> {
    Always(NodeCheck<S>),
    Finally(WorldCheck<S>),
    Sometimes(NodeCondition<S>),
    Eventually(Eventually<S>),
}

/// A liveness property.
pub(crate) struct Eventually<S: Scenario> {
    /// Deadline after the fault phase. Without one, only a proof that the property never holds is a
    /// violation.
    pub(crate) within: Option<Duration>,
    /// It must also continue to hold.
    pub(crate) stays: bool,
    pub(crate) check: WorldCheck<S>,
}

impl<S: Scenario> Clone for Eventually<S> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S: Scenario> Copy for Eventually<S> {}

impl<S: Scenario> Clone for Check<S> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S: Scenario> Copy for Check<S> {}

impl<S: Scenario> Property<S> {
    /// Creates a property that holds after every event. The function gets the node of the event, so
    /// that it can check only what may have changed.
    pub fn always(name: &'static str, check: fn(&World<'_, S>, NodeId) -> Verdict) -> Self {
        Property { name, check: Check::Always(Function::Pointer(check)) }
    }

    /// Creates a property that holds at the end of the recovery phase.
    pub fn finally(name: &'static str, check: fn(&World<'_, S>) -> Verdict) -> Self {
        Property { name, check: Check::Finally(Function::Pointer(check)) }
    }

    /// Creates a coverage property: a campaign of 1,000 seeds or more fails if none reaches the state.
    /// So at least 1 seed in 100 should reach it.
    pub fn sometimes(name: &'static str, check: fn(&World<'_, S>, NodeId) -> bool) -> Self {
        Property { name, check: Check::Sometimes(Function::Pointer(check)) }
    }

    /// Creates a liveness property: it holds at some moment within this time after the fault phase.
    /// It is checked each time the clock advances. Campaigns report how long it takes.
    pub fn eventually(
        name: &'static str,
        within: Duration,
        check: fn(&World<'_, S>) -> Verdict,
    ) -> Self {
        let (within, check) = (Some(within), Function::Pointer(check));
        Property { name, check: Check::Eventually(Eventually { within, stays: false, check }) }
    }

    /// Creates a liveness property without a deadline. It is violated only by a proof that it never
    /// holds: a deadlock, because the event queue is empty, or a livelock, because the whole
    /// cluster reaches a state for the second time (see [`MachineInfo::fingerprint`](crate::MachineInfo::fingerprint)). So the function
    /// must depend only on that state, not on the time, the ghost state or the history.
    pub fn inevitable(name: &'static str, check: fn(&World<'_, S>) -> Verdict) -> Self {
        let check = Function::Pointer(check);
        Property {
            name,
            check: Check::Eventually(Eventually { within: None, stays: false, check }),
        }
    }

    /// Requires that an `eventually` property continues to hold from some moment within its time
    /// on. Campaigns report that moment.
    ///
    /// # Panics
    ///
    /// If it is not an `eventually` property.
    #[must_use]
    pub fn stays(mut self) -> Self {
        match &mut self.check {
            Check::Eventually(eventually @ Eventually { within: Some(_), .. }) => {
                eventually.stays = true;
            }
            _ => panic!(
                "only an `eventually` property can be required to stay true: {:?}",
                self.name
            ),
        }
        self
    }

    /// Its name.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// True if it is checked after every event. Then the event of a violation is the one that
    /// causes it.
    pub fn is_always(&self) -> bool {
        matches!(self.check, Check::Always(_))
    }

    /// True for a liveness property.
    #[doc(hidden)]
    pub fn is_liveness(&self) -> bool {
        matches!(self.check, Check::Eventually(_))
    }
}

/// Property that a panic of a machine violates.
pub const NO_PANIC: &str = "nothing panics";
/// Property that a panic of Stormglass's own code violates. It says nothing about the tested system.
pub const NO_INTERNAL_PANIC: &str = "Stormglass itself does not panic";
/// Property that a system call violates if it is not simulated. It says nothing about the tested system.
pub const SIMULATED_CALLS: &str = "Stormglass simulates each call";
/// Property that a step that never returns violates.
pub const STEP_RETURNS: &str = "each step returns";
/// Property that too many events violate.
pub const BOUNDED_EVENTS: &str = "the run stays within its bound of events";

/// Property that a machine violates if it causes so many events at one moment that the clock never
/// advances.
pub const TIME_GOES_ON: &str = "time goes on";

/// True for the properties that bound the events of a run. No run continues after their violation.
#[doc(hidden)]
pub fn bounds_events(property: &str) -> bool {
    [BOUNDED_EVENTS, TIME_GOES_ON].contains(&property)
}

/// Property that a message to a node outside the cluster violates.
pub const KNOWN_RECEIVER: &str = "messages are sent to nodes of the cluster";

/// A violation and its event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The property.
    pub property: String,
    /// The violation.
    pub violation: Violation,
    /// Number of events up to the violation.
    pub event: u64,
}

impl Failure {
    /// The property and the cause. Failures with the same signature count as the same bug.
    pub fn signature(&self) -> Signature {
        Signature { property: self.property.clone(), cause: self.violation.cause.clone() }
    }
}

/// The property and the cause of a failure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Signature {
    /// The property.
    pub property: String,
    /// The cause; may be empty.
    pub cause: String,
}

impl fmt::Display for Signature {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.property)?;
        if !self.cause.is_empty() {
            write!(formatter, " [{}]", self.cause)?;
        }
        Ok(())
    }
}
