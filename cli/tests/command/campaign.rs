//! `campaign`: the order of its output, and `--fail-fast`.

use std::time::Duration;

use stormglass_campaign::Registry;
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Plain, ensure};
use tempfile::tempdir;

use crate::{run, run_in_terminal, run_with, text};

#[test]
#[ignore = "slow"]
fn the_most_frequent_failure_is_explained_and_the_others_are_listed_with_their_logs() {
    let folder = tempdir().expect("a folder");
    let all = ["campaign", "all", "--planted", "all", "--seeds", "0..100", "--out"];
    let out = run(&[&all[..], &[text(folder.path())]].concat()).out;
    let (_, end) = out.split_once(" distinct failures\n\n").expect("the summary comes first");
    assert!(end.starts_with("counter with tells-once planted:\n  VIOLATED in "), "{end}");
    let (explained, others) = end.split_once("\nother failures:\n").expect("there is another");
    assert!(explained.contains("\n    stormglass replay "), "{explained}");
    let lines: Vec<_> = others.lines().collect();
    let answers =
        "  in 29 of 100 seeds, counter with answers-first planted: what was answered is kept";
    assert_eq!(lines[0], answers);
    assert!(std::fs::exists(lines[1].trim()).is_ok_and(|exists| exists), "{others}");
    assert_eq!(lines.len(), 2, "{others}");
}

#[test]
#[ignore = "slow"]
fn summaries_are_as_wide_as_the_terminal() {
    let folder = tempdir().expect("a folder");
    let seeds = ["--planted", "tells-once", "--seeds", "0..20", "--out", text(folder.path())];
    let command = [&["campaign", "counter"], &seeds[..]].concat();
    let width = |out: &str| {
        let summary = out.lines().skip_while(|line| !line.starts_with("      it takes"));
        let summary = summary.take_while(|line| !line.contains("stormglass replay"));
        summary.map(|line| line.chars().count()).max().unwrap_or_default()
    };
    let (narrow, usual) = (run_in_terminal(&command).out, run(&command).out);
    assert!((50..=70).contains(&width(&narrow)), "{narrow}");
    assert!(width(&usual) > 70, "{usual}");
}

/// Greets the other node when it first starts, and counts requests.
#[derive(Default)]
struct Guest {
    requests: u64,
    is_greeted: bool,
    is_offended: bool,
}

impl Machine for Guest {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {
        self.is_greeted = true;
    }

    fn state(&self) -> &'static str {
        "Waiting"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => {
                env.persist(());
                env.send(NodeId(1 - env.node().0), ());
                env.set_timer((), Duration::from_secs(1));
            }
            Input::Message { .. } => self.is_greeted = true,
            Input::Timer(()) => self.is_offended = !self.is_greeted,
            Input::Request { .. } => self.requests += 1,
        }
    }
}

#[test]
fn the_smallest_failure_is_explained_if_it_is_not_the_most_frequent() {
    let guests = || {
        Plain::new("guests", 2, |_| Guest::default())
            .ask(9, |rng| rng.below(9))
            .always("few requests", |world, node| {
                ensure(world.machine(node).requests < 3, || "three requests")
            })
            .always("everyone is greeted", |world, node| {
                ensure(!world.machine(node).is_offended, || "no greeting")
            })
    };
    let registry = Registry::new().with("guests", "nodes greet each other", guests);
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "guests", "--seeds", "0..100", "--out", text(folder.path())];
    let out = run_with(&registry, &campaign).out;
    let (frequent, smallest) = out.split_once("\nsmallest failure:\n").expect("it is explained");
    assert!(frequent.contains(" seeds: few requests\n"), "{out}");
    assert!(smallest.contains(" seeds: everyone is greeted\n"), "{out}");
    assert!(smallest.contains(" shrunk to 1 in ") && !out.contains("other failures"), "{out}");
}

#[test]
#[ignore = "slow"]
fn fail_fast_ends_the_search_and_still_shrinks_the_failure() {
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "counter", "--planted", "answers-first", "--fail-fast", "--json"];
    let ran = run(&[&campaign[..], &["--for", "1h", "--out", text(folder.path())]].concat());
    let report = ran.object();
    assert_eq!((ran.code, &report["interrupted"]), (1, &true.into()), "{report:#}");
    assert_eq!(report["failures"][0]["shrunk"]["minimal"], true, "{report:#}");
}
