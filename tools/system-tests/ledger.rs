//! The ledger as people and git change it.

use serde_json::{Value, json};

use crate::nights::{NIGHT, changes};
use crate::project::{Project, wait_until};

const FINDINGS: &str = "ledger/findings.jsonl";
const REPORTS: &str = "ledger/reports.jsonl";

/// Sets a field of the only finding.
fn edit(project: &Project, field: &str, value: impl Into<Value>) {
    let mut finding: Value = serde_json::from_str(&project.read(FINDINGS)).unwrap();
    finding[field] = value.into();
    project.write(FINDINGS, format!("{finding}\n"));
}

#[test]
#[ignore = "slow"]
fn nights_and_edits_on_two_branches_merge_without_conflicts() {
    let project = Project::with_bugs("");
    let night = |bugs| {
        project.night(bugs, 1);
        project.git("add ledger");
        project.git("commit -q -m night");
    };
    project.git("init -q -b main");
    night("fines");
    project.git("checkout -q -b other");
    edit(&project, "issue", "BANK-7");
    night("fines pays-twice");
    project.git("checkout -q main");
    night("fines panics");
    project.git("merge -q -m merge other");
    let morning = project.night("fines pays-twice panics", 0);
    assert_eq!(morning["sentence"], "No new failure, 3 as before; 1000 seeds in 1 scenario.");
    assert!(morning["failures"].to_string().contains("BANK-7"));
    assert_eq!(project.read(FINDINGS).lines().count(), 3);
}

#[test]
#[ignore = "slow"]
fn a_known_failure_fails_the_night_again_after_its_date() {
    let project = Project::after_night("fines", 1);
    edit(&project, "until", "2001-01-31");
    assert_eq!(changes(&project.night("fines", 1)), ["overdue no fine"]);
    edit(&project, "until", "2999-01-31");
    assert_eq!(changes(&project.night("fines", 0)), ["as-before no fine"]);
}

#[test]
#[ignore = "slow"]
fn a_lost_log_is_replaced_and_other_scenarios_are_left_alone() {
    let project = Project::after_night("fines", 1);
    std::fs::remove_dir_all(project.path("ledger/logs")).unwrap();
    project.run(&format!("{NIGHT} --seeds 0..1")).exits(0).prints("it may still be there");
    project
        .run(&format!("{NIGHT} --seeds 0..1"))
        .prints(".json is missing; commit the folder logs");
    assert_eq!(changes(&project.night("fines", 0)), ["as-before no fine"]);
    project.run("corpus ledger/logs").exits(0);
    let before = project.read(FINDINGS);
    project.write("bugs", "");
    project.run("campaign bank-2 --ledger ledger").exits(0);
    assert_eq!(project.read(FINDINGS), before);
    edit(&project, "scenario", "renamed");
    project.run(NIGHT).prints("renamed: has open findings and is no scenario");
}

#[test]
#[ignore = "slow"]
fn a_ledger_is_read_as_editors_save_it() {
    let project = Project::after_night("fines", 1);
    let text = format!("\u{feff}\r\n{}\r\n", project.read(FINDINGS).trim());
    for bytes in [text.encode_utf16().flat_map(u16::to_le_bytes).collect(), text.into_bytes()] {
        project.write(FINDINGS, bytes);
        assert_eq!(changes(&project.night("fines", 0)), ["as-before no fine"]);
    }
    project.write(FINDINGS, "\n");
    assert_eq!(changes(&project.night("fines", 1)), ["new no fine"]);
}

