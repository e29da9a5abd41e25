//! The program under test. The file `bugs` in the current folder stands for its source code, so that tests can
//! change it without a compiler.

mod shouting;

use std::process::{Command, ExitCode};
use std::sync::LazyLock;
use std::time::Duration;

use stormglass_campaign::{Planted, Registry, is_worker};
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Plain, ensure};

fn has(bug: &str) -> bool {
    static BUGS: LazyLock<String> =
        LazyLock::new(|| std::fs::read_to_string("bugs").unwrap_or_default());
    BUGS.split_whitespace().any(|word| word == bug)
}

#[derive(Default)]
struct Account {
    is_planted: bool,
    payments: u64,
    overdrawn: bool,
    fined: bool,
    paid_twice: bool,
}

impl Account {
    fn pay(&mut self, amount: u64) {
        self.payments += u64::from(!has("forgets"));
        self.fined |= self.overdrawn || has("fines") && amount % 100 == 99;
        self.overdrawn |= has("is-poor") || has("overdraws") && amount.is_multiple_of(2);
        self.paid_twice |= (has("pays-twice") || self.is_planted) && amount % 50 == 7;
        assert!(!(has("panics") && amount % 50 == 13), "the amount is unlucky");
        if has("kills") && amount == 501 && is_worker() {
            kill_parent();
        }
    }
}

/// Kills the worker that has started this process, as a kernel does when memory runs out.
fn kill_parent() {
    #[cfg(unix)]
    let _ = Command::new("sh")
        .args(["-c", &format!("kill -9 {}", std::os::unix::process::parent_id())])
        .status();
    std::process::exit(1);
}

impl Machine for Account {
    type Message = u32;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        if self.payments == 0 { "Fresh" } else { "Used" }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Request { request, .. } => self.pay(request),
            Input::Timer(()) if has("spins") => env.set_timer((), Duration::ZERO),
            Input::Message { .. } => {}
            Input::Start | Input::Timer(()) => {
                env.send(NodeId(1 - env.node().0), has("differs").into());
                env.set_timer((), Duration::from_millis(200));
            }
        }
    }
}

fn accounts(name: &'static str, bug: Option<&str>) -> Plain<Account> {
    let machine: fn(NodeId) -> Account = match bug {
        Some(_) => |_| Account { is_planted: !has("blind"), ..Account::default() },
        None => |_| Account::default(),
    };
    let mut accounts = Plain::new(name, 2, machine).ask(4, |rng| rng.below(1_000));
    if has("hopes") {
        accounts = accounts.sometimes("a fine", |world, node| world.machine(node).fined);
    }
    accounts
        .always("no overdraft", |world, node| {
            ensure(!world.machine(node).overdrawn, || "overdrawn")
        })
        .always("no fine", |world, node| ensure(!world.machine(node).fined, || "fined"))
        .finally("single payments", |world| {
            ensure(world.live().all(|(_, account)| !account.paid_twice), || "paid <b>twice</b>")
        })
}

fn main() -> ExitCode {
    let bugs = vec![Planted { name: "repeats", about: "pays twice", caught_by: "single payments" }];
    let registry = Registry::new()
        .with_planted("bank", "two accounts", bugs, |bug| accounts("bank", bug))
        .with("bank-2", "two more", || accounts("bank-2", None));
    let registry = if has("shouts") { shouting::add_to(registry) } else { registry };
    #[cfg(feature = "raft")]
    let registry = registry.with_list(stormglass_raft_scenarios::list());
    stormglass_cli::main(&registry)
}
