//! Programs in `cargo test`: each run has a process of its own.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use stormglass_campaign::check;
use stormglass_machine::Kind;
use stormglass_process::Programs;
use stormglass_simulator::internal::pulse;
use stormglass_simulator::{Faults, Settings, World};
use tokio::time::sleep;

use crate::{assert_contains, rerun};

#[test]
#[ignore = "slow"]
fn a_program_with_a_static_counter_is_the_same_in_each_run() {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let counting = Programs::new("counting", 2, |_| async {
        loop {
            sleep(Duration::from_millis(100 + COUNT.fetch_add(1, Ordering::Relaxed))).await;
        }
    });
    check(&counting, 0..50);
    assert_eq!(COUNT.load(Ordering::Relaxed), 0);
}

#[test]
#[ignore = "slow"]
fn each_node_has_its_own_statics() {
    static COUNT: AtomicU64 = AtomicU64::new(5);
    static WORDS: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let counting = Programs::new("statics", 3, |node| async move {
        for count in 0..10 {
            assert_eq!(COUNT.fetch_add(1, Ordering::Relaxed), 5 + count);
            WORDS.lock().unwrap().push(format!("{} {count}", node.id()));
            sleep(Duration::from_millis(100)).await;
        }
        assert_eq!(WORDS.lock().unwrap().len(), 10);
    });
    check(&counting, 0..50);
}

#[test]
#[ignore = "slow"]
fn a_program_that_aborts_fails_with_its_node() {
    let aborting = Programs::new("aborting", 2, |node| async move {
        sleep(Duration::from_millis(100)).await;
        if node.id() == 1 {
            std::process::abort();
        }
    });
    let failed = catch_unwind(AssertUnwindSafe(|| check(&aborting, 0..5)));
    let failed = failed.expect_err("it aborts in each seed");
    // In the other process there is no message.
    let text = failed.downcast::<String>().unwrap_or_else(|end| resume_unwind(end));
    let found = ["VIOLATED: nothing panics [exit]", "node 1 wakes", "SIGABRT"];
    assert_contains(&text, &found);
    assert_contains(&text, &["In a browser:"]);
}

#[test]
fn a_run_of_many_steps_shows_that_it_is_alive() {
    static BEATS: AtomicU64 = AtomicU64::new(0);
    let beats = |steps: u32| {
        let sleeper = Programs::new("sleeper", 1, move |_| async move {
            for _ in 0..steps {
                sleep(Duration::from_millis(1)).await;
            }
        });
        let sleeper = sleeper.settings(Settings { faults: Faults::NONE, ..Settings::default() });
        let beat = || _ = BEATS.fetch_add(1, Ordering::Relaxed);
        pulse::during(beat, || World::new(&sleeper).search(0));
        BEATS.swap(0, Ordering::Relaxed)
    };
    assert!(beats(1) <= 1);
    assert!(beats(2_000) >= 7);
}

#[test]
#[ignore = "slow"]
fn a_program_that_loops_for_ever_fails_with_its_node() {
    if std::env::var_os("ENDLESS").is_some() {
        let endless = Programs::new("endless", 2, |node| async move {
            sleep(Duration::from_millis(100)).await;
            while node.id() == 1 {
                std::hint::spin_loop();
            }
        });
        return check(&endless, 0..2);
    }
    let (_, errors) = rerun(&[("ENDLESS", "1"), ("STORMGLASS_STEP_LIMIT", "1s")]);
    let found = ["VIOLATED: each step returns", "node 1 does not return from", "no end after 1s"];
    assert_contains(&errors, &found);
}

/// Lets this thread and its children fail to turn off random addresses, as Docker's default profile does.
fn refuse_personality() {
    use seccompiler::{
        BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
        SeccompRule, TargetArch,
    };
    const PERSONALITY: i64 = 135;
    const EPERM: u32 = 1;
    let flag =
        SeccompCondition::new(0, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, 0x40000).unwrap();
    let rules = [(PERSONALITY, vec![SeccompRule::new(vec![flag]).unwrap()])].into();
    let (others, refused) = (SeccompAction::Allow, SeccompAction::Errno(EPERM));
    let filter = SeccompFilter::new(rules, others, refused, TargetArch::x86_64).unwrap();
    seccompiler::apply_filter(&BpfProgram::try_from(filter).unwrap()).unwrap();
}

#[test]
fn random_addresses_fail_no_correct_program_and_are_named_otherwise() {
    if let Ok(kind) = std::env::var("CONTAINED") {
        static ANYWHERE: u8 = 0;
        refuse_personality();
        let is_correct = kind == "correct";
        let program = Programs::new("addresses", 1, move |_| async move {
            let page = (&raw const ANYWHERE).addr() as u64 / 4096;
            sleep(Duration::from_millis(page % 997)).await;
            sleep(Duration::from_millis(page % 991)).await;
            assert!(is_correct, "a bug");
        });
        return check(&program, 0..4);
    }
    let (passes, errors) = rerun(&[("CONTAINED", "correct")]);
    assert!(passes, "{errors}");
    let (passes, errors) = rerun(&[("CONTAINED", "wrong")]);
    assert!(!passes && errors.contains("nothing panics"), "{errors}");
    // Unless this computer has no random addresses.
    if errors.contains("the same seed is the same run") {
        assert!(errors.contains("refuses personality(ADDR_NO_RANDOMIZE)"), "{errors}");
    }
}

#[test]
fn references_into_statics_pass_between_the_test_and_its_nodes() {
    use std::sync::{LazyLock, Mutex, OnceLock};
    static STARTED: LazyLock<Mutex<Vec<u32>>> = LazyLock::new(|| vec![7].into());
    static OWN: OnceLock<Vec<u32>> = OnceLock::new();
    let started: &'static Mutex<Vec<u32>> = &STARTED;
    let programs = Programs::new("references", 2, move |node| async move {
        started.lock().unwrap().push(node.id());
        stormglass_process::publish(OWN.get_or_init(|| vec![node.id()]));
    })
    .settings(crate::with(stormglass_simulator::Faults::NONE))
    .finally_published("each side has its values", |published| {
        let own: Vec<_> = published.all::<&'static Vec<u32>>().map(|(_, ids)| ids[0]).collect();
        let seen = (own, STARTED.lock().unwrap().iter().sum::<u32>(), OWN.get());
        stormglass_simulator::ensure(seen == (vec![0, 1], 8, None), || format!("{seen:?}"))
    });
    assert_eq!(crate::search(&programs, 2), []);
}

#[test]
fn a_request_or_an_answer_that_refers_to_a_static_fails_by_name() {
    use std::sync::{Arc, OnceLock};
    static LIMIT: OnceLock<u64> = OnceLock::new();

    #[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, serde::Serialize)]
    struct Limits(Vec<&'static u64>);
    impl<'de> serde::Deserialize<'de> for Limits {
        fn deserialize<D: serde::Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
            unreachable!("no log is read")
        }
    }
    let failure = |request: fn() -> Limits| {
        let programs = Programs::new("references", 1, |_| async {})
            .clients(1, |_: Limits| async { Arc::new(vec![LIMIT.get_or_init(|| 7)]) })
            .ask(1, move |_| request())
            .settings(crate::with(stormglass_simulator::Faults::NONE));
        format!("{:?}", crate::search(&programs, 1))
    };
    assert_contains(
        &failure(|| Limits(vec![LIMIT.get_or_init(|| 9)])),
        &["a request differs", "`OnceLock`"],
    );
    assert_contains(&failure(|| Limits(vec![&9])), &["an answer differs", "`OnceLock`"]);
}
