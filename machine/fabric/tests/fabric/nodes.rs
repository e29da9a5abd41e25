//! Clusters with a latency of 5 ms, whose disks lose nothing.

use stormglass_machine::Machine;

pub use super::simulation::{Cluster as Nodes, step_alone};
use super::simulation::{Durable, MILLISECOND};

pub fn start<M: Machine>(count: usize, build: impl Fn(usize) -> M + 'static) -> Nodes<M> {
    let mut nodes = Nodes::stopped(count, 1, build);
    (nodes.delay_min, nodes.delay_max) = (5 * MILLISECOND, 5 * MILLISECOND);
    nodes.durable = Durable::All;
    nodes.started()
}
