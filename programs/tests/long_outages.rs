//! Programs meet outages that outlast their timers.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use stormglass_campaign::shrink;
use stormglass_process::{Program, Programs};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Deviation, LONG_OUTAGES, Scenario, World};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep};

use crate::support::forked;

const LIFETIME: Duration = Duration::from_mins(1);

/// Confirms each request with its token, which it renews every 20 s. Its bug: it relies on that timer alone.
async fn serve(checks_age: bool) {
    let renewed = Rc::new(Cell::new(Instant::now()));
    let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
    let renewing = async {
        loop {
            sleep(LIFETIME / 3).await;
            // The issuer takes its time.
            sleep(Duration::from_secs(1)).await;
            renewed.set(Instant::now());
        }
    };
    let serving = async {
        loop {
            let (mut stream, _) = listener.accept().await.unwrap();
            if checks_age && renewed.get().elapsed() > LIFETIME {
                renewed.set(Instant::now());
            }
            assert!(renewed.get().elapsed() <= LIFETIME, "the token has expired");
            _ = stream.write_u8(1).await;
        }
    };
    tokio::join!(renewing, serving);
}

fn tokens(checks_age: bool) -> Programs<u64, bool> {
    let ask = async |_: u64| {
        let Ok(mut stream) = TcpStream::connect("node-0:80").await else { return false };
        stream.read_u8().await.is_ok()
    };
    Programs::new("tokens", 1, move |_| serve(checks_age)).clients(2, ask).ask(10, |_| 0)
}

/// The first of the seeds with a long outage that fails, and its deviations. Each is replayed, too.
fn first_failure(
    scenario: &impl Scenario<Machine = Program<u64, bool>>,
) -> Option<(u64, Vec<Deviation<u64>>)> {
    let mut world = World::new(scenario);
    (49..1_000).step_by(50).find_map(|seed| {
        let (outcome, plan) = forked(seed, || {
            let recorded = world.record(seed);
            (recorded.outcome, recorded.deviations)
        });
        assert_eq!(forked(seed, || world.replay(seed, &plan, u64::MAX).outcome), outcome);
        outcome.failure.map(|_| (seed, plan))
    })
}

#[test]
#[ignore = "slow"]
fn a_pause_of_a_minute_lets_a_token_expire() {
    assert_eq!(first_failure(&tokens(true)), None);
    assert_eq!(first_failure(&tokens(false).switch(LONG_OUTAGES.off())), None);
    let (seed, plan) = first_failure(&tokens(false)).expect("the token expires");
    let shrunk = shrink(&tokens(false), seed, plan, Budget::new(300)).expect("it fails again");
    // The pause, a request, and the longer fault phase.
    assert_eq!(shrunk.log.deviations.len(), 3, "{:?}", shrunk.log.deviations);
}

#[test]
fn nodes_that_check_themselves_keep_the_usual_fault_phase() {
    let has_long_outage = |scenario: Programs| {
        let plan = forked(49, || World::new(&scenario).record(49).deviations);
        format!("{plan:?}").contains("extension of the fault phase")
    };
    let idle = || Programs::new("idle", 2, |_| std::future::pending::<()>());
    assert!(!has_long_outage(idle()));
    assert!(has_long_outage(idle().finally("all is well", |_| Ok(()))));
}
