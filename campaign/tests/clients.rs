//! Campaigns over a scenario with clients that wait for answers: histories that are not linearizable are
//! shrunk and printed.

use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};
use stormglass_campaign::{Report, check};
use stormglass_history::models::register::{Register, RegisterOperation, RegisterResult};
use stormglass_history::{Bounds, Object};
use stormglass_machine::{Env, Input, Kind, Machine};
use stormglass_replay::{Verdict, replay};
use stormglass_simulator::{
    self as simulator, Clients, Deviation, Faults, Plain, Reply, Way, World,
};

use crate::support::{
    Node, assert_has, exact_log, has_run_with_own_seeds, message_of, nodes, only, only_failure,
    options, run, run_with,
};

/// Answers with the last value that was written to it, and does not replicate it.
#[derive(Default)]
struct Forgetful {
    value: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
enum Request {
    Read,
    Write(i64),
}

impl Machine for Forgetful {
    type Message = ();
    type Request = Request;
    type Response = Option<i64>;
    type Timer = ();
    type Record = i64;

    fn restore(&mut self, record: i64) {
        self.value = Some(record);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Input::Request { id, request } = input else { return };
        if let Request::Write(value) = request {
            self.value = Some(value);
            env.persist(value);
        }
        env.respond(id, self.value);
    }

    fn state(&self) -> &'static str {
        "Answering"
    }
}

/// Nodes that are each a register of their own.
fn registers(nodes: u32, bounds: Bounds) -> Plain<Forgetful> {
    let judge: fn(&World<'_, _>) -> _ = match bounds.steps {
        0 => |world| judge(world, Bounds { steps: 0, bytes: 0 }),
        _ => |world| judge(world, Bounds::default()),
    };
    let clients = Clients::<Forgetful>::new(|_, _| Reply::Done);
    Plain::new("registers", nodes, |_| Forgetful::default())
        .ask(20, |dice| match dice.below(2) {
            0 => Request::Read,
            _ => Request::Write(1 + dice.below(5) as i64),
        })
        .clients(3, clients.repeat(|request| matches!(request, Request::Read)))
        .finally("clients see one register", judge)
}

fn judge(world: &World<'_, Plain<Forgetful>>, bounds: Bounds) -> simulator::Verdict {
    world.linearizable(
        &Register::default(),
        bounds,
        |request| {
            Some(match *request {
                Request::Read => RegisterOperation::Read,
                Request::Write(value) => RegisterOperation::Write(value),
            })
        },
        |request, value| match request {
            Request::Read => RegisterResult::Value(*value),
            Request::Write(_) => RegisterResult::Written,
        },
    )
}

#[test]
fn one_register_is_one_register_under_all_faults() {
    let (report, _out) = run(&registers(1, Bounds::default()), 0..300);
    assert!(report.passed, "{report}");
    let counted = |name: &str| report.facts.get(name).map_or(0, |tally| tally.total);
    assert!(counted("operations of clients: completed") > 3_000, "{report}");
    assert!(counted("operations of clients: of unknown outcome") > 100, "{report}");
}

#[test]
fn a_write_and_a_read_show_that_two_registers_are_not_one() {
    let scenario = registers(2, Bounds::default());
    let (report, _out) = run(&scenario, 0..300);
    let found = only_failure(&report);
    let size = found.shrunk.expect("it was shrunk");
    assert!(size.minimal && size.after.deviations == 2, "{size:?}");
    let log = exact_log(&scenario, found);
    assert_eq!(replay(&registers(1, Bounds::default()), &log).verdict, Verdict::Absent);
    let story = log.story.join("\n");
    assert_has(
        &story,
        &["client", "requests Write(", "is answered: ", "fits nowhere", "|-- read -> ", "^^^"],
    );
    assert!(log.story.iter().all(|line| !line.contains('\n')), "{story}");
    assert!(report.to_string().contains("\n      client"), "{report}");
}

#[test]
fn the_wrong_answer_ends_the_causal_chain_with_its_number_and_time() {
    let scenario = registers(2, Bounds::default());
    let (report, _out) = run(&scenario, 0..300);
    let story = &report.failures[0].story;
    let all = story.join("\n");
    let (before, _) = all.split_once(" is the wrong answer; ").expect("it is named");
    let number = before.split_whitespace().next_back().expect("by its number");
    let numbered = |line: &&String| line.split_whitespace().nth(1) == Some(number);
    let answer =
        story.iter().find(numbered).unwrap_or_else(|| panic!("{number} is not in:\n{all}"));
    assert!(answer.contains(" is answered: ") && answer.contains(", and is done"), "{answer}");
    let time = answer.split_whitespace().next().expect("it has a time");
    assert!(all.contains(&format!(", completed at {time}\n")), "{all}");

    let (_, chain) = all.split_once("causal chain:").expect("there is a chain");
    let (first, others) = chain.split_once(" → VIOLATED").expect("it ends in the violation");
    let last = first.split(" → ").last().expect("it has links");
    assert!(last.trim().starts_with(&format!("{number} client ")), "{all}");
    let others = others.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(others.contains(&format!(" → contradicts {number}")), "{all}");
}

