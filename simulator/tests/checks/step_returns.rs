//! A machine that loops for ever.

use stormglass_simulator::{Cluster, Event, FatalStep, Faults, STEP_RETURNS, Watch, World};

use crate::toy::{Behaviour, Input, Toy, from_fn, toys, under};

/// Counts requests; with the bug, the third one never comes to an end.
fn counter(planted: bool) -> impl Behaviour {
    from_fn(move |count, input, env| {
        if let Input::Request { .. } = input {
            *count += 1;
            if planted && *count == 3 {
                loop {
                    std::hint::spin_loop();
                }
            }
            env.persist(*count);
        }
    })
}

/// Counts events up to the third request of a node, as a process does that observes the run.
#[derive(Default)]
struct Observer {
    events: u64,
    asked: [u32; 2],
    last: Option<u64>,
}

impl Watch<Toy> for Observer {
    fn event(&mut self, _: &Cluster<Toy>, event: Event<'_, Toy>) {
        self.events += 1;
        if let Event::Input { node, input: Input::Request { .. } } = event {
            self.asked[node.index()] += 1;
            if self.asked[node.index()] == 3 {
                self.last.get_or_insert(self.events);
            }
        }
    }
}

#[test]
fn a_run_is_repeated_up_to_a_step_that_never_returns() {
    let counters = |planted| toys(2, under(Faults::ALL), move || counter(planted)).ask(9, |_| 1);
    let (healthy, planted) = (counters(false), counters(true));
    let (mut observed, mut world) = (World::new(&healthy), World::new(&planted));
    let mut met = 0;
    for seed in 0..100 {
        let mut observer = Observer::default();
        observed.watch(seed, &mut observer);
        let Some(events) = observer.last else { continue };
        met += 1;
        let [cause, detail] = ["u64", "no end"].map(str::to_owned);
        let fatal = FatalStep { events, cause, detail };
        let recorded = world.record_up_to(seed, &fatal);
        let failure = recorded.outcome.failure.clone().expect("it is a failure");
        assert_eq!((&*failure.property, &*failure.violation.cause), (STEP_RETURNS, "u64"));
        let replayed = world.replay_up_to(seed, &recorded.deviations, &fatal, &mut ());
        assert_eq!(replayed.outcome, recorded.outcome, "seed {seed}");
    }
    assert!(met > 50, "{met}");
}
