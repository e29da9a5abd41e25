//! The broker of the stream as a set: a read returns all its events.

use stormglass_checkers::{Set, SetStore};
use stormglass_simulator::Reply;

use crate::stream::{Broker, Bug, Request};
use crate::{assert_healthy, assert_only_finds};

impl SetStore for Broker {
    fn add(number: u64) -> Request {
        Request::Publish(number)
    }

    fn added(request: &Request) -> Option<u64> {
        if let Request::Publish(number) = request { Some(*number) } else { None }
    }

    fn read() -> Request {
        Request::Read
    }

    fn reply(_: &Self::Response) -> Reply {
        Reply::Done
    }

    fn numbers(events: &Self::Response) -> Vec<u64> {
        events.iter().map(|(_, number)| *number).collect()
    }
}

#[test]
#[ignore = "slow"]
fn a_healthy_set_passes() {
    assert_healthy(&Set::scenario("set", 1, |_| Broker::new(Bug::None)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let set = |machine| Set::scenario::<Broker>("set", 1, machine);
    assert_only_finds(Set::KEPT, &set(|_| Broker::new(Bug::Hasty)));
    assert_only_finds(Set::ADDED, &set(|_| Broker::new(Bug::Invents)));
    assert_only_finds(Set::PROGRESS, &set(|_| Broker::new(Bug::Silent)));
}
