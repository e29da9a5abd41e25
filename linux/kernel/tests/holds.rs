//! The rules by which a search holds threads.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::preemption::{Odds, Plan, Rule};
use stormglass_kernel::{Kernel, ThreadId};
use stormglass_machine::{NodeId, Rng, Time};

/// A kernel with a rule, and a thread that is older than that rule.
fn kernel_with(rule: Rule) -> (Kernel, ThreadId) {
    let mut kernel = Kernel::new(NodeId(0), 1, Rng::new(0, "test", 0));
    let old = kernel.create_thread();
    let plan = Plan { rules: vec![rule], ..Plan::default() };
    kernel.begin_preemptions(plan.into(), &mut BTreeMap::new(), Time::MAX);
    (kernel, old)
}

/// The milliseconds of the holds before and after a call.
fn holds(kernel: &mut Kernel, thread: ThreadId, call: Sysno) -> [Option<u64>; 2] {
    [false, true].map(|is_after| kernel.pass_call(thread, call.id() as u64, is_after, 0)?.hold)
}

#[test]
fn only_a_new_thread_begins_late_and_only_once() {
    let (mut kernel, old) = kernel_with(Rule::AtStarts(Odds { seed: 0, one_in: 1, holds: 10 }));
    let new = kernel.create_thread();
    assert!(matches!(holds(&mut kernel, new, Sysno::read), [Some(250..=1_000), None]));
    for thread in [old, new, new, new] {
        assert_eq!(holds(&mut kernel, thread, Sysno::read), [None; 2]);
    }
}

#[test]
fn a_stall_holds_each_sync_until_its_end() {
    let seconds = Duration::from_secs;
    let (mut kernel, thread) = kernel_with(Rule::AtSyncs(seconds(2)..seconds(7)));
    let cases = [
        (1, Sysno::fsync, None),
        (2, Sysno::fsync, Some(5_000)),
        (6, Sysno::fdatasync, Some(1_000)),
        (6, Sysno::write, None),
        (7, Sysno::fsync, None),
    ];
    for (now, call, hold) in cases {
        kernel.set_disk_time(seconds(now), false);
        assert_eq!(holds(&mut kernel, thread, call), [hold, None], "{call} at {now} s");
    }
}
