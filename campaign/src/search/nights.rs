//! Keeps a sweep in the ledger, so that the next night continues it if it tests the same build.

use std::path::PathBuf;

use stormglass_machine::internal::hash_of;
use stormglass_replay::write_whole;

use super::checkpoint::{read_checked, write_checked};
use super::context::Campaign;
use crate::build::build_digest;
use crate::progress::note;
use crate::results::SweptPart;
use crate::words::file_name;

/// Git merges two sweeps without a conflict. The checksum of the result is wrong, so the next night sweeps anew.
const ATTRIBUTES: &[u8] = b"* -text merge=union\n";

/// The file of a scenario's sweep in a ledger.
pub(super) struct KeptSweep {
    path: PathBuf,
    /// Digests of all that the verdicts of its runs depend on.
    build: String,
}

impl KeptSweep {
    /// `None` without a ledger, or if the build of the programs is unknown.
    pub(super) fn of(campaign: &Campaign<'_>) -> Option<KeptSweep> {
        let Campaign { scenario, options, extras, .. } = *campaign;
        let ledger = extras.ledger?;
        scenario.begin_phase("compares the files with those of the last night");
        let sources = scenario.scenario().hooks().hash_of_sources(&[ledger, &options.out])?;
        let baseline = scenario.scenario().hooks().baseline()?.outcome.chain;
        // A run continues after a known failure, and may then show another one.
        let rules = hash_of((
            options.strict,
            Vec::from_iter(options.known.iter().map(ToString::to_string)),
        ));
        let name = file_name(scenario.name(), scenario.planted, "");
        Some(KeptSweep {
            path: ledger.join(format!("sweeps/{name}.checkpoint")),
            build: format!("{} {sources} {baseline:016x} {rules:016x}", build_digest()),
        })
    }

    /// The sweep of the earlier nights, unless the file is of another build, or damaged as by a merge.
    pub(super) fn read(&self, progress: bool) -> Option<SweptPart> {
        let (build, part) = read_checked::<String, SweptPart>(&self.path)?;
        let Some(mut part) = part.filter(|_| build == self.build) else {
            let reason = "a file, a program or a known failure has changed";
            progress.then(|| {
                note(&format!("{}: the sweep begins anew, since {reason}", self.path.display()))
            });
            return None;
        };
        part.results.drop_partial();
        Some(SweptPart { earlier_runs: part.results.count(), ..part })
    }

    pub(super) fn write(&self, part: &SweptPart) {
        let attributes = self.path.with_file_name(".gitattributes");
        if part.results.count() > part.earlier_runs
            && let Err(error) = write_checked(&self.path, &self.build, part)
                .and_then(|()| write_whole(&attributes, ATTRIBUTES))
        {
            note(&format!("the next night will repeat the sweep: {error}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::Time;
    use stormglass_searchers::Made;
    use stormglass_simulator::Outcome;
    use stormglass_simulator::internal::execution::{Observed, RunSpec};

    use super::*;

    #[test]
    fn the_next_night_repeats_a_run_whose_worker_has_died() {
        let (folder, mut part) = (tempfile::tempdir().unwrap(), SweptPart::default());
        for (seed, is_partial) in [(0, false), (1, true)] {
            let observed =
                Observed::of(Outcome { failure: None, chain: 0, events: 1, time: Time::ZERO });
            part.results.add(&RunSpec::of_seed(seed), Made { observed, fatal: None, is_partial });
        }
        let kept =
            KeptSweep { path: folder.path().join("shop.checkpoint"), build: "same".to_owned() };
        kept.write(&part);
        let next = kept.read(false).unwrap();
        assert!(next.earlier_runs == 1 && next.results.get(&RunSpec::of_seed(0)).is_some());
    }
}
