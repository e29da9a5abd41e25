//! `campaign --part` and `merge`.

use serde_json::Value;
use stormglass_machine::Rng;

use crate::project::Project;

#[test]
#[ignore = "slow"]
fn twenty_parts_in_any_order_and_some_twice_give_the_report_of_one_thread() {
    let (project, campaign) =
        (Project::with_bugs("overdraws pays-twice panics"), "campaign bank* --seeds 7..1000");
    let whole = project.timeless(&project.run(&format!("{campaign} --jobs 1 --json --out whole")));
    assert_eq!(whole["scenarios"][1]["failures"].as_array().map(Vec::len), Some(3));
    for nth in 1..=20 {
        project.run(&format!("{campaign} --part {nth}/20 --out parts")).exits(0);
    }
    let mut rng = Rng::new(0, "order", 0);
    for _ in 0..3 {
        let mut files: Vec<_> =
            (0..25).map(|nth| format!("parts/{}-of-20.part", nth % 20 + 1)).collect();
        files.sort_by_cached_key(|_| rng.next_u64());
        let merged = project.run(&format!("merge --json {}", files.join(" "))).exits(1);
        assert_eq!(project.timeless(&merged), whole);
    }
}

#[test]
fn missing_and_overlapping_seeds_are_named() {
    let project = Project::with_bugs("");
    let part = |share: &str| {
        project.run(&format!("campaign bank --seeds 0..400 --out parts --part {share}")).exits(0);
    };
    ["1/4", "3/4"].into_iter().for_each(part);
    project.run("merge parts").exits(1).prints("FAILED: the seeds 100..200, 300..400 are missing");
    ["2/4", "4/4", "1/1000"].into_iter().for_each(part);
    project.run("merge parts").exits(0).prints("400 seeds");
    part("5/8");
    project.run("merge parts").refuses("5-of-8.part: bank: the seeds 200..250 are in another part");
    project.run("campaign bank --part 0/4").refuses("write 1/20 to 20/20");
}

#[test]
#[ignore = "slow"]
fn seeds_after_a_time_limit_are_not_missing_but_a_whole_part_is() {
    let project = Project::with_bugs("");
    project.run("campaign bank --for 1s --jobs 1 --part 2/2 --out parts").exits(0);
    project.run("merge parts").exits(1).prints("the seeds 0..9223372036854775807 are missing");
    project.run("campaign bank --for 1s --jobs 1 --part 1/2 --out parts").exits(0);
    project.run("merge parts").exits(0);
}

#[test]
fn parts_that_do_not_fit_are_refused() {
    let project = Project::with_bugs("overdraws");
    project.run("campaign bank --seeds 0..40 --part 1/2 --out .").exits(0);
    project.run("campaign bank --seeds 0..40 --part 2/2 --out .").exits(0);
    let text = project.read("2-of-2.part");
    let changes: [(_, Value, _); 7] = [
        ("/build", "other".into(), "is of the build other"),
        ("/jobs", Value::Array(Vec::new()), "has no scenario"),
        ("/jobs/0/job/strict", true.into(), "run all parts alike"),
        ("/jobs/0/part/share/seeds", 21.into(), "contradict"),
        ("/jobs/0/part/share/events", u64::MAX.into(), "contradict"),
        ("/jobs/0/part/share/hits/0/1/seed", u64::MAX.into(), "contradict"),
        ("/jobs/0/part/share/chains", 0.into(), "not deterministic"),
    ];
    for (place, value, error) in changes {
        let mut part: Value = serde_json::from_str(&text).unwrap();
        *part.pointer_mut(place).expect(place) = value;
        project.write("changed", part.to_string());
        project.run("merge 1-of-2.part changed 2-of-2.part").refuses(error);
    }
    project.write("changed", &text[..text.len() / 2]);
    project.run("merge changed").refuses("changed: EOF while parsing");
    project.run("merge nowhere").refuses("nowhere: ");
}

#[test]
fn a_state_is_missed_by_the_seeds_of_all_parts_together() {
    let project = Project::with_bugs("hopes");
    project
        .run("campaign bank* --seeds 0..500")
        .exits(0)
        .prints("but no seed has reached this state, which may be chance: a fine");
    for share in ["1/2", "2/2"] {
        project.run(&format!("campaign bank* --out parts --part {share}")).exits(0);
    }
    let merged = project.run("merge parts").exits(1);
    let last = "bank-2: FAILED: nothing is violated, but never seen in 1000 seeds: a fine";
    assert_eq!(merged.out.lines().last(), Some(last));
}
