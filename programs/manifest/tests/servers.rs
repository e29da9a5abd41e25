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

#[test]
fn a_replica_needs_one_primary_of_its_own_kind() {
    for (primary, replica, error) in [
        ("server = 'redis'", "server = 'redis', replica_of = 'db'", "only ready-made PostgreSQL"),
        ("server = 'mysql'", "server = 'mysql', replica_of = 'dbs'", "there is no group `dbs`"),
        ("server = 'mysql'", "server = 'mysql', replica_of = 'copy'", "copy is a replica itself"),
        ("server = 'redis'", "server = 'mysql', replica_of = 'db'", "db runs another server"),
        ("server = 'mysql'\ncount = 2", "server = 'mysql', replica_of = 'db'", "a primary is a"),
        ("server = 'mysql'\nfailover = 'mysql'", "server = 'mysql', replica_of = 'db'", "a read"),
    ] {
        let keys = format!("{primary}\n[nodes]\ncopy = {{ {replica} }}");
        assert_refused(&project(&keys, "true"), &format!("nodes.copy.replica_of: {error}"));
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_has_the_data_of_a_cached_job_and_follows_its_primary() {
    let keys = r#"server = "postgres"
        [nodes]
        copy = { server = "postgres", replica_of = "db" }
        job = { run = "psql -h db -U postgres -c 'create table t (a int)'", depends_on = "db", once = true, cache = true }"#;
    let check = r#"ask() { psql -h $1 -U postgres -Atc "$2"; }
        ask db 'insert into t values (7)' && ! ask copy 'delete from t' && [ "$(ask copy 'table t')" = 7 ]"#;
    project(keys, check).assert_passes(1);
}
