//! Operators, settings and the checker of equal output each catch a planted bug, and pass without it.

use stormglass_campaign::{Options, Runnable as _, campaign};
use stormglass_replay::{Form, Simulate as _};

use crate::Project;
use crate::http::assert_refused;

const DIFFERS: &str = "members become equal [db differs]";
const CRASHES: &str = r#""crash", "lose unflushed", "late write", "pause""#;

/// Three servers that run a script and then idle. Their states must become equal. `rest` continues their table.
fn under(faults: &str, server: &str, rest: &str) -> Project {
    Project::new(&format!(
        r#"name = "test"
        faults = {{ only = [{faults}], lasts = "2s", recovery = "1s" }}
        checks.within = "3s"
        [nodes.db]
        count = 3
        working_folder = "/data"
        prepare = "sh -c 'echo good >state'"
        run = "sh /project/db.sh {{index}}"
        equal = "cat state"
        {rest}"#
    ))
    .with("db.sh", format!("{server}\nexec sleep 1000"))
}

fn cluster(server: &str, rest: &str) -> Project {
    under("", server, rest)
}

fn operator(effect: &str, script: &str) -> String {
    let effect = if effect.is_empty() { String::new() } else { format!("effect = {effect:?}") };
    format!(
        "[operators.work]\nin = \"db\"\nwithin = \"2s\"\n{effect}\nrun = [\"sh\", \"-c\", {script:?}]\n"
    )
}

#[test]
fn members_may_lag_but_must_become_equal() {
    let lags = |seconds| cluster(&format!("[ $1 = 1 ] && sleep {seconds}; echo more >>state"), "");
    lags(4).assert_passes(1);
    let detail = "line 2 of the output differs: db-0 prints `more`, db-1 has no such line";
    lags(99).assert_fails(1, DIFFERS, detail);
    cluster(r"printf \\37$1 >state", "").assert_fails(1, DIFFERS, r"db-1 prints `\xf9`");
    cluster("rm state", "").assert_fails(1, "members become equal [db fails]", "No such file");
}

#[test]
fn empty_outputs_prove_nothing() {
    let project = cluster(": >state", "");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let report = campaign(&scenario, &Options::new(0..1));
    assert!(!report.passed && report.to_string().contains("nothing to compare"), "{report}");
}

#[test]
fn an_operator_has_the_files_of_its_node_but_not_its_verdicts() {
    cluster("", &operator("", "echo {name} >state")).assert_fails(6, DIFFERS, "prints `db-");
    let strict = "fail_on_error_exit = true\nfail_on_output = \"busy\"\n".to_owned();
    cluster("", &(strict + &operator("", "echo busy >&2; exit 1"))).assert_passes(3);
    // Its time ends before the write, also that of its child.
    cluster("", &operator("", "(sleep 2.1; echo late >state) & wait")).assert_passes(3);
}

#[test]
fn an_operator_beside_the_servers_has_a_node_of_its_own() {
    let beside = |script: &str| {
        cluster("", "[operators.backup]\nrun = \"sh backup.sh\"").with("backup.sh", script)
    };
    beside("exit 1").assert_passes(3);
    let project = crate::checkers::project("[operators.backup]\nrun = 'false'");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let report = campaign(&scenario, &Options::new(0..3));
    assert!(report.passed && report.to_string().contains("the operator `backup`"), "{report}");
    beside(&crate::checkers::assertion("always", "false")).assert_fails(
        6,
        "assertions hold",
        "backup-0",
    );
}

#[test]
fn a_restart_stops_the_server_gracefully_for_its_command() {
    let server =
        "trap 'echo down >state; exit' TERM; [ -e worked ] && mv worked state; sleep 1000 & wait";
    let with = |state| {
        cluster(
            server,
            &operator("restart", &format!("grep -q down state && echo {state} >worked")),
        )
    };
    with("good").assert_passes(4);
    with("bad").assert_fails(4, DIFFERS, "`bad`");
}

