//! The mix of requests of one seed.
//!
//! Evenly drawn requests keep a system near its average: as many removals as insertions never fill a cache.
//! So seeds leave out kinds of requests, prefer few keys and send bursts, as they do with faults.

use std::hash::Hasher as _;

use stormglass_machine::Rng;

use crate::world::run_hash::Chain;

/// Most draws for one request. A seed may have left out all kinds that there are.
const MOST_DRAWS: usize = 16;

/// The preferences of a seed. Every second seed has none.
#[derive(Default)]
pub struct Mix {
    /// Selects the kinds that are left out, each with a chance of one half.
    omits: Option<u64>,
    /// See [`Rng::focused`].
    focus: Option<u64>,
    /// Number of requests in a burst.
    pub(super) burst: Option<u32>,
}

impl Mix {
    /// Draws the mix for a stream of requests, and leaves the stream as it is.
    pub fn of(requests: &Rng) -> Mix {
        let mut rng = Rng::new(requests.clone().next_u64(), "mix", 0);
        if rng.per_million(500_000) {
            return Mix::default();
        }
        let mut sometimes = || rng.per_million(500_000).then(|| rng.next_u64());
        let (omits, focus) = (sometimes(), sometimes());
        Mix { omits, focus, burst: sometimes().map(|size| 2 << (size % 3)) }
    }

    /// Draws a request of this mix. `kind` names the kind of a request.
    pub fn request<R>(
        &self,
        rng: &mut Rng,
        draw: impl Fn(&mut Rng) -> R,
        kind: fn(&R) -> &str,
    ) -> R {
        let mut draw = || match self.focus {
            Some(focus) => rng.focused(focus, &draw),
            None => draw(rng),
        };
        let mut request = draw();
        for _ in 1..MOST_DRAWS {
            if !self.leaves_out(kind(&request)) {
                break;
            }
            request = draw();
        }
        request
    }

    fn leaves_out(&self, kind: &str) -> bool {
        self.omits.is_some_and(|omits| {
            let mut hash = Chain::default();
            hash.write_u64(omits);
            hash.write(kind.as_bytes());
            hash.finish().count_ones() % 2 == 0
        })
    }
}
