//! Rolling deploys of `web.c`: the promise, the order of the steps, and the old side.

use std::fs;
use std::process::Command;

use stormglass_campaign::Runnable as _;

use crate::Project;
use crate::compose::running::services;
use crate::http::{assert_refused, clients, web};

const DROPS: &str = "a deploy drops no request";
const STUCK: &str = "deploys and failovers finish";
const ECHO: &str = "http.echo = 'POST /echo'";

/// Two servers that run a script. `deploy` continues that table, in which the old side lets each seed deploy.
fn deployed(faults: &str, script: &str, requests: &str, deploy: &str) -> Project {
    let manifest = format!(
        r#"name = "test"
        faults = {{ only = [{faults}], lasts = "1s", recovery = "1s" }}
        nodes.web = {{ count = 2, run = "sh web.sh", volumes."/shared" = "shared" }}
        [clients]
        url = "http://web"
        operations = 2
        {requests}
        [deploy]
        old.env.OLD = "1"
        drops_nothing = true
        {deploy}"#
    );
    web("", "", "")
        .with("stormglass.toml", manifest)
        .with("web.sh", format!("{script}\nexec /project/web"))
}

fn rolling(script: &str, requests: &str, deploy: &str) -> Project {
    deployed("", script, requests, &format!("groups = 'web'\n{deploy}"))
}

#[test]
#[ignore = "slow"]
fn a_server_must_outlast_its_removal_from_the_balancer() {
    rolling("", ECHO, "").assert_fails(
        1,
        DROPS,
        "The balancer sends to a node for 1s after its stop signal",
    );
    rolling("", ECHO, "pre_stop = '700ms'").assert_fails(
        1,
        DROPS,
        "during the replacement of web-0",
    );
    rolling("", ECHO, "pre_stop = '1200ms'").assert_passes(2);
    rolling("", ECHO, "pre_stop = '1200ms'\nremoval_delay = '2s'")
        .assert_fails(1, DROPS, "refused");
    // It ignores the signal, and is killed at the end of the grace period.
    rolling("trap '' TERM", ECHO, "grace_period = '2s'").assert_passes(1);
    rolling("trap '' TERM", ECHO, "grace_period = '500ms'").assert_fails(1, DROPS, "");
    // A retry goes through the balancer again.
    rolling("", "http.echo = { request = 'POST /echo', retries = 9 }", "").assert_passes(1);
}

#[test]
fn a_request_in_flight_must_be_finished() {
    let slow = "http.slow = 'POST /slow'";
    rolling("", slow, "pre_stop = '100ms'\nremoval_delay = '100ms'").assert_fails(1, DROPS, "slow");
    // Only a request from just before the removal is still in flight at this signal.
    rolling("", slow, "pre_stop = '1800ms'").assert_fails(1, DROPS, "the replacement of web-0");
    rolling("", slow, "pre_stop = '4s'").assert_passes(1);
}

#[test]
fn a_deploy_has_the_grace_period_of_the_faults_and_names_it() {
    let project = rolling("trap '' TERM", "http.slow = 'POST /slow'", "removal_delay = '100ms'");
    project.assert_passes(1);
    edited(project, "only = []", "only = [], grace_period = '200ms'").assert_fails(
        1,
        DROPS,
        "`deploy.grace_period`",
    );
}

#[test]
#[ignore = "slow"]
fn a_report_says_if_no_deploy_was_checked_or_had_the_old_files() {
    let project = rolling("", ECHO, "pre_stop = '2s'");
    assert!(project.report(1).scope().reservations().is_empty());
    let project = edited(project, "old.env.OLD = \"1\"", "old.folder = '.'");
    let project = edited(project, "count = 2,", "count = 2, files.'/app' = '/usr/share/misc',");
    let warnings = project.report(1).scope().warnings.join("; ");
    assert!(
        warnings.contains("is today's code") && warnings.contains("lacks the files for /app"),
        "{warnings}"
    );
    let project = edited(project, "old.folder = '.'", "");
    let scenario = project.open().expect("it is valid").scenario().expect("it starts");
    // Half of the seeds have a deploy.
    let unchecked =
        Vec::from_iter((0..6).map(|seed| scenario.run_with_scope(seed, false).1.unchecked.len()));
    assert!(unchecked.contains(&0) && unchecked.contains(&1), "{unchecked:?}");
}

#[test]
fn the_next_node_waits_until_the_new_one_is_ready() {
    rolling("[ $OLD ] || sleep 20", ECHO, "pre_stop = '2s'").assert_passes(1);
    let stuck = rolling(
        "[ $OLD ] || sleep 99",
        ECHO,
        "pre_stop = '2s'\ngrace_period = '2s'\nwithin = '5s'",
    );
    let detail = "the replacement of web-0 has not succeeded within 5s without faults: the node does not listen at port 80";
    stuck.assert_fails(1, STUCK, detail);
}

