//! Failovers move a name, keep the old connections open, and lose no acknowledged write.

use crate::Project;
use crate::http::assert_refused;

const REDIS: &str = r#"run = "redis-server --protected-mode no --port 7000 --dir /data --appendonly yes --appendfsync always"
volumes."/data" = "data"
ready = { port = 7000 }
failover = "redis""#;

const POSTGRES: &str = r#"prepare = [
    "sh -c '/usr/lib/postgresql/*/bin/initdb -D /data -U postgres -A trust --no-locale --wal-segsize 1'",
    "sh -c 'echo host all all all trust >> /data/pg_hba.conf'",
    "sh -c 'echo create table t as select 0 n | /usr/lib/postgresql/*/bin/postgres --single -D /data postgres'",
]
run = """sh -c 'rm -f /data/postmaster.pid; exec /usr/lib/postgresql/*/bin/postgres -D /data -h 0.0.0.0 -k "" -c shared_buffers=8MB'"""
ready = { output = "ready to accept connections" }
restart = true
failover = "postgres""#;

/// A database, and an application that runs a script and meets no fault.
fn project(faults: &str, database: &str, script: &str) -> Project {
    Project::new(&format!(
        "name = \"test\"\nfaults = {{ only = [{faults}], lasts = \"2s\", recovery = \"2s\" }}\n\
         [nodes.app]\nrun = \"sh app.sh\"\ndepends_on = \"db\"\nfaults.only = []\n[nodes.db]\n{database}"
    ))
    .with("app.sh", script)
}

/// Counts with a new connection each time. Exits with 3 if an acknowledged number returns, and else runs `then`.
fn counting(command: &str, then: &str) -> String {
    format!(
        "last=0; while sleep 0.3; do n=$({command} 2>/dev/null); case $n in ''|*[!0-9]*) continue;; esac
        [ $n -gt $last ] || exit 3; last=$n; {then}; done"
    )
}

const HAS_MOVED: &str = "grep -q '^10.0.0.3 db$' /etc/hosts && exit 7";

#[test]
fn the_commands_run_before_the_name_moves() {
    let with = |promote: &str, script: &str| {
        let keys = format!(
            "count = 2\nrun = 'sleep 1000'\n[nodes.db.failover]\nwithin = '3s'\n\
             demote = \"sh -c 'test {{name}} = db-0'\"\npromote = {promote:?}"
        );
        project("", &keys, &format!("while sleep 0.5; do {script}; done"))
    };
    with("sh -c 'test {name} = db-1'", HAS_MOVED).assert_fails(4, "", "status 7");
    with("true", "[ $(grep -c ' db$' /etc/hosts) = 1 ] || exit 3").assert_passes(4);
    let detail = "the promotion of db-1 has not succeeded within 3s without faults: its command has exited with status 1";
    with("false", HAS_MOVED).assert_fails(4, "deploys and failovers finish", detail);
}

#[test]
#[ignore = "slow"]
fn a_failover_is_swept_and_told_unless_it_is_off() {
    let keys = "count = 2\nrun = 'sleep 1000'\nfailover.promote = 'true'";
    let project = project("", keys, &format!("while sleep 0.5; do {HAS_MOVED}; done"));
    project.assert_swept(&["a failover of db", "status 7"]);
    let text = std::fs::read_to_string(project.0.path().join("stormglass.toml")).unwrap();
    let text = text.replacen("only = []", "off = ['failover', 'kill']", 1);
    let project = project.with("stormglass.toml", text);
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let strategy =
        stormglass_simulator::Scenario::hooks(&scenario).strategy().expect("programs have one");
    assert!(strategy.workload.as_ref().expect("it is swept").procedures.is_empty());
}

#[test]
#[ignore = "slow"]
fn an_old_connection_stays_on_the_read_only_redis() {
    let script =
        "redis-cli -h db -p 7000 -r -1 -i 0.3 incr n 2>&1 | { grep -q READONLY && kill $$; }";
    project("", REDIS, script).assert_fails(4, "", "SIGTERM");
}

#[test]
#[ignore = "slow"]
fn redis_keeps_each_acknowledged_write() {
    let count = "timeout 1 redis-cli -h db -p 7000 incr n";
    project("", REDIS, &counting(count, HAS_MOVED)).assert_fails(4, "", "status 7");
    project(r#""crash", "pause""#, REDIS, &counting(count, ":")).assert_passes(6);
}

#[test]
#[ignore = "slow"]
fn postgres_keeps_each_acknowledged_write() {
    let count = "timeout 2 /usr/lib/postgresql/*/bin/psql -h db -U postgres -qAt \
                 -c 'begin read write; update t set n = n + 1 returning n; commit' -v ON_ERROR_STOP=1 >/tmp/n && cat /tmp/n";
    let count = format!("{{ {count}; }}");
    project("", POSTGRES, &counting(&count, HAS_MOVED)).assert_fails(4, "", "status 7");
    project(r#""crash""#, POSTGRES, &counting(&count, ":")).assert_passes(3);
}

#[test]
fn a_wrong_failover_names_its_remedy() {
    for (keys, remedy) in [
        ("failover = 'postgre'", "did you mean `postgres`?"),
        ("failover = 'postgres'", "set PGDATA in `env`"),
        ("failover = 'redis'\ncount = 2", "adds its own standby"),
        ("failover = { promote = 'true' }", "the group has no replica"),
        ("failover = { demote = 'true' }\ncount = 2", "`promote` is missing"),
        ("failover = 'redis'\n[deploy]\ngroups = 'db'", "has a `failover`"),
        (
            "failover = 'redis'\nvolumes.'/a' = 'a'\n[nodes.b]\nrun = 'true'\nvolumes.'/a' = 'a'",
            "shares /a with another node",
        ),
    ] {
        assert_refused(&project("", &format!("run = 'sleep 1000'\n{keys}"), ""), remedy);
    }
    assert_refused(&project("'failover'", "run = 'true'", ""), "no failover is described");
    let of_group = "run = 'true'\nfaults.off = ['failover']";
    assert_refused(&project("", of_group, ""), "belongs in [faults]");
}

#[test]
#[ignore = "slow"]
fn the_password_of_redis_may_have_any_form() {
    for run in [
        r#"redis-server --dir /tmp --requirepass "a $b==""#,
        r#"sh -c 'exec redis-server --requirepass "$WORD" --dir /tmp'"#,
        "sh -c 'exec redis-server --requirepass $(echo a) --dir /tmp'",
    ] {
        let keys = "env.WORD = 'a b'\nready.port = 6379\nfailover = 'redis'";
        let text = format!("name = 'a'\nfaults.only = []\n[nodes.db]\nrun = {run:?}\n{keys}");
        let report = Project::new(&text).swept();
        assert!(report.passed && report.swept_runs() > 1, "{report}");
    }
}
