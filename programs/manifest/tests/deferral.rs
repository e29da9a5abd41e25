//! A study may defer its scripts. The second half of a campaign and the replay of a script still have them.

use std::time::Duration;

use stormglass_campaign::internal::{Extras, Handover, Split};
use stormglass_campaign::{Options, Runnable as _};
use stormglass_manifest::internal::Pinned;
use stormglass_manifest::{Manifest, Source};
use stormglass_replay::RawLog;

use crate::Project;

/// A service whose page stays stale if it is read during a write. Only a script shows that.
const MANIFEST: &str = "name = 'notes'
    nodes.web.run = '/usr/bin/python3 -S detours.py early'
    faults = { only = ['hold at call'], latency = '500us' }
    clients = { url = 'http://web', operations = 1, flow.use = [
        { request = 'POST /create/0', json.title = 'Draft {fresh}' },
        { request = 'POST /change/{1.id}', json.title = 'Final {fresh}' },
        'GET /show/{1.id}'] }";

fn lacks_scripts(manifest: &Manifest) -> bool {
    manifest.listed_with_deferral().expect("its nodes start").1
}

#[test]
#[ignore = "slow"]
fn the_second_half_of_a_campaign_finds_the_bug_of_a_script() {
    let project = Project::new(MANIFEST).with("detours.py", include_str!("detours.py"));
    let whole = project.open().expect("it is valid");
    let early = whole.deferring_scripts(Some(Duration::ZERO));
    let handover = Handover::default();
    let options = Options { fail_fast: true, shrink_attempts: 0, ..project.options(0..1) };
    let campaign = |manifest: &Manifest, split| {
        let extras = Extras { swept_runs: u64::MAX, split, ..Extras::default() };
        manifest.scenario().expect("its nodes start").campaign_with(&options, extras)
    };
    assert!(lacks_scripts(&early));
    let first = campaign(&early, Split::First(&handover));
    assert!(first.failures.is_empty() && first.seeds_run == 0, "{first}");
    assert!(first.scope().sweep.is_some_and(|it| it.runs > 0 && !it.complete), "{first}");

    let second = campaign(&whole, Split::Second(&handover));
    let found = second.failures.first().unwrap_or_else(|| panic!("{second}"));
    assert!(found.signature.contains("stale: POST /change"), "{second}");

    let stored = format!("{}/tests/detours/looks.json", env!("CARGO_MANIFEST_DIR"));
    for path in [found.log.clone().expect("it has a log"), stored.into()] {
        // A new folder has no cached study.
        let project = Project::new(MANIFEST).with("detours.py", include_str!("detours.py"));
        let log = RawLog::open(&path).expect("it opens");
        let manifest =
            Manifest::of_log_with(&log, Source::Folder(project.0.path()), Pinned::Dependencies);
        assert!(!lacks_scripts(&manifest.expect("it is valid").expect("the log has one")));
    }
}