#[test]
fn a_replacement_keeps_only_its_volumes() {
    let script = "if [ $OLD ]; then touch /tmp/a /shared/a; elif [ -e /tmp/a ] || [ ! -e /shared/a ]; then exit 7; fi";
    let project = rolling(script, ECHO, "pre_stop = '2s'");
    project.assert_passes(1);
    edited(project, "count = 2,", "count = 2, recreate = false,").assert_fails(1, "", "status 7");
}

fn edited(project: Project, old: &str, new: &str) -> Project {
    let text = fs::read_to_string(project.0.path().join("stormglass.toml")).expect("it exists");
    assert!(text.contains(old));
    project.with("stormglass.toml", text.replace(old, new))
}

#[test]
#[ignore = "slow"]
fn only_errors_that_the_deploy_explains_are_drops() {
    let safe = "pre_stop = '2s'";
    rolling("", "http.buy = 'POST /stock'", safe).assert_passes(1);
    rolling("", &format!("{ECHO}\nhttp.odd = 'POST /status/500'\nmay_fail = 'odd'"), safe)
        .assert_passes(1);
    let faults = r#""crash", "pause", "clog", "connection reset", "graceful stop""#;
    deployed(faults, "", ECHO, &format!("groups = 'web'\n{safe}")).assert_passes(12);
}

