//! The keys of the requests of one seed.

use stormglass_machine::Rng;

/// A window of keys that moves with the numbers of the requests. So requests collide, and new keys keep appearing.
#[derive(Clone, Copy, Debug)]
pub struct Keys {
    /// All keys are below this one.
    end: u64,
    /// Number of keys in the window.
    live: u64,
    /// Number of requests after which the oldest key retires, and a new one appears.
    turnover: Option<u64>,
    /// The start of the window.
    first: u64,
    /// The only key that a transaction changes.
    pub(crate) changed: Option<u64>,
}

impl Keys {
    /// The keys below `end`, for a whole run.
    pub const fn fixed(end: u64) -> Keys {
        Keys { end, live: end, turnover: None, first: 0, changed: None }
    }

    /// Draws a window on the keys below `end`.
    pub fn of_seed(end: u64, rng: &mut Rng) -> Keys {
        let live = end.min(*rng.pick(&[1, 2, 2, 3, 4, 8]));
        Keys { live, turnover: *rng.pick(&[None, Some(3), Some(6), Some(16)]), ..Keys::fixed(end) }
    }

    /// The two keys of a round in which transactions pass a stalled one. A write would wait for that one's locks, so in three of
    /// four rounds the two sides change different keys.
    pub fn of_round(end: u64, round: u64, is_stalled: bool) -> Keys {
        let first = 2 * round % end;
        let changed = (!round.is_multiple_of(4)).then(|| (first + u64::from(is_stalled)) % end);
        Keys { live: 2, first, changed, ..Keys::fixed(end) }
    }

    /// Draws a key for the request with this number. A few requests return to a retired key, which caches may have dropped.
    pub(crate) fn draw(self, number: u64, rng: &mut Rng) -> u64 {
        let retired = self.turnover.map_or(0, |turnover| number / turnover);
        let returns = retired > 0 && rng.per_million(100_000);
        let key = if returns { rng.below(retired) } else { retired + rng.below(self.live) };
        (self.first + key) % self.end
    }
}
