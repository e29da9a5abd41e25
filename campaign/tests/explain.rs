//! The summary and the explanation of a failure whose cause is known.

use std::time::Duration;

use stormglass_campaign::{Explanation, Runnable};
use stormglass_machine::{Env, Input, NodeId};
use stormglass_replay::{Form, RawLog, Summary, log_of};
use stormglass_simulator::{Crash, Cut, Deviation, Faults, Plain, Scenario, Shape, ensure};

use crate::support::{Node, TICK, asked, nodes, only, run, written};

/// Number of ticks after which a restarted node goes wrong.
const LENGTH: u64 = 5;

/// Counts the ticks since a restart.
fn burns(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    match input {
        Input::Start => env.persist(1),
        _ => node.count += node.value,
    }
    env.set_timer(TICK, Duration::from_millis(100));
}

fn explained(scenario: &impl Scenario) -> Explanation {
    let (report, _out) = run(scenario, 0..20);
    let found = report.failures.first().expect("some seed fails");
    let summary = found.summary.as_ref().expect("it was shrunk");
    let log = RawLog::open(found.log.as_ref().expect("it has a log")).expect("it can be read");
    let explanation = scenario.explain(&log, &|| true).expect("it makes sense");
    let explanation = explanation.expect("it fails");
    assert_eq!(explanation.summary, *summary);
    explanation
}

fn fuses() -> Plain<Node> {
    let faults = Faults { crash: true, ..Faults::NONE };
    nodes("fuses", 2, burns)
        .settings(only(faults))
        .describe(|node| format!("burnt for {}", node.count))
        .always("no fuse is burnt", |world, node| {
            ensure(world.machine(node).count < LENGTH, || format!("node {node} is burnt"))
        })
}

#[test]
fn the_step_that_decided_the_run_is_named() {
    let Explanation { summary, curve, turn, margins, next, closest, .. } = explained(&fuses());
    let lines = summary.lines(Form::default());
    assert!(lines.len() <= 12, "{lines:#?}");
    assert!(lines[0].starts_with("VIOLATED: no fuse is burnt: node "), "{lines:#?}");
    assert!(lines[1].contains("crash") && lines[1].ends_with("without it: passes"), "{lines:#?}");
    assert!(lines.iter().any(|line| line.contains("burnt for 4 → 5")), "{lines:#?}");

    let turn = turn.expect("a single step decides");
    assert!(turn.step.contains("CRASHES"), "{turn:?}");
    assert!(turn.before.share() < 0.9 && turn.after.share() == 1.0, "{turn:?}");
    assert!(curve.is_sorted_by_key(|likelihood| likelihood.events), "{curve:?}");

    let begins =
        margins.iter().find(|margin| margin.field == "begins").expect("a crash has a time");
    assert_eq!(begins.from_s, 0.0, "{margins:?}");
    // It takes half a second to burn, and no node starts again after the faults.
    assert!(begins.to_s.is_none_or(|to| to > 1.0), "{margins:?}");
    assert!(closest.is_some_and(|closest| closest.divergence.here != closest.divergence.there));
    assert!(next.is_empty(), "{next:?}");
}

#[test]
fn properties_that_are_violated_next_are_listed() {
    let scenario = fuses().always("no fuse is burnt for long", |world, node| {
        ensure(world.machine(node).count < 2 * LENGTH, || "for long")
    });
    assert_eq!(explained(&scenario).next, ["no fuse is burnt for long"]);
}

/// Has the value 1 once it is armed, and 2 if it fires then. Its lamp has no influence on that.
fn trap(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    if let Input::Timer(action) = input {
        node.count += 1;
        node.value += u64::from(matches!((node.value, action), (0, "Arm") | (1, "Fire")));
        return;
    }
    // The second "Arm" replaces the first, and has another number.
    for (action, millis) in [("Arm", 5), ("Arm", 10), ("Light", 20), ("Fire", 30)] {
        env.set_timer(action, Duration::from_millis(millis));
    }
}

#[test]
fn the_chain_leaves_out_a_step_without_which_the_run_fails_as_well() {
    let traps = nodes("traps", 1, trap)
        .settings(only(Faults::NONE))
        .describe(|trap| format!("has done {}", trap.count))
        .always("no armed trap fires", |world, node| {
            ensure(world.machine(node).value < 2, || "it does")
        });
    let Explanation { summary, chain, .. } = explained(&traps);
    let steps = [
        "2 at 10ms node 0 timer \"Arm\": has done 0 → 1",
        "4 at 30ms node 0 timer \"Fire\": has done 2 → 3",
    ];
    assert!(summary.to_string().contains("\n  it takes  no fault and no request\n"), "{summary}");
    assert_eq!(summary.steps, steps);
    assert_eq!((chain.steps, chain.irrelevant), (summary.steps, vec![3]));
    assert_eq!(summary.states, ["node 0 [Running] has done 3"]);

    let timeline = traps.run(0, true).timeline.expect("it was wanted");
    let has_light = |irrelevant| {
        let story = timeline.story_without(irrelevant, Form::default()).join("\n");
        story.split_once("causal chain").expect("it fails").1.contains("Light")
    };
    assert!(has_light(&[]) && !has_light(&summary.irrelevant));
}