#[test]
fn a_new_disk_has_the_prepared_files_and_only_one_server_gets_one() {
    // A server that has lost its data does not copy them again.
    let server = "[ -e replaced ] || echo data >>state";
    let with = |script| cluster(server, &(operator("new disk", script) + "times = 9"));
    with(": >replaced; echo data >>state").assert_passes(3);
    let detail = with(": >replaced").failure(6).and_then(|run| run.detail).expect("a seed fails");
    assert!(detail.contains("line 2") && detail.matches("no such line").count() == 1, "{detail}");
}

#[test]
#[ignore = "slow"]
fn no_crash_lets_a_server_start_in_the_middle_of_an_operator() {
    let script = "echo half >state; sync; sleep 0.7; echo good >state";
    for effect in ["restart", "new disk"] {
        under(CRASHES, "read s <state; [ $s = good ] || exit 1", &operator(effect, script))
            .assert_passes(12);
    }
    under(CRASHES, "", &operator("", script)).assert_fails(60, DIFFERS, "");
}

#[test]
fn an_operator_with_an_effect_is_repeated_and_must_succeed() {
    cluster("", &operator("restart", "[ -e tried ] || { : >tried; sleep 99; }")).assert_passes(3);
    cluster("", &operator("restart", "echo no quorum; exit 3")).assert_fails(
        4,
        "operators finish after the faults [work]",
        "status 3 [log: no quorum]",
    );
}

#[test]
fn a_spare_server_starts_only_when_it_joins() {
    let server = "if [ $1 = 2 ]; then mv copy state || exit 1; else echo data >state; fi; echo up";
    let keys = "spare = 1\nready.output = \"up\"\n";
    let with = |copy| {
        cluster(server, &(keys.to_owned() + &operator("join", &format!("echo {copy} >copy"))))
    };
    with("data").assert_passes(4);
    with("stale").assert_fails(4, DIFFERS, "db-2 prints `stale`");
}

#[test]
fn a_server_that_leaves_may_exit_and_counts_only_if_it_joins_again() {
    let leave = operator("leave", "echo gone >state; kill $(cat pid); sleep 0.1");
    let leave = leave.replace("kill", "[ -e asked ] && exit; : >asked; kill");
    cluster("echo $$ >pid", &leave).assert_passes(4);
    let join = "[operators.back]\nin = \"db\"\neffect = \"join\"\ntimes = 9";
    cluster("", &(operator("leave", "echo gone >state") + join))
        .assert_fails(12, DIFFERS, "`gone`");
}

