//! Steps that run once, the order of starts, readiness, and files of variables.

use stormglass_campaign::{Options, campaign};
use stormglass_replay::{Form, Picture, Simulate as _};
use stormglass_simulator::Scenario;

use crate::Project;
use crate::http::{assert_refused, web};
use crate::summaries::shop;

/// Succeeds if `web` answers a request with a text.
const ASK: &str = r#"exec 3<>/dev/tcp/web/80; printf '%s HTTP/1.1\r\n\r\n' "$1" >/tmp/a; cat /tmp/a >&3; [[ $(cat <&3) == $2 ]]"#;
const HEALTH: &str = "bash ask.sh 'GET /health' '*200*'";

#[test]
#[ignore = "slow"]
fn a_node_waits_until_a_url_or_a_command_succeeds() {
    for (ready, failure) in [
        ("url = 'http://localhost/health'", "The last try: HTTP 503 warming up"),
        (&format!("command = \"{HEALTH}\""), "The last try: it has exited with status 1"),
    ] {
        let with = |flaw, order| {
            let keys = format!(
                "ready.{ready}\n[nodes.next]\nrun = \"{HEALTH}\"\nonce = true\ndepends_on = {order}"
            );
            web("", flaw, &keys).with("ask.sh", ASK)
        };
        with("", "'web'").assert_passes(1);
        assert_refused(
            &with("", "{ web = 'started' }"),
            "next-0 has failed before all nodes were ready",
        );
        assert_refused(&with("ill", "'web'"), failure);
    }
}

#[test]
fn a_step_ends_before_its_dependents_start_and_never_runs_again() {
    // A second run would fail, as would a start in the first 5 s.
    let project = Project::new(
        r#"name = "test"
        start_date = 1970-01-01
        faults = { only = ["crash", "blackout"], lasts = "3s", learned_plan = false }
        nodes.app = { run = "sh -ec '[ $(date +%s) -ge 5 ]; exec sleep 1000'", depends_on = ["step"] }
        nodes.step = { run = "sh -ec '[ $(date +%s) = 0 ]; sleep 5'", once = true }"#,
    );
    project.assert_passes(4);
}

#[test]
#[ignore = "slow"]
fn faults_wait_for_a_step_that_outlasts_the_warm_up() {
    // The warm-up is measured with the first value. The step fails if it meets a crash of `web`.
    let script =
        r#"for ((n = 0; n < $1; n++)); do exec 3<>/dev/tcp/web/80 || exit; sleep 0.2; done"#;
    let manifest = r#"name = "test"
        seeds_per_start = 1
        settings.rounds = [1, 15]
        faults = { only = ["crash"], lasts = "5s", places = false }
        nodes.web = { run = "./shop web", ready.port = 80 }
        nodes.step = { run = "bash step.sh {settings.rounds}", once = true, depends_on = "web" }"#;
    shop(manifest).with("step.sh", script).assert_passes(10);
    let server = manifest.replace("once = true", "ready.output = 'done', faults.off = ['crash']");
    shop(&server).with("step.sh", format!("{script}; echo done; sleep 999")).assert_passes(10);
}

#[test]
fn a_step_that_outlasts_all_faults_is_reported() {
    let project = Project::new(
        r#"name = "test"
        seeds_per_start = 1
        settings.seconds = [0, 500]
        nodes.step = { run = "sleep {settings.seconds}", once = true }"#,
    );
    let report = campaign(&project.open().unwrap().scenario().unwrap(), &Options::new(0..10));
    assert!(report.to_string().contains("step-0 has outlasted the fault phase"), "{report}");
}

#[test]
fn a_step_that_fails_is_shown_or_repeated() {
    let step = "[nodes.step]\nrun = \"sh -c '[ -e /tmp/a ] || { echo no table; : >/tmp/a; exit 1; }'\"\nonce = true";
    assert_refused(&web("", "", step), "no table");
    web("", "", &format!("{step}\nrestart = true")).assert_passes(1);
}

#[test]
fn a_cached_step_leaves_the_files_of_its_servers_and_never_runs_in_a_seed() {
    // The server saves its data only when it stops.
    let project = Project::new(
        r#"name = "cached"
        faults = { only = ["crash"], lasts = "3s" }
        nodes.db = { run = "sh db.sh", ready.output = "up", volumes."/v" = "v" }
        nodes.step = { run = "sh -ec 'sleep 30; echo a >>/v/log'", once = true, cache = true, depends_on = "db", volumes."/v" = "v" }
        nodes.app = { run = "sh -ec '[ $(wc -l </v/log) = 1 ]; exec sleep 999'", depends_on = "step", volumes."/v" = "v" }"#,
    );
    let server = "[ ! -e /v/log ] || [ -e /saved ] || exit 1; trap ': >/saved; exit' TERM; echo up; sleep 999 & wait";
    let project = project.with("db.sh", server);
    project.assert_passes(4);
    assert!(Scenario::warm_up(&project.open().unwrap().scenario().unwrap()).as_secs() < 5);
    assert_refused(&project.with("db.sh", server.replace(": >/saved;", "")), "db-0 has failed");
}

