//! Morning reports of a project that changes from night to night.

use serde_json::{Value, json};

use crate::project::{PROGRAM, Process, Project, Ran, items, wait_until};

pub const NIGHT: &str = "campaign bank --ledger ledger";

impl Project {
    /// Runs a night with these bugs, and returns its JSON.
    #[track_caller]
    pub fn night(&self, bugs: &str, code: i32) -> Value {
        self.write("bugs", bugs);
        self.run(&format!("{NIGHT} --json")).exits(code).json()
    }

    /// A new project after its first night.
    #[track_caller]
    pub fn after_night(bugs: &str, code: i32) -> Project {
        let project = Project::with_bugs("");
        project.night(bugs, code);
        project
    }

    /// Commits these bugs, and returns the commit as reports name it.
    fn commit(&self, bugs: &str) -> String {
        self.write("bugs", bugs);
        self.git("add bugs");
        self.git("commit -q --allow-empty -m change");
        self.git("log -1 --format=%h") + " change"
    }

    /// Runs a night that bisects. A commit with the bug `broken` does not build.
    fn bisected(&self, arguments: &str) -> Ran {
        let build = format!("echo building && ! grep -q broken bugs && '{PROGRAM}'");
        Process::start(self.command(&format!("{NIGHT} {arguments} --bisect-with")).arg(build))
            .wait()
    }
}

/// The status and the signature of each failure.
pub fn changes(morning: &Value) -> Vec<String> {
    let change = |failure: &Value| {
        format!("{} {}", failure["status"], failure["signature"]).replace('"', "")
    };
    items(&morning["failures"]).map(change).collect()
}

#[test]
#[ignore = "slow"]
fn the_second_night_names_the_new_bug_its_commit_and_the_fixed_bug() {
    let project = Project::with_bugs("");
    project.git("init -q");
    project.commit("fines");
    project
        .bisected("")
        .exits(1)
        .prints("1 new failure; 1000 seeds in 1 scenario.")
        .prints("no earlier night");
    let history =
        ["fines", "fines broken", "fines", "fines pays-twice", "pays-twice broken", "pays-twice"];
    let commits = history.map(|bugs| project.commit(bugs));
    let morning = project.bisected("--json").exits(1).json();
    assert_eq!(morning["sentence"], "1 new failure, 1 gone; 1000 seeds in 1 scenario.");
    assert_eq!(changes(&morning), ["new single payments", "gone no fine"]);
    let new = &morning["failures"][0];
    assert_eq!(new["origin"], json!({ "commit": commits[3] }));
    project.run(&format!("replay {}", new["log"].as_str().unwrap())).prints("exact");
    assert_eq!(project.git("worktree list").lines().count(), 1);

    let commits = ["pays-twice", "broken", "pays-twice fines"].map(|bugs| project.commit(bugs));
    let morning = project.bisected("--json").exits(1).json();
    assert_eq!(changes(&morning), ["back no fine", "as-before single payments"]);
    assert_eq!(morning["failures"][0]["origin"], json!({ "one-of": [commits[2], commits[1]] }));
}

#[test]
fn an_old_bug_is_not_blamed_on_a_new_commit() {
    let project = Project::with_bugs("");
    project.git("init -q");
    let old = project.commit("fines");
    project.bisected("--seeds 0..1").exits(0);
    project.commit("fines");
    project.bisected("").exits(1).prints(&format!("it also fails in {old}"));
}

#[test]
#[ignore = "slow"]
fn runs_continue_after_a_known_failure_and_its_consequences_are_new_once() {
    let project = Project::with_bugs("overdraws");
    project.run(NIGHT).exits(1).prints("% of the runs of bank ended because of: no overdraft");
    let first = project.night("overdraws", 1);
    assert_eq!(changes(&first), ["new no fine", "as-before no overdraft"]);
    assert_eq!(first["failures"][0]["after"], "no overdraft");
    let morning = project.night("overdraws", 0);
    assert_eq!(changes(&morning), ["as-before no overdraft"]);
    let known = &morning["failures"][0];
    assert_eq!(known["before"], first["failures"][1]["tonight"]);
    assert_eq!(known["ended"], known["related"][0]["count"]);
    let consequence = &known["related"][0];
    assert_eq!(
        (&consequence["signature"], &consequence["follows"]),
        (&"no fine".into(), &true.into())
    );
    let replayed = project.run(&format!("replay {}", consequence["log"].as_str().unwrap()));
    replayed.prints("exact").prints("continues after this failure");

    // A bug of its own with the signature of the consequence, and one that the known failure nearly always hides.
    let morning = project.night("overdraws fines pays-twice", 1);
    assert_eq!(changes(&morning), ["new no fine", "new single payments", "as-before no overdraft"]);
    let hidden = project.run("campaign bank --seeds 3000..4000 --json").json();
    let count = |report: &Value| {
        items(&report["failures"])
            .find(|it| it["signature"] == "single payments")
            .and_then(|it| it["count"].as_u64())
    };
    assert!(count(&morning["scenarios"][0]) > count(&hidden));
}

