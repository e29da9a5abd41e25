//! The texts of a user stay text, in all output and in the names of files.

use std::fs::File;

use crate::project::{Process, Project, Ran};

const CAMPAIGN: &str = "campaign --seeds 0..9 --shrink-runs 30 --out logs";

#[track_caller]
fn assert_harmless(ran: &Ran) {
    assert!(matches!(ran.code, Some(0 | 1)) && ran.out.contains("error"), "{ran:?}");
    for line in ran.out.split('\n') {
        let begins = |word| line.trim_start().starts_with(word);
        let is_command = begins("::") || line.contains("##[");
        let is_forged = line.starts_with("FORGED") || line.contains(char::is_control);
        assert!(!is_command && !is_forged, "{line:?} in:\n{}", ran.out);
    }
}

/// The logs of a project, without their pages.
fn logs(project: &Project) -> impl Iterator<Item = std::path::PathBuf> {
    project
        .files("logs")
        .into_iter()
        .filter(|file| file.extension().is_some_and(|end| end == "json"))
}

#[test]
#[ignore = "slow"]
fn no_text_begins_a_line_or_steers_a_terminal_or_a_ci_server() {
    let project = Project::with_bugs("shouts");
    let run = |arguments: &str| assert_harmless(&project.run(arguments));
    let earlier = project.run(&format!("{CAMPAIGN} ::* --json"));
    assert_harmless(&earlier);
    project.write("earlier.json", earlier.out.replace("error::f", "error::g"));
    let log = logs(&project).next().unwrap();
    std::fs::rename(log, project.path("log.json")).unwrap();
    for more in ["all", "::*", "::* --compare earlier.json", "::* --exchange x", "::* --ledger l"] {
        run(&format!("{CAMPAIGN} {more}"));
    }
    ["list", "list ::*", "status --exchange x", "corpus logs"].into_iter().for_each(run);
    for command in ["replay", "replay --story", "story", "story --full", "explain", "shrink"] {
        run(&format!("{command} log.json"));
    }
    let name = earlier.json()["scenarios"][0]["scenario"].as_str().unwrap().to_owned();
    let seed = &earlier.json()["scenarios"][0]["failures"][0]["seed"];
    let mut one_seed = project.command(&format!("run --story --seed {seed}"));
    assert_harmless(&Process::start(one_seed.arg(name)).wait());
    project.write("keys", "v\np\nf\nb state none\n");
    let keys = File::open(project.path("keys")).unwrap();
    assert_harmless(&Process::start(project.command("walk log.json").stdin(keys)).wait());
}

#[test]
fn names_of_logs_keep_all_scripts_and_are_no_options() {
    let project = Project::with_bugs("shouts");
    project.run(&format!("{CAMPAIGN} Выборы 日誌 → _Plain*")).exits(1);
    let without_seed = |log: std::path::PathBuf| {
        log.file_name().unwrap().to_str().unwrap().rsplit_once('-').unwrap().0.to_owned()
    };
    let mut names = Vec::from_iter(logs(&project).map(without_seed));
    names.sort();
    let long = format!("日誌-{}", "長".repeat(51));
    assert_eq!(names, ["plain-name-it-s-ok", "scenario", "выборы-один-лидер", &long]);
}