#[test]
fn a_step_that_cannot_be_cached_is_refused() {
    let job = "[nodes.job]\nrun = 'false'\nonce = true\ncache = true\ndepends_on = 'a'";
    for (keys, problem) in [
        ("cache = true", "a-0 has `cache`, but does not run once"),
        ("once = true", "a-0 would run twice"),
        ("post_start.run = 'true'", "a-0 would run its `post_start` twice"),
        ("", "job-0 has failed"),
    ] {
        let manifest = format!("name = 'uncached'\n[nodes.a]\nrun = 'sleep 999'\n{keys}\n{job}");
        assert_refused(&Project::new(&manifest), problem);
    }
}

#[test]
fn an_impossible_order_is_refused() {
    let cycle = "depends_on = 'db'\n[nodes.db]\nrun = 'true'\ndepends_on = 'web'";
    assert_refused(&web("", "", cycle), "web-0 depends on db-0, which depends on web-0");
    assert_refused(
        &web("", "", "depends_on = 'wep'"),
        "toml:7: nodes.web.depends_on: `wep` is unknown; did you mean `web`?",
    );
    assert_refused(&web("", "", "once = true\nready.port = 80"), "is ready when it has ended");
}

fn with_variables(file: &str, script: &str) -> Project {
    let manifest = r#"name = "test"
        env_file = ".env"
        env = { B = "{name}", C = 2, D = 2 }
        faults.only = []
        nodes.idle.run = "sleep 1000"
        checks = { finally = "sh a.sh", env_file = ["own.env"], env = { D = 4 } }"#;
    Project::new(manifest).with(".env", file).with("own.env", "C=3\nD=3").with("a.sh", script)
}

#[test]
fn variables_come_from_files_and_tables_in_order() {
    let file = "# note\r\nexport A = 1\r\nB=1\nE=a b#c # d\nF='${A}\n' # e\nG=\"${A}\\\"${HOME:-x}\"\nH={ip}$A\nI=\nJ";
    let project = with_variables(file, "echo $A,$B,$C,$D,$E,$F,$G,$H,$I,${J-no}; exit 1");
    project.assert_fails(1, "checks pass", "1,finally-0,3,4,a b#c,${A} ,1\"x,{ip}$A,,no");
}

#[test]
fn no_error_repeats_the_text_of_a_file() {
    for line in ["my hunter2", "B=\"hunter2", "B=${hunter2", "B=${A:?hunter2}"] {
        let error = with_variables(&format!("A=1\n{line}"), "").open().expect_err(line);
        assert!(error.starts_with(".env:2: ") && !error.contains("hunter2"), "{error}");
    }
    let manifest = with_variables("A=hunter2", "").open().expect("it is valid");
    assert!(!format!("{manifest:?}").contains("hunter2"));
}

#[test]
fn packets_files_and_calls_show_no_value_of_a_file() {
    let script = "echo sent ${URL:9:11} >/dev/tcp/web/80; echo stored $KEY >/tmp/key; exit 1";
    let project = web("", "", "[checks]\nfinally = 'bash a.sh'\nenv_file = '.env'")
        .with(".env", "KEY=swordfish-1\nURL=redis://:swordfish-2@web")
        .with("a.sh", script);
    let (manifest, mut calls) = (project.open().expect("it is valid"), String::new());
    let scenario = manifest.scenario().expect("its nodes start");
    let world = scenario.world(false);
    let log = world.log_of(0, world.record(0, None).deviations, None).expect("it fails");
    let story = world.timeline_of(0, &log.deviations, None).story(Form { width: 900, full: true });
    let page = Picture::of_log(&*world, &log).html();
    manifest.calls_of_seed(0, &mut |line| calls += line).expect("its nodes start");
    for text in [story.join("\n"), page, calls] {
        assert!(text.contains("stored ***********") && text.contains("sent ***********"), "{text}");
        assert!(!text.contains("swordfish"), "{text}");
    }
    assert!(!format!("{log:?}").contains("swordfish"));
}

#[test]
fn a_start_that_fails_with_an_unexpanded_variable_says_so() {
    for (command, has_hint) in [("ls $HOME", true), ("sh -c 'ls $HOME/missing'", false)] {
        let project =
            Project::new(&format!("name = 'a'\nnodes.a = {{ run = {command:?}, once = true }}"));
        let error = project.open().unwrap().scenario().err().expect("it fails").to_string();
        assert_eq!(error.contains("no shell expands"), has_hint, "{error}");
    }
}

#[test]
fn a_failed_start_shows_the_error_before_a_long_dump() {
    let project = Project::new("name = 'test'\nnodes.web = { run = 'sh web.sh', ready.port = 80 }");
    let script =
        "echo 'Error: connect ECONNREFUSED 127.0.0.1:27017'; seq -f '  error: %g' 40; sleep 99";
    let project = project.with("web.sh", script);
    assert_refused(&project, "Error: connect ECONNREFUSED 127.0.0.1:27017");
    assert_refused(&project, "Each node has its own localhost");
}