#[test]
#[ignore = "slow"]
fn a_known_panic_is_not_shrunk_again_and_its_cost_is_reported() {
    let project = Project::with_bugs("panics");
    assert!(project.run(NIGHT).exits(1).errors.contains("shrinking: "));
    let second = project.run(NIGHT).exits(0).prints("1 as before").prints("% of the runs");
    assert!(!second.errors.contains("shrinking: "));
}

#[test]
#[ignore = "slow"]
fn few_seeds_neither_lose_a_failure_nor_prove_it_gone() {
    let project = Project::after_night("fines", 1);
    let short = format!("{NIGHT} --seeds 0..1");
    project.run(&short).exits(0).prints("1 rare").prints("its log fails");
    project.write("bugs", "");
    project.run(&short).exits(0).prints("1 not seen");
    project.run(&short).exits(0).prints("No new failure; 1 seed in");
}

#[test]
fn a_state_that_is_no_longer_reached_fails_the_night() {
    let project = Project::after_night("", 0);
    project.write("bugs", "forgets");
    // Too short to notice, and to be compared with.
    project.run(&format!("{NIGHT} --seeds 5000..5001")).exits(0);
    project.run(NIGHT).exits(1).prints("bank: no longer reached: Used × ");
}

#[test]
#[ignore = "slow"]
fn a_night_that_misses_its_canary_is_not_valid() {
    for place in ["", "--exchange exchange"] {
        let night = format!("{NIGHT} --canary repeats {place}");
        Project::with_bugs("")
            .run(&night)
            .exits(0)
            .prints("canary found: bank with repeats planted");
        let blind = Project::with_bugs("blind");
        assert!(blind.run(&night).exits(1).out.starts_with("NOT VALID"));
        assert!(!blind.path("ledger").exists());
    }
    Project::with_bugs("").run(&format!("{NIGHT} --canary repeat")).refuses("did you mean repeats");
}

/// The first seed and the number of seeds of the first scenario of a night that passes.
#[track_caller]
fn seeds(project: &Project, arguments: &str) -> (u64, u64) {
    let report = &project.run(&format!("{arguments} --json")).exits(0).json()["scenarios"][0];
    (report["first_seed"].as_u64().unwrap(), report["seeds_run"].as_u64().unwrap())
}

#[test]
#[ignore = "slow"]
fn each_night_continues_the_seeds_of_the_one_before() {
    let project = Project::with_bugs("");
    let night = |more: &str| seeds(&project, &format!("{NIGHT} {more}"));
    let mut next = 0;
    for more in ["", "--for 1s", "--for 500ms --exchange x", "--for 500ms --exchange x", ""] {
        let (first, count) = night(more);
        assert!(first == next && count > 0, "{more}: {first}, {count}");
        next += count;
    }
    night("--seeds 0..10");
    night(&format!("--seeds {}..{}", next + 500, next + 510));
    night(&format!("--seeds {}..{}", next - 5, next + 5));
    assert_eq!(night(""), (next + 5, 1_000));
    assert_eq!(seeds(&project, "campaign bank-2 --ledger ledger"), (0, 1_000));
}

#[test]
#[ignore = "slow"]
fn nights_in_parts_continue_the_seeds() {
    let project = Project::with_bugs("");
    for (more, first) in [("", 0), ("--for 1s", 1_000), ("", 1_000_000_001_000)] {
        for share in ["1/2", "2/2"] {
            project.run(&format!("{NIGHT} {more} --out {first} --part {share}")).exits(0);
        }
        // A repeated merge skips no seeds.
        for _ in 0..2 {
            assert_eq!(seeds(&project, &format!("merge {first} --ledger ledger")).0, first);
        }
    }
}

