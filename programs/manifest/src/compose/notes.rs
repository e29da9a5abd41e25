//! The notes on a Compose file in the report of a campaign.

use std::collections::BTreeSet;

use super::variables::Variables;
use crate::Manifest;

#[derive(Default)]
pub(super) struct Notes {
    /// The keys without a meaning here.
    pub(super) ignored: BTreeSet<String>,
    pub(super) others: BTreeSet<String>,
}

impl Notes {
    pub(super) fn lines(self, file: &str, variables: &Variables) -> Vec<String> {
        let used = variables.used.borrow();
        let lists = [
            ("these keys have no effect in the simulation", &self.ignored),
            ("these variables are not set, and count as empty", &used.unset),
            (
                "these variables come from your environment, and a replay needs the same values",
                &used.real,
            ),
        ];
        let lines =
            lists.into_iter().filter(|(_, names)| !names.is_empty()).map(|(subject, names)| {
                format!(
                    "{file}: {subject}: {}",
                    Vec::from_iter(names.iter().map(String::as_str)).join(", ")
                )
            });
        lines.chain(self.others).collect()
    }
}

impl Manifest {
    /// The lines that a report adds about its Compose files.
    #[doc(hidden)]
    pub fn notes(&self) -> Vec<String> {
        let Some(compose) = &self.compose else { return Vec::new() };
        let has_test = self.nodes().any(|(_, node)| node.time_to_end.is_some());
        let scope = (!self.is_judged() && !has_test).then(|| {
            format!(
                "{}: this test covers little. It has no clients, so it cannot see lost or wrong data. Only crashes, exits, \
                 assertions and the health checks of {} of {} nodes check it. Add `clients` or `checks`; `stormglass new` drafts them.",
                self.file_name,
                self.operators.healthy.len(),
                self.nodes().count()
            )
        });
        compose.notes.iter().cloned().chain(scope).collect()
    }
}
