//! A workload for stores that promise to keep what they have acknowledged: clients add numbers during the faults,
//! and read all of them afterwards.

use std::future::Future;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::Programs;
use stormglass_simulator::{Reply, Violation};
use tokio::time::{sleep, timeout};

pub const KEPT: &str = "acknowledged numbers are kept";

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub enum Request {
    Add(u64),
    ReadAll,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    Added,
    /// The number may still be added.
    Unknown,
    All(Vec<u64>),
}

/// Makes one attempt, of at most a second.
pub async fn attempt<T>(work: impl Future<Output = Option<T>>) -> Option<T> {
    timeout(Duration::from_secs(1), work).await.ok()?
}

/// Makes attempts until one succeeds. Each gets its number.
pub async fn insist<T, F: Future<Output = Option<T>>>(work: impl Fn(u64) -> F) -> T {
    let mut nth = 0;
    loop {
        if let Some(result) = attempt(work(nth)).await {
            return result;
        }
        sleep(Duration::from_millis(200)).await;
        nth += 1;
    }
}

/// Adds two clients, and the property [`KEPT`].
pub fn with_numbers<F: Future<Output = Answer> + 'static>(
    servers: Programs,
    times: u32,
    client: impl Fn(Request) -> F + Clone + Send + Sync + 'static,
) -> Programs<Request, Answer> {
    servers
        .clients(2, client)
        .reply(
            |_, answer| if *answer == Answer::Unknown { Reply::Unclear(None) } else { Reply::Done },
        )
        .ask_numbered(times, move |number, _| match number > times.into() {
            true => Request::ReadAll,
            false => Request::Add(number),
        })
        .ask_later(1)
        .finally(KEPT, |world| {
            let calls = || world.history().numbered();
            for (read_id, read) in calls() {
                let Some(Answer::All(numbers)) = read.result() else { continue };
                for (add_id, add) in calls().filter(|(_, add)| add.precedes(read)) {
                    if let Request::Add(number) = add.operation
                        && !numbers.contains(&number)
                    {
                        let detail = format!("{number} was acknowledged, and is missing");
                        return Err(Violation::new(detail).shown_by([read_id, add_id]));
                    }
                }
            }
            Ok(())
        })
}
