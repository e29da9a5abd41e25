//! Rust's `campaign` and `check` sweep executables.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use stormglass_campaign::{Options, campaign, campaign_with_sweep, check};
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Faults, Settings};
use tempfile::TempDir;

use crate::executables::compile;

/// Rewrites its state in place once, and cannot start with an empty file.
const REWRITING: &str = r#"
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>
int main(void) {
    char byte;
    int file = open("state", O_RDONLY);
    if (file >= 0) assert(read(file, &byte, 1) == 1);
    usleep(1500000);
    if (file < 0) write(open("state", O_CREAT | O_WRONLY, 0600), "1", 1);
    for (;;) pause();
}"#;

fn rewriting() -> (TempDir, Programs) {
    let folder = tempfile::tempdir().unwrap();
    let executable = Executable::new(compile(folder.path(), REWRITING, &["-w"]));
    let (storm, faults) = (Duration::from_secs(2), Faults { crash: true, ..Faults::NONE });
    let programs = Programs::executables("rewriting", 1, move |_| executable.clone())
        .settings(Settings { storm, faults, ..Settings::default() })
        .warm_up(Duration::from_millis(100));
    (folder, programs)
}

#[test]
#[ignore = "slow"]
fn a_campaign_of_ten_seeds_has_a_sweep() {
    let (folder, programs) = rewriting();
    let options = Options { out: folder.path().into(), shrink_attempts: 0, ..Options::new(0..10) };
    let report = campaign(&programs, &options);
    assert!(report.swept_failures(&report.failures[0]) > 0, "{report}");
    assert_eq!(campaign_with_sweep(&programs, &options, 0).swept_runs(), 0);
}

#[test]
#[ignore = "slow"]
fn a_test_of_ten_seeds_has_a_sweep() {
    let (_folder, programs) = rewriting();
    let message = catch_unwind(AssertUnwindSafe(|| check(&programs, 0..10))).map_err(|it| {
        // The worker of a check ends by unwinding, too.
        it.downcast::<String>().unwrap_or_else(|other| std::panic::resume_unwind(other))
    });
    let message = message.expect_err("the kill between the two calls fails");
    assert!(message.contains("swept run") && message.contains("STORMGLASS_SWEEP="), "{message}");
}
