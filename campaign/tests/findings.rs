//! Logs and checkpoints outlive their campaign, and are not replaced by the next one.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use stormglass_campaign::{Options, Report, ResumeError, Runnable, campaign};
use stormglass_machine::{Env, Input, NodeId, Rng};
use stormglass_simulator::{Asked, Cluster, Event, Facts, Property, Scenario, World, ensure};
use tempfile::TempDir;

use crate::support::{self, Node, folder};

/// Remembers the largest number, and forgets to flush it.
fn remembers(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    if let Input::Request { request, .. } | Input::Message { message: request, .. } = input
        && request > node.value
    {
        node.value = request;
        env.send(NodeId(1 - env.node().0), request);
    }
}

/// Raises a flag after so many events.
#[derive(Default)]
struct Largests {
    stop: Option<&'static AtomicBool>,
    after: u64,
    events: AtomicU64,
    name: Option<&'static str>,
    planted: Option<&'static str>,
}

impl Scenario for Largests {
    type Machine = Node;
    type Ghost = u64;

    fn name(&self) -> &str {
        self.name.unwrap_or("largest")
    }

    fn planted(&self) -> Option<&str> {
        self.planted
    }

    fn nodes(&self) -> std::ops::RangeInclusive<u32> {
        2..=2
    }

    fn machine(&self, _: NodeId, _: u32) -> Node {
        Node::new(remembers)
    }

    fn requests(&self, _: u32, dice: &mut Rng, asked: &mut Vec<Asked<u64>>) {
        for _ in 0..3 {
            let at = Duration::from_millis(dice.below(9_000));
            let node = NodeId(dice.below(2) as u32);
            let request = 1 + dice.below(9);
            asked.push(Asked { client: 0, at, node, request });
        }
    }

    fn observe(&self, ghost: &mut u64, _: &Cluster<Node>, event: Event<'_, Node>) {
        if let Event::Input { input: Input::Request { request, .. }, .. } = event {
            *ghost = (*ghost).max(*request);
        }
        if self.events.fetch_add(1, Ordering::Relaxed) == self.after
            && let Some(stop) = self.stop
        {
            stop.store(true, Ordering::Relaxed);
        }
    }

    fn facts(&self, world: &World<'_, Self>, facts: &mut Facts) {
        facts.add("requests for more than five", u64::from(*world.ghost() > 5));
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::finally("nothing is forgotten", |world: &World<'_, Self>| {
                let largest =
                    world.live().map(|(_, machine)| machine.value).max().unwrap_or_default();
                ensure(largest == *world.ghost(), || format!("{largest}"))
            }),
            Property::always("nine is never reached", |world, node| {
                ensure(world.get(node).is_none_or(|machine| machine.value < 9), || {
                    "nine".to_owned()
                })
            }),
            Property::sometimes("a node knows of something", |world, node| {
                world.get(node).is_some_and(|machine| machine.value > 0)
            }),
        ]
    }
}

fn options(out: &Path) -> Options {
    Options { out: out.to_owned(), shrink_attempts: 2_000, ..support::options(0..200, 2) }
}

/// All files of a folder, with their content.
fn files(folder: &Path) -> BTreeMap<OsString, String> {
    let files = std::fs::read_dir(folder).expect("it is there");
    let files = files.map(|file| file.expect("it is there"));
    let content = |path| std::fs::read_to_string(path).expect("it is text");
    files.map(|file| (file.file_name(), content(file.path()))).collect()
}

/// A report without its times and its folder.
fn facts(report: &Report, folder: &Path) -> serde_json::Value {
    let text = serde_json::to_string(report).expect("a report is JSON");
    let text = text.replace(folder.to_str().expect("a plain name"), "FOLDER");
    let mut value: serde_json::Value = serde_json::from_str(&text).expect("it is JSON");
    value["elapsed_s"].take();
    value["events_per_s"].take();
    for found in value["failures"].as_array_mut().expect("a list") {
        found["shrunk"]["elapsed_s"].take();
    }
    value
}

fn stories(report: &Report) -> Vec<&[String]> {
    report.failures.iter().map(|found| &found.story[..]).collect()
}

#[test]
#[ignore = "slow"]
fn a_campaign_that_was_resumed_again_and_again_reports_like_one_that_was_not() {
    let (whole, parts) = (folder(), folder());
    let uninterrupted = campaign(&Largests::default(), &options(whole.path()));
    assert_eq!(uninterrupted.failures.len(), 2, "{uninterrupted}");

    let (mut after, mut times) = (500, 0);
    let resumed = loop {
        static STOP: AtomicBool = AtomicBool::new(false);
        STOP.store(false, Ordering::Relaxed);
        let scenario = Largests { stop: Some(&STOP), after, ..Largests::default() };
        let checkpoint = Some(Duration::ZERO);
        let options = Options { checkpoint, resume: true, stop: &STOP, ..options(parts.path()) };
        let report = campaign(&scenario, &options);
        if !STOP.load(Ordering::Relaxed) {
            scenario.discard_checkpoint(&options);
            break report;
        }
        after += after / 2;
        times += 1;
    };
    assert!(times > 3, "it was ended {times} times only");
    assert_eq!(facts(&resumed, parts.path()), facts(&uninterrupted, whole.path()));
    assert_eq!(stories(&resumed), stories(&uninterrupted));
    assert_eq!(files(parts.path()), files(whole.path()));
}

