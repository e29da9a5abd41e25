//! The real timer that looks for spinning threads must leave no trace in a run.

use std::collections::BTreeMap;
use std::hint::black_box;
use std::path::Path;
use std::thread;
use std::time::Duration;

use stormglass_host::internal::Sites;
use stormglass_kernel::Kernel;
use stormglass_kernel::internal::preemption::{Breakpoint, Plan, PreemptionPoint};
use stormglass_machine::{NodeId, Rng, Time};
use stormglass_symbols::Process;
use stormglass_symbols::internal::OWN_EXECUTABLE;

use crate::{forked, sleep};

/// Number of breakpoints that a thread passes after a preemption, which starts the timer, if it adds so many numbers.
fn passes(breakpoints: Vec<Breakpoint>, numbers: u64) -> u64 {
    let kernel = Kernel::new(NodeId(0), 1, Rng::new(0, "test", 0));
    let mut process = Process::new(kernel, move || {
        thread::spawn(|| sleep(10_000));
        drop(std::fs::File::open("missing"));
        sleep(1);
        black_box((0..numbers).map(black_box).sum::<u64>());
        sleep(10_000);
    });
    let mut step = |plan: Plan, now: Time| {
        let preempts = !plan.listed.is_empty();
        process.kernel().begin_step(now, now);
        process.kernel().begin_preemptions(plan.into(), &mut BTreeMap::new(), Time::MAX);
        process.run().unwrap();
        assert_eq!(process.kernel().take_preempted().is_some(), preempts);
        process.run().unwrap();
        while process.kernel().resume_preempted() {
            process.run().unwrap();
        }
        process.kernel().end_preemptions(&mut BTreeMap::new())[1]
    };
    let listed = [((PreemptionPoint::before(libc::SYS_open as u64), 0), None)].into();
    step(Plan { listed, ..Plan::default() }, Time::ZERO);
    let choose = Box::new(move |_: &Path| breakpoints.clone());
    let plan = Plan { breakpoints: Some(choose), holds_in_code: true, ..Plan::default() };
    step(plan, Time::ZERO + Duration::from_secs(1))
}

#[test]
fn a_long_computation_passes_the_same_breakpoints_as_a_short_one() {
    let sites = Sites::find(OWN_EXECUTABLE.as_ref(), true);
    let samples = (0..64).flat_map(|nth| sites.sample(nth << 58, [None, Some(64), None]));
    let of_runtimes = Vec::from_iter(samples);
    let [short, long] =
        [1, 3_000_000].map(|count| forked(0, || passes(of_runtimes.clone(), count)));
    assert_eq!(short, long);
}
