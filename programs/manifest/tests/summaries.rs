//! Summaries, stories and pages for the authors of applications.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_replay::{Form, Picture, Simulate as _};
use stormglass_simulator::{Crash, Deviation, SiteFires};

use crate::Project;

/// A project with the program of `shop.c`.
pub(crate) fn shop(manifest: &str) -> Project {
    let project = Project::new(manifest).with("shop.c", include_str!("shop.c"));
    let built = Command::new("cc").args(["shop.c", "-o", "shop"]).current_dir(&project.0).status();
    assert!(built.unwrap().success());
    project
}

fn crash(down: Duration) -> Deviation {
    let at = Duration::from_secs(2);
    Deviation::Crash(Crash { nodes: vec![NodeId(0)], at, after_effects: None, down, lose: 0 })
}

/// The summary, the stored story, the full story and the page of a run of `shop.c` in which the server crashes.
fn texts(worker: &str) -> [String; 4] {
    let manifest = format!(
        r#"name = "shop"
        faults = {{ only = [], lasts = "3s" }}
        nodes.web.run = "./shop web"
        nodes.worker.run = "./shop {worker}"
        clients = {{ count = 1, run = "./shop client", operations = 1, requests = [{{ type = "order", id = 7 }}] }}
        checks.finally = "./shop audit""#
    );
    let project = shop(&manifest);
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let mut plan = world.record(0, None).deviations;
    plan.retain(|it| matches!(it, Deviation::Request { nth: 0, .. }));
    let order = plan.iter_mut().find(|it| matches!(it, Deviation::Request { client: 0, .. }));
    *order.unwrap().at_mut().unwrap() = Duration::from_secs(1);
    plan.push(crash(Duration::from_millis(500)));
    let log = world.log_of(0, plan, None).expect("it fails");
    let (summary, form) = (world.summary_of(&log).unwrap(), Form { width: 900, full: true });
    let full = world.timeline_of(0, &log.deviations, None).story(form);
    let lines = summary.lines(form);
    let page =
        Picture::of_log(&*world, &log).with_summary(Some(summary)).with_passing_run(&*world, &log);
    [lines.join("\n"), log.story.join("\n"), full.join("\n"), page.html()]
}

#[track_caller]
fn assert_has(text: &str, present: &[&str], absent: &[&str]) {
    present.iter().for_each(|part| assert!(text.contains(part), "{part} is missing:\n{text}"));
    absent.iter().for_each(|part| assert!(!text.contains(part), "{part} is there:\n{text}"));
}

