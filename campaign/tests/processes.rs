//! Steps that never return, and machines that depend on their process.

use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use stormglass_campaign::{NOT_DETERMINISTIC, Options, check};
use stormglass_machine::{Env, Input, NodeId};
use stormglass_simulator::{Plain, ensure};

use crate::support::{
    Node, QUICK, Subject, assert_has, is_subject, message_of, named_log, nodes, only_failure, run,
    run_with,
};

/// Nodes that add up the numbers of their requests, and call `enough` once the sum is large.
fn adders(enough: fn(&mut Env<'_, Node>)) -> Plain<Node> {
    let adders = nodes("adders", 2, move |node, input, env| {
        if let Input::Request { request, .. } = input {
            node.value += request;
            env.persist(node.value);
            if node.value >= 40 {
                enough(env);
            }
        }
    });
    adders.ask(5, |rng| 1 + rng.below(50))
}

fn with_sums_below(limit: u64, adders: Plain<Node>) -> Plain<Node> {
    adders.finally_fn("sums are small", move |world| {
        ensure(world.live().all(|(_, adder)| adder.value < limit), || "one is not")
    })
}

fn endless(_: &mut Env<'_, Node>) {
    loop {
        std::hint::spin_loop();
    }
}

fn sends_process_id(env: &mut Env<'_, Node>) {
    env.send(NodeId(0), std::process::id().into());
}

/// The variable with which the machines of a test have their bug.
const BUG: (&str, &str) = ("BUG", "1");

fn has_bug() -> bool {
    std::env::var_os(BUG.0).is_some()
}

#[track_caller]
fn assert_step_is_named(text: &str, more: &str) {
    assert_has(text, &["VIOLATED: each step returns", "does not return from Request", more]);
}

#[test]
#[ignore = "slow"]
fn an_endless_loop_ends_a_test_with_its_seed_and_its_input() {
    if is_subject() {
        return check(&adders(endless), 0..50);
    }
    let test = Subject::new("processes::an_endless_loop_ends_a_test_with_its_seed_and_its_input");
    let text = test.fails(&[QUICK]);
    let files = Vec::from_iter(test.folder().read_dir().expect("it is there"));
    assert_eq!(files.len(), 1, "only the log is left, so that the next run is alike: {files:?}");
    assert_step_is_named(&text, "In seed ");
    let text = test.fails(&[QUICK, ("STORMGLASS_LOG", named_log(&text))]);
    assert_has(&text, &["The very same run as in"]);
    test.commit();
    assert_has(&test.fails(&[QUICK]), &["The very same run as in", "bug.json"]);
}

#[test]
#[ignore = "slow"]
fn a_committed_log_that_now_comes_to_an_endless_loop_ends_the_test() {
    if is_subject() {
        let adders = if has_bug() { adders(endless) } else { adders(|_| {}) };
        return check(&with_sums_below(50, adders), 0..50);
    }
    let test =
        Subject::new("processes::a_committed_log_that_now_comes_to_an_endless_loop_ends_the_test");
    test.fails(&[]);
    test.commit();
    assert_step_is_named(&test.fails(&[BUG, QUICK]), "bug.json");
}

#[test]
#[ignore = "slow"]
fn an_endless_loop_in_an_adapted_run_ends_the_replay() {
    if is_subject() {
        // The new code passes with the random numbers of the log, and never returns with others.
        let has_loop = has_bug();
        let drawers = nodes("drawers", 1, move |_, input, env| {
            if let Input::Start = input {
                let drawn = env.rng().next_u64().to_string();
                if !has_loop {
                    panic!("the old bug: it draws {drawn}.");
                } else if std::env::var("DRAWN").is_ok_and(|logged| logged != drawn) {
                    endless(env);
                }
            }
        });
        return check(&drawers, 0..1);
    }
    let test = Subject::new("processes::an_endless_loop_in_an_adapted_run_ends_the_replay");
    let text = test.fails(&[]);
    let log = std::fs::read_to_string(test.log()).expect("it was written");
    let drawn = log.split("it draws ").filter_map(|rest| rest.split('.').next()).last();
    let drawn = ("DRAWN", drawn.expect("the log has the message"));
    let replayed = test.fails(&[BUG, QUICK, drawn, ("STORMGLASS_LOG", named_log(&text))]);
    assert_has(&replayed, &["did not finish", "does not return from Start"]);
    test.commit();
    assert_has(
        &test.fails(&[BUG, QUICK, drawn]),
        &["did not finish", "does not return from Start"],
    );
}

#[cfg(target_os = "linux")]
#[expect(unconditional_recursion, reason = "the bug")]
fn overflow() {
    overflow();
    std::hint::black_box(());
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn an_abort_or_a_stack_overflow_names_its_seed_in_the_first_run() {
    const NAME: &str = "processes::an_abort_or_a_stack_overflow_names_its_seed_in_the_first_run";
    let rare = |end: fn()| {
        let rare = nodes("rare", 1, move |_, input, _| {
            if matches!(input, Input::Request { request: 0, .. }) {
                end();
            }
        });
        rare.ask(1, |rng| rng.below(100))
    };
    if is_subject() {
        return check(&rare(if has_bug() { overflow } else { || std::process::abort() }), 0..1);
    }
    let seed = only_failure(&run(&rare(|| panic!("it ends")), 0..1_000).0).seed;
    let (seeds, alone) = (format!("0..{}", seed + 1), seed.to_string());
    for bug in [BUG, ("ABORT", "1")] {
        let (test, variables) = (Subject::new(NAME), [bug, ("STORMGLASS_SEEDS", &seeds)]);
        let (status, text) = test.run(&variables);
        assert_eq!(status.code(), None, "{text}");
        assert_has(
            &text,
            &[
                &format!("rare: VIOLATED in seed {seed}:"),
                &format!("STORMGLASS_SEED={seed} cargo test {NAME}"),
            ],
        );
        for _ in 0..2 {
            assert_step_is_named(&test.fails(&variables), "_LOG=");
        }
        assert_step_is_named(
            &Subject::new(NAME).fails(&[bug, ("STORMGLASS_SEED", &alone)]),
            "_LOG=",
        );
    }
}

#[test]
fn a_test_runs_its_seeds_itself_after_its_process_was_ended() {
    static HAS_RUN: AtomicBool = AtomicBool::new(false);
    if is_subject() {
        let adders = adders(|_| match has_bug() {
            true => std::process::abort(),
            false => HAS_RUN.store(true, Ordering::Relaxed),
        });
        check(&adders, 0..50);
        return assert!(HAS_RUN.load(Ordering::Relaxed), "the test has seen no run");
    }
    let test = Subject::new("processes::a_test_runs_its_seeds_itself_after_its_process_was_ended");
    let (status, text) = test.run(&[BUG]);
    assert!(!status.success(), "{text}");
    test.passes(&[]);
}

#[test]
#[ignore = "slow"]
fn the_files_of_a_test_are_removed_and_not_disturbed_by_workers() {
    static OWN: OnceLock<PathBuf> = OnceLock::new();
    if is_subject() {
        let _temporary = tempfile::tempdir_in(".").expect("there is room for a folder");
        // Another process that sets up the same removes this one's file.
        let _ = std::fs::remove_dir_all("fixed");
        std::fs::create_dir("fixed").expect("there is room for a folder");
        let own = OWN.get_or_init(|| format!("fixed/{}", std::process::id()).into());
        std::fs::write(own, "").expect("there is room for a file");
        let adders = adders(|_| {
            assert!(OWN.get().is_some_and(|own| own.exists()), "another process has removed it");
        });
        return check(&adders, 0..5_000);
    }
    let test =
        Subject::new("processes::the_files_of_a_test_are_removed_and_not_disturbed_by_workers");
    test.passes(&[]);
    let left = test.folder().read_dir().expect("it is there").count();
    assert_eq!(left, 1, "only the folder with a fixed name is left");
}

#[test]
fn a_machine_that_sends_its_process_id_is_not_deterministic() {
    let own = adders(sends_process_id);
    let (report, _out) = run_with(&own, Options { twice: true, ..Options::new(0..50) });
    assert!(report.passed, "in one process it is the same each time");
    assert_has(&message_of(|| check(&own, 0..50)), &[NOT_DETERMINISTIC, "process id"]);
}

#[test]
fn a_log_that_is_another_run_in_another_process_is_not_deterministic() {
    let own = with_sums_below(40, adders(sends_process_id));
    if is_subject() {
        return check(&own, 0..50);
    }
    let (report, _out) = run(&own, 0..50);
    let log = report.failures[0].log.as_ref().and_then(|log| log.to_str()).expect("it has a log");
    let test = Subject::new(
        "processes::a_log_that_is_another_run_in_another_process_is_not_deterministic",
    );
    assert_has(&test.fails(&[("STORMGLASS_LOG", log)]), &["The run differs in another process"]);
}

#[expect(clippy::disallowed_types, reason = "its order is the point")]
type Unordered = std::collections::HashMap<u64, u64>;

#[test]
fn a_violation_that_prints_a_hash_map_is_shrunk_like_any_other() {
    let adders = adders(|_| {}).finally("nobody knows much", |world| {
        let sum: u64 = world.live().map(|(_, adder)| adder.value).sum();
        let seen: Unordered = (0..sum).map(|number| (number, sum)).collect();
        ensure(sum < 50, || format!("{seen:?}"))
    });
    let (report, _out) = run_with(&adders, Options { twice: true, ..Options::new(0..50) });
    let found = only_failure(&report);
    assert_eq!(found.property, "nobody knows much");
    assert!(found.log.is_some() && found.shrunk.is_some_and(|size| size.minimal), "{report}");
}