/// Node 0 greets node 1 once, and counts the answer. It forgets to try again when its timer fires.
fn greets(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    match (env.node().0, input) {
        (0, Input::Start) => {
            env.send(NodeId(1), 0);
            env.set_timer("Hello", Duration::from_secs(1));
        }
        (0, Input::Message { .. }) => node.count += 1,
        (_, Input::Message { from, .. }) => env.send(from, 1),
        _ => {}
    }
}

#[test]
fn a_stuck_node_is_shown_with_the_timer_and_the_message_that_it_gives_up() {
    let scenario = nodes("greeters", 2, greets)
        .settings(only(Faults { drop: true, ..Faults::NONE }))
        .finally("the greeting is answered", |world| {
            ensure(world.machine(NodeId(0)).count > 0, || "node 0 waits")
        });
    let summary = run(&scenario, 0..200).0.failures.remove(0).summary.expect("it was shrunk");
    let [message, timer] = &summary.stops[..] else { panic!("{summary}") };
    assert!(message.ends_with(" is lost; never sent again"), "{summary}");
    assert!(timer.ends_with(" node 0 timer \"Hello\": no effect; never set again"), "{summary}");
}

fn summary_of(scenario: &Plain<Node>, deviations: Vec<Deviation<u64>>) -> Summary {
    let log = written(&log_of(scenario, 0, deviations).expect("it fails"), "log.json");
    scenario.summary(&log).expect("it makes sense").expect("it fails")
}

/// Node 0 passes a request on to node 1, and has the value 1 until that answers. A timeout wrongly ends the wait.
fn hands_over(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    match input {
        Input::Request { request, .. } => {
            node.value = 1;
            env.write(request);
            env.send(NodeId(1), request);
            env.set_timer("Timeout", Duration::from_millis(500));
        }
        Input::Message { from, message } if from == NodeId(0) => {
            node.count = message;
            env.send(from, message);
        }
        Input::Message { .. } | Input::Timer(_) => node.value = 0,
        Input::Start => {}
    }
}

fn handover() -> Plain<Node> {
    nodes("handover", 2, hands_over)
        .describe(|node| format!("waits for {}", node.value))
        .finally("it is handed over", |world| {
            ensure(world.machine(NodeId(1)).count == 7, || "it is not")
        })
}

#[test]
fn the_summary_has_the_message_that_a_cut_loses_and_the_timeout_that_gives_up() {
    let (shape, lasts) = (Shape::Mute(vec![NodeId(0)]), Duration::from_millis(6));
    let cut = Deviation::Cut(Cut { shape, at: Duration::ZERO, lasts });
    let summary = summary_of(&handover(), vec![asked(0, 5, 7), cut]);
    let has = |end: &str| summary.steps.iter().any(|step| step.ends_with(end));
    assert!(has("for 6ms. Lost meanwhile: u64 7 from 0 to 1 (sent in 4)"), "{summary}");
    assert!(has(" at 505ms node 0 timer \"Timeout\": waits for 1 → 0"), "{summary}");
}

#[test]
fn a_cut_of_other_links_at_the_same_time_has_lost_nothing() {
    let cut = |node| {
        let (shape, lasts) = (Shape::Mute(vec![NodeId(node)]), Duration::from_millis(6));
        Deviation::Cut(Cut { shape, at: Duration::ZERO, lasts })
    };
    let summary = summary_of(&handover(), vec![asked(0, 5, 7), cut(0), cut(1)]);
    let losses =
        Vec::from_iter(summary.steps.iter().filter(|step| step.contains("Lost meanwhile")));
    assert!(matches!(losses[..], [only] if only.contains("node 0 not heard")), "{summary}");
}

#[test]
fn a_timer_without_a_delay_comes_with_the_input_that_it_takes_from_a_queue() {
    let queues = |node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>| match input {
        Input::Request { request, .. } => env.send(NodeId(1), request),
        Input::Message { .. } => env.set_timer("Work", Duration::ZERO),
        Input::Timer(_) => node.value = 1,
        Input::Start => {}
    };
    let scenario = nodes("queue", 2, queues).always("no work is done", |world, node| {
        ensure(world.machine(node).value == 0, || "some is")
    });
    let summary = summary_of(&scenario, vec![asked(0, 5, 7)]);
    let input = "receives from 0: 7 → sets \"Work\" in 0s";
    assert!(summary.steps.iter().any(|step| step.ends_with(input)), "{summary}");
}

#[test]
fn a_crash_names_its_lost_record_and_the_effects_that_it_prevents() {
    let (nodes, at, down) = (vec![NodeId(0)], Duration::from_millis(1), Duration::ZERO);
    let crash = Deviation::Crash(Crash { nodes, at, after_effects: Some(1), down, lose: 1 });
    let summary = summary_of(&handover(), vec![asked(0, 5, 7), crash]);
    let hits = "Done: writes 7. Not done: sends 7 to 1; sets \"Timeout\". Lost: 7";
    assert!(summary.steps.iter().any(|step| step.ends_with(hits)), "{summary}");
}

#[test]
fn a_failure_without_a_fault_says_so() {
    let summary = summary_of(&handover(), vec![asked(0, 5, 8)]).to_string();
    assert!(summary.contains("\n            and no fault\n"), "{summary}");
}
