//! The key `server`.

use crate::Project;
use crate::http::assert_refused;

/// A server with these keys, and a check that must succeed in a run without faults.
fn project(keys: &str, check: &str) -> Project {
    Project::new(&format!(
        "name = \"test\"\nfaults = {{ only = [], lasts = \"10ms\", recovery = \"10ms\" }}\n\
         checks.finally = \"sh check.sh\"\n[nodes.db]\n{keys}"
    ))
    .with("check.sh", check)
}

#[test]
#[ignore = "slow"]
fn the_keys_of_a_group_extend_those_of_its_server() {
    let keys = r#"server = "redis"
        server_options = "--port 7000 --appendfsync no --include /tmp/own.conf"
        ready.output = "Ready to accept"
        prepare = "sh -c 'echo databases 3 >/tmp/own.conf'""#;
    let check = r#"[ "$(redis-cli -h db -p 7000 config get appendfsync | xargs)" = "appendfsync no" ] &&
        redis-cli -h db -p 7000 config get databases | grep -qx 3"#;
    project(keys, check).assert_passes(1);
    project("server = 'redis'", "redis-cli -h db config get appendfsync | grep -qx always")
        .assert_passes(1);
}

#[test]
fn errors_point_at_the_keys_of_the_user() {
    for (keys, error) in [
        ("server = 'postgresql'", "5: nodes.db.server: there is no server `postgresql`; did you"),
        ("server = ['redis']", "nodes.db.server: is an array"),
        ("server = 'redis'\nrun = 'true'", "6: nodes.db.run: `server` runs the installed"),
        ("server_options = '-v'\nrun = 'true'", "the group has no `server`"),
        ("server = 'redis'\nserver_options = '\"a'", "6: nodes.db.run: "),
    ] {
        assert_refused(&project(keys, "true"), error);
    }
}