#[test]
fn the_name_of_the_group_leaves_out_a_removed_node() {
    // It fails if the name has ever led to web-1 alone, and then to web-0 alone.
    let watcher = r#"seen=; while sleep 0.5; do
        set -- $(grep ' web$' /etc/hosts); [ $# = 2 ] && case $seen$1 in 10.0.0.2) seen=+;; +10.0.0.1) exit 7;; esac; done"#;
    let project = rolling("", ECHO, "pre_stop = '2s'\n[nodes.watcher]\nrun = 'sh watcher.sh'");
    let project = edited(project, "nodes.web = {", "[nodes]\nweb = {");
    project.with("watcher.sh", watcher).assert_fails(1, "", "status 7");
}

/// The servers answer with a file of their release, which a migration writes. The new one also runs `change`.
fn migrated(groups: &str, change: &str) -> Project {
    let project = deployed(
        "",
        "cd /shared/release$OLD",
        "http.get = 'GET /canned'",
        &format!("groups = {groups}\npre_stop = '2s'"),
    );
    let job = r#"depends_on = "migrate" }
        nodes.migrate = { run = "sh migrate.sh", once = true, volumes."/shared" = "shared" }
        [clients]"#;
    let script = format!(
        "cd /shared; answer() {{ mkdir -p $1; printf 'HTTP/1.1 %s X\\r\\nContent-Length: 0\\r\\n\\r\\n' $2 >$1/canned; }}
        answer release 200; answer release1 200; [ $OLD ] || {change}"
    );
    edited(project, " }\n        [clients]", &format!(", {job}")).with("migrate.sh", script)
}

#[test]
#[ignore = "slow"]
fn a_node_that_runs_once_runs_again_at_its_turn() {
    let [first, last] = ["['migrate', 'web']", "['web', 'migrate']"];
    migrated(first, "true").assert_passes(1);
    migrated(first, "answer release1 500").assert_fails(1, DROPS, "500");
    migrated(last, "answer release1 500").assert_passes(1);
    migrated(first, "exit 7").assert_fails(1, "", "status 7");
}

#[test]
#[ignore = "slow"]
fn a_deploy_is_swept_shrunk_and_told() {
    // No seed needs to deploy.
    let project = edited(rolling("", ECHO, ""), "old.env.OLD = \"1\"", "");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    assert!((0..8).any(|seed| scenario.run(seed, false).passed));
    project.assert_swept(&["a rolling deploy begins at"]);
    let report = project.report(8).to_string();
    assert!(report.contains("a rolling deploy begins at"), "{report}");
    assert!(!report.contains("CRASHES"), "{report}");
}

#[test]
#[ignore = "slow"]
fn without_the_deploy_all_nodes_run_the_new_release() {
    let project = rolling("[ -z $OLD ] || exit 3", ECHO, "");
    edited(project, "only = []", "off = ['deploy', 'kill']").assert_passes(1);
}

#[test]
fn the_old_side_is_a_folder_or_a_revision() {
    // The old release writes to a folder that the new one lacks, and needs today's packages.
    let old = "ls node_modules/a && echo a >>gone/a && touch /shared/old || exit 3\nexec ./web";
    let new = "[ -e /shared/old ] && exit 7";
    let project = rolling("", ECHO, "pre_stop = '2s'\nold.revision = 'HEAD'").with("web.sh", old);
    let shell = |project: &Project, script: &str| {
        let mut command = Command::new("sh");
        command.args(["-ec", script]).current_dir(project.0.path());
        let ran = command.env("GIT_CONFIG_GLOBAL", "/dev/null").output().expect("there is a shell");
        assert!(ran.status.success(), "{ran:?}");
        ran.stdout
    };
    assert_refused(&project, "the manifest must lie in a git repository");
    shell(&project, "mkdir gone; : >gone/a; git init -q; git add .; git -c user.name=a -c user.email=a@a commit -qm old
        mkdir before; cp -r web web.sh gone before; rm -r gone; mkdir node_modules; : >node_modules/a");
    let project = project.with("web.sh", new);
    let status = shell(&project, "git status --porcelain");
    project.assert_fails(1, "", "status 7");
    assert_eq!(shell(&project, "git status --porcelain"), status);
    let project = edited(project, "'HEAD'", "'--help'");
    assert_refused(&project, "git has no commit `--help`");
    edited(project, "revision = '--help'", "folder = 'before'").assert_fails(1, "", "status 7");
}

#[test]
fn a_group_has_its_own_old_keys() {
    let old = "pre_stop = '2s'\nold.nodes.web.run = \"sh -c 'touch /shared/old; exec ./web'\"";
    rolling("[ -e /shared/old ] && exit 7", ECHO, old).assert_fails(1, "", "status 7");
}

#[test]
fn a_wrong_deploy_names_its_remedy() {
    for (keys, remedy) in [
        ("groups = 'wbe'", "did you mean `web`?"),
        ("groups = []", "is empty"),
        ("groups = ['web', 'web']", "listed twice"),
        ("groups = 'web'\npre_stop = '11s'", "raise `grace_period`"),
        ("groups = 'web'\nold.folder = 'missing'", "there is no such folder"),
        ("groups = 'web'\nold.folder = '.'\nold.revision = 'a'", "remove one of them"),
        ("groups = 'web'\nold.nodes.web.count = 3", "unknown key"),
        ("groups = 'web'\nold.nodes.db.run = 'true'", "unknown key"),
    ] {
        assert_refused(&deployed("", "", ECHO, keys), remedy);
    }
    let with_folder = deployed("", "", ECHO, "groups = 'web'\nold.folder = '.'");
    assert_refused(&edited(with_folder, "\"/shared\"", "\"/project\""), "would hide the old code");
    for (keys, remedy) in [
        ("count = 1,", "raise its `count`"),
        ("count = 2, prepare = 'true',", "move its `prepare` into `run`"),
        ("count = 2, upgrade = 'true',", "has the key `upgrade`"),
    ] {
        assert_refused(&edited(rolling("", ECHO, ""), "count = 2,", keys), remedy);
    }
}

#[test]
#[ignore = "slow"]
fn the_requests_during_a_deploy_fit_the_checkers() {
    let deploy = "[nodes.idle]\nrun = 'sleep 1000'\n[deploy]\ngroups = 'idle'\nold.env.A = 1\ndrops_nothing = true";
    for keys in [
        "checker = 'identifiers'\nhttp.generate = 'POST /add/1'",
        "checker = 'transactions'\nhttp.txn = { request = 'POST /txn', json = '{txn}' }",
        "checker = 'bank'\nhttp = { transfer = 'POST /transfer/{from}/{to}/{amount}', read = 'GET /accounts' }",
        "checker = 'stream'\nhttp = { publish = 'POST /items/{value}', watch = 'GET /events/{from}' }",
        "http.job = { request = 'POST /jobs', json = { id = '{number}' } }\n[checks.work]\nrequest = 'job'\n\
         id = '{number}'\nexactly_once = true\nwithin = '5s'\ndone = { request = 'GET /items', value = '*.id' }",
    ] {
        clients("", &format!("{keys}\n{deploy}")).assert_passes(1);
    }
}

#[test]
fn a_service_begins_with_its_old_image() {
    let with = |old: &str| {
        let service =
            "web: { @, command: [sh, -c, '[ $$SG_OF_IMAGE ] || exit 7; exec tool serve'] }";
        services("", service).with(
            "stormglass.toml",
            format!("compose = 'compose.yaml'\n[deploy]\ngroups = 'web'\nold.{old}"),
        )
    };
    let project = with("image = './server'");
    assert_eq!(project.open().expect("it is valid").images().count(), 2);
    project.assert_fails(1, "", "status 7");
    assert_refused(&with("folder = '.'"), "name the old one in `deploy.old.image`");
}
