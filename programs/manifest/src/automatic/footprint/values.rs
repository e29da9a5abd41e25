//! Follows the texts of each replay into rows and answers, and the names in rows to their files.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_findings::Flaw;
use stormglass_flows::{Replay, Sign, shows};
use stormglass_http::Response;
use stormglass_machine::NodeId;
use stormglass_process::internal::Peers;
use stormglass_stores::Cell;

use super::census::{Column, Quantity};
use super::serials::Balance;
use super::snapshot::{Row, Snapshot};
use crate::flows::StepId;
use crate::flows::detour::Page;
use crate::flows::study::INTERNAL_ERROR;

/// A shorter value or name of a file may occur by chance.
const SHORTEST: usize = 6;
/// The statuses for a user without a login, or without a right.
pub(crate) const DENIED: [u16; 2] = [401, 403];

/// The position of a replay's [text](Replay::texts), and a column that has it.
pub(crate) type Place = (usize, Column);

/// The places of values without faults.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Values {
    /// For each flow, the places that the texts of a whole replay keep for good.
    pub(crate) kept: Vec<BTreeSet<Place>>,
    /// The steps that never show a value of another replay, each with the own texts that it always shows.
    pub(crate) private: Vec<(StepId, BTreeSet<Sign>)>,
    /// Some other step shows such values.
    pub(crate) has_shared_pages: bool,
    /// The columns whose texts end in the name of a file or an object, each with the least that they name.
    pub(crate) files: Vec<(Column, Stored)>,
    /// The columns that give each row the next number.
    pub(crate) serials: BTreeSet<Column>,
    pub(crate) balances: Vec<Balance>,
    /// The states and flags that only one row has at a time, such as `live`, each with the step that hands it on.
    pub(crate) exclusive: Vec<(Quantity, StepId)>,
}

/// The state of a file or an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Stored {
    Empty,
    Filled,
}

pub(crate) type FileNames = BTreeMap<String, Stored>;

/// The columns that may name files.
pub(crate) struct References {
    /// The names of the files before the first request.
    old: FileNames,
    /// For each column so far, the least state of its files, if all its texts have named new ones.
    columns: BTreeMap<Column, Option<Stored>>,
}

/// Each text of some rows with its column, as the name of a file if it may be one.
pub(super) fn names_in(rows: &[Row]) -> impl Iterator<Item = (Column, Option<&str>)> {
    rows.iter().flat_map(|Row { table, cells, .. }| {
        cells.iter().filter_map(|(name, cell)| match cell {
            Cell::Text(text) if !text.is_empty() => {
                Some((Column { table: table.clone(), name: name.clone() }, own_name(text)))
            }
            _ => None,
        })
    })
}

/// Only a name with a digit differs between replays. Any other may be a fallback, such as `default.png`.
fn own_name(path: &str) -> Option<&str> {
    let is_distinct = path.len() >= SHORTEST || path.contains(['.', '/']);
    path.rsplit('/').next().filter(|it| is_distinct && it.contains(|it: char| it.is_ascii_digit()))
}

impl References {
    pub(crate) fn beside(old: FileNames) -> References {
        References { old, columns: BTreeMap::new() }
    }

    pub(crate) fn add(&mut self, rows: &[Row], files: &FileNames) {
        for (column, name) in names_in(rows) {
            let new = name.filter(|it| !self.old.contains_key(*it));
            let state = new.and_then(|it| files.get(it).copied());
            self.columns.entry(column).and_modify(|it| *it = state.min(*it)).or_insert(state);
        }
    }

    pub(crate) fn columns(&self) -> Vec<(Column, Stored)> {
        self.columns
            .iter()
            .filter_map(|(column, least)| Some((column.clone(), (*least)?)))
            .collect()
    }
}

