//! The manifests of logs, and the files and calls of their runs.

use std::fs;
use std::path::PathBuf;

use stormglass_campaign::{Options, Runnable as _, campaign};
use stormglass_manifest::{Manifest, Source};
use stormglass_replay::RawLog;
use tempfile::tempdir;

use crate::Project;

const MANIFEST: &str = "name = \"test\"\n[faults]\nonly = []\n[nodes.db]\nrun = \"sh db.sh\"\n";
const SCRIPT: &str = "echo one >/tmp/data; sleep 1; echo two >/tmp/data; sleep 1; exit 1";

/// A project whose node fails, and the log of that.
fn failed() -> (Project, RawLog) {
    let project = Project::new(MANIFEST).with("db.sh", SCRIPT);
    let scenario = project.open().expect("it is valid").scenario().expect("its node starts");
    let options = project.options(0..1);
    let log = campaign(&scenario, &options).failures.remove(0).log.expect("it was written");
    (project, RawLog::open(&log).expect("it can be read"))
}

/// The verdict of a replay, and the inputs that have changed.
fn replay(log: &RawLog, source: Source<'_>) -> Result<(&'static str, Option<String>), String> {
    let manifest = Manifest::of_log(log, source).map_err(|error| error.to_string())?;
    let scenario = manifest.expect("the log has one").scenario().expect("its node starts");
    let replay = scenario.replay(log).expect("the log is valid");
    Ok((replay.verdict, replay.drift.changed_inputs()))
}

#[test]
fn a_log_runs_its_own_manifest_only_if_it_is_trusted() {
    let (project, log) = failed();
    assert_eq!(replay(&log, Source::Folder(project.0.path())), Ok(("exact", None)));
    let elsewhere = tempdir().expect("a folder");
    let elsewhere = elsewhere.path();
    fs::write(elsewhere.join("db.sh"), SCRIPT).expect("the folder is writable");
    let refusal = replay(&log, Source::Folder(elsewhere)).expect_err("it has no manifest");
    assert!(
        refusal.contains("stormglass.toml is not in this folder")
            && refusal.contains("--trust-log")
    );
    assert_eq!(replay(&log, Source::Log(elsewhere)), Ok(("exact", None)));

    let text = fs::read_to_string(log.path()).expect("it is text");
    let named = format!("manifest file = {}/", project.0.path().display());
    let leading = RawLog::parse("l.json".into(), text.replace("manifest file = ", &named).into());
    assert!(replay(&leading.expect("it is a log"), Source::Folder(elsewhere)).is_err());
}

#[test]
#[ignore = "slow"]
fn a_replay_takes_the_manifest_and_the_scripts_of_today() {
    let (project, log) = failed();
    let fingerprint = project.open().expect("it is valid").fingerprint();
    let project = project.with("db.sh", "exec sleep 1000");
    assert_ne!(project.open().expect("it is valid").fingerprint(), fingerprint);
    let (verdict, changed) = replay(&log, Source::Folder(project.0.path())).expect("it is there");
    assert!(verdict == "absent" && changed.is_some_and(|line| line.ends_with("./db.sh")));
    let project = project.with("stormglass.toml", MANIFEST.replace("test", "other"));
    let refusal = replay(&log, Source::Folder(project.0.path())).expect_err("it has another name");
    assert!(refusal.contains("it is of \"test\""), "{refusal}");
}

#[test]
fn a_log_without_a_story_has_no_line_that_differs() {
    let (project, _) = failed();
    let scenario = project.open().expect("it is valid").scenario().expect("its node starts");
    let world = stormglass_replay::Simulate::world(&scenario, false);
    let run = world.record(0, None);
    let mut log = world.bare_log(0, run.deviations, run.outcome).expect("it fails");
    log.expected.chain += 1;
    assert_eq!(world.replay_log(&log).first_difference, None);
}

