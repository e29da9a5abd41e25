//! Crashes, exits and deadlocks of any process or thread, and the switches that change their verdicts.
#![allow(clippy::disallowed_methods, reason = "the programs run in virtual time")]

use std::net::{TcpListener, TcpStream};
use std::process::{abort, exit};
use std::time::Duration;

use stormglass_campaign::{Options, campaign};
use stormglass_process::faults::GRACEFUL_STOP;
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Faults, Scenario};
use tempfile::{TempDir, tempdir};
use tokio::signal::unix::{SignalKind, signal};

use crate::executables::{compile, nodes, shell};
use crate::{assert_contains, each_seed, search, sleep, with};

/// The first failure of some seeds, with its hint.
#[track_caller]
pub fn failure(programs: &Programs, seeds: u64) -> String {
    let mut failures = each_seed(programs, seeds, |world, seed| world.search(seed).failure);
    let found = failures.find_map(|failure| failure).expect("a seed fails").violation;
    format!("[{}] {}\n{}", found.cause, found.detail, found.hint.unwrap_or_default())
}

/// The names of the counters of some seeds, which must pass.
#[track_caller]
pub fn counted(programs: &Programs, seeds: u64) -> String {
    let runs = each_seed(programs, seeds, |world, seed| {
        (world.search(seed).failure, world.counters().clone())
    });
    let mut names = String::new();
    for (failure, counters) in runs {
        assert_eq!(failure, None);
        names.extend(counters.iter().flat_map(|(name, _)| [name, "\n"]));
    }
    names
}

/// Compiles `ends.c`. The function runs it with the name of a case.
pub fn cases(folder: &TempDir) -> impl Fn(&str) -> Executable {
    let program = compile(folder.path(), include_str!("ends.c"), &["-pthread"]);
    move |case| Executable::new(&program).arg(case)
}

fn script(text: &str) -> Programs {
    nodes(1, shell(text))
}

