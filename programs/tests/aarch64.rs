//! Snapshots and preemption on ARM64. Most other tests of this crate need functions as nodes.
#![cfg(all(target_os = "linux", target_arch = "aarch64", target_env = "gnu"))]

mod kept_starts;
mod support;

use std::time::Duration;

use stormglass_campaign::{Options, campaign};
use stormglass_process::faults::GIVE_WAY_IN_CODE;
use stormglass_process::{Executable, Programs};
use stormglass_replay::{RawLog, Verdict, replay};
use stormglass_simulator::{Faults, Settings};

/// Loses an update only if a thread is preempted between two instructions.
const RACE: &str = r"
#include <pthread.h>
#include <unistd.h>
volatile int count;
void *deposit(void *unused) { return count++, unused; }
int main(void) {
    for (int round = 1; round <= 3; round++) {
        pthread_t threads[2];
        for (int nth = 0; nth < 2; nth++) pthread_create(threads + nth, 0, deposit, 0);
        for (int nth = 0; nth < 2; nth++) pthread_join(threads[nth], 0);
        if (count != 2 * round) return 1;
    }
    pause();
}";

#[test]
#[ignore = "slow"]
fn a_race_between_instructions_is_found_and_replayed() {
    let folder = tempfile::tempdir().unwrap();
    let executable = Executable::new(support::compile(folder.path(), RACE, &["-O2", "-pthread"]));
    let [storm, calm] = [Duration::from_secs(2), Duration::from_secs(1)];
    let programs = Programs::executables("race", 1, move |_| executable.clone())
        .settings(Settings { storm, calm, faults: Faults::NONE, ..Settings::default() })
        .switch(GIVE_WAY_IN_CODE.on());
    let out = folder.path().join("logs");
    let report = campaign(&programs, &Options { fail_fast: true, out, ..Options::new(0..1000) });
    let path = report.failures.first().and_then(|failure| failure.log.as_ref());
    let log = RawLog::open(path.unwrap_or_else(|| panic!("{report}"))).unwrap();
    let log = log.read(&programs).unwrap();
    let text = format!("{report}\n{}", log.story.join("\n"));
    assert!(text.contains("gives way to thread") && text.contains(" in deposit"), "{text}");
    assert_eq!((log.deviations.len(), replay(&programs, &log).verdict), (1, Verdict::Exact));
}