/// The last parts of the paths of all files that servers have made, and of the keys in S3. `None` if a server is down.
pub(crate) fn file_names(
    peers: &dyn Peers,
    servers: &[NodeId],
    outside: Option<NodeId>,
) -> Option<FileNames> {
    let objects = outside.into_iter().flat_map(|it| crate::outside::objects(peers, it));
    let mut paths = Vec::from_iter(objects.map(|it| (Stored::Filled, it)));
    for node in servers {
        paths.extend(peers.files(*node)?.all().iter().map(|(path, stat)| {
            let state = if stat.length == 0 { Stored::Empty } else { Stored::Filled };
            (state, String::from_utf8_lossy(path).into_owned())
        }));
    }
    // Of several files with one name, a filled one counts.
    paths.sort();
    paths.iter().map(|(state, it)| Some((it.rsplit('/').next()?.to_owned(), *state))).collect()
}

/// The places of the texts of a replay in the tables that count. A store without commits may be a cache.
pub(crate) fn places_of_texts(
    replay: &Replay,
    snapshot: &Snapshot,
    counts: &dyn Fn(&str) -> bool,
) -> BTreeSet<Place> {
    let (texts, mut places) = (replay.texts(), BTreeSet::new());
    for (name, table) in snapshot
        .stores
        .values()
        .filter(|it| it.has_commits)
        .flat_map(|it| it.tables())
        .filter(|it| counts(it.0))
    {
        for (column, cell) in table.rows.iter().flat_map(|row| table.columns.iter().zip(row)) {
            let held = (0..texts.len())
                .filter(|nth| matches!(cell, Cell::Text(it) if it.contains(&texts[*nth].1)));
            places.extend(
                held.map(|nth| (nth, Column { table: name.to_owned(), name: column.clone() })),
            );
        }
    }
    places
}

/// One of the `fresh` values of all replays that an answer shows, and that its own replay lacks.
pub(crate) fn foreign_in(
    answer: &Response,
    replay: &Replay,
    fresh: &BTreeSet<String>,
) -> Option<String> {
    let (text, own) = (String::from_utf8_lossy(&answer.body), replay.fresh_values());
    let mut others = fresh
        .iter()
        .filter(|it| it.len() >= SHORTEST && it.contains(char::is_alphabetic) && !own.contains(it));
    others.find(|it| shows(&text, it)).cloned()
}

impl Values {
    /// The value of another user in the answer to a private step.
    pub(crate) fn foreign(
        &self,
        step: StepId,
        replay: &Replay,
        answer: &Response,
        fresh: &BTreeSet<String>,
    ) -> Option<String> {
        let (_, own) = self.private.iter().find(|it| it.0 == step && answer.status < 300)?;
        // Where users see each other, the value must stand in place of the user's own.
        foreign_in(answer, replay, fresh)
            .filter(|_| !self.has_shared_pages || !own.is_subset(&replay.signs(answer)))
    }
}

/// Those of some places that lack their text of a replay.
pub(crate) fn lost(kept: &BTreeSet<Place>, replay: &Replay, snapshot: &Snapshot) -> Vec<Place> {
    let found =
        places_of_texts(replay, snapshot, &|table| kept.iter().any(|it| it.1.table == table));
    kept.difference(&found).cloned().collect()
}

/// The flaw of a page after its write, with the sign that it has or lacks. A failed write may have had any effect.
pub(crate) fn flaw_of_page(
    Page { statuses: (before, after), new, old, .. }: &Page,
    signs: &BTreeSet<Sign>,
    is_written: bool,
) -> Option<(Flaw, Sign)> {
    let has = |status: u16| signs.contains(&Sign::Status(status));
    if has(INTERNAL_ERROR) && (is_written || before.is_some()) {
        return Some((Flaw::Broken, Sign::Status(INTERNAL_ERROR)));
    }
    // Any other status means that the session has ended.
    if !is_written
        || new.is_subset(signs)
        || !has(*after) && !before.is_some_and(|it| has(it) && (it < 300 || it == 404))
    {
        return None;
    }
    if let Some(before @ ..300) = *before
        && DENIED.contains(after)
    {
        return has(before).then_some((Flaw::Access, Sign::Status(before)));
    }
    let stale = old.intersection(signs).next().map(|it| (Flaw::Stale, it.clone()));
    stale.or(new
        .difference(signs)
        .find(|it| matches!(it, Sign::Text(_)))
        .map(|it| (Flaw::Lost, it.clone())))
}
