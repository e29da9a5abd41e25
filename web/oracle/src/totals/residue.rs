//! Describes the differences of a run in the terms of its application.

use stormglass_findings::account::Residue;

use super::difference::{Difference, listed, sides};
use super::outcomes::{Equation, Totals};
use super::synonyms;
use super::verdict::{Failures, Verdict};
use crate::data::census::Quantity;
use crate::data::snapshot::Snapshot;
use crate::footprints::model::Footprints;
use crate::ledger::Ledger;
use crate::steps::Steps;

/// The residue of some differences with one cause.
pub(crate) fn of(
    differences: &[Difference<'_>],
    footprints: &Footprints,
    names: &Steps,
) -> Residue {
    let first = &differences[0];
    let blamed = if let Difference::Amount { step, .. } = first { *step } else { None };
    Residue {
        harm: harm(first),
        requests: blamed.iter().chain(first.steps()).map(|it| names.operation(*it)).collect(),
        tables: differences.iter().flat_map(quantities).map(|it| it.owner().to_owned()).collect(),
        is_surplus: matches!(
            first,
            Difference::Amount { is_surplus: true, .. } | Difference::Doubled { .. }
        ),
        is_of_two_nodes: matches!(first, Difference::Doubled { .. }),
        amounts: differences.iter().flat_map(amounts).collect(),
        rows: Vec::new(),
        differences: Vec::new(),
        names: synonyms::of_tables(differences, names),
        earlier_losses: footprints.earlier_losses(first, names),
    }
}

impl Footprints {
    /// The residue in some data after the requests of a ledger, if they have one.
    pub fn residue(&self, ledger: &Ledger, snapshot: &Snapshot, names: &Steps) -> Option<Residue> {
        let (valid, totals) = (self.valid_for(ledger), Totals::of(snapshot, self));
        let run = Equation::new(&valid, ledger, &totals);
        if let (Verdict::Differs(all), _) = run.verdict(Failures::Any, |_| false) {
            Some(of(&all, self, names))
        } else {
            None
        }
    }
}

fn quantities<'d>(difference: &Difference<'d>) -> Vec<&'d Quantity> {
    match difference {
        Difference::Amount { quantity, .. } | Difference::Doubled { quantity, .. } => {
            vec![quantity]
        }
        Difference::Half { parts, .. } => parts.iter().map(|it| it.quantity).collect(),
        Difference::Debt { kept, .. } => kept.clone(),
    }
}

fn harm(difference: &Difference<'_>) -> String {
    match difference {
        Difference::Amount { quantity, is_surplus, .. } => {
            match (quantity, is_surplus, quantity.place()) {
                (Quantity::Rows(_), true, table) => format!("leaves too many rows in {table}"),
                (Quantity::Rows(_), false, table) => format!("leaves too few rows in {table}"),
                (Quantity::Calls { .. }, true, call) => format!("repeats the call {call}"),
                (Quantity::Calls { .. }, false, call) => format!("loses the call {call}"),
                (Quantity::Sum(_), true, column) => format!("leaves {column} too high"),
                (Quantity::Sum(_), false, column) => format!("leaves {column} too low"),
                (.., column) => format!("leaves a wrong {column}"),
            }
        }
        Difference::Half { parts, .. } => match sides(parts) {
            [done, missing] if missing.is_empty() => format!("saves only a part of {done}"),
            [done, missing] => format!("saves {done} without {missing}"),
        },
        Difference::Debt { table, kept, .. } => {
            format!(
                "records its failure in {table} without undoing {}",
                listed(kept.iter().map(|it| it.place()))
            )
        }
        Difference::Doubled { quantity, .. } => {
            format!("makes the call {} from two nodes", quantity.owner())
        }
    }
}

fn amounts(difference: &Difference<'_>) -> Vec<String> {
    let changed = |it: &Quantity, by| format!("{} changes by {}", it.subject(), it.change(by));
    match difference {
        Difference::Amount { quantity, found, allowed, .. } => {
            let nearest = allowed.low.max(allowed.high.min(*found));
            vec![format!("{}, and not by {}", changed(quantity, *found), quantity.change(nearest))]
        }
        Difference::Half { parts, .. } => {
            parts.iter().filter(|it| it.is_done).map(|it| changed(it.quantity, it.found)).collect()
        }
        Difference::Debt { .. } | Difference::Doubled { .. } => Vec::new(),
    }
}