#[test]
#[ignore = "slow"]
fn a_summary_begins_with_unusual_output_follows_the_request_and_folds_the_check() {
    let [summary, stored, full, page] = texts("worker");
    let printed = Vec::from_iter(summary.lines().skip(2).take(4).map(|line| &line[14..]));
    assert_eq!(printed, ["Stapel:", "  in <poll>", "    in main", "Aufgegeben"], "{summary}");
    let steps = [
        "web-0 crashes at 2s",
        "client 0 asks at 1s: {",
        r#"web-0 receives from client 0: "POST /order" → sends "200" to client 0"#,
        r#"finally-0 checks with 9 requests; the last one, to web-0: "GET /order" → "404""#,
        r#""GET /jobs"; never again"#,
    ];
    assert_has(
        summary.split("  compared  ").next().unwrap(),
        &steps[..4],
        &["harmless", "from finally-0"],
    );
    assert_has(&summary, &steps[4..], &[]);
    let (_, compared) = summary.split_once("  compared  ").expect("it has one fault");
    let (with, without) = compared.split_once("only without it:").expect("the worker goes on");
    assert_has(
        with,
        &["at 2s the runs with and without the fault part here", "CRASHES"],
        &["POST"],
    );
    assert_has(without, &[r#"web-0 receives from worker-0: "GET /jobs""#], &["CRASHES"]);
    assert_has(&stored, &["\n    Stapel:\n      in <poll>\n"], &[]);
    assert_has(&full, &["|   in <poll>\n"], &[]);
    assert_has(&page, &["<samp>Stapel:\n  in &lt;poll&gt;", "It lacks: web-0 crashes"], &[]);
    assert_eq!(page.matches("<text class=\"head").count(), 4);
    let (_, chain) = page.split_once("<h2>Causal chain").unwrap();
    assert_has(chain.split_once("</ol>").unwrap().0, &["worker-0"], &["accept from", "connect to"]);
    for text in [summary, stored, full, page] {
        assert_has(
            &text,
            &[],
            &["node 0", "node 1", "client-0", "client 1", "Listed(", "Objection"],
        );
    }
}

#[test]
fn an_exit_names_its_node_and_has_its_last_words_once() {
    let [summary, ..] = texts("worker exits");
    let first = "VIOLATED: worker-0 keeps running [exit of shop]: shop has exited with status 3\n";
    assert_has(&summary, &[first], &["panics"]);
    assert_eq!(summary.matches("Aufgegeben").count(), 1, "{summary}");
}

/// The final states in the summary of a run whose server waits so many seconds after a crash.
fn states_with_back_off(seconds: u32) -> Vec<String> {
    let manifest = format!(
        r#"name = "slow"
        faults = {{ only = [], lasts = "3s" }}
        nodes.web.run = "sh -c 'mkdir /tmp/began || sleep {seconds}; exec ./shop web'"
        checks.finally = "bash -c 'exec 3<>/dev/tcp/web/80'""#
    );
    let project = shop(&manifest);
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let mut plan = world.record(0, None).deviations;
    // The end of the faults ends this outage.
    plan.push(crash(Duration::from_secs(1_000)));
    world.summary_of(&world.log_of(0, plan, None).expect("it fails")).unwrap().states
}

#[test]
fn a_summary_tells_a_slow_recovery_from_lasting_damage() {
    assert_has(&states_with_back_off(40)[0], &["recovering: the run passes"], &[]);
    assert_has(&states_with_back_off(400)[0], &["broken: the run also fails"], &[]);
}

#[test]
fn a_full_story_lists_a_repeated_step_that_a_fault_hits() {
    let project = Project::new(
        r#"name = "log"
        faults = { lasts = "3s", recovery = "1s" }
        nodes.db.run = "sh -c 'for n in $(seq 9); do echo >/tmp/$n; sync /tmp/$n 2>&-; sleep 0.1; done; sleep 99'""#,
    );
    let scenario = project.open().unwrap().scenario().unwrap();
    let fault =
        |nth| Deviation::Site(SiteFires { node: NodeId(0), site: "a sync fails".to_owned(), nth });
    let timeline = scenario.world(false).timeline_of(0, &[2, 4, 6].map(fault), None);
    let story = timeline.story(Form { width: 900, full: true }).join("\n");
    assert_eq!(story.matches("which fails with EIO").count(), 3, "{story}");
}

/// The stories of a script's work, each before and after a kill at another effect. Each start prints the size of the files.
fn interrupted(work: &str) -> Vec<[String; 2]> {
    let manifest = "name = 'test'\nfaults = { only = [], lasts = '4s' }\nnodes.db.run = 'sh db.sh'";
    let script = format!("cd /tmp; echo $(cat * | wc -c) bytes left; sleep 3; {work}; sleep 99");
    let project = Project::new(manifest).with("db.sh", script);
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let halves = |effects| {
        let Deviation::Crash(crash) = crash(Duration::from_millis(100)) else { unreachable!() };
        let plan = [Deviation::Crash(Crash { after_effects: Some(effects), ..crash })];
        let story = world.timeline_of(0, &plan, None).story(Form { width: 900, full: true });
        let story = story.join("\n");
        story.split_once("CRASHES before it ").map(|(done, rest)| [done, rest].map(str::to_owned))
    };
    (0..12).filter_map(halves).collect()
}

#[test]
fn a_step_ends_where_a_crash_interrupts_it() {
    let mut seen = BTreeSet::new();
    // Stories would hide a byte that occurs in the secrets of another test.
    for [done, rest] in interrupted("for it in a b c; do printf ^ >$it; sync $it; done") {
        // A kill keeps each write that has happened.
        let written = done.matches(r#"writes "^""#).count();
        assert_has(&rest, &[&format!("{written} bytes left")], &[]);
        seen.insert(written);
    }
    assert_eq!(seen, BTreeSet::from([0, 1, 2, 3]));
}

#[test]
fn interrupted_writes_to_one_file_are_done_in_part() {
    let all = interrupted("dd if=/dev/zero of=a bs=5000 count=2 oflag=sync status=none; mkdir b");
    let is_half = |[_, rest]: &[String; 2]| rest.contains("5000 bytes left");
    assert!(all.iter().any(|it| is_half(it) && it[0].contains("to /tmp/a, in part")), "{all:#?}");
}

fn power_failure(at: Duration) -> Deviation {
    let down = Duration::from_millis(10);
    Deviation::Crash(Crash { nodes: vec![NodeId(0)], at, after_effects: None, down, lose: 1_000 })
}

/// The summary and the stored story of the run of a project with these faults.
fn with_faults(project: &Project, faults: impl IntoIterator<Item = Deviation>) -> [String; 2] {
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let mut plan = world.record(0, None).deviations;
    plan.retain(|it| matches!(it, Deviation::Request { .. }));
    plan.extend(faults);
    let log = world.log_of(0, plan, None).expect("it fails");
    let summary = world.unproven_summary_of(&log).unwrap().lines(Form { width: 900, full: false });
    [summary.join("\n"), log.story.join("\n")]
}

#[test]
#[ignore = "slow"]
fn a_run_that_is_not_shrunk_begins_with_its_outages_and_counts_its_noise() {
    let script = "cd /tmp; echo >> starts; sync starts; echo > synced; sync synced
        [ $(wc -l < starts) = 2 ] && printf 'Stapel:\\n  in main\\n'
        [ $(wc -l < starts) = 5 ] && for n in $(seq 50); do echo $n > synced; sync synced; done
        sleep 0.2; echo 1 > orders; sleep 99";
    let manifest = r#"name = "log"
        faults = { only = [], lasts = "6s", recovery = "1s" }
        nodes.db.run = "sh db.sh"
        checks.finally = "false""#;
    let project = Project::new(manifest).with("db.sh", script);
    let site = "a sync takes {5} ms".to_owned();
    let slow = |nth| Deviation::Site(SiteFires { node: NodeId(0), site: site.clone(), nth });
    let outages = [4, 1, 3, 2].map(|at| power_failure(Duration::from_secs(at)));
    let [summary, story] = with_faults(&project, (10..60).map(slow).chain(outages));
    let first = "  run has   db-0 crashes in a power failure at 1s";
    assert!(summary.lines().nth(1).unwrap().starts_with(first), "{summary}");
    for text in [summary, story] {
        assert_eq!(text.matches("CRASHES in a power failure").count(), 4, "{text}");
        let present = ["50 small faults: 50 × slow sync", " of /tmp/orders"];
        assert_has(&text, &present, &["it takes", "a sync takes", "Stapel", "of /tmp/synced"]);
    }
}

#[test]
fn a_wait_on_a_connection_that_the_peer_has_lost_is_named() {
    // The server waits for the first connection, and so never answers the second.
    let project = shop(
        r#"name = "wait"
        faults = { only = [], lasts = "3s", recovery = "1s" }
        nodes.web.run = "./shop web"
        nodes.worker.run = "bash -c 'sleep 1; exec 3<>/dev/tcp/web/80 4<>/dev/tcp/web/80; echo job >&4; read <&4; sleep 99'"
        checks.finally = "false""#,
    );
    let wait = "on a connection to web-0 (port 80) that web-0 has lost";
    let [summary, story] = with_faults(&project, [power_failure(Duration::from_secs(2))]);
    assert_has(&summary, &["worker-0 has waited since 1.0", wait, r#"it sends "job""#], &[]);
    assert_has(&story, &["worker-0 has waited since"], &[]);
    // A kill closes the connection, and without a fault the server still has it.
    for faults in [vec![crash(Duration::from_millis(10))], Vec::new()] {
        assert_has(&with_faults(&project, faults)[0], &[], &["has waited"]);
    }
}

/// The likely causes in the stored story of a run with these faults, on one line.
fn likely_causes(project: &Project, faults: impl IntoIterator<Item = Deviation>) -> String {
    let [_, story] = with_faults(project, faults);
    let (_, causes) = story.split_once("likely causes").unwrap_or_else(|| panic!("{story}"));
    Vec::from_iter(causes.split("\n\n").next().unwrap().split_whitespace()).join(" ")
}

fn kill(node: u32, millis: u64) -> Deviation {
    let [at, down] = [millis, 400].map(Duration::from_millis);
    Deviation::Crash(Crash { nodes: vec![NodeId(node)], at, after_effects: None, down, lose: 0 })
}

#[test]
fn a_story_blames_the_fault_after_which_a_worker_stops_or_exits() {
    let causes = |worker: &str| {
        let project = shop(&format!(
            "name = 'shop'
            faults = {{ only = [], lasts = '5s' }}
            nodes.web.run = './shop web'
            nodes.worker.run = './shop {worker}'
            nodes.idle.run = 'sleep 999'
            checks.finally = './shop audit'"
        ));
        likely_causes(&project, [kill(2, 2_001), kill(0, 2_000), kill(0, 4_000)])
    };
    let (cause, others) = ("at 2s web-0 CRASHES", ["idle-0", "at 4s"]);
    assert_has(&causes("worker"), &[cause, "worker-0 has polled until"], &others);
    assert_has(&causes("worker exits"), &[cause, "last fault that reaches worker-0"], &others);
}

#[test]
fn a_story_blames_the_crash_between_two_writes() {
    let manifest = "name = 'pair'
        faults = { only = [], lasts = '5s' }
        nodes.db.run = 'sh db.sh'
        checks.finally = 'false'";
    let script = "sleep 1; for n in $(seq 20); do echo >/tmp/$n; sleep 0.02; done; sleep 999";
    let project = Project::new(manifest).with("db.sh", script);
    // Each start takes 1.4 s, so only the second kill meets the writes.
    let causes = likely_causes(&project, [kill(0, 600), kill(0, 2_200), kill(0, 4_600)]);
    assert_has(&causes, &["at 2.2s db-0 CRASHES", "after the write of db-0"], &["600ms", "4.6s"]);
}
