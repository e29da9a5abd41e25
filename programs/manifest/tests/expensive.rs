//! The work on a failure whose runs are expensive. A warm-up of a second makes them count as such.

use std::process::Command;

use stormglass_campaign::{Found, Options, Report, Runnable as _, campaign};
use stormglass_replay::internal::Clues;
use stormglass_replay::{RawLog, Simulate as _};
use stormglass_shrinker::Budget;
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::execution::{Plan, Spec};

use crate::Project;

/// It exits after a restart. With an argument, it also exits in the same way after a pause.
const FRAIL: &str = r#"
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

static double now(void) {
    struct timeval time;
    gettimeofday(&time, 0);
    return time.tv_sec + time.tv_usec / 1e6;
}

int main(int count, char **arguments) {
    if (mkdir("/started", 0700)) return 3;
    sync();
    for (;;) {
        double before = now();
        usleep(200000);
        if (count > 1 && now() - before > 0.5) return 3;
    }
}
"#;

fn frail(command: &str, warm_up: &str) -> Project {
    let manifest = format!(
        r#"name = "frail"
        warm_up = "{warm_up}"
        nodes.server.run = "{command}"
        faults = {{ only = ["crash", "pause"], lasts = "3s", recovery = "1s", places = false }}"#
    );
    Project::new(&manifest).with("frail.c", FRAIL)
}

fn report(command: &str, warm_up: &str) -> Report {
    let project = frail(command, warm_up);
    campaign_of(&project, "frail", &project.options(0..8))
}

fn compile(project: &Project, program: &str) {
    let built = Command::new("cc")
        .args([&format!("{program}.c"), "-o", program])
        .current_dir(&project.0)
        .status();
    assert!(built.unwrap().success());
}

/// Compiles a program, and runs a campaign.
fn campaign_of(project: &Project, program: &str, options: &Options) -> Report {
    compile(project, program);
    campaign(&project.open().unwrap().scenario().unwrap(), options)
}

fn needs(found: &Found) -> String {
    format!("{:?}", found.summary.as_ref().expect("it has a summary").needs)
}

#[test]
#[ignore = "slow"]
fn a_campaign_only_removes_the_deviations_of_an_expensive_run() {
    let [expensive, cheap] = ["1s", "900ms"].map(|warm_up| report("./frail", warm_up));
    assert_eq!(expensive.failures.len(), 1, "{expensive}");
    let Found { signature, log, .. } = &expensive.failures[0];
    let advice = format!("further: stormglass shrink {}\n", log.as_ref().unwrap().display());
    let text = expensive.to_string();
    assert!(
        text.contains(&advice) && text.contains("seeds: programs keep running [exit"),
        "{text}"
    );
    assert!(signature.starts_with("nothing panics [exit"));
    let [expensive, cheap] = [expensive, cheap].map(|it| it.failures[0].shrunk.unwrap());
    assert_eq!([expensive.after.deviations, cheap.after.deviations], [1, 1]);
    assert!(cheap.minimal && expensive.attempts * 2 < cheap.attempts, "{expensive:?} {cheap:?}");
}

#[test]
#[ignore = "slow"]
fn a_failure_that_needs_a_crash_hides_none_that_needs_no_crash() {
    let report = report("./frail timed", "1s");
    let [hidden, first] = &report.failures[..] else { panic!("{report}") };
    assert!(needs(first).contains("crashes") && !needs(hidden).contains("crashes"), "{report}");
    assert!(hidden.signature.ends_with("needs no crash]") && hidden.log != first.log, "{report}");
    assert_eq!(report.cause_count(), 2);
}

