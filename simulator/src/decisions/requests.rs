//! The requests of plans. A plan names them by numbers, so that all code that deals with plans is
//! compiled once, and not again for each machine.

use std::collections::hash_map::RandomState;
use std::fmt::Debug;
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Index;
use std::sync::Arc;

use hashbrown::HashTable;

use crate::decisions::deviation::Deviation;

/// A request, by its number in the world that runs it.
#[derive(Clone, Debug)]
pub struct RequestNumber {
    number: u32,
    /// Shared by all that name the request. `None` for the requests of a seed, which are forgotten with it.
    _holders: Option<Arc<()>>,
}

impl PartialEq for RequestNumber {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Eq for RequestNumber {}

impl Hash for RequestNumber {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.number.hash(hasher);
    }
}

/// Requests that nobody names any more are dropped when there are twice as many as after the last
/// time, and at least this many.
const FEW: usize = 1_024;

/// The requests of a world.
pub(crate) struct Requests<R> {
    /// First those that are kept, then those of the latest seed.
    all: Vec<Option<R>>,
    /// For each kept request.
    holders: Vec<Arc<()>>,
    /// The places of kept requests that were dropped.
    free: Vec<u32>,
    /// The numbers of the kept requests, by their hashes.
    numbers: HashTable<u32>,
    /// With a random key, since logs are untrusted. No number depends on it.
    hasher: RandomState,
    /// How many kept requests are enough to look for those that can be dropped.
    many: usize,
}

impl<R> Default for Requests<R> {
    fn default() -> Self {
        Requests {
            all: Vec::new(),
            holders: Vec::new(),
            free: Vec::new(),
            numbers: HashTable::new(),
            hasher: RandomState::new(),
            many: FEW,
        }
    }
}

impl<R> Index<&RequestNumber> for Requests<R> {
    type Output = R;

    fn index(&self, request: &RequestNumber) -> &R {
        self.all[request.number as usize].as_ref().expect("a request that is named is kept")
    }
}

impl<R> Requests<R> {
    /// Forgets the requests of the latest seed.
    pub(crate) fn begin_seed(&mut self) {
        self.all.truncate(self.holders.len());
    }

    /// A request of this seed.
    pub(crate) fn add(&mut self, request: R) -> RequestNumber {
        self.all.push(Some(request));
        RequestNumber { number: self.all.len() as u32 - 1, _holders: None }
    }
}

impl<R: Hash + Eq + Debug> Requests<R> {
    /// The number of a request, which is kept as long as anybody holds the number. The requests of the
    /// latest seed are forgotten.
    pub(crate) fn keep(&mut self, request: R) -> RequestNumber {
        self.begin_seed();
        if self.holders.len() - self.free.len() >= self.many {
            self.drop_unnamed();
        }
        let (all, hasher) = (&self.all, &self.hasher);
        let hash = hasher.hash_one(&request);
        // Equal requests may differ in what a machine does with them.
        let is_it = |number: &u32| {
            let known = all[*number as usize].as_ref();
            known == Some(&request) && format!("{known:?}") == format!("{:?}", Some(&request))
        };
        if let Some(number) = self.numbers.find(hash, is_it) {
            let holders = Arc::clone(&self.holders[*number as usize]);
            return RequestNumber { number: *number, _holders: Some(holders) };
        }
        let holders = Arc::new(());
        let number = match self.free.pop() {
            Some(number) => {
                self.all[number as usize] = Some(request);
                self.holders[number as usize] = Arc::clone(&holders);
                number
            }
            None => {
                self.all.push(Some(request));
                self.holders.push(Arc::clone(&holders));
                self.all.len() as u32 - 1
            }
        };
        let (all, hasher) = (&self.all, &self.hasher);
        self.numbers.insert_unique(hash, number, |number| {
            hasher.hash_one(all[*number as usize].as_ref().expect("it has a number"))
        });
        RequestNumber { number, _holders: Some(holders) }
    }

    /// Drops the requests whose numbers nobody holds.
    fn drop_unnamed(&mut self) {
        self.numbers.retain(|number| {
            let is_named = Arc::strong_count(&self.holders[*number as usize]) > 1;
            if !is_named {
                self.all[*number as usize] = None;
                self.free.push(*number);
            }
            is_named
        });
        self.many = (2 * self.numbers.len()).max(FEW);
    }

    /// Keeps the requests of the latest seed, of which this is the plan.
    pub(crate) fn keep_all(&mut self, plan: &mut [Deviation]) {
        let first = self.holders.len();
        let mut drawn = Vec::from_iter(self.all.drain(first..));
        for deviation in plan {
            let Deviation::Request { request, .. } = deviation else { continue };
            let drawn = drawn[request.number as usize - first].take();
            *request = self.keep(drawn.expect("a plan names each request once"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_kept_as_long_as_its_number() {
        let mut requests = Requests::default();
        let first = requests.keep(7_usize);
        for other in 0..100 * FEW {
            let number = requests.keep(other);
            assert_eq!(requests[&number], other);
        }
        assert_eq!(requests[&first], 7);
        assert_eq!(requests.keep(7), first);
        assert!(requests.all.len() <= FEW + 1, "{} are kept", requests.all.len());
    }

    #[test]
    fn the_requests_of_a_seed_are_kept_on_demand() {
        let mut requests = Requests::default();
        let known = requests.keep("known");
        let mut plan = ["new", "known"].map(|request| Deviation::Request {
            client: 0,
            nth: 0,
            at: std::time::Duration::ZERO,
            node: stormglass_machine::NodeId(0),
            request: requests.add(request),
        });
        requests.keep_all(&mut plan);
        requests.begin_seed();
        let asked = plan.each_ref().map(|one| match one {
            Deviation::Request { request, .. } => (requests[request], *request == known),
            _ => unreachable!("all are requests"),
        });
        assert_eq!(asked, [("new", false), ("known", true)]);
    }
}