#[test]
fn a_log_still_matches_after_its_defect_is_listed() {
    let (project, log) = failed();
    let project = project
        .with("stormglass.toml", format!("{MANIFEST}[[known]]\nname = 'old'\nfailure = 'exit'"));
    let scenario = project.open().expect("it is valid").scenario().expect("its node starts");
    let replay = scenario.replay(&log).expect("the log is valid");
    assert_eq!((replay.verdict, replay.timeline.is_known_defect()), ("exact", true));
}

#[test]
#[ignore = "slow"]
fn a_log_follows_its_hosts_by_name() {
    let manifest = |nodes: &str, checks: &str| {
        format!("name = 'test'\nfaults.only = ['crash']\n{nodes}\n[checks]\n{checks}")
    };
    let idle = |name| format!("nodes.{name}.run = 'sleep 1000'\n");
    // The second start fails, or the check does.
    for (script, checks, needed) in [
        ("mkdir /tmp/lock && exec sleep 1000", "", "db-0"),
        ("exec sleep 1000", "finally = 'false'", "finally-0"),
    ] {
        let db = "nodes.db.run = 'sh db.sh'\n";
        let project = Project::new(&manifest(&(idle("cache") + db), checks)).with("db.sh", script);
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let options = Options { fail_fast: true, ..project.options(0..20) };
        let log = campaign(&scenario, &options).failures.remove(0).log.expect("it was written");
        let log = RawLog::open(&log).expect("it can be read");
        let replay = |nodes: &str, checks| {
            let project = Project::new(&manifest(nodes, checks)).with("db.sh", script);
            let scenario =
                project.open().expect("it is valid").scenario().expect("its nodes start");
            scenario.replay(&log).map(|it| it.verdict).map_err(|error| error.to_string())
        };
        let more = idle("api") + &idle("cache") + db + &idle("worker");
        assert_eq!(replay(&more, checks), Ok("drifted"), "{needed}");
        assert_eq!(replay(db, checks), Ok("drifted"), "{needed}");
        let refusal = replay(&idle("cache"), "").expect_err("its host is gone");
        assert!(refusal.contains(&format!("the log needs {needed}, which")), "{refusal}");
    }
}

#[test]
fn the_files_of_a_node_are_copied_as_they_were_at_a_step() {
    let (project, log) = failed();
    let manifest = project.open().expect("it is valid");
    let data = |step, folder: &str| {
        let into = project.0.path().join(folder);
        let copied = manifest.copy_files(&log, "db-0", step, &into).map_err(|it| it.to_string())?;
        let text = fs::read_to_string(into.join("tmp/data")).ok();
        assert_eq!(copied.contains(&PathBuf::from("/tmp/data")), text.is_some());
        Ok::<_, String>(text.unwrap_or_default())
    };
    let contents = [Some(1), Some(2), Some(3), None].map(|step| data(step, &format!("{step:?}")));
    assert_eq!(contents, ["", "one\n", "two\n", "two\n"].map(|text| Ok(text.to_owned())));
    assert!(data(None, "None").expect_err("it exists").contains("exists already"));
    assert!(data(Some(99), "late").expect_err("it is too late").contains("has no step 99"));
    let unknown = manifest.copy_files(&log, "db0", None, &project.0.path().join("unknown"));
    assert!(unknown.expect_err("it is unknown").to_string().contains("did you mean `db-0`?"));
}

#[test]
fn the_calls_of_a_seed_and_of_its_log_are_listed() {
    let (project, log) = failed();
    let (manifest, mut calls) = (project.open().expect("it is valid"), [Vec::new(), Vec::new()]);
    manifest.calls_of_seed(0, &mut |line| calls[0].push(line.to_owned())).expect("it runs");
    manifest.calls_of_log(&log, &mut |line| calls[1].push(line.to_owned())).expect("it runs");
    for calls in calls {
        let opens = |line: &&String| line.contains(" db-0 ") && line.contains("\"/tmp/data\"");
        assert_eq!(calls.iter().filter(opens).count(), 2, "{calls:#?}");
        // This call is in the step that fails.
        let exits = calls.iter().filter(|line| line.contains(" db-0 [100] exit_group(1)"));
        assert_eq!(exits.count(), 1, "{calls:#?}");
    }
}
