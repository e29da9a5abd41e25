//! The summary and the explanation of a failure whose cause is known.

use std::time::Duration;

use stormglass_campaign::{Explanation, Options, Runnable, campaign};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_replay::{Form, RawLog};
use stormglass_simulator::{Faults, Plain, Scenario, Settings, ensure};
use tempfile::tempdir;

/// A node that goes wrong some time after it was restarted.
#[derive(Default)]
struct Fuse {
    was_restarted: bool,
    burnt: u32,
}

/// Number of ticks after which a restarted node goes wrong.
const LENGTH: u32 = 5;

impl Machine for Fuse {
    type Message = ();
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {
        self.was_restarted = true;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Start = input {
            env.persist(());
        }
        if let Input::Timer(()) = input {
            self.burnt += u32::from(self.was_restarted);
        }
        env.set_timer((), Duration::from_millis(100));
    }

    fn state(&self) -> &'static str {
        if self.was_restarted { "Burning" } else { "Idle" }
    }
}

fn explained(scenario: &impl Scenario) -> Explanation {
    let out = tempdir().expect("a folder");
    let options = Options { out: out.path().to_owned(), ..Options::new(0..20) };
    let report = campaign(scenario, &options);
    let found = report.failures.first().expect("some seed fails");
    let summary = found.summary.as_ref().expect("it was shrunk");
    let log = RawLog::open(found.log.as_ref().expect("it has a log")).expect("it can be read");
    let explanation = scenario.explain(&log, &|| true).expect("it makes sense");
    let explanation = explanation.expect("it fails");
    assert_eq!(explanation.summary, *summary);
    explanation
}

fn fuses() -> Plain<Fuse> {
    let faults = Faults { crash: true, ..Faults::NONE };
    Plain::new("fuses", 2, |_| Fuse::default())
        .settings(Settings { faults, ..Settings::default() })
        .describe(|node| format!("burnt for {}", node.burnt))
        .always("no fuse is burnt", |world, node| {
            ensure(world.machine(node).burnt < LENGTH, || format!("node {node} is burnt"))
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
        ensure(world.machine(node).burnt < 2 * LENGTH, || "for long")
    });
    assert_eq!(explained(&scenario).next, ["no fuse is burnt for long"]);
}

/// A node that fires once it is armed. Its lamp has no influence on that.
#[derive(Default)]
struct Trap {
    done: Vec<&'static str>,
}

impl Machine for Trap {
    type Message = ();
    type Request = ();
    type Response = ();
    type Timer = &'static str;
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Timer(action) = input {
            return self.done.push(action);
        }
        // The second "Arm" replaces the first, and has another number.
        for (action, millis) in [("Arm", 5), ("Arm", 10), ("Light", 20), ("Fire", 30)] {
            env.set_timer(action, Duration::from_millis(millis));
        }
    }

    fn state(&self) -> &'static str {
        "Waiting"
    }
}

#[test]
fn the_chain_leaves_out_a_step_without_which_the_run_fails_as_well() {
    let traps = Plain::new("traps", 1, |_| Trap::default())
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
        .describe(|trap| format!("has done {}", trap.done.len()))
        .always("no armed trap fires", |world, node| {
            ensure(!matches!(world.machine(node).done[..], ["Arm", .., "Fire"]), || "it does")
        });
    let Explanation { summary, chain, .. } = explained(&traps);
    let steps =
        ["2 node 0 timer \"Arm\": has done 0 → 1", "4 node 0 timer \"Fire\": has done 2 → 3"];
    assert_eq!(summary.steps, steps);
    assert_eq!((chain.steps, chain.irrelevant), (summary.steps, vec![3]));
    assert_eq!(summary.states, ["node 0 [Waiting] has done 3"]);

    let timeline = traps.run(0, true).timeline.expect("it was wanted");
    let has_light = |irrelevant| {
        let story = timeline.story_without(irrelevant, Form::default()).join("\n");
        story.split_once("causal chain").expect("it fails").1.contains("Light")
    };
    assert!(has_light(&[]) && !has_light(&summary.irrelevant));
}

/// Node 0 greets node 1 once. It forgets to try again when its timer fires.
#[derive(Default)]
struct Greeter {
    is_answered: bool,
}

impl Machine for Greeter {
    type Message = Greeting;
    type Request = ();
    type Response = ();
    type Timer = Greeting;
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start if env.node() == NodeId(0) => {
                env.send(NodeId(1), Greeting::Hello);
                env.set_timer(Greeting::Hello, Duration::from_secs(1));
            }
            Input::Message { from, message: Greeting::Hello } => env.send(from, Greeting::Welcome),
            Input::Message { .. } => self.is_answered = true,
            _ => {}
        }
    }

    fn state(&self) -> &'static str {
        if self.is_answered { "Answered" } else { "Waiting" }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Kind)]
enum Greeting {
    Hello,
    Welcome,
}

#[test]
fn a_stuck_node_is_shown_with_the_timer_and_the_message_that_it_gives_up() {
    let scenario = Plain::new("greeters", 2, |_| Greeter::default())
        .settings(Settings { faults: Faults { drop: true, ..Faults::NONE }, ..Settings::default() })
        .finally("the greeting is answered", |world| {
            ensure(world.machine(NodeId(0)).is_answered, || "node 0 waits")
        });
    let out = tempdir().expect("a folder");
    let options = Options { out: out.path().to_owned(), ..Options::new(0..200) };
    let summary = campaign(&scenario, &options).failures.remove(0).summary.expect("it was shrunk");
    let [message, timer] = &summary.stops[..] else { panic!("{summary}") };
    assert!(message.ends_with(" is lost; never sent again"), "{summary}");
    assert!(timer.ends_with(" node 0 timer Hello: no effect; never set again"), "{summary}");
}
