//! Liveness, knobs, failure domains and upgrades of programs, and the order of the builder's methods.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use stormglass_checkers::Store;
use stormglass_machine::NodeId;
use stormglass_process::{Members, Node, Programs, Published, StoreAnswer, StoreRequest, publish};
use stormglass_simulator::{Faults, Knob, Scenario, Settings, Verdict, ensure};
use tokio::net::UdpSocket;
use tokio::time::sleep;

use crate::programs::{Shouting, Word, ask, shout};
use crate::{each_seed, search, with};

const SECOND: Duration = Duration::from_secs(1);

/// Checks that only the planted bug violates a property, and only with these faults.
#[track_caller]
fn assert_finds<S: Scenario>(property: &str, faults: Faults, scenario: impl Fn(Faults, bool) -> S) {
    assert_eq!(search(&scenario(faults.clone(), false), 30), []);
    assert_eq!(search(&scenario(Faults::NONE, true), 3), []);
    let failures = search(&scenario(faults, true), 30);
    assert!(!failures.is_empty());
    assert!(failures.iter().all(|failure| failure.property == property), "{failures:?}");
}

/// Holds if all nodes that have published a number have this one.
fn all_are(expected: u64) -> impl Fn(&Published<'_>) -> Verdict {
    move |published| {
        let wrong = published.all::<u64>().find(|(_, number)| **number != expected);
        ensure(wrong.is_none(), || format!("{wrong:?}"))
    }
}

/// Node 0 sends the number 7 to node 1 each second, or only at its start.
async fn announce(node: Node, only_once: bool) {
    let socket = UdpSocket::bind("0.0.0.0:7000").await.unwrap();
    if node.id() == 1 {
        let mut number = [0];
        publish(0_u64);
        socket.recv(&mut number).await.unwrap();
        return publish(u64::from(number[0]));
    }
    while socket.send_to(&[7], "10.0.0.2:7000").await.is_ok() && !only_once {
        sleep(SECOND).await;
    }
}

#[test]
#[ignore = "slow"]
fn liveness_finds_an_announcement_that_is_not_repeated() {
    let crashes = Faults { crash: true, ..Faults::NONE };
    let pair = |faults, planted| {
        Programs::new("announce", 2, move |node| announce(node, planted)).settings(with(faults))
    };
    let of_world = |faults, planted| {
        pair(faults, planted).eventually("known", 2 * SECOND, |world| {
            ensure(world.machine(NodeId(1)).published() == Some(&7_u64), || "not yet")
        })
    };
    assert_finds("known", crashes.clone(), of_world);
    assert_eq!(search(&of_world(crashes.clone(), true).recoverable(|_| false), 30), []);
    assert_finds("known", crashes.clone(), |faults, planted| {
        pair(faults, planted).eventually_published("known", 2 * SECOND, all_are(7)).checked::<()>()
    });
    assert_finds("known", crashes, |faults, planted| {
        pair(faults, planted).finally_published("known", all_are(7)).checked::<()>()
    });
}

#[test]
fn a_knob_finds_a_last_batch_that_is_dropped() {
    assert_finds("all are sent", Faults { knobs: true, ..Faults::NONE }, |faults, planted| {
        let send = move |node: Node| async move {
            let batch = node.knob("batch");
            publish(if planted { 8 / batch * batch } else { 8 });
        };
        Programs::new("batches", 1, send)
            .always_published("all are sent", all_are(8))
            .clients(1, ask)
            .tuned([Knob::one_of("batch", 4, [3])])
            .settings(with(faults))
    });
}

#[test]
#[ignore = "slow"]
fn a_domain_finds_two_copies_in_one_rack() {
    assert_finds("a copy is up", Faults { domain: true, ..Faults::NONE }, |faults, planted| {
        let hold = move |node: Node| async move {
            if [0, if planted { 1 } else { 2 }].contains(&node.id()) {
                publish("a copy");
            }
            loop {
                sleep(SECOND).await;
            }
        };
        Programs::new("copies", 3, hold)
            .domains(|count| vec![(0..count - 1).map(NodeId).collect()])
            .always_published("a copy is up", |published| {
                ensure(published.all::<&str>().count() > 0, || "both are down")
            })
            .clients(2, ask)
            .settings(with(faults))
    });
}

/// Keeps a lease of 5,000 ms in a file, in a unit of so many milliseconds.
async fn keep_lease(file: &str, unit: u64) {
    let kept = tokio::fs::read_to_string(file).await.ok().and_then(|text| text.parse().ok());
    let lease: u64 = kept.unwrap_or(5_000 / unit);
    tokio::fs::write(file, lease.to_string()).await.unwrap();
    publish(lease * unit);
}

#[test]
fn an_upgrade_finds_a_file_whose_unit_has_changed() {
    assert_finds("it lasts 5 s", Faults { upgrade: true, ..Faults::NONE }, |faults, planted| {
        Programs::new("leases", 1, |_| keep_lease("lease", 1_000))
            .upgrade("1.1", move |_| keep_lease(if planted { "lease" } else { "lease-ms" }, 1))
            .always_published("it lasts 5 s", all_are(5_000))
            .settings(with(faults))
    });
}

