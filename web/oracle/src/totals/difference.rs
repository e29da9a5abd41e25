//! The differences between the data and the footprints, with their names and descriptions.

use std::collections::BTreeSet;

use stormglass_simulator::internal::NAMELY;

use crate::data::census::Quantity;
use crate::finding::{ONCE, WHOLE};
use crate::steps::{StepId, Steps};
use crate::sums::Span;

/// Most steps or values that a description names, and most tables on each side of a name. Logs contain such names.
pub(crate) const MOST_NAMED: usize = 3;

#[derive(Clone, Debug)]
pub(crate) enum Difference<'f> {
    /// No outcome of the requests explains this quantity.
    Amount {
        quantity: &'f Quantity,
        is_surplus: bool,
        /// The step that has probably caused it.
        step: Option<StepId>,
        /// All steps that change the quantity.
        steps: Vec<StepId>,
        found: i128,
        allowed: Span,
    },
    /// A failed request has left some of its parts. Without parts, it stands for all such differences of the step.
    Half { step: StepId, parts: Vec<Part<'f>> },
    /// This table records the failure of a step, and some of its changes are not undone.
    Debt { step: StepId, table: &'f str, kept: Vec<&'f Quantity> },
    /// Two nodes make these calls for one request.
    Doubled { step: StepId, quantity: &'f Quantity },
}

/// The change of a quantity that answered steps do not explain, and the change that a whole step makes.
#[derive(Clone, Debug)]
pub(crate) struct Part<'f> {
    pub(crate) quantity: &'f Quantity,
    pub(crate) found: i128,
    pub(crate) whole: i128,
    pub(crate) is_done: bool,
}

impl Difference<'_> {
    pub(crate) fn property(&self) -> &'static str {
        if matches!(self, Difference::Half { .. } | Difference::Debt { .. }) { WHOLE } else { ONCE }
    }

    pub(crate) fn steps(&self) -> &[StepId] {
        match self {
            Difference::Amount { steps, .. } => steps,
            Difference::Half { step, .. }
            | Difference::Debt { step, .. }
            | Difference::Doubled { step, .. } => std::slice::from_ref(step),
        }
    }

    /// The name by which a manifest accepts it, and no other difference.
    pub(crate) fn name(&self, names: &Steps) -> String {
        let half = |step, particulars: &str| {
            names.finding(format!("half done: {}", names.label(step)), particulars, step)
        };
        match self {
            Difference::Amount { quantity, is_surplus, step, .. } => {
                let words = if quantity.is_sum() { ["low", "high"] } else { ["few", "many"] };
                let after =
                    step.map(|it| format!(" after {}", names.operation(it))).unwrap_or_default();
                format!("{}{NAMELY}too {}{after}", quantity.name(), words[usize::from(*is_surplus)])
            }
            Difference::Half { step, parts } => {
                let [done, missing] = sides(parts);
                match (&*done, &*missing) {
                    ("", _) => half(*step, ""),
                    (_, "") => half(*step, &format!("a part of {done}")),
                    _ => half(*step, &format!("{done} without {missing}")),
                }
            }
            Difference::Debt { step, table, kept } => half(
                *step,
                &format!(
                    "failed {table} without undoing {}",
                    listed(kept.iter().map(|it| it.place()))
                ),
            ),
            Difference::Doubled { step, quantity } => {
                format!(
                    "{}{NAMELY}from two nodes after {}",
                    quantity.name(),
                    names.operation(*step)
                )
            }
        }
    }

    pub(crate) fn describe(&self, names: &Steps) -> String {
        let steps =
            Vec::from_iter(self.steps().iter().take(MOST_NAMED).map(|it| names.describe(*it)))
                .join(" and ");
        match self {
            Difference::Amount { quantity, found, allowed, .. } => {
                let [found, least, most] =
                    [*found, allowed.low, allowed.high].map(|it| quantity.change(it));
                let expected = if least == most { least } else { format!("{least} to {most}") };
                format!(
                    "{} has changed by {found}. Without faults, and one after another, the requests of this run \
                     change it by {expected}{}{steps}",
                    quantity.subject(),
                    if steps.is_empty() { "" } else { ", in " }
                )
            }
            Difference::Half { parts, .. } => {
                let (missing, made): (Vec<_>, Vec<_>) = parts.iter().partition(|it| it.found == 0);
                let mut text = format!("{steps} is half done");
                for (opening, parts) in [
                    ("Failed requests have changed", made),
                    ("The whole step also changes", missing),
                ] {
                    let list = Vec::from_iter(parts.into_iter().map(Part::describe)).join(", ");
                    text.extend((!list.is_empty()).then(|| format!(". {opening} {list}")));
                }
                text
            }
            Difference::Debt { table, kept, .. } => format!(
                "the compensation of {steps} is half done. A row of {table} records that its work has failed, but it \
                 has still changed {}",
                Vec::from_iter(kept.iter().map(|it| it.subject())).join(" and ")
            ),
            Difference::Doubled { quantity, .. } => format!(
                "two nodes make the same call `{}` for one request of {steps}, even without faults",
                quantity.owner()
            ),
        }
    }
}

impl Part<'_> {
    fn describe(&self) -> String {
        let Part { quantity, found, whole, .. } = *self;
        let (subject, all) = (quantity.subject(), quantity.change(whole));
        match [0, whole].contains(&found) {
            true => format!("{subject} by {all}"),
            false => format!("{subject} by {} (a whole step: {all})", quantity.change(found)),
        }
    }
}

/// The names of the parts that are done, and of those that are missing.
pub(crate) fn sides(parts: &[Part<'_>]) -> [String; 2] {
    [true, false].map(|is_done| {
        let (own, others): (Vec<_>, Vec<_>) = parts.iter().partition(|it| it.is_done == is_done);
        let has_rows =
            |it: &Quantity| own.iter().any(|own| Some(own.quantity) == it.rows().as_ref());
        let is_split =
            |it: &Quantity| others.iter().any(|other| other.quantity.owner() == it.owner());
        let quantities = own.iter().map(|it| it.quantity).filter(|it| !has_rows(it));
        listed(quantities.map(|it| if is_split(it) { it.place() } else { it.owner().to_owned() }))
    })
}

/// The first few distinct names, and the number of the others.
pub(crate) fn listed(names: impl Iterator<Item = String>) -> String {
    let mut names = Vec::from_iter(BTreeSet::from_iter(names));
    if names.len() > MOST_NAMED {
        let others = names.split_off(MOST_NAMED - 1);
        names.push(format!("{} more", others.len()));
    }
    names.join(" + ")
}
