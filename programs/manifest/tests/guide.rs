//! The example of the guide, as a test in Rust.

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Scenario, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Add;

/// Adds 1, and returns the new count.
async fn add(_: Add) -> Option<u64> {
    let (mut api, mut count) = (TcpStream::connect("api-0:8000").await.ok()?, String::new());
    api.write_all(b"add 1\n").await.ok()?;
    api.read_to_string(&mut count).await.ok()?;
    count.strip_suffix('\n')?.parse().ok()
}

fn counter() -> impl Scenario {
    let api = Executable::new("python3").args(["/service.py", "redis-0"]).ready_at(8000);
    let api = api.mount("/service.py", "example/service.py");
    let options = "--protected-mode no --dir /tmp --appendonly yes --appendfsync always";
    let redis = Executable::new("redis-server").args(options.split(' ')).ready_at(6379);
    Programs::executables("counter", 1, move |_| api.clone())
        .named("api")
        .beside("redis", 1, move |_| redis.clone().restart(true))
        .clients(2, add)
        .ask(20, |_| Add)
        .bursts(2)
        .always("no update is lost", |world, _| {
            let calls = world.history().calls().iter();
            let mut counts: Vec<_> = calls.filter_map(|call| *call.result()?).collect();
            counts.sort();
            ensure(counts.is_sorted_by(|one, next| one != next), || format!("{counts:?}"))
        })
}

#[test]
#[ignore = "slow"]
fn the_test_in_rust_finds_the_lost_update() {
    use stormglass_campaign::Runnable as _;
    let counter = counter();
    let signature = (0..20).find_map(|seed| counter.run(seed, false).signature);
    assert_eq!(signature.as_deref(), Some("no update is lost"));
}

#[test]
fn the_guide_shows_the_manifest_of_the_example() {
    let guide = std::fs::read_to_string("../../docs/guide/executables.md").expect("it exists");
    let (_, manifest) =
        stormglass_manifest::example("counter").expect("it is a name").swap_remove(0);
    assert!(guide.contains(&format!("```toml\n{manifest}```")));
}
