//! Keeps the results of a sweep in the cache, so that a later command repeats only the runs whose files have changed.
//!
//! Each type of request has an entry of its own, and so have the runs without a type. The [first half](super::Split::First) of a
//! campaign has further entries, since its study differs.

use std::collections::BTreeSet;

use stormglass_machine::internal::hash_of;
use stormglass_searchers::Results;
use stormglass_simulator::internal::KeptRuns;

use super::bases::{Bases, Basis};
use super::context::Campaign;
use super::searchers::Searchers;
use crate::results::SweptPart;

/// The results of runs, and the scope of their verdicts.
type Stored = (Results, BTreeSet<String>);

pub(super) struct Cache<'c>(Vec<(Option<u32>, Box<dyn KeptRuns + 'c>)>);

impl<'c> Cache<'c> {
    /// `None` if the campaign or its scenario keeps no results.
    pub(super) fn of(campaign: &Campaign<'c>) -> Option<Cache<'c>> {
        Cache::of_study(campaign, campaign.extras.split.lacks_scripts())
    }

    fn of_study(campaign: &Campaign<'c>, lacks_scripts: bool) -> Option<Cache<'c>> {
        let Campaign { scenario, options, extras, .. } = *campaign;
        let hooks = scenario.scenario().hooks();
        let requests =
            &hooks.strategy()?.workload.as_ref().filter(|_| extras.keeps_sweep)?.requests;
        // A run continues after a known failure, and may then show another one.
        let rules = hash_of((
            (options.strict, lacks_scripts),
            Vec::from_iter(options.known.iter().map(ToString::to_string)),
        ));
        let all = (0..).map(Some).zip(requests.iter().map(String::as_str)).chain([(None, "")]);
        let entry =
            |(request, name)| Some((request, hooks.kept_runs(&format!("{rules:x} {name}"))?));
        all.map(entry).collect::<Option<_>>().map(Cache)
    }

    /// The results that are still valid, with their bases.
    pub(super) fn read(&self) -> (SweptPart, Bases) {
        let (mut part, mut bases) = (SweptPart::default(), Bases::new());
        for (request, entry) in &self.0 {
            let Some((json, read, accepts_more)) = entry.read() else { continue };
            let Ok((mut results, scope)) = serde_json::from_str::<Stored>(&json) else { continue };
            results.drop_partial();
            if accepts_more {
                results.drop_failures();
            }
            part.results.merge(results);
            part.scope.extend(scope.iter().cloned());
            part.skipped.insert(*request);
            bases.insert(*request, Basis { sources: read.into_iter().collect(), scope });
        }
        (part, bases)
    }

    /// The files that have changed since an earlier sweep has read them. That sweep may have had the other study.
    pub(super) fn changed_files(campaign: &Campaign<'c>) -> BTreeSet<String> {
        let of_study = |lacks_scripts| {
            let Cache(entries) = Cache::of_study(campaign, lacks_scripts)?;
            let files = BTreeSet::from_iter(entries.iter().flat_map(|(_, it)| it.changed_files()));
            (!files.is_empty()).then_some(files)
        };
        let own = campaign.extras.split.lacks_scripts();
        [own, !own].into_iter().find_map(of_study).unwrap_or_default()
    }

    /// Replaces the entries that have new results.
    pub(super) fn write(&self, Searchers { scheduler, part, bases, .. }: &Searchers) {
        for (request, entry) in self.0.iter().filter(|it| !part.skipped.contains(&it.0)) {
            let Some(Basis { sources, scope }) = bases.get(request) else { continue };
            if let Ok(json) = serde_json::to_string(&(scheduler.results_of(*request), scope)) {
                entry.write(&json, &mut sources.iter());
            }
        }
    }
}
