//! The work of the tests, which is the same on each system.

use std::time::Duration;

/// Number of requests in the small test.
const REQUESTS: u64 = 10;

/// Number of hosts that gossip.
pub const HOSTS: u32 = 500;
/// The time between two messages of a host.
pub const PERIOD: Duration = Duration::from_secs(1);
/// The time after which all hosts must know the largest index.
pub const GOSSIP: Duration = Duration::from_secs(20);

/// The number of the request after an answered one, unless that was the last.
pub fn next_request(answered: Option<u64>) -> Option<u64> {
    Some(answered.map_or(0, |number| number + 1)).filter(|next| *next < REQUESTS)
}

/// The name of the host to which a host sends in a round. The distances are the powers of two.
pub fn peer_of(index: u32, round: u32) -> String {
    let distance = 1 << (round % (HOSTS.ilog2() + 1));
    format!("host-{}", (index + distance) % HOSTS)
}
