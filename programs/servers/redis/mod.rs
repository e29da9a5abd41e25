//! Redis: one server that syncs each write, and three with Sentinel, which may lose acknowledged writes.

mod scenario;

use stormglass_process::{Programs, StoreAnswer, StoreRequest};
use stormglass_simulator::{Faults, Scenario};

use self::scenario::{command, server, with_sentinel};
use crate::numbers::{KEPT, attempt, insist};
use crate::support::{
    assert_found, assert_no_false_alarm, assert_repeats, assert_repeats_despite, narrowed,
};

fn single() -> impl Scenario {
    Programs::executables("redis", 1, |_| server("")).store(20, |request| async move {
        match request {
            StoreRequest::Read { key } => {
                let key = key.to_string();
                let value = insist(async |_| command("node-0:6379", &["GET", &key]).await).await;
                StoreAnswer::Value(value.first().map(|value| value.parse().unwrap()))
            }
            StoreRequest::Write { key, value } => {
                let words = ["SET", &key.to_string(), &value.to_string()];
                let reply = attempt(command("node-0:6379", &words)).await;
                reply.map_or(StoreAnswer::Unknown, |_| StoreAnswer::Written)
            }
        }
    })
}

#[test]
fn runs_of_one_server_repeat() {
    assert_repeats(&single(), 4);
}

#[test]
#[ignore = "slow"]
fn one_server_that_syncs_is_linearizable() {
    assert_no_false_alarm(&single(), 15);
}

/// Replication is asynchronous, and a master that is cut off goes on to acknowledge writes.
#[test]
#[ignore = "slow"]
fn sentinel_loses_acknowledged_writes() {
    assert_found(&with_sentinel(narrowed(Faults { cut: true, ..Faults::NONE })), KEPT, 5);
}

#[test]
#[ignore = "slow"]
fn runs_with_sentinel_repeat() {
    assert_repeats_despite(&with_sentinel(Faults::ALL), 2, Some(KEPT));
}
