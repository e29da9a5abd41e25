//! A runtime with several threads.

use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use stormglass_campaign::Runnable as _;
use stormglass_process::Programs;
use tokio::runtime::Builder;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::sleep;

/// Panics with the order in which its tasks have ended, and with their random choices.
async fn race() {
    let runtime = Builder::new_multi_thread().worker_threads(3).enable_all().build().unwrap();
    let mut tasks = JoinSet::new();
    for number in 0..8 {
        let task = async move {
            sleep(Duration::from_millis(1)).await;
            let hash = spawn_blocking(|| RandomState::new().hash_one(0) % 10).await.unwrap();
            (number, hash, tokio::select! { () = async {} => 'a', () = async {} => 'b' })
        };
        tasks.spawn_on(task, runtime.handle());
    }
    let order = tasks.join_all().await;
    runtime.shutdown_background();
    panic!("{order:?}");
}

#[test]
#[ignore = "slow"]
fn the_seed_alone_decides_a_race() {
    let racing = Programs::new("race", 1, |_| race());
    let orders = || (0..20).map(|seed| racing.run(seed, false).detail).collect::<Vec<_>>();
    let first = orders();
    assert_eq!(first, orders());
    assert!(BTreeSet::from_iter(&first).len() > 10, "{first:?}");
}
