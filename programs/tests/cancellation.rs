//! Clients give up within their calls.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use stormglass_campaign::{Options, campaign, shrink};
use stormglass_checkers::Set;
use stormglass_history::Outcome;
use stormglass_process::faults::CANCELLATION;
use stormglass_process::{Programs, SetAnswer, SetRequest};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Deviation, Faults, Scenario, World, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::time::sleep;

use crate::support::forked;
use crate::{assert_contains, each_seed, search, with};

const ROUND_TRIP: Duration = Duration::from_millis(20);

/// The only connection of a pool, with the data of its database.
#[derive(Default)]
struct Connection {
    committed: Vec<u64>,
    /// The numbers of an open transaction.
    transaction: Option<Vec<u64>>,
}

/// Rolls a transaction back.
struct Rollback<'c>(&'c RefCell<Connection>);

impl Drop for Rollback<'_> {
    fn drop(&mut self) {
        self.0.borrow_mut().transaction = None;
    }
}

/// Adds a number, or reads in a transaction if that is 0. Its bug: the guard comes after the wait for `BEGIN`.
async fn handle(pool: &Mutex<RefCell<Connection>>, number: u64, has_bug: bool) -> Vec<u64> {
    let connection = pool.lock().await;
    sleep(ROUND_TRIP).await;
    if number > 0 {
        let Connection { committed, transaction } = &mut *connection.borrow_mut();
        transaction.as_mut().unwrap_or(committed).push(number);
        return Vec::new();
    }
    let early_guard = (!has_bug).then(|| Rollback(&connection));
    connection.borrow_mut().transaction = Some(Vec::new());
    sleep(ROUND_TRIP).await;
    let _guard = early_guard.unwrap_or_else(|| Rollback(&connection));
    sleep(ROUND_TRIP).await;
    connection.borrow().committed.clone()
}

/// Drops a handler when its client goes away, as web frameworks do.
async fn serve(has_bug: bool) {
    let (pool, listener) =
        (Rc::new(Mutex::default()), TcpListener::bind("0.0.0.0:80").await.unwrap());
    loop {
        let (pool, (mut stream, _)) = (pool.clone(), listener.accept().await.unwrap());
        tokio::task::spawn_local(async move {
            let number = stream.read_u64().await.ok()?;
            let numbers = tokio::select! {
                biased;
                numbers = handle(&pool, number, has_bug) => numbers,
                _ = stream.read_u8() => return None,
            };
            stream.write_all(&serde_json::to_vec(&numbers).unwrap()).await.ok()
        });
    }
}

async fn ask(request: SetRequest) -> SetAnswer {
    let mut stream = TcpStream::connect("node-0:80").await.unwrap();
    let number = if let SetRequest::Add(number) = request { number } else { 0 };
    stream.write_u64(number).await.unwrap();
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).await.unwrap();
    let numbers = serde_json::from_slice(&answer).unwrap();
    if number == 0 { SetAnswer::Numbers(numbers) } else { SetAnswer::Added }
}

#[test]
#[ignore = "slow"]
fn a_client_that_goes_away_leaves_a_pooled_connection_in_its_transaction() {
    let service = |has_bug, switch| {
        let server = Programs::new("pool", 1, move |_| serve(has_bug));
        server.set(30, ask).settings(with(Faults::NONE)).switch(switch)
    };
    let failures = search(&service(true, CANCELLATION.on()), 40);
    assert!(!failures.is_empty() && failures.iter().all(|it| it.property == Set::KEPT));
    assert_eq!(search(&service(false, CANCELLATION.on()), 40), []);
    assert_eq!(search(&service(true, CANCELLATION.off()), 40), []);
}

#[test]
#[ignore = "slow"]
fn the_sweep_cancels_each_kind_of_request() {
    let report = |has_bug| {
        let server = Programs::new("pool", 1, move |_| serve(has_bug)).learned_plan(true);
        let service = server.set(30, ask).settings(with(Faults::NONE)).switch(CANCELLATION.on());
        let out = tempfile::tempdir().unwrap();
        campaign(&service, &Options { out: out.path().into(), ..Options::new(0..60) }).to_string()
    };
    assert_contains(&report(true), &[Set::KEPT, "swept run", "gives up on Read"]);
    assert_contains(&report(false), &["passed", "in 32 runs, clients give up within most calls"]);
}

/// A client that answers true if an earlier call was dropped at its second wait.
fn careless() -> Programs<u64, bool> {
    static IS_BUSY: AtomicBool = AtomicBool::new(false);
    let call = async |_: u64| {
        let was_busy = IS_BUSY.load(Relaxed);
        sleep(ROUND_TRIP).await;
        IS_BUSY.store(true, Relaxed);
        tokio::task::yield_now().await;
        IS_BUSY.store(false, Relaxed);
        was_busy
    };
    let faults = Faults { sites: true, ..Faults::NONE };
    let programs = Programs::new("careless", 1, |_| std::future::pending::<()>()).clients(1, call);
    programs.ask_numbered(30, |number, _| number).ask_later(5).settings(with(faults))
}

#[test]
#[ignore = "slow"]
fn it_is_a_default_fault_and_shrinks_to_its_request_and_its_wait() {
    let checked = |programs: Programs<u64, bool>| {
        programs.finally("no call finds another", |world| {
            let mut answers = world.history().calls().iter().filter_map(|it| it.result());
            ensure(!answers.any(|was_busy| *was_busy), String::new)
        })
    };
    assert_eq!(search(&checked(careless().switch(CANCELLATION.off())), 40), []);
    let scenario = checked(careless());
    let mut world = World::new(&scenario);
    let mut failing = (0..40).filter_map(|seed| {
        let plan = forked(seed, || {
            let recorded = world.record(seed);
            recorded.outcome.failure.map(|_| recorded.deviations)
        });
        Some((seed, plan?))
    });
    let (seed, plan) = failing.next().expect("a seed fails");
    let shrunk = shrink(&scenario, seed, plan, Budget::new(300)).expect("it replays").log;
    let [Deviation::Request { request, .. }, Deviation::Request { .. }, Deviation::Site(fault)] =
        &shrunk.deviations[..]
    else {
        panic!("{:?}", shrunk.deviations)
    };
    assert_eq!(fault.site, format!("gives up on {request} at its 2nd wait"));
}

#[test]
fn the_outcome_is_unknown_at_once_and_only_in_the_fault_phase() {
    let scenario = careless();
    let given_up = each_seed(&scenario, 16, |world, seed| {
        world.search(seed);
        let calls = world.history().calls().iter().filter_map(|call| match call.outcome {
            Outcome::Unknown { at } => Some((call.invoked.nanoseconds, at.unwrap().nanoseconds)),
            _ => None,
        });
        Vec::from_iter(calls)
    });
    let given_up = Vec::from_iter(given_up.flatten());
    assert!(!given_up.is_empty());
    for (invoked, at) in given_up {
        assert!(Duration::from_nanos(at - invoked) < ROUND_TRIP * 2);
        assert!(Duration::from_nanos(at) < Scenario::settings(&scenario).storm);
    }
}