#[test]
fn each_value_of_a_setting_reaches_arguments_variables_and_files() {
    let with = |bad: &str| {
        Project::new(
            r#"name = "test"
            faults = { only = [], lasts = "1s" }
            settings.mode = ["safe", "very fast", 3]
            [nodes.db]
            run = "sh db.sh {settings.mode} {{settings.mode}}"
            env.MODE = "{settings.mode}"
            files."/etc/db.conf".text = "{index}{settings.mode}\n""#,
        )
        .with("db.sh", format!(
            r#"read conf </etc/db.conf; [ "$conf $MODE $2" = "0$1 $1 {{settings.mode}}" ] || exit 1
            [ "$1" = "{bad}" ] && exit 7; exec sleep 1000"#))
    };
    with("none").assert_passes(6);
    for value in ["safe", "very fast", "3"] {
        with(value).assert_fails(40, "", "status 7");
    }
}

#[test]
#[ignore = "slow"]
fn operators_and_settings_shrink() {
    let rest = operator("", "[ {settings.batch} = 1 ] && echo {name} >state")
        + "times = 6\n[settings]\nbatch = [64, 1]\nidle = [0, 1, 2, 3, 4]";
    let project = cluster("", &rest);
    let seed = project.failure(40).expect("a seed fails").seed;
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let options = project.options(seed..seed + 1);
    let report = campaign(&scenario, &options).to_string();
    assert!(report.contains("the setting `batch` is 1") && !report.contains("`idle`"), "{report}");
    // The setting, one operator, and two members.
    assert!(report.contains("shrunk to 4 "), "{report}");
}

#[test]
fn mistakes_are_named() {
    for (rest, problem) in [
        ("spare = 1", "nothing starts a spare node"),
        (&*operator("join", ":"), "no node can join"),
        ("[operators.a]\neffect = \"restart\"", "add in = \"GROUP\""),
        ("[operators.a]\nin = \"db\"", "run = "),
        ("[operators.a]\nin = \"db-3\"\nrun = \"true\"", "operators.a.in"),
        ("[operators.db]\nrun = \"true\"", "rename the operator"),
        ("[operators.a]\nin = \"db\"\nrun = \"no-such-tool\"", "no-such-tool"),
        ("[settings]\na = []", "list 1 to 16 values"),
        ("[settings]\na = [1, 2, \"2\"]", "has this value already"),
        ("host_name = \"{settings.a}\"\n[settings]\na = [1, 2]", "varies by seed"),
        ("env.A = \"{settings.sinc}\"\n[settings]\nsync = [1, 2]", "settings.sync"),
    ] {
        let project = cluster("", rest);
        let started =
            project.open().and_then(|it| it.scenario().map(drop).map_err(|it| it.to_string()));
        let error = started.expect_err(rest);
        assert!(error.contains(problem), "{error}");
    }
}

#[test]
fn a_final_check_counts_in_each_seed_without_clients() {
    let project = Project::new(
        r#"name = "test"
        faults.only = []
        checks.finally = "false"
        nodes.db.run = "sleep 1000"
        operators.idle = { in = "db", run = "true" }"#,
    );
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    for seed in 0..5 {
        assert_eq!(scenario.run(seed, false).signature.as_deref(), Some("checks pass [false]"));
    }
}

#[test]
fn clients_do_not_rely_on_servers_that_operators_take_away() {
    let with = |effect, keys| {
        let clients = format!("[clients]\nurl = 'http://db'\nhttp.get = 'GET /'\n{keys}");
        let rest = operator(effect, "true") + &clients;
        Project::new(&format!("name = 'test'\nnodes.db = {{ count = 3, run = 'sleep 9' }}\n{rest}"))
    };
    assert_refused(&with("leave", ""), "`db` is spare or may leave");
    assert_refused(&with("restart", "load = 2"), "may keep a server down");
}

#[test]
fn a_story_has_the_warnings_of_an_operator_that_succeeds() {
    let project = cluster("", &operator("", "echo fallback $((6 * 7)) >&2; echo bad >state"));
    let seed = project.failure(10).expect("a seed runs the operator").seed;
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let timeline = world.timeline_of(seed, &world.record(seed, None).deviations, None);
    let story = timeline.story(Form { width: 900, full: true }).join("\n");
    assert!(story.contains("[log: fallback 42]"), "{story}");
}

#[test]
fn a_final_check_without_clients_counts_in_each_seed() {
    for rest in [
        "",
        "nodes.db.equal = 'true'\nnodes.db.count = 2",
        "operators.idle = { run = 'true', in = 'db' }",
    ] {
        let project = Project::new(&format!(
            "name = 'test'\nfaults.only = []\nnodes.db.run = 'sleep 1000'\nchecks.finally = 'false'\n{rest}"
        ));
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        for seed in 0..3 {
            let signature = scenario.run(seed, false).signature;
            assert_eq!(signature.as_deref(), Some("checks pass [false]"), "seed {seed}, {rest}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_sweep_interrupts_an_operator_and_runs_it_again() {
    let rewrites = |redirection| {
        let script = format!("cat state {redirection}new && mv new state");
        let project = under("'kill'", "", &operator("", &script));
        // The second start waits for the timeout of the first, which must fit into the fault phase.
        let text = std::fs::read_to_string(project.0.path().join("stormglass.toml")).unwrap();
        project.with("stormglass.toml", text.replace("\"3s\"", "\"500ms\""))
    };
    rewrites(">>").assert_swept(&[DIFFERS, "line 2"]);
    let repaired = rewrites(">").swept();
    assert!(repaired.passed && repaired.swept_runs() > 4, "{repaired}");
}
