//! The planted bugs that are measured.

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use stormglass_campaign::{Entry, Planted, Registry};

use crate::arguments::Bugs;

/// The name that stands for all scenarios.
pub const ALL: &str = "all";

/// The chosen bugs, each with its scenario.
pub fn choose<'r>(
    registry: &'r Registry,
    Bugs { scenarios, only, .. }: &Bugs,
) -> Result<Vec<(&'r Entry, Planted)>, String> {
    let mut entries = Vec::new();
    for name in scenarios {
        let prefix = if name == ALL { Some("") } else { name.strip_suffix('*') };
        let before = entries.len();
        if let Some(prefix) = prefix {
            entries
                .extend(registry.entries().iter().filter(|entry| entry.name.starts_with(prefix)));
        }
        if entries.len() == before {
            entries.push(registry.find(name).map_err(|unknown| unknown.to_string())?);
        }
    }
    let bugs = |entry: &'r Entry| entry.bugs.iter().map(move |bug| (entry, *bug));
    let is_chosen = |bug: &Planted| only.as_ref().is_none_or(|only| bug.name == only);
    let chosen: Vec<_> =
        entries.into_iter().flat_map(bugs).filter(|(_, bug)| is_chosen(bug)).collect();
    match chosen.is_empty() {
        true => Err(format!("{}: has no such bugs to plant", scenarios.join(" "))),
        false => Ok(chosen),
    }
}

/// Measures these bugs on several threads, by default on all cores.
pub fn measure_all<Row: Send>(
    chosen: &[(&Entry, Planted)],
    jobs: Option<NonZeroUsize>,
    measure: impl Fn(&Entry, Planted) -> Row + Sync,
) -> Vec<Row> {
    let (next, rows) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    let jobs = jobs.or_else(|| std::thread::available_parallelism().ok());
    std::thread::scope(|scope| {
        for _ in 0..jobs.map_or(1, NonZeroUsize::get).min(chosen.len()) {
            scope.spawn(|| {
                while let place = next.fetch_add(1, Ordering::Relaxed)
                    && let Some((entry, bug)) = chosen.get(place)
                {
                    let row = measure(entry, *bug);
                    rows.lock().unwrap_or_else(PoisonError::into_inner).push((place, row));
                }
            });
        }
    });
    let mut rows = rows.into_inner().unwrap_or_else(PoisonError::into_inner);
    rows.sort_by_key(|(place, _)| *place);
    rows.into_iter().map(|(_, row)| row).collect()
}