#[test]
fn each_number_of_threads_finds_the_same() {
    let scenario = registers(2, Bounds::default());
    let [one, two] = [1, 2].map(|jobs| run_with(&scenario, options(0..300, jobs)).0);
    let facts = |report: &Report| format!("{:?}", report.facts);
    assert_eq!((&one.chains, facts(&one)), (&two.chains, facts(&two)));
    assert_eq!(one.failures[0].seed, two.failures[0].seed);
    assert_eq!(one.failures[0].story, two.failures[0].story);
}

#[test]
fn histories_that_are_too_hard_are_reported_and_do_not_pass() {
    let (report, _out) = run(&registers(2, Bounds { steps: 0, bytes: 0 }), 0..300);
    assert!(report.failures.is_empty() && !report.passed, "{report}");
    assert!(report.to_string().contains("in 300 seeds the history of the clients"), "{report}");
    let line = "counted: histories too hard to judge within the bounds: 300 in 300 seeds";
    assert!(report.to_string().contains(line), "{report}");
}

/// A log of all writes, as a user writes a model: with large states, and without hints.
struct Journal;

impl Object for Journal {
    type Operation = i64;
    type Result = ();
    type State = Vec<i64>;
    type Key = ();

    fn name(&self) -> &str {
        "journal"
    }

    fn key(&self, _: &i64) {}

    fn initial(&self, (): &()) -> Vec<i64> {
        vec![0; 1_000]
    }

    fn apply(&self, before: &Vec<i64>, value: &i64) -> (Vec<i64>, ()) {
        STEPS.fetch_add(1, Ordering::Relaxed);
        ([before.as_slice(), &[*value]].concat(), ())
    }
}

/// Number of steps of all [`Journal`]s.
static STEPS: AtomicU64 = AtomicU64::new(0);

#[test]
#[ignore = "slow"]
fn a_seed_whose_check_reaches_the_default_bounds_is_cheap_counted_and_passes() {
    if has_run_with_own_seeds() {
        return;
    }
    // The journal has 40 kB at the end, and the search keeps each of its states.
    let scenario = Plain::new("journal", 1, |_| Forgetful::default())
        .settings(only(Faults::NONE))
        .ask_numbered(4_000, |value, _| Request::Write(value as i64))
        .clients(4, Clients::<Forgetful>::new(|_, _| Reply::Done))
        .finally("clients see one journal", |world| {
            let operation = |request: &_| match *request {
                Request::Write(value) => Some(value),
                Request::Read => None,
            };
            world.linearizable(&Journal, Bounds::default(), operation, |_, _| ())
        });
    let (report, _out) = run(&scenario, 7..8);
    let line = "counted: histories too hard to judge within the bounds: 1 in 1 seed";
    assert!(report.passed && report.to_string().contains(line), "{report}");
    assert!(STEPS.load(Ordering::Relaxed) < 10_000, "{STEPS:?}");

    // A test adds seeds, and so does not pass if none of its histories can be judged.
    assert_has(&message_of(|| check(&scenario, 7..10)), &["could not be checked"]);
}

/// A counter that is off by one if an answer is lost: the client asks again for what has happened.
#[test]
#[ignore = "slow"]
fn a_lost_answer_is_in_the_log_and_in_its_story() {
    let counts_twice = nodes("counts twice", 1, |node, input, env| {
        if let Input::Request { id, .. } = input {
            node.count += 1;
            env.respond(id, node.count);
        }
    });
    let counts_twice = counts_twice
        .settings(only(Faults { client_link: true, ..Faults::NONE }))
        .ask(5, |_| 0)
        .clients(1, Clients::<Node>::new(|_, _| Reply::Done).repeat(|_| true))
        .always("at most five are counted", |world, node| {
            let count = world.machine(node).count;
            simulator::ensure(count <= 5, || format!("{count}"))
        });
    let (report, _out) = run(&counts_twice, 0..200);
    let log = exact_log(&counts_twice, only_failure(&report));
    let lost = |one: &Deviation<u64>| match one {
        Deviation::ClientLink(link) => link.way == Way::Answer,
        _ => false,
    };
    assert!(log.deviations.iter().any(lost), "{:?}", log.deviations);
    assert!(log.story.iter().any(|line| line.contains("is sent an answer, which is lost")));
}
