//! The loss of the process that makes the run without faults.

use std::fs;

use stormglass_process::{Executable, Programs};
use stormglass_simulator::Scenario;
use stormglass_simulator::internal::cancel::unless_abandoned;

/// The profile after so many of these processes have ended early, unless that ends the work.
fn profile_after(losses: u32) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    let marks = folder.path().to_owned();
    let programs = Programs::executables("lost", 1, |_| Executable::new("sleep").arg("60"));
    let programs = programs.always("the process lives", move |_, _| {
        if (0..losses).any(|nth| fs::create_dir(marks.join(nth.to_string())).is_ok()) {
            std::process::abort();
        }
        Ok(())
    });
    unless_abandoned(|| format!("{:?}", programs.hooks().profile()))
}

#[test]
fn a_lost_run_is_repeated_and_a_second_loss_ends_the_work() {
    assert_eq!(profile_after(1).unwrap(), profile_after(0).unwrap());
    assert_eq!(profile_after(2), None);
}

#[test]
fn a_run_that_is_lost_after_its_fault_phase_leaves_the_usual_profile() {
    let programs = Programs::executables("lost", 1, |_| Executable::new("sleep").arg("60"));
    let programs = programs.finally("the process lives", |_| std::process::abort());
    let learned = unless_abandoned(|| {
        assert!(programs.hooks().baseline().is_none());
        format!("{:?}", programs.hooks().profile())
    });
    assert_eq!(learned.unwrap(), profile_after(0).unwrap());
}