/// A folder with the checkpoint of a campaign that was ended.
fn ended() -> TempDir {
    let folder = folder();
    let checkpoint = Some(Duration::ZERO);
    campaign(&Largests::default(), &Options { checkpoint, ..options(folder.path()) });
    assert!(folder.path().join("largest.checkpoint").is_file());
    folder
}

#[test]
#[ignore = "slow"]
fn a_checkpoint_is_for_the_same_campaign_only() {
    let folder = ended();
    let same = options(folder.path());
    assert_eq!(Largests::default().can_resume(&same), Ok(true));
    let others = [
        (Options { seeds: 0..300, ..same.clone() }, "--seeds 0..200 instead of --seeds 0..300"),
        (Options { strict: true, ..same.clone() }, "no --strict instead of --strict"),
        (Options { shrink_attempts: 7, ..same.clone() }, "--shrink-runs 2000"),
    ];
    for (other, difference) in others {
        let refused = Largests::default().can_resume(&other).expect_err("it is another campaign");
        assert!(refused.to_string().contains(difference), "{refused}");
        // The other one has a checkpoint of its own.
        let options = Options { checkpoint: Some(Duration::ZERO), ..other };
        campaign(&Largests::default(), &options);
        assert_eq!(Largests::default().can_resume(&options), Ok(true));
        Largests::default().discard_checkpoint(&options);
    }
    assert_eq!(Largests::default().can_resume(&same), Ok(true));
    let planted = Largests { planted: Some("bug"), ..Largests::default() };
    assert_eq!(planted.can_resume(&same), Ok(false), "there is none");
}

#[test]
#[ignore = "slow"]
fn a_new_campaign_keeps_the_checkpoint_of_an_earlier_one() {
    let folder = ended();
    let path = folder.path().join("largest.checkpoint");
    let earlier = std::fs::read(&path).expect("it is there");
    let options = Options { checkpoint: Some(Duration::ZERO), ..options(folder.path()) };
    campaign(&Largests::default(), &options);
    Largests::default().discard_checkpoint(&options);
    let kept = folder.path().join("largest-earlier.checkpoint");
    assert_eq!(std::fs::read(&kept).expect("it was renamed"), earlier);
    std::fs::rename(kept, path).expect("there is nothing in its place");
    assert_eq!(Largests::default().can_resume(&options), Ok(true));
}

#[test]
fn a_checkpoint_of_the_first_release_is_recognised_as_that_of_another_build() {
    let folder = folder();
    let path = folder.path().join("faction-deadline-ready-reopens-timed-out.checkpoint");
    std::fs::write(&path, include_bytes!("data/first-release.checkpoint")).expect("there is room");
    let (name, planted) = (Some("faction-deadline"), Some("ready-reopens-timed-out"));
    let options = Options { out: folder.path().to_owned(), ..Options::new(0..900_000) };
    let refused = Largests { name, planted, ..Largests::default() }.can_resume(&options);
    assert_eq!(refused, Err(ResumeError::OtherBuild { path }));
}

#[test]
#[ignore = "slow"]
fn a_damaged_checkpoint_is_refused_and_not_replaced() {
    let folder = ended();
    let path = folder.path().join("largest.checkpoint");
    let damaged = std::fs::read_to_string(&path).expect("it is there").replace("200", "300");
    std::fs::write(&path, &damaged).expect("it can be written");
    let options = Options { checkpoint: Some(Duration::ZERO), ..options(folder.path()) };
    let refused = Largests::default().can_resume(&options);
    assert_eq!(refused, Err(ResumeError::Damaged { path: path.clone() }));
    campaign(&Largests::default(), &options);
    assert_eq!(std::fs::read_to_string(&path).expect("it is there"), damaged);
}

#[test]
#[ignore = "slow"]
fn a_log_never_replaces_another_file() {
    let folder = folder();
    let logs = |options: &Options| -> Vec<PathBuf> {
        let report = campaign(&Largests::default(), options);
        report.failures.into_iter().map(|found| found.log.expect("it was written")).collect()
    };
    let first = logs(&options(folder.path()));
    let before = files(folder.path());
    assert_eq!(logs(&options(folder.path())), first, "the same log is not written twice");
    assert_eq!(files(folder.path()), before);

    std::fs::write(&first[0], "no log").expect("it can be written");
    let second = logs(&options(folder.path()));
    assert!(second[0] != first[0] && second[1] == first[1], "{second:?}");
    assert_eq!(std::fs::read_to_string(&first[0]).expect("it is there"), "no log");
    let shrunk_less = logs(&Options { shrink_attempts: 1, ..options(folder.path()) });
    assert!(shrunk_less.iter().all(|log| !first.contains(log) && !second.contains(log)));
    assert_eq!(files(folder.path()).len(), 5);
}
