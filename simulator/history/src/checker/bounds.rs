//! Limits on the cost of a check, and the cost itself. Both are counted, never timed.

use std::fmt;

/// Limits on the cost of a check.
///
/// Checking linearizability is NP-complete (Gibbons and Korach 1997), so it needs a limit. Both
/// limits are counts, which makes the verdict independent of the machine and its load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// Maximum number of model steps and comparisons of configurations, for all keys together.
    ///
    /// A step counts once more for each 128 bytes of its state, so that the bound limits the time
    /// for large states as well. A [monitor](crate::Model::monitor) takes one step for each call.
    pub steps: u64,
    /// Maximum memory for the search of one key. It is freed before the next key.
    ///
    /// This counts configurations and states as if the tables were exactly full. The allocator may
    /// need up to about twice as much.
    pub bytes: u64,
}

impl Bounds {
    /// No limits except those of the machine. For histories that are known to be easy.
    pub const NONE: Bounds = Bounds { steps: u64::MAX, bytes: u64::MAX };

    /// Half a million steps and 16 MiB, for the history of one simulated run among thousands. A check
    /// reaches them in about a second even without optimisation.
    pub const PER_RUN: Bounds = Bounds { steps: 500_000, bytes: 16 << 20 };
}

impl Default for Bounds {
    /// A hundred million steps (some ten seconds) and half a gigabyte.
    fn default() -> Self {
        Bounds { steps: 100_000_000, bytes: 512 << 20 }
    }
}

/// The limit that ended a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    /// [`Bounds::steps`].
    Steps,
    /// [`Bounds::bytes`].
    Bytes,
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Bound::Steps => "the bound on steps",
            Bound::Bytes => "the bound on memory",
        })
    }
}

/// The cost of a check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Effort {
    /// Number of model steps, and of comparisons between configurations that differ only in their
    /// calls of unknown outcome, weighted as in [`Bounds::steps`].
    pub steps: u64,
    /// Number of distinct configurations (placed calls and state) that were visited.
    pub configurations: u64,
    /// Peak memory, see [`Bounds::bytes`].
    pub bytes: u64,
}

impl Effort {
    /// Counts the steps, unless they would exceed the bound.
    #[inline]
    pub(crate) fn spend(&mut self, steps: u64, bounds: Bounds) -> Result<(), Bound> {
        if steps > bounds.steps - self.steps {
            return Err(Bound::Steps);
        }
        self.steps += steps;
        Ok(())
    }

    pub(crate) fn add(&mut self, other: Effort) {
        self.steps += other.steps;
        self.configurations += other.configurations;
        self.bytes = self.bytes.max(other.bytes);
    }
}
