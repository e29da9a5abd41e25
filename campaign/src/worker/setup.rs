use std::time::Duration;

use super::launch::{Launch, Task};
use super::limit::SeedLimit;

/// The processes in which a campaign runs its seeds and shrinks its failures.
pub(crate) struct Processes<'p> {
    pub(super) task: Task,
    /// Starts workers. Without it, the seeds are run in this process.
    pub(super) workers: Option<&'p Launch>,
    /// Starts a worker that shrinks. A test can start one only after its seeds.
    pub(super) shrinker: Option<&'p Launch>,
    /// Limit of the real time of a step.
    pub(crate) limit: Duration,
    /// Limit of the real time that a worker takes for a seed.
    pub(super) seed_limit: SeedLimit,
}

impl<'p> Processes<'p> {
    pub(crate) fn new(
        task: Task,
        workers: Option<&'p Launch>,
        shrinker: Option<&'p Launch>,
        limit: Duration,
    ) -> Self {
        Processes { task, workers, shrinker, limit, seed_limit: SeedLimit::new(limit) }
    }
}
