//! Finds the data that a failed step may rightly leave: counts of attempts, sessions and tokens.

use std::collections::BTreeSet;

use sha2::{Digest as _, Sha256};
use stormglass_http::{Headers, header, url};
use stormglass_oracle::data::census::Quantity;
use stormglass_oracle::data::snapshot::Row;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{QUIET, SHORTEST_TOKEN};
use stormglass_process::internal::HttpRequest;
use stormglass_stores::Cell;

use super::experiment::Experiment;
use super::visit::Visit;
use super::waiting::Waiting as _;

/// The values of some headers, and the hashes of their tokens.
fn credentials(headers: &Headers, counts: impl Fn(&str) -> bool) -> String {
    let values =
        headers.iter().filter(|it| counts(&it.0.to_ascii_lowercase())).map(|it| url::decode(&it.1));
    let mut text = Vec::from_iter(values).join(" ");
    let tokens = text.split([' ', ';', '=', '|', '"']).filter(|it| it.len() >= SHORTEST_TOKEN);
    let hashes = Vec::from_iter(tokens.flat_map(Sha256::digest).map(|byte| format!("{byte:02x}")));
    text.extend(hashes);
    text
}

impl Experiment<'_, '_> {
    /// The tables in which a step stores a new token that the client then shows in a cookie or a header.
    pub(super) fn tables_of_tokens(&self) -> BTreeSet<String> {
        let of_request = |it: &Visit| {
            credentials(&it.request.headers, |name| !["referer", "if-match"].contains(&name))
        };
        // A header may repeat the id of an item, as the state of a router does.
        let is_in_path =
            |text: &str| self.visits.iter().map(Visit::path).any(|it| it.contains(text));
        let (sent, mut tables) =
            (Vec::from_iter(self.visits.iter().map(of_request)), BTreeSet::new());
        for (position, Visit { step, request, answer, rows, typed, .. }) in
            self.visits.iter().enumerate()
        {
            let (cookies, body) = (
                credentials(&answer.headers, |it| it == "set-cookie"),
                String::from_utf8_lossy(&request.body),
            );
            let is_token = |text: &str| {
                text.len() >= SHORTEST_TOKEN
                    && !is_in_path(text)
                    && ![&*sent[position], &body, &request.url.target]
                        .iter()
                        .any(|it| it.contains(text))
                    && sent[position + 1..].iter().chain([&cookies]).any(|it| it.contains(text))
            };
            for row @ Row { table, cells, .. } in rows {
                let mut texts = cells.values().filter_map(|it| match it {
                    Cell::Text(text) => Some(text.trim_start_matches("\\x")),
                    _ => None,
                });
                // An account may have its token beside its name.
                if texts.any(is_token)
                    && (!row.has_any(typed) || self.trials.adds_again(*step, table))
                {
                    tables.insert(table.clone());
                }
            }
        }
        tables
    }

    /// See [`Footprints::logins`](stormglass_oracle::footprints::model::Footprints::logins).
    pub(super) fn logins(&self) -> BTreeSet<StepId> {
        let is_login = |Visit { step, rows, typed, .. }: &&Visit| {
            rows.iter().any(|it| self.bench.behaviour.tokens.contains(&it.table))
                && !rows.iter().any(|it| it.has_any(typed))
                && matches!(self.studied.knowledge.status_of_repetition(*step), Some(..400))
        };
        self.visits.iter().filter(is_login).map(|it| it.step).collect()
    }

    /// The tables that get a row with the path of each request, even of a read. Servers commonly buffer such rows.
    pub(super) fn access_logs(&self) -> BTreeSet<String> {
        let [reads, writes] = [true, false].map(|is_read| {
            let visits = self.visits.iter().filter(|it| self.is_read(it.step) == is_read);
            let paths = visits.map(Visit::path);
            BTreeSet::from_iter(paths.filter(|it| it.len() > 1))
        });
        let names = |row: &Row, paths: &BTreeSet<&str>| {
            row.cells.values().any(|cell| {
                matches!(cell, Cell::Text(text) if text.split([' ', '?', '"']).any(|it| paths.contains(it)))
            })
        };
        let writes = &writes - &reads;
        let rows = self.bench.latest.written_since(&self.bench.survey.base);
        let (of_writes, others): (Vec<_>, Vec<_>) = rows.iter().partition(|it| names(it, &writes));
        let tables = BTreeSet::from_iter(of_writes.iter().map(|it| &it.table));
        let of_reads = others.iter().filter(|it| tables.contains(&it.table) && names(it, &reads));
        of_reads.map(|it| it.table.clone()).collect()
    }

    /// Repeats each step that changes data, also with an empty body. Returns the changes of the repeated reads and of
    /// the refused requests, which only count attempts.
    pub(super) fn with_refusals(&mut self, flow: usize) -> Result<Vec<Quantity>, String> {
        let (mut replay, mut attempts) = (self.replay(flow), Vec::new());
        for step in self.steps(flow) {
            let request = self.bench.request(&mut replay)?;
            if self.bench.step(&mut replay)?.is_err() {
                break;
            }
            if !self.changes.contains(&step) {
                continue;
            }
            let is_json =
                header(&request.headers, "content-type").is_some_and(|it| it.contains("json"));
            let emptied = HttpRequest {
                body: if is_json { "{}".into() } else { Vec::new() },
                ..request.clone()
            };
            let is_refused = self.is_read(step)
                || matches!(self.studied.knowledge.status_of_repetition(step), Some(400..500));
            for request in
                [(!request.body.is_empty()).then_some(emptied), is_refused.then_some(request)]
                    .into_iter()
                    .flatten()
            {
                self.bench.sleep(QUIET)?;
                self.bench.measure()?;
                if self
                    .bench
                    .ask(request)?
                    .is_ok_and(|it| self.is_read(step) || it.status / 100 == 4)
                {
                    let change = self.bench.measure()?;
                    // A write that takes from a stock before it checks its input has a bug.
                    let is_read = self.is_read(step);
                    let counts = change
                        .quantities()
                        .filter(|it| is_read || !it.is_sum() || change.amounts.amount(it) > 0)
                        .filter(|it| !self.trials.is_undone_by_repetition(step, it));
                    attempts.extend(counts);
                }
            }
        }
        Ok(attempts)
    }
}
