//! Set-ups for Antithesis: each rule for test commands, faults and exits.

mod whole;

use stormglass_campaign::{Report, campaign};

use crate::Project;
use crate::checkers::assertion;

const COMPLETE: &str =
    r#"echo '{"antithesis_setup":{"status":"complete"}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"#;
const NO_FAULTS: &str = "only = []";

/// One node with these scripts as its commands. `faults` continues that table, and `keys` the table `antithesis`.
fn set_up(faults: &str, keys: &str, commands: &[(&str, &str)]) -> Project {
    let project = Project::new(&format!(
        r#"name = "test"
        [nodes.app]
        run = "sh app.sh"
        files = {{ "/opt/antithesis/test/v1" = "templates" }}
        [faults]
        lasts = "4s"
        recovery = "1s"
        {faults}
        [antithesis]
        drivers = 6
        {keys}"#
    ));
    let project = project
        .with("app.sh", format!("{COMPLETE}; exec sleep 9999"))
        .after("mkdir -p templates/a/data templates/b");
    let add = |it: Project, (name, script): &(&str, &str)| {
        it.with(&format!("templates/{name}"), format!("#!/bin/sh -e\n{script}"))
    };
    commands.iter().fold(project, add).after("chmod -R +x templates")
}

impl Project {
    fn report_of_set_up(&self, seeds: u64) -> Report {
        let scenario = self.open().expect("it is valid").scenario().expect("its nodes start");
        campaign(&scenario, &self.options(0..seeds))
    }

    /// Asserts that some seeds pass, and that each command succeeds in one.
    #[track_caller]
    fn assert_runs_all(&self, seeds: u64) -> String {
        let report = self.report_of_set_up(seeds);
        assert!(report.passed && report.never_seen().count() == 0, "{report}");
        report.to_string()
    }
}

#[test]
#[ignore = "slow"]
fn commands_run_only_beside_those_that_their_kind_allows() {
    let helper = r#"none() { for file; do [ ! -s $file ]; done; }
        work() { [ -s first ]; none last other; echo >$1.$$; sleep 0.4; none last; : >$1.$$; echo >$1-done; }"#;
    let first = "[ -s ready ]; none first other; sleep 0.5; echo >first";
    let scripts = [
        ("a/first_one", first),
        ("a/first_two", first),
        ("a/parallel_driver_", "none serial.* single*; work parallel"),
        ("a/serial_driver_", "none serial.* parallel.* single*; work serial"),
        ("a/singleton_driver_", "none serial* parallel* single*; work single"),
        ("a/anytime_", "work any"),
        ("a/eventually_", "none last; echo >last; sleep 1"),
        ("a/finally_", "none last serial.* parallel.* single.* any.*; echo >last"),
        ("b/anytime_", "none first; echo >other"),
    ]
    .map(|(name, script)| (name, format!(". ${{0%/?/*}}/a/helper_rules; {script}")));
    let commands = Vec::from_iter(
        scripts.iter().map(|(name, script)| (*name, &**script)).chain([("a/helper_rules", helper)]),
    );
    let late = format!("sleep 100; echo >ready; {COMPLETE}; exec sleep 9999");
    set_up(NO_FAULTS, "", &commands).with("app.sh", late).assert_runs_all(40);
}

#[test]
#[ignore = "slow"]
fn parallel_drivers_overlap_and_fail_with_their_output() {
    let script = "mkdir lock; sleep 0.1; rmdir lock";
    set_up(NO_FAULTS, "", &[("a/parallel_driver_x", script)]).assert_fails(
        10,
        "test commands succeed [a/parallel_driver_x]",
        "File exists",
    );
    set_up(NO_FAULTS, "", &[("a/serial_driver_x", script)]).assert_passes(3);
}

#[test]
fn a_crash_of_a_child_fails_even_if_its_command_succeeds() {
    let driver = |child| {
        set_up(NO_FAULTS, "", &[("a/singleton_driver_", &format!("sh -c '{child}' || true"))])
    };
    driver("kill -SEGV $$").assert_fails(1, "", "SIGSEGV");
    driver("exit 3").assert_passes(1);
}

