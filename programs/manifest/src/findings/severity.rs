//! The harm of a failure, and the failures that do not fail their test.
//!
//! A run continues after a warning, so that mild harm hides no worse one. It ends at a failure of the baseline, as it did
//! when the baseline was written. So the same campaign then passes.

use stormglass_findings::{Damage, Finding, Harm};
use stormglass_oracle::finding::{HONEST, ONCE, SERIALIZABLE, WHOLE};
use stormglass_process::internal::CHANGES;
use stormglass_simulator::internal::{Excuse, unlisted};
use stormglass_simulator::{Failure, NO_PANIC, Signature};

use super::Cause;
use super::steps::{with_each_step, without_steps};
use crate::Manifest;
use crate::checkers::Checkers;
use crate::properties::{ANSWERED, CAUSED, NO_LEAK, OUTSIDE_ONCE, PROGRESS};

/// The properties that Stormglass checks by itself. All others are the user's own, or concern the test.
pub(crate) const EXPLAINED: [&str; 10] =
    [ONCE, WHOLE, HONEST, SERIALIZABLE, CAUSED, ANSWERED, NO_LEAK, PROGRESS, CHANGES, OUTSIDE_ONCE];

/// Joins the signatures of one finding in a line of `accept`. Baselines contain it, so it is final.
pub(super) const AND: &str = " and ";

/// The signatures in a line of `accept`.
fn signatures_in(line: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(line);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        let mut ends = text.match_indices(AND).map(|(at, _)| at);
        let begins_signature =
            |at: &usize| EXPLAINED.iter().any(|it| text[at + AND.len()..].starts_with(it));
        let Some(end) = ends.find(begins_signature) else { return Some(text) };
        rest = Some(&text[end + AND.len()..]);
        Some(&text[..end])
    })
}

/// True if a line of `accept` has a signature.
pub(super) fn has_signature(line: &str, harm: &Harm, signature: &str) -> bool {
    let own = [harm, &Harm::Hang].map(|it| line_for(it, signature));
    // A user's own check has no line, whatever its name contains.
    let others = own[1].iter().flat_map(|it| with_each_step(it).chain(without_steps(it)));
    let mut forms = own.iter().flatten().cloned().chain(others);
    forms.any(|form| signatures_in(line).any(|it| it == form))
}

/// The signature of a failure, whether or not it is known.
pub(super) fn plain_signature(Failure { property, violation, .. }: &Failure) -> String {
    Signature { property: property.clone(), cause: unlisted(&violation.cause).to_owned() }
        .to_string()
}

/// The line of `accept` for a signature, if a baseline may have it. Any request may meet a missing timeout.
///
/// The signature of a user's own check would stand for all its failures, and that of the test's own problem for no bug.
pub(super) fn line_for(harm: &Harm, signature: &str) -> Option<String> {
    if let Harm::MissingTimeout(node, server) = harm {
        let (node, server) = (node.clone(), server.clone());
        let cause = Cause::MissingTimeout { request: "*".to_owned(), node, server };
        return Some(format!("{} [{cause}]", cause.property()));
    }
    let property = signature.split(" [").next()?;
    (EXPLAINED.contains(&property) || property == NO_PANIC).then(|| signature.to_owned())
}

impl Manifest {
    /// A replay log keeps only the name of a failure, so its harm follows from that.
    pub(super) fn harm_of(&self, Failure { property, violation, .. }: &Failure) -> Harm {
        if let Some(cause) = Cause::read(property, &violation.cause) {
            return cause.harm();
        }
        match &**property {
            WHOLE => Harm::HalfDone,
            ONCE => Harm::WrongAmount,
            HONEST => Harm::FalseSuccess,
            PROGRESS | CHANGES => Harm::Stuck,
            _ => Harm::Other(Damage::WrongData),
        }
    }

    fn is_mild(&self, failure: &Failure) -> bool {
        self.only_warns_of(&self.harm_of(failure))
    }

    fn only_warns_of(&self, harm: &Harm) -> bool {
        self.checks.automatic.fail_on.is_some_and(|it| harm.damage() > it)
    }

    fn has_in_baseline(&self, harm: &Harm, signature: &str) -> bool {
        self.checks.automatic.accepted.iter().any(|line| has_signature(line, harm, signature))
    }

    /// The lines of the baseline that hide a failure.
    pub(crate) fn lines_of(&self, failure: &Failure) -> impl Iterator<Item = &String> {
        let (harm, signature) = (self.harm_of(failure), plain_signature(failure));
        self.checks
            .automatic
            .accepted
            .iter()
            .filter(move |line| has_signature(line, &harm, &signature))
    }

    /// True if a finding fails a campaign without `--strict`.
    #[doc(hidden)]
    pub fn fails_for(&self, Finding { harm, signatures, is_warning, .. }: &Finding) -> bool {
        let is_new = |signature: &String| {
            let is_automatic = EXPLAINED.iter().any(|it| signature.starts_with(it));
            !(is_automatic && self.only_warns_of(harm) || self.has_in_baseline(harm, signature))
        };
        !is_warning && signatures.iter().any(is_new)
    }

    /// The reason why a failure does not fail the test, if there is one.
    pub(crate) fn excuse(&self, failure: &Failure) -> Option<Excuse> {
        match self.has_in_baseline(&self.harm_of(failure), &plain_signature(failure)) {
            true => Some(Excuse::Accepted),
            false => self.is_mild(failure).then_some(Excuse::Warning),
        }
    }

    /// Notes a failure with an excuse. Returns true if its run goes on.
    pub(crate) fn continues_after(&self, checkers: &mut Checkers, failure: &Failure) -> bool {
        let (warnings, signature) = (&mut checkers.warnings, plain_signature(failure));
        warnings.accepted.insert(signature.clone());
        if !self.is_mild(failure) {
            return false;
        }
        let name = line_for(&self.harm_of(failure), &signature).unwrap_or(signature);
        let is_later = *warnings.first_mild.get_or_insert_with(|| name.clone()) != name;
        if is_later && self.excuse(failure) == Some(Excuse::Warning) {
            warnings.later_mild.insert(name);
        }
        true
    }
}