/// The run hashes of some seeds, each with the number of expected states that it has reached.
fn runs(scenario: &impl Scenario) -> (Vec<u64>, Vec<u64>) {
    let runs = each_seed(scenario, 10, |world, seed| {
        (world.search(seed).chain, world.sometimes().iter().map(|(_, seen)| seen).sum::<u64>())
    });
    runs.unzip()
}

#[test]
#[ignore = "slow"]
fn each_order_of_methods_gives_the_same_runs() {
    macro_rules! options {
        ($programs:expr) => {
            $programs
                .ask_later(2)
                .bursts(3)
                .patience(SECOND / 50)
                .core(2)
                .end_early()
                .sometimes_published("a node is broken", |published| published.core().count() < 2)
                .eventually_published("it ends", SECOND, |_| Ok(()))
        };
    }
    let servers = || Programs::new("shouting", 2, |_| shout());
    let words = |clients: Shouting| {
        clients.ask(6, |rng| Word(rng.below(10))).simpler(|word| vec![Word(word.0 / 2)])
    };
    let first = runs(&options!(words(servers().clients(2, ask).checked())));
    let last: Shouting = words(options!(servers()).clients(2, ask)).checked();
    assert_eq!(runs(&last), first);
    assert_eq!(runs(&words(options!(servers().clients(2, ask)).checked())), first);
    assert_ne!(runs(&words(servers().clients(2, ask))).0, first.0);
    assert!(first.1.contains(&0) && first.1.contains(&1), "{first:?}");
    assert_eq!(Scenario::simpler(&last, &Word(8)), [Word(4)]);
}

#[test]
fn a_store_has_its_warm_up_after_the_faults_and_no_longer() {
    // Its reads take 2 s, so some are left from the fault phase. They hang for a while after its end.
    let store = |warm_up: Duration, outage: Duration| {
        let healed = Settings::default().storm + warm_up;
        let read = move || async move {
            #[expect(clippy::disallowed_methods, reason = "a client has the virtual clock")]
            let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
            if (healed..healed + outage).contains(&now) {
                std::future::pending::<()>().await;
            }
            sleep(2 * SECOND).await;
            StoreAnswer::Value(None)
        };
        let client = move |request| async move {
            match request {
                StoreRequest::Read { .. } => read().await,
                StoreRequest::Write { .. } => StoreAnswer::Unknown,
            }
        };
        Programs::new("slow", 1, |_| async {})
            .settings(with(Faults::NONE))
            .start_date(UNIX_EPOCH)
            .warm_up(warm_up)
            .store(40, client)
    };
    // It confirms no write, which only the end of the run shows.
    let failures = search(&store(3 * SECOND, 3 * SECOND), 3).into_iter();
    assert_eq!(
        Vec::from_iter(failures.map(|it| it.property)),
        ["changes complete after the faults"; 3]
    );
    let failures = search(&store(3 * SECOND, 7 * SECOND), 3);
    assert!(!failures.is_empty() && failures.iter().all(|it| it.property == Store::PROGRESS));
}

#[test]
#[ignore = "slow"]
fn ready_made_checkers_work_before_and_after_other_methods() {
    let alone = || Programs::new("alone", 1, |_| async { publish(Members(vec![0])) });
    assert_eq!(search(&alone().membership().settings(with(Faults::NONE)), 1), []);
    let client = |_| std::future::pending::<StoreAnswer>();
    let before = alone().ask_later(1).patience(SECOND).store(5, client);
    assert_eq!(runs(&before), runs(&alone().store(5, client).ask_later(1).patience(SECOND)));
}

#[test]
#[should_panic(expected = "the property \"early\" takes the world")]
fn a_property_of_the_world_is_refused_before_clients() {
    let _ = Programs::new("early", 1, |_| shout()).finally("early", |_| Ok(())).clients(1, ask);
}

#[test]
#[should_panic(expected = "no clients or checkers can follow it")]
fn a_checker_is_refused_after_a_driver() {
    use stormglass_machine::{NodeId, Rng};
    use stormglass_process::Program;
    use stormglass_process::internal::{Driver, Duty};
    use stormglass_simulator::{Asked, Cluster, Counters, Event, Reply};
    type Machine = Program<Word, ()>;
    struct Idle;
    impl Driver<Word, (), ()> for Idle {
        fn recovery(&self) -> Duration {
            Duration::ZERO
        }
        fn duty(&self, _: NodeId) -> Option<Duty<Word, ()>> {
            None
        }
        fn requests(&self, _: Duration, _: &mut Rng, _: &mut Vec<Asked<Word>>) {}
        fn observe(&self, (): &mut (), _: Duration, _: &Cluster<Machine>, _: Event<'_, Machine>) {}
        fn has_judged(&self, (): &()) -> bool {
            false
        }
        fn count(&self, (): &(), _: &Cluster<Machine>, _: &mut Counters) {}
        fn inputs(&self) -> Vec<(String, String)> {
            Vec::new()
        }
    }
    let driven =
        Programs::new("driven", 1, |_| shout())
            .driven(std::sync::Arc::new(Idle), 1..1, |_, _| Reply::Done);
    let _ = driven.checked::<()>();
}