#[test]
fn eventually_kills_a_driver_and_finally_needs_its_end() {
    let endless = ("a/singleton_driver_", "sleep 8; echo >survived; sleep 999");
    set_up(NO_FAULTS, "", &[endless, ("a/eventually_", "sleep 9; [ -e survived ] || exit 7")])
        .assert_fails(1, "", "status 7");
    let finally = |keys| set_up(NO_FAULTS, keys, &[endless, ("a/finally_", "exit 7")]);
    finally("within = '1000s'").assert_passes(1);
    finally("within = '1010s'").assert_fails(1, "", "status 7");
    let report = finally("").report_of_set_up(1);
    assert!(!report.passed && report.to_string().contains("raise `antithesis.within`"), "{report}");
}

#[test]
fn a_last_command_may_hang_unless_it_must_end() {
    let hangs = |keys| {
        set_up(NO_FAULTS, keys, &[("a/singleton_driver_", ""), ("a/eventually_", "sleep 999")])
    };
    let report = hangs("").report_of_set_up(1);
    assert!(report.failures.is_empty() && report.unjudged().count() == 1, "{report}");
    assert!(report.to_string().contains("`a/eventually_` was killed"), "{report}");
    hangs("must_end = true").assert_fails(1, "test commands succeed [a/eventually_ hangs]", "");
}

#[test]
fn a_first_command_that_outlasts_the_faults_fails_the_campaign() {
    let report =
        set_up(NO_FAULTS, "", &[("a/first_", "sleep 5"), ("a/anytime_", "")]).report_of_set_up(1);
    assert!(!report.passed && report.to_string().contains("raise `faults.lasts`"), "{report}");
}

#[test]
#[ignore = "slow"]
fn only_the_switch_adds_kills_and_a_label_spares_a_node() {
    let once = |keys: &str| {
        let server = format!("[ -e started ] && exit 9; : >started; {COMPLETE}; exec sleep 9999");
        set_up("", keys, &[("a/singleton_driver_", "sleep 3")]).with("app.sh", server)
    };
    once("").assert_passes(12);
    once("more_faults = true").assert_fails(12, "", "status 9");
    once("more_faults = true\n[nodes.app.labels]\n'com.antithesis.exclude_from_faults' = 'kill, stop'").assert_passes(12);
}

#[test]
#[ignore = "slow"]
fn a_command_that_a_fault_ends_does_not_fail_and_the_files_of_the_first_last() {
    let commands = [
        ("a/first_", "sleep 0.5; echo >first"),
        ("a/singleton_driver_", "[ -s first ]; echo >>log; sleep 3"),
        ("a/eventually_", "[ -s first ]"),
    ];
    set_up("", "more_faults = true", &commands).assert_runs_all(45);
}

#[test]
#[ignore = "slow"]
fn no_pause_strikes_the_first_command_or_one_that_stops_the_faults() {
    let punctual = "now() { date +%s%3N; }; from=$(now); sleep 2; [ $(($(now) - from)) -lt 2020 ]";
    let paused = |commands: &[_]| set_up("only = ['pause', 'late timer']", "", commands);
    let stopped = |seconds| {
        format!("$ANTITHESIS_STOP_FAULTS {seconds}; $ANTITHESIS_STOP_FAULTS 0; {punctual}")
    };
    let (short, long) = (stopped("0.1"), stopped("3"));
    paused(&[("a/singleton_driver_", &*short)]).assert_fails(
        12,
        "test commands succeed",
        "status 1",
    );
    paused(&[("a/singleton_driver_", &long)]).assert_passes(12);
    let controlled = |flags| {
        format!("for flag in {flags}; do $ANTITHESIS_FAULT_CONTROL --$flag; done; {punctual}")
    };
    let (nested, ended) = (controlled("unpause pause pause unpause"), controlled("pause unpause"));
    paused(&[("a/singleton_driver_", &nested)]).assert_passes(12);
    paused(&[("a/singleton_driver_", &ended)]).assert_fails(12, "", "status 1");
    paused(&[("a/first_", punctual), ("a/anytime_", "")]).assert_passes(12);
    paused(&[("a/anytime_", "$ANTITHESIS_STOP_FAULTS 3s")]).assert_fails(1, "", "usage:");
}