#[test]
fn an_invalid_line_is_refused_before_any_seed() {
    let project = Project::after_night("fines", 1);
    let valid = project.read(FINDINGS);
    let edits: [(_, Value, _); 7] = [
        ("until", "31.1.2030".into(), r#"the field "until": "31.1.2030" is no date"#),
        ("log", "../../bugs".into(), r#"the field "log": "../../bugs" is not the name of a file"#),
        ("open", "yes".into(), r#"the field "open": invalid type"#),
        ("scenario", 7.into(), r#"the field "scenario": invalid type"#),
        ("cause", 7.into(), r#"the field "cause": invalid type"#),
        ("frequency", json!({ "count": -1 }), r#"the field "frequency.count": invalid value"#),
        ("format", 2.into(), "format 2, and this program reads 1"),
    ];
    for (field, value, error) in edits {
        project.write(FINDINGS, &valid);
        edit(&project, field, value);
        project.run(NIGHT).refuses(&format!("findings.jsonl: line 1: {error}"));
    }
    project.write(FINDINGS, valid + "=======\n");
    project.run(NIGHT).refuses("line 2: expected value at column 1; correct or remove this line");
}

#[test]
#[ignore = "slow"]
fn fields_that_people_add_are_kept_at_any_level() {
    let project = Project::after_night("fines", 1);
    let places = [
        (FINDINGS, ""),
        (FINDINGS, "/frequency"),
        (REPORTS, ""),
        (REPORTS, "/report"),
        (REPORTS, "/report/coverage"),
        ("ledger/seeds.jsonl", ""),
    ];
    let line = |file| serde_json::from_str::<Value>(&project.read(file)).unwrap();
    let owner = json!({ "team": "storage", "people": [1, null] });
    for (file, place) in places {
        let mut edited = line(file);
        edited.pointer_mut(place).unwrap()["owner"] = owner.clone();
        // As after a merge with a branch that lacks the field.
        project.write(file, format!("{edited}\n{}", project.read(file)));
        project.night("fines", 0);
    }
    edit(&project, "issue", 123);
    assert_eq!(project.night("fines", 0)["failures"][0]["issue"], "123");
    project.night("forgets", 1);
    for (file, place) in places {
        assert_eq!(line(file).pointer(place).unwrap()["owner"], owner, "{file} {place}");
    }
    assert_eq!(line(FINDINGS)["issue"], 123);
    assert!(!project.read(REPORTS).contains("Used"), "a state that is gone is no added field");
}

#[test]
#[ignore = "slow"]
fn an_edit_during_a_night_is_kept() {
    let project = Project::after_night("fines", 1);
    let night = project.start(&format!("{NIGHT} --exchange x --coordinate-only"));
    wait_until(|| project.status("x")["queued"].as_u64() > Some(0));
    edit(&project, "owner", "storage");
    edit(&project, "until", "2999-01-31");
    let _worker = project.start("worker --exchange x");
    night.wait().exits(0);
    let findings = project.read(FINDINGS);
    assert!(findings.contains("storage") && findings.contains("2999-01-31"), "{findings}");
}

#[test]
fn a_report_that_cannot_be_compared_is_named() {
    let project = Project::after_night("", 0);
    project
        .write(REPORTS, project.read(REPORTS).replace(r#""seeds_run":1000"#, r#""seeds_run":"""#));
    project
        .run(NIGHT)
        .exits(0)
        .prints(r#"not compared with its last report: the field "seeds_run""#);
}

#[test]
fn a_ledger_without_a_file_of_seeds_continues_after_its_report() {
    let project = Project::with_bugs("");
    std::fs::create_dir(project.path("ledger")).unwrap();
    project.write(FINDINGS, include_str!("data/findings.jsonl"));
    project.write(REPORTS, include_str!("data/reports.jsonl"));
    edit(&project, "until", "2999-01-31");
    let morning = project.night("fines", 0);
    assert_eq!(changes(&morning), ["as-before no fine"]);
    assert_eq!(morning["scenarios"][0]["first_seed"], 1_000);
}

#[test]
fn the_page_has_the_scenarios_and_the_trend_of_the_nights() {
    let project = Project::with_bugs("");
    let page = |bug, code| {
        let night = project.night(bug, code);
        project.read(night["page"].as_str().expect("it is a path"))
    };
    let first = page("fines", 1);
    assert!(first.contains(" of search</p>") && !first.contains("The last nights"), "{first}");
    assert_eq!(first.matches("<td>1</td><td>1</td></tr>").count(), 1, "{first}");
    let second = page("fines", 0);
    let trend = second.split_once("The last nights").expect("there is a trend").1;
    let ends = Vec::from_iter(trend.lines().filter_map(|row| row.split_once("s</td><td>")));
    let ends = Vec::from_iter(ends.into_iter().map(|(_, end)| end));
    assert_eq!(ends, ["1</td><td>0</td></tr>", "1</td><td>1</td></tr>"]);
}
