//! Machines that end their process or loop forever, for the tests of the command.

use std::process::ExitCode;
use std::time::Duration;

use stormglass_campaign::{Planted, Registry};
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Faults, Plain, STEP_RETURNS, Settings, ensure};

/// Adds up its requests. Its bug strikes at one sum.
struct Adder {
    sum: u64,
    bug: fn(&mut Env<'_, Adder>),
}

impl Machine for Adder {
    type Message = u64;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.sum = record;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { request, .. } = input {
            self.sum += request;
            env.persist(self.sum);
            if self.sum == 77 {
                (self.bug)(env);
            }
        }
    }

    fn state(&self) -> &'static str {
        "Adding"
    }
}

fn endless(_: &mut Env<'_, Adder>) {
    forever();
}

/// The limit of a step is in real time, so this need not take a core.
fn forever() {
    loop {
        std::thread::park();
    }
}

#[expect(unconditional_recursion, reason = "the planted bug")]
fn recursive(env: &mut Env<'_, Adder>) {
    recursive(env);
    std::hint::black_box(env);
}

fn aborting(_: &mut Env<'_, Adder>) {
    std::process::abort();
}

/// Sends a number that differs between processes.
fn telling(env: &mut Env<'_, Adder>) {
    env.send(NodeId(0), std::process::id().into());
}

fn adders(name: &'static str, bug: fn(&mut Env<'_, Adder>)) -> Plain<Adder> {
    Plain::from_fn(name, 2, move |_| Adder { sum: 0, bug }).ask(5, |rng| 1 + rng.below(50))
}

/// Its bug strikes only after a single request. Each seed makes four, so only shrinking finds it.
struct Counter {
    requests: u64,
    sum: u64,
    bug: fn(),
}

impl Machine for Counter {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => env.set_timer((), Duration::from_secs(15)),
            Input::Request { request, .. } => {
                self.requests += 1;
                self.sum += request;
            }
            Input::Timer(()) if self.requests == 1 => (self.bug)(),
            _ => {}
        }
    }

    fn state(&self) -> &'static str {
        "Counting"
    }
}

/// Counters that violate a property with many requests, and have their bug with a single one.
fn counters(name: &'static str, bug: fn()) -> Plain<Counter> {
    let settings = Settings { faults: Faults::NONE, ..Settings::default() };
    let counter = move |_| Counter { requests: 0, sum: 0, bug };
    Plain::from_fn(name, 1, counter).settings(settings).ask(4, |rng| 1 + rng.below(50)).finally(
        "the sum is small",
        |world| {
            let sum: u64 = world.live().map(|(_, counter)| counter.sum).sum();
            ensure(sum < 60, || format!("it is {sum}"))
        },
    )
}

fn main() -> ExitCode {
    let bug = |name| Planted { name, about: "never returns", caught_by: STEP_RETURNS };
    let bugs = ["loop", "abort"].map(bug).to_vec();
    let registry = Registry::new()
        .with("endless", "loops forever", || adders("endless", endless))
        .with("recursive", "calls itself until the stack overflows", || {
            adders("recursive", recursive)
        })
        .with("aborting", "ends its process", || adders("aborting", aborting))
        .with("hidden-loop", "loops forever after a single request", || {
            counters("hidden-loop", forever)
        })
        .with("hidden-abort", "ends its process after a single request", || {
            counters("hidden-abort", || std::process::abort())
        })
        .with_planted("sound", "does not say which bug is planted", bugs, |bug| match bug {
            Some("loop") => adders("adders", endless),
            Some(_) => adders("adders", aborting),
            None => adders("adders", |_| ()),
        })
        .with("telling", "sends the number of its process", || adders("telling", telling));
    stormglass_cli::main(&registry)
}
