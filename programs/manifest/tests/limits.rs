//! The key `limits`.

use crate::Project;

fn project(script: &str, rest: &str) -> Project {
    let faults = "[faults]\nonly = []\nlasts = \"1s\"";
    let node = format!("[nodes.db]\nrun = \"sh -c '{script}; sleep 1000'\"\nrestart = true");
    Project::new(&format!("name = \"test\"\n{node}\n{rest}\n{faults}"))
}

#[test]
#[ignore = "slow"]
fn a_failure_names_the_node_and_the_line_that_raises_its_limit() {
    for (script, key, low, raised) in [
        ("dd if=/dev/zero of=/dev/null bs=9M count=1", "memory", "\"8 MB\"", "\"16MiB\""),
        ("head -c 2M /dev/zero >/file", "disk", "\"1.5m\"", "\"3072KiB\""),
        ("sleep 1 | sleep 1", "threads", "2", "4"),
        ("sleep 1 | sleep 1", "processes", "2", "4"),
        ("dd if=/dev/zero of=/dev/null bs=1 count=6000", "calls", "10000", "20000"),
    ] {
        let [low, raised] = [low, raised].map(|value| format!("limits.{key} = {value}"));
        let detail = project(script, &low).failure(1).expect(key).detail.unwrap();
        assert!(detail.contains("db-0 ") && detail.contains(&raised), "{detail}");
        assert!(detail.contains("passes without its faults, do not raise the limit"), "{detail}");
        project(script, &raised).assert_passes(1);
    }
}

#[test]
fn checks_and_preparations_have_limits() {
    let command = "\"sh -c 'true | true'\"\nlimits.processes = 1";
    let check = project("true", &format!("[checks]\nfinally = {command}"));
    check.assert_fails(1, "", "finally-0 has more than 1 processes");
    let prepared = project("true", &format!("prepare = {command}"));
    let error = prepared.open().unwrap().scenario().err().unwrap().to_string();
    assert!(error.contains("limits.processes = 2"), "{error}");
}

#[test]
fn a_wrong_size_is_refused_with_its_line() {
    for size in ["8", "'8'", "'GiB'", "'-1GiB'", "'8 gigs'", "'1KiB'", "'2TiB'", "'1gé'"] {
        let error = project("true", &format!("limits.memory = {size}")).open().unwrap_err();
        assert!(error.contains("5: nodes.db.limits.memory: write a size from"), "{error}");
    }
}
