//! Refuses a verdict that depends on how the file is read.

use std::borrow::Cow;

use stormglass_history::History;
use stormglass_history::internal::{KEY, Survey};

use super::Checker;
use crate::arguments::EventOrder;
use crate::problem::Problem;

/// Most fields that the note below a verdict names.
const MOST_NAMED: usize = 10;

impl Checker<'_> {
    /// Removes the fields of `--ignore`.
    pub(super) fn without_ignored(&self, mut survey: Survey) -> Survey {
        self.arguments.ignore.iter().for_each(|field| survey.ignore(field));
        survey
    }

    /// The field that has the keys of the calls, if any.
    pub(super) fn key_field(&self, survey: &Survey) -> Option<&str> {
        self.arguments.key.as_deref().or(survey.has_keys().then_some(KEY))
    }

    /// The history in the order that the user has chosen.
    pub(super) fn ordered<'h, O: Clone, R: Clone>(
        &self,
        survey: &Survey,
        history: &'h History<O, R>,
    ) -> Cow<'h, History<O, R>> {
        match self.arguments.order == Some(EventOrder::Time) && survey.disorder().is_some() {
            true => Cow::Owned(survey.by_time(history)),
            false => Cow::Borrowed(history),
        }
    }

    /// Refuses a file with a value that seems to matter and was not understood.
    pub(super) fn check_doubts(&self, survey: &Survey) -> Result<(), Problem> {
        match survey.doubt() {
            Some((field, error)) => Err(self.refused(format!("{error}, or add --ignore {field}"))),
            None => Ok(()),
        }
    }

    /// Refuses a file whose times go back, unless the verdict is the same in their order.
    pub(super) fn check_order(
        &self,
        survey: &Survey,
        agrees_by_time: &dyn Fn() -> bool,
    ) -> Result<(), Problem> {
        match survey.disorder() {
            Some(disorder) if self.arguments.order.is_none() && !agrees_by_time() => {
                Err(self.refused(format!(
                    "{disorder}, and the verdict depends on the order of the events; add --order time \
                     if all clients had one clock, or --order file if each event was appended when it \
                     happened, as in Jepsen"
                )))
            }
            _ => Ok(()),
        }
    }

    /// The last lines of a verdict, which name the fields that had no part in it.
    pub(super) fn unused_fields(survey: &Survey, key: Option<&str>) -> String {
        let unused = survey.unknown_fields().filter(|field| Some(*field) != key);
        match Vec::from_iter(unused.take(MOST_NAMED).map(|field| format!("{field:?}"))) {
            names if names.is_empty() => String::new(),
            names => format!("\nFields that were not used: {}\n", names.join(", ")),
        }
    }
}
