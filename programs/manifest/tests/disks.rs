//! The changes that the disk of a node keeps without a sync.

use crate::Project;

/// A server that makes a change after some time, and checks it at each later start.
fn server(faults: &str, delay: &str) -> Project {
    let script = format!(
        "if test -e /started; then test $(cat /data/file) = text; \
         else : >/started; sync; sleep {delay}; mkdir /data; echo text >/data/file; fi; sleep 999"
    );
    Project::new(&format!(
        "name = \"test\"\nwarm_up = \"1s\"\nfaults = {{ {faults} }}\nnodes.db.run = ['sh', '-ec', '{script}']"
    ))
}

#[test]
#[ignore = "slow"]
fn no_crash_loses_a_change_of_the_warm_up() {
    let faults = "only = [\"power failure\"]";
    server(faults, "0").assert_passes(12);
    server(faults, "1").assert_fails(12, "", "");
}

#[test]
#[ignore = "slow"]
fn a_power_failure_keeps_old_changes() {
    // Only a fault of the page cache lets the mark overtake the data.
    let server = |age: u32| {
        let script = format!(
            "test ! -e /mark || test $(cat /file) = text; rm -f /mark; sync; \
             echo text >/file; sleep {age}; : >/mark; sleep 999"
        );
        Project::new(&format!(
            "name = \"test\"\nfaults = {{ only = [\"power failure\"], lasts = \"100s\" }}\n\
             nodes.db.run = ['sh', '-ec', '{script}']"
        ))
    };
    server(36).assert_passes(30);
    server(1).assert_fails(60, "", "");
}
