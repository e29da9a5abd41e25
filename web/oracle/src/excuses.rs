//! The three reasons for which data may differ from all reference runs.
//!
//! Each excuse covers single rows or columns, and the report names it. A further false alarm gets no further excuse.

use std::collections::BTreeSet;

use stormglass_decoders::secrets::masked;
use stormglass_simulator::internal::ScopePart;
use stormglass_simulator::{Counters, GapKind};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reason {
    /// The failed work has left a row or a call that no reference run leaves. It must give back what it has taken.
    Recorded,
    /// Reads, refusals or attempts change these data, too.
    Noise,
    /// A retry or a later job has made the data right.
    Healed,
}

/// The part of an excuse that nothing has checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Doubt {
    /// The data of the work that a row excuses.
    Rows,
    /// That a further call has cancelled a repeated one.
    Cancellation,
}

/// The order is that of their strength: a run needs a later excuse only if the earlier ones do not explain its data.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Excuse {
    /// No request of a client and no job has failed. So it holds only if a fault may have failed a call of the application.
    pub needs_fault: bool,
    doubt: Option<Doubt>,
    pub reason: Reason,
    /// Its tables with the states of their rows, its columns, or its calls.
    pub names: BTreeSet<String>,
}

impl Reason {
    fn text(self) -> &'static str {
        match self {
            Reason::Recorded => "the application has recorded a failure",
            Reason::Noise => "a failed request may change them like any attempt",
            Reason::Healed => "a retry or a later job has repaired them",
        }
    }

    pub fn of(self, names: impl IntoIterator<Item = String>) -> Excuse {
        Excuse { needs_fault: false, doubt: None, reason: self, names: names.into_iter().collect() }
    }
}

impl Excuse {
    pub(crate) fn with_doubt(self, doubt: impl Into<Option<Doubt>>) -> Excuse {
        Excuse { doubt: doubt.into(), ..self }
    }

    pub(crate) fn after_failure(self, has_failure: bool) -> Excuse {
        Excuse { needs_fault: !has_failure, ..self }
    }

    /// Adds it to the scope of a run. A doubt is a gap.
    pub fn count(&self, counters: &mut Counters) {
        for name in self.names.iter().map(|it| masked(it)) {
            counters.raise(ScopePart::Excused.of(&name, self.reason.text()));
            let (text, remedy) = match self.doubt {
                None => continue,
                Some(Doubt::Cancellation) => (
                    format!("a repeated {name} may not have been cancelled"),
                    "give the call an idempotency key",
                ),
                Some(Doubt::Rows) => (
                    format!("wrong data may hide behind the rows of {name}"),
                    "check these rows in `checks.finally`",
                ),
            };
            counters.raise(GapKind::Excused.of(&text, remedy));
        }
    }
}