#[test]
fn a_crash_of_a_worker_fails_the_run_unless_its_program_may_have_that_signal() {
    let master = || script("sh -c 'echo job 17; kill -SEGV $$'; exec sleep 99");
    let expected = ["[SIGSEGV of sh]", "[log: job 17]", r#"`.allow_signal("sh", "SIGSEGV")`"#];
    assert_contains(&failure(&master(), 1), &expected);
    let others = master().allow_signal("sleep", "SIGSEGV").allow_signal("sh", "SIGABRT");
    assert_contains(&failure(&others, 1), &expected);
    let allowed = counted(&master().allow_signal("sh", "SIGSEGV"), 1);
    assert_contains(&allowed, &["allows [SIGSEGV of sh]", "last words [SIGSEGV of sh]: job #"]);
}

#[test]
fn a_crash_after_an_exec_names_the_program_that_has_crashed() {
    let wrapped = script("exec bash -c 'kill -SEGV $$'");
    assert_contains(&failure(&wrapped, 1), &["[SIGSEGV of sh]", "bash, started by sh, "]);
}

#[test]
fn a_supervisor_excuses_no_crash() {
    let folder = tempdir().unwrap();
    let case = cases(&folder);
    for (program, signal) in [
        (shell("sleep 1; kill -BUS $$"), "SIGBUS"),
        (
            Executable::from_fn::<()>(|| {
                sleep(1000);
                abort()
            }),
            "SIGABRT",
        ),
        (case("handler exits"), "SIGSEGV"),
        (case("worker loses its connection"), "SIGPIPE"),
    ] {
        let supervised = nodes(1, program.restart(true));
        assert_contains(&failure(&supervised, 1), &[signal, ".allow_signal("]);
        assert_contains(&counted(&supervised.allow_signal("*", signal), 1), &["allows"]);
    }
    let survivor = nodes(1, case("handler recovers").restart(true));
    assert_contains(&counted(&survivor, 1), &["[exit of program]: status 1"]);
}

#[test]
fn a_kill_on_purpose_and_the_end_of_a_pipeline_are_no_crashes() {
    let master =
        "for s in KILL ABRT TERM; do sleep 9 & sleep 0.1; kill -$s $!; done; yes | true; sleep 99";
    let counted = counted(&script(master).fail_on_error_exit(), 1);
    assert_contains(&counted, &["[SIGKILL of sleep]", "of child processes [SIGABRT of sleep]"]);
}

#[test]
#[ignore = "slow"]
fn a_graceful_stop_hides_no_crash_and_no_error() {
    let stopped = |handler| {
        script(&format!("trap '{handler}' TERM; while sleep 0.3; do :; done"))
            .warm_up(Duration::from_millis(100))
            .switch(GRACEFUL_STOP.on())
    };
    let crashing = stopped(r#"sh -c "kill -ILL \$\$"; exit 0"#);
    assert_contains(&failure(&crashing, 30), &["[SIGILL of sh]"]);
    let failing = stopped("echo a bug; exit 1");
    assert_contains(&counted(&failing, 12), &["in a graceful stop [exit of sh]", "a bug"]);
    let failing = failing.fail_on_uncaught_exception();
    assert_eq!(search(&failing, 12), []);
    assert_contains(&failure(&failing.fail_on_error_exit(), 12), &["status 1"]);
    let throwing =
        stopped(r#"printf "a bug\n  at main\n" >&2; exit 1"#).fail_on_uncaught_exception();
    assert_contains(&failure(&throwing, 12), &["[uncaught exception in sh]", "a bug"]);
}

#[test]
fn exits_and_crash_loops_are_shown_and_fail_on_request() {
    let looping = |status| {
        let main = move || {
            sleep(600);
            eprintln!("no table at {:?}", std::time::UNIX_EPOCH.elapsed().unwrap());
            exit(status)
        };
        nodes(1, Executable::from_fn::<()>(main).restart(true)).settings(with(Faults::NONE))
    };
    let folder = tempdir().unwrap();
    let options = Options { out: folder.path().into(), ..Options::new(0..2) };
    let shown =
        ["passed", "a crash loop [exit]", "[exit], in 2 seeds (last 1): status 3, no table at #\n"];
    assert_contains(&campaign(&looping(3), &options).to_string(), &shown);
    let report = campaign(&looping(3).fail_on_crash_loop(), &options).to_string();
    assert_contains(&report, &["[crash loop]", "no table", "`.fail_on_crash_loop()` forbids"]);
    assert_contains(&failure(&looping(3).fail_on_error_exit(), 1), &["[exit]", "status 3"]);
    assert_eq!(search(&looping(0).fail_on_crash_loop().fail_on_error_exit(), 1), []);

    let parent = script("cat /missing; exec sleep 99");
    assert_contains(&counted(&parent, 1), &["[exit of cat]: status 1, cat: /missing: No such"]);
    assert_contains(&failure(&parent.fail_on_error_exit(), 1), &["[exit of cat]"]);
}

#[test]
fn the_messages_of_a_place_are_bounded() {
    let main = async |_| {
        for length in 1..100 {
            tokio::spawn(async move { panic!("{}", "x".repeat(length)) });
        }
    };
    let programs = Programs::new("many", 1, main).settings(with(Faults::NONE)).allow_panic("x");
    assert_eq!(counted(&programs, 1).matches("last words").count(), 64);
}

#[test]
fn an_uncaught_exception_of_a_thread_is_shown_and_fails_on_request() {
    let folder = tempdir().unwrap();
    let case = cases(&folder);
    let dying = nodes(1, case("thread dies"));
    assert_contains(&counted(&dying, 1), &["[uncaught exception in program]: Fehler: a bug\n"]);
    assert_contains(&failure(&dying.fail_on_uncaught_exception(), 1), &["[log: Fehler: a bug]"]);
    assert_eq!(search(&nodes(1, case("thread logs")).fail_on_uncaught_exception(), 1), []);
    let stopped = nodes(1, case("thread dies in a stop"))
        .warm_up(Duration::from_millis(100))
        .switch(GRACEFUL_STOP.on());
    assert_contains(&counted(&stopped, 12), &["of threads [uncaught exception"]);
    assert_contains(&failure(&stopped.fail_on_uncaught_exception(), 12), &["[uncaught exception"]);
}

#[test]
fn a_forbidden_text_is_found_across_steps_and_before_much_output() {
    let split = || script("printf 'it is cor'; sleep 1; echo rupt now; seq 40000; sleep 99");
    let expected = ["[output corrupt]", "[log: it is corrupt now]"];
    assert_contains(&failure(&split().fail_on_output("corrupt"), 1), &expected);
    assert_eq!(search(&split().fail_on_output("corrupted"), 1), []);
    let function = Programs::new("prints", 1, async |_| println!("it is corrupt now"));
    assert_contains(&failure(&function.fail_on_output("corrupt"), 1), &expected);
}

#[test]
fn a_handler_hides_no_deadlock() {
    let folder = tempdir().unwrap();
    let case = cases(&folder);
    for stuck in ["stuck", "stuck with a client"] {
        let stuck = nodes(1, case(stuck));
        assert_contains(&failure(&stuck, 1), &["[deadlock]", "`.allow_deadlock()`"]);
        assert_contains(&counted(&stuck.allow_deadlock(), 1), &["allows [deadlock]"]);
    }
    for idle in ["idle alone", "idle until SIGTERM"] {
        assert_eq!(search(&nodes(1, case(idle)), 1), []);
    }
}

#[test]
fn an_allowed_deadlock_allows_no_panic() {
    let panics = Programs::new("panics", 1, async |_| panic!("deadlock"));
    assert_contains(&failure(&panics.allow_deadlock(), 1), &["ends.rs", "`.allow_panic(text)`"]);
}

#[test]
fn a_function_that_returns_at_sigterm_ends_with_its_tasks() {
    let service = async |_| {
        let (ticks, _inbox) = std::sync::mpsc::channel();
        tokio::spawn(async move {
            loop {
                ticks.send(()).unwrap();
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
        });
        signal(SignalKind::terminate()).unwrap().recv().await;
    };
    let programs = Programs::new("returns", 1, service)
        .settings(with(Faults::NONE))
        .switch(GRACEFUL_STOP.on());
    let stops = each_seed(&programs, 20, |world, seed| {
        assert_eq!(world.search(seed).failure, None);
        world.crashes(stormglass_machine::NodeId(0))
    });
    assert!(stops.sum::<u32>() > 0);
}

#[test]
fn a_verdict_names_its_switch() {
    #[tokio::main]
    async fn with_runtime() {}
    let mains: [(fn(), &str); 3] = [
        (with_runtime, "`Executable::from_fn`"),
        (|| exit(0), "`.restart(true)`"),
        (|| drop(std::panic::catch_unwind(|| panic!("caught"))), "`.allow_panic_at(\"ends.rs:"),
    ];
    for (main, switch) in mains {
        let programs = Programs::new("hints", 1, move |_| async move { main() });
        assert_contains(&failure(&programs, 1), &[switch]);
    }
}

#[test]
fn a_wait_names_a_full_backlog() {
    let main = async || {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind("0.0.0.0:80".parse().unwrap()).unwrap();
        let _listener = socket.listen(1).unwrap();
        let _clients = [(); 2].map(|()| TcpStream::connect("127.0.0.1:80").unwrap());
        std::future::pending::<()>().await;
    };
    let error = nodes(1, Executable::from_async(main).ready_after("never")).prepare().unwrap_err();
    assert_contains(&error, &["port 80 (but its backlog is full: it has not accepted 2)"]);
}

#[test]
fn a_supervised_node_that_cannot_start_is_named_after_few_starts() {
    let broken = shell("echo wrong flag; exit 64").restart(true);
    let state = ["After start 10, it has exited with status 64", "output:\n    wrong flag"];
    let waiting = |_| shell("exec sleep 999").ready_at(80);
    for (programs, problem) in [
        (nodes(1, broken.clone().ready_at(80)), "node-0 is not ready"),
        (nodes(1, broken.clone()), "node-0 cannot start"),
        (nodes(1, broken).beside("api", 1, waiting), "node-0 cannot start"),
    ] {
        assert_contains(&programs.prepare().unwrap_err(), &[problem, state[0], state[1]]);
    }
}

#[test]
fn a_supervised_node_may_exit_until_another_one_is_up() {
    let api = Executable::from_fn(|| {
        TcpStream::connect("db:80").map(|_| {
            println!("connected");
            sleep(999_000);
        })
    });
    let db = |_| {
        Executable::from_fn(|| {
            sleep(10_000);
            TcpListener::bind("0.0.0.0:80").unwrap().incoming().for_each(drop);
        })
    };
    let warm_up =
        |api: Executable| Scenario::warm_up(&nodes(1, api.restart(true)).beside("db", 1, db));
    assert_eq!(warm_up(api.clone()), Duration::ZERO);
    // Twice the time of the first start after 10 s, without any back-off.
    assert!((20..23).contains(&warm_up(api.ready_after("connected")).as_secs()));
}