#[test]
fn an_interrupted_night_is_resumed_with_its_seeds() {
    let project = Project::after_night("", 0);
    project.write("bugs", "fines");
    let night = project.start(&format!("{NIGHT} --for 1h --out logs --shrink-runs 0"));
    wait_until(|| project.path("logs").exists() && !project.files("logs").is_empty());
    night.terminate().prints("NOT VALID");
    assert!(project.path("logs/bank.checkpoint").exists(), "it refuses other seeds");
    let resumed = format!("{NIGHT} --for 1s --out logs --shrink-runs 0 --resume --json");
    let resumed = project.run(&resumed).exits(1);
    assert_eq!(resumed.json()["scenarios"][0]["first_seed"], 1_000);
}

#[test]
#[ignore = "slow"]
fn parts_make_a_night() {
    let project = Project::after_night("fines", 1);
    let part = |share| {
        project.run(&format!("{NIGHT} --canary repeats --out parts --part {share}")).exits(0)
    };
    part("1/2");
    let half = project.run("merge parts --ledger ledger").exits(1);
    half.prints("500 seeds in 1 scenario; 1 range missing.")
        .prints("the seeds 1500..2000 are missing");
    part("2/2");
    project.run("merge parts --ledger other").refuses("name it with --ledger");
    project.run("merge parts").refuses("name it with --ledger");
    project
        .run("merge parts --ledger ledger")
        .exits(0)
        .prints("continued after it")
        .prints("canary found");
}

#[test]
#[ignore = "slow"]
fn ci_servers_get_new_failures_as_errors_and_known_ones_as_skipped() {
    let project = Project::after_night("fines", 1);
    project.write("bugs", "fines pays-twice");
    let ran = project.run(&format!("{NIGHT} --junit report.xml --github")).exits(1);
    let annotations: Vec<_> = ran.errors.lines().filter(|line| line.starts_with("::")).collect();
    assert!(
        matches!(annotations[..], [one] if one.starts_with("::error title=New::bank: single payments%0A"))
    );
    assert!(project.read("summary.md").starts_with("### 1 new failure, 1 as before;"));
    let junit = project.read("report.xml");
    for expected in [
        r#"<testsuite name="bank" tests="4" failures="1" errors="0" skipped="1">"#,
        r#"name="single payments"><failure "#,
        r#"name="no fine"><skipped "#,
        "paid &lt;b&gt;twice",
    ] {
        assert!(junit.contains(expected), "{junit}");
    }
}

#[test]
#[ignore = "slow"]
fn a_known_failure_that_ends_the_search_fails_each_night() {
    let (project, night) =
        (Project::with_bugs("spins"), format!("{NIGHT} --seeds 0..7 --jobs 1 --shrink-runs 5"));
    project.run(&night).exits(1).prints("1 new failure");
    project.run(&night).exits(1).prints("No new failure").prints("bank: ended early");
}

#[test]
#[ignore = "slow"]
fn a_night_is_kept_if_its_bisection_is_interrupted() {
    let project = Project::with_bugs("");
    project.git("init -q");
    project.commit("");
    project.night("", 0);
    project.commit("fines");
    let hangs = format!("touch '{}'; exec sleep 600;", project.path("building").display());
    let night = Process::start(project.command(&format!("{NIGHT} --bisect-with")).arg(hangs));
    wait_until(|| project.path("building").exists());
    night.terminate().exits(1).prints("not bisected");
    assert_eq!(changes(&project.night("fines", 0)), ["as-before no fine"]);
}

#[test]
#[ignore = "slow"]
fn a_bug_that_was_fixed_since_does_not_hide_the_commit_of_a_new_one() {
    let project = Project::with_bugs("");
    project.git("init -q");
    project.commit("is-poor");
    project.bisected("").exits(1);
    let commits = ["is-poor", "is-poor pays-twice", "is-poor pays-twice", "pays-twice"]
        .map(|bugs| project.commit(bugs));
    project.bisected("").exits(1).prints(&format!("introduced by {}", commits[1]));
}

#[test]
fn each_workflow_of_the_manual_fetches_submodules() {
    for page in
        [include_str!("../../docs/guide/ci.md"), include_str!("../../docs/guide/distributed.md")]
    {
        for rest in page.split("actions/checkout").skip(1) {
            let step = rest.split("- ").next().unwrap();
            assert!(step.contains("submodules: true"), "{step}");
        }
    }
}
