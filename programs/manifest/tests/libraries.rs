//! Seeds find races in shared libraries, and their logs name the library.

use std::process::Command;

use stormglass_campaign::{Options, Runnable as _};
use stormglass_replay::RawLog;

use crate::Project;

/// Asserts that a seed loses a deposit, that its log replays, and that the log has these texts.
#[track_caller]
fn assert_found(way: &str, flags: &str, parts: &[&str]) {
    let manifest = format!(
        "name = 'account'
        nodes.bank = {{ run = './bank {way}', allow_exit = [0] }}
        faults = {{ only = ['give way in code'], lasts = '100ms', recovery = '100ms' }}"
    );
    let project = Project::new(&manifest).with("account.c", include_str!("libraries.c"));
    let script = format!(
        "cc -O1 {flags} -shared -fPIC -DLIBRARY account.c -o libloaded.so; cp libloaded.so liblinked.so.2
        cc -O1 account.c -L. -l:liblinked.so.2 -Wl,-rpath,'$ORIGIN' -pthread -ldl -o bank"
    );
    let built = Command::new("sh").args(["-ec", &script]).current_dir(&project.0).status();
    assert!(built.unwrap().success());
    let scenario = project.open().unwrap().scenario().unwrap();
    let report = scenario.campaign(&Options { fail_fast: true, ..project.options(0..2000) });
    let path = report.failures.first().and_then(|it| it.log.as_ref());
    let path = path.unwrap_or_else(|| panic!("{report}"));
    assert_eq!(scenario.replay(&RawLog::open(path).unwrap()).unwrap().verdict, "exact");
    let log = std::fs::read_to_string(path).unwrap();
    assert!(parts.iter().all(|part| log.contains(part)), "{log}");
}

#[test]
#[ignore = "slow"]
fn a_race_in_a_linked_library_has_its_line() {
    assert_found("linked", "-g", &["in deposit of the library liblinked.so", "account.c:13"]);
}

#[test]
#[ignore = "slow"]
fn a_race_is_found_in_a_library_that_is_loaded_after_the_first_threads() {
    assert_found("loaded", "", &["in deposit of the library libloaded.so"]);
}

#[test]
#[ignore = "slow"]
fn a_race_is_found_in_a_stripped_library_of_a_child() {
    assert_found("forked", "-s", &["in deposit of the library liblinked.so"]);
}