#[test]
fn a_seed_without_a_crash_gets_its_log_before_any_shrinking() {
    let project = frail("./frail timed", "1s");
    let options = Options { shrink_attempts: 0, ..project.options(0..24) };
    let report = campaign_of(&project, "frail", &options);
    let [hidden, _] = &report.failures[..] else { panic!("{report}") };
    assert!(hidden.signature.ends_with("needs no crash]") && hidden.log.is_some(), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_failure_that_needs_a_reset_hides_none_that_needs_only_a_pause() {
    let manifest = r#"name = "shop"
        warm_up = "1s"
        faults = { only = ["connection reset", "pause"], lasts = "3s", recovery = "1s", places = false }
        nodes.web.run = "./shop web"
        nodes.poll = { run = "bash poll.sh", faults.off = ["pause"] }"#;
    let script = r#"trap '' PIPE
        while sleep 0.1; do
            began=${EPOCHREALTIME/./}
            exec 3<>/dev/tcp/web/80 && printf 'GET / HTTP/1.1\r\n\r\n' >&3 && read <&3 || exit 3
            (( ${EPOCHREALTIME/./} - began < 80000 )) || exit 3
        done"#;
    let project =
        Project::new(manifest).with("shop.c", include_str!("shop.c")).with("poll.sh", script);
    let report = campaign_of(&project, "shop", &project.options(0..24));
    let [hidden, first] = &report.failures[..] else { panic!("{report}") };
    assert!(
        needs(first).contains("connection reset") && !needs(hidden).contains("reset"),
        "{report}"
    );
    assert!(
        hidden.signature.ends_with("needs no crash or reset]") && hidden.log != first.log,
        "{report}"
    );
}

/// With its first number, the requests that cause the earlier calls would stay.
#[test]
fn a_fault_moves_to_an_earlier_call() {
    let manifest = r#"name = "shop"
        warm_up = "1s"
        faults = { only = ["connection reset"], lasts = "3s", places = false }
        nodes.web.run = "./shop web"
        clients = { count = 1, run = "./shop client 0", operations = 40, requests = [{ type = "order" }] }"#;
    let project = Project::new(manifest).with("shop.c", include_str!("shop.c"));
    let found = &campaign_of(&project, "shop", &project.options(0..1)).failures[0];
    assert!(found.deviations == Some(2) && needs(found).contains("1st call"), "{}", needs(found));
    assert!(found.shrunk.unwrap().attempts <= 16, "{:?}", found.shrunk);
}

/// Only a late reset is fatal, so the fault must keep its time.
#[test]
#[ignore = "slow"]
fn requests_that_only_keep_the_number_of_a_call_are_removed() {
    let manifest = r#"name = "shop"
        warm_up = "1s"
        faults = { only = ["connection reset"], lasts = "3s", places = false }
        nodes.web.run = "./shop web"
        clients = { count = 1, run = "./shop client 3", operations = 20, requests = [{ type = "order" }] }"#;
    for requests in [1, 3] {
        let manifest = manifest.replace("client 3", &format!("client 3 {requests}"));
        let project = Project::new(&manifest).with("shop.c", include_str!("shop.c"));
        let found = &campaign_of(&project, "shop", &project.options(0..1)).failures[0];
        assert_eq!(found.deviations, Some(requests + 1), "{}", needs(found));
    }
}

#[test]
fn a_search_records_the_same_deviations_as_a_second_run() {
    let project = frail("./frail timed", "1s");
    campaign_of(&project, "frail", &project.options(0..1));
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let failing =
        (6..12).filter_map(|seed| Some((seed, world.execute(&Spec::of_seed(seed)).deviations?)));
    let same = failing.map(|(seed, list)| list == world.record(seed, None).deviations);
    assert_eq!(same.min(), Some(true));
}

const POOL: &str = r#"name = "pool"
    warm_up = "1s"
    faults = { only = ["delay", "slow segment"], lasts = "10s", recovery = "1s", places = false }
    nodes.db.run = "./pool database"
    nodes.web.run = "./pool"
    clients = { url = "http://web", operations = 100, http.order = "POST /{number}" }"#;

#[test]
#[ignore = "slow"]
fn the_command_shrinks_an_unshrunk_log_in_as_few_runs_as_a_campaign() {
    let project = Project::new(POOL).with("pool.c", include_str!("pool.c"));
    let options = Options { shrink_attempts: 0, fail_fast: true, ..project.options(0..40) };
    let report = campaign_of(&project, "pool", &options);
    let log = RawLog::open(report.failures[0].log.as_ref().unwrap()).unwrap();
    let scenario = project.open().unwrap().scenario().unwrap();
    let out = project.0.path().join("shrunk.json");
    let size = scenario.shrink(&log, Budget::new(60), None, &out).unwrap().unwrap().size;
    assert!(size.before.deviations > 100 && size.after.deviations <= 10, "{size:?}");
}

/// The late answers are named by the numbers of their packets, which each earlier request changes.
#[test]
#[ignore = "slow"]
fn four_late_answers_among_a_hundred_requests_shrink_in_few_runs() {
    let project = Project::new(POOL).with("pool.c", include_str!("pool.c"));
    compile(&project, "pool");
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let seeds =
        Vec::from_iter((0..40).filter(|seed| world.search(*seed).failure.is_some()).take(2));
    assert_eq!(seeds.len(), 2);
    for seed in seeds {
        let options = project.options(seed..seed + 1);
        let report = campaign(&scenario, &options);
        let size = report.failures[0].shrunk.unwrap();
        assert!(size.before.deviations > 100 && size.after.deviations <= 10, "{report}");
        assert!(size.attempts <= 60, "{report}");
        let log =
            world.read(&RawLog::open(report.failures[0].log.as_ref().unwrap()).unwrap()).unwrap();
        assert_eq!(world.replay(seed, &log.deviations, u64::MAX).outcome.chain, log.expected.chain);
    }
}

#[test]
#[ignore = "slow"]
fn faults_that_follow_their_anchors_make_the_same_run() {
    let manifest =
        POOL.replace(r#""delay""#, r#""delay", "pause", "hold at call""#).replace("100", "10");
    let project = Project::new(&manifest.replace(", places = false", ""))
        .with("pool.c", include_str!("pool.c"));
    compile(&project, "pool");
    let scenario = project.open().unwrap().scenario().unwrap();
    let (world, mut anchored) = (scenario.world(false), String::new());
    for seed in 0..12 {
        let plan = world.record(seed, None).deviations;
        let run = |anchors| world.execute(&Spec::new(seed, Plan::Listed(&plan, anchors)));
        let first = run(vec![None; plan.len()]);
        assert_eq!(first, run(first.anchors.clone()));
        let Clues { replayed, anchors, .. } = Clues::of(&*world, seed, &plan);
        assert_eq!((replayed, &anchors), (first.clone().replayed(), &first.anchors));
        let faults = plan.iter().zip(first.anchors).filter(|it| it.1.is_some());
        anchored.extend(faults.filter_map(|it| it.0.fault_in_words()));
    }
    for kind in ["is delayed", "% arrive", "is held"] {
        assert!(anchored.contains(kind), "{kind}: {anchored}");
    }
}

/// One restart and several restarts leave the server in different loops, and one check fails for both.
#[test]
#[ignore = "slow"]
fn shrinking_keeps_the_loop_in_which_a_server_is_stuck() {
    let manifest = r#"name = "starts"
        warm_up = "1s"
        faults = { only = ["crash"], lasts = "6s", recovery = "4s", places = false }
        nodes.db = { run = "sh serve.sh", volumes."/shared" = "shared" }
        checks = { finally = "sh check.sh", volumes."/shared" = "shared" }"#;
    let crashes_with = |second_loop: &str| {
        let serve = format!(
            "echo >> /shared/starts; sync
            case $(wc -l < /shared/starts) in 1) exec sleep 1000 ;; 2) text='rejects entries' ;; *) text='{second_loop}' ;; esac
            while echo $text; do sleep 0.9; done"
        );
        let check = "starts=$(wc -l < /shared/starts); echo $starts starts; [ $starts = 1 ]";
        let project = Project::new(manifest).with("serve.sh", &serve).with("check.sh", check);
        let scenario = project.open().unwrap().scenario().unwrap();
        let world = scenario.world(false);
        let restarts_twice = |seed: &u64| {
            world.search(*seed).failure.is_some_and(|it| it.violation.detail.contains("3 starts"))
        };
        let seed = (0..200).find(restarts_twice).unwrap();
        let options = project.options(seed..seed + 1);
        let first = campaign(&scenario, &options).failures.remove(0).log.unwrap();
        let second = project.0.path().join("shrunk.json");
        let log = RawLog::open(&first).unwrap();
        scenario.shrink(&log, Budget::new(40), None, &second).unwrap().unwrap();
        [first, second].map(|path| {
            let log = world.read(&RawLog::open(&path).unwrap()).unwrap();
            log.deviations.iter().filter(|it| matches!(it, Deviation::Crash(_))).count()
        })
    };
    assert_eq!(["installs a snapshot", "rejects entries"].map(crashes_with), [[2, 2], [1, 1]]);
}

/// The check that hangs has the earlier name, and more seeds.
#[test]
fn wrong_data_comes_before_a_stuck_system() {
    let manifest = r#"name = "starts"
        faults = { only = ["crash"], lasts = "3s", recovery = "1s", places = false }
        nodes.db = { run = "sh -c 'echo >> /shared/starts; sync; exec sleep 1000'", volumes."/shared" = "shared" }
        checks = { finally = "sh check.sh", volumes."/shared" = "shared" }"#;
    let check = "case $(wc -l < /shared/starts) in 1) ;; 2) sleep 1000 ;; *) exit 1 ;; esac";
    let project = Project::new(manifest).with("check.sh", check);
    let options = Options { shrink_attempts: 0, ..project.options(0..12) };
    let report = campaign(&project.open().unwrap().scenario().unwrap(), &options);
    let properties = Vec::from_iter(report.failures.iter().map(|it| &*it.property));
    assert_eq!(properties, ["checks pass", "checks end in time"], "{report}");
}