#[test]
#[ignore = "slow"]
fn the_main_process_of_a_container_can_be_the_workload() {
    let driven = |faults, commands: &[_]| {
        let work = "from=$(date +%s%3N); for n in 1 2 3 4 5 6; do sleep 0.5; done; [ $(($(date +%s%3N) - from)) -lt 3020 ] || exit 9";
        set_up(faults, "", commands).with(
            "app.sh",
            format!("{COMPLETE}; until [ -e go ]; do sleep 0.1; done; {work}; touch done; exec sleep 9999"),
        )
    };
    let first = ("a/first_", "touch go");
    driven(NO_FAULTS, &[first]).assert_runs_all(1);
    driven(NO_FAULTS, &[first, ("a/eventually_", "[ -e done ]")]).assert_runs_all(1);
    driven("only = ['pause', 'late timer']", &[first]).assert_fails(12, "", "status 9");
}

#[test]
fn a_link_to_a_template_leads_to_the_files_of_the_node() {
    set_up(NO_FAULTS, "", &[("a/data/anytime_", "")])
        .after("ln -s /opt/antithesis/test/v1/a/data templates/c")
        .assert_runs_all(1);
    let outside = set_up(NO_FAULTS, "", &[("a/anytime_", "")])
        .after("mkdir real; touch real/wrong; ln -s $PWD/real templates/c");
    outside.open().expect("the node does not see that folder");
}

#[test]
#[ignore = "slow"]
fn a_container_may_exit_with_three_statuses() {
    let exits = |status| {
        set_up(NO_FAULTS, "", &[("a/singleton_driver_", "sleep 3")])
            .with("app.sh", format!("{COMPLETE}; sleep 2; exit {status}"))
    };
    [0, 137, 143].into_iter().for_each(|status| exits(status).assert_passes(1));
    exits(1).assert_fails(1, "", "status 1");
}

#[test]
fn mistakes_are_named() {
    let label = "[nodes.app.labels]\n'com.antithesis.exclude_from_faults' = 'disk'";
    for (keys, file, expected) in [
        ("", "a/driver_x", "app: /opt/antithesis/test/v1/a/driver_x is no test command"),
        ("", "a/helper_x", "v1/a has no test command"),
        ("", "a/finally_x", "/opt/antithesis/test/v1/a has no workload"),
        ("templates = ['c']", "a/anytime_", "The nodes have: a, b"),
        (label, "a/anytime_", "`disk` is no kind of fault"),
    ] {
        let error = set_up("", keys, &[(file, "")]).open().expect_err(expected);
        assert!(error.contains(expected), "{error}");
    }
    for (change, expected) in [
        ("echo 'echo hello; sleep 999' >app.sh", "app-0 [log: hello]"),
        ("chmod -x templates/a/any*", "a/anytime_"),
    ] {
        let project = set_up("", "", &[("a/anytime_", "")]).after(change);
        let manifest = project.open().expect("it is valid");
        let error = manifest.scenario().err().expect(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
    set_up(NO_FAULTS, "templates = ['a']", &[("a/anytime_", ""), ("b/wrong", "")]).assert_passes(1);
}

#[test]
#[ignore = "slow"]
fn the_report_has_a_verdict_on_each_assertion() {
    let named = |name, kind, condition| assertion(kind, condition).replace("in stock", name);
    let declared = |name, kind| named(name, kind, "false").replace("\"hit\":true", "\"hit\":false");
    let script = [
        named("holds", "always", "true"),
        named("rare", "sometimes", "false"),
        declared("dead", "always"),
        declared("forbidden", "reachability").replace("true", "false"),
        named("broken", "always", "true"),
        named("broken", "always", "false"),
    ];
    // With a learned plan, the campaign would end at its fault-free run.
    let faults = format!("{NO_FAULTS}\nlearned_plan = false");
    let report =
        set_up(&faults, "", &[("a/singleton_driver_", &script.join("\n"))]).report_of_set_up(1);
    let words = Vec::from_iter(report.main_figures().to_string().split_whitespace()).join(" ");
    let expected =
        "FAILED 1 broken NEVER REACHED 1 dead NEVER TRUE 1 rare passed 1 forbidden passed 1 holds";
    assert!(words.contains(expected), "{report}");
}
