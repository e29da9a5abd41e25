//! Checks that the machines are correct, and that each bug is real.

use std::path::Path;

use serde::Deserialize;
use stormglass_machine::Machine;
use stormglass_protocols::{Protocol, Visitor, visit_all};
use stormglass_simulator::{Deviation, Scenario, World};

/// A file in `runs`: a run that shows a bug, and passes without any one of its deviations.
#[derive(Deserialize)]
struct Run<R> {
    /// Determines only the random timeouts of the nodes, and the origins of their clocks.
    seed: u64,
    deviations: Vec<Deviation<R>>,
}

#[test]
fn each_saved_run_fails_with_its_bug_and_passes_without_it() {
    struct Replays;

    impl Visitor for Replays {
        fn visit<S: Scenario>(&mut self, protocol: Protocol<S>) {
            for bug in protocol.bugs {
                let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("runs");
                let text = std::fs::read_to_string(folder.join(bug.name).with_extension("json"));
                let run: Run<<S::Machine as Machine>::Request> =
                    serde_json::from_str(&text.expect(bug.name)).expect(bug.name);
                let violated = |bug| {
                    let scenario = protocol.scenario(bug);
                    let replayed =
                        World::new(&scenario).replay(run.seed, &run.deviations, u64::MAX);
                    replayed.outcome.failure.map(|failure| failure.property)
                };
                assert_eq!(
                    violated(Some(bug.name)).as_deref(),
                    Some(bug.caught_by),
                    "{}",
                    bug.name
                );
                assert_eq!(violated(None), None, "without {}", bug.name);
            }
        }
    }

    visit_all(&mut Replays);
}

#[test]
fn healthy_machines_commit_entries_and_keep_their_promises() {
    struct Searches;

    impl Visitor for Searches {
        fn visit<S: Scenario>(&mut self, protocol: Protocol<S>) {
            let scenario = protocol.scenario(None);
            let mut world = World::new(&scenario);
            for seed in 0..100 {
                assert_eq!(world.search(seed).failure, None, "{}, seed {seed}", protocol.name);
            }
            let reached = world.sometimes();
            assert!(matches!(reached, [(_, 1..)]), "{}: {reached:?}", protocol.name);
        }
    }

    visit_all(&mut Searches);
}
