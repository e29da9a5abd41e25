//! The broker of the stream as a counter of its events.

use stormglass_checkers::{Counter, CounterStore};
use stormglass_simulator::Reply;

use crate::stream::{Broker, Bug, Request};
use crate::{assert_healthy, assert_only_finds};

impl CounterStore for Broker {
    fn increment() -> Request {
        Request::Publish(1)
    }

    fn read() -> Request {
        Request::Read
    }

    fn reply(_: &Self::Response) -> Reply {
        Reply::Done
    }

    fn count(events: &Self::Response) -> i64 {
        events.len() as i64
    }
}

#[test]
#[ignore = "slow"]
fn a_healthy_counter_passes() {
    assert_healthy(&Counter::scenario("counter", 1, |_| Broker::new(Bug::None)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let counter = |machine| Counter::scenario::<Broker>("counter", 1, machine);
    assert_only_finds(Counter::CONSISTENT, &counter(|_| Broker::new(Bug::Hasty)));
    assert_only_finds(Counter::PROGRESS, &counter(|_| Broker::new(Bug::Silent)));
}
