//! The code that answers for the outside world.

use std::any::Any;
use std::fmt::Debug;

use stormglass_kernel::Kernel;
use stormglass_machine::Time;
use stormglass_machine::internal::Point;

use crate::cache::Key;

/// Decides a fault, and returns its parameters if it occurs.
pub type Fires<'f> = dyn FnMut(&Point) -> Option<[u64; 4]> + 'f;

/// Code of the test that serves the connections of a node.
pub trait Service: Any {
    /// Continues its work, in each step of its node.
    fn advance(&mut self, kernel: &mut Kernel, fires: &mut Fires<'_>);

    /// The time at which it continues without any other event.
    fn deadline(&self) -> Option<Time>;

    /// Tells it before each step whether the faults have ended.
    fn set_healed(&self, is_healed: bool);

    /// Describes the calls that it has refused as not simulated, unless a property of the scenario judges those.
    fn unsimulated(&self) -> Vec<String> {
        Vec::new()
    }
}

/// The description of a [`Service`].
pub trait ServicePlan: Debug + Send + Sync {
    /// Creates the service for a run.
    fn start(&self) -> Box<dyn Service>;

    /// A key that differs if its answers may, since rehearsals are cached.
    fn key(&self) -> Key;

    /// The name by which another process restores it. `None` for the outside world of a manifest.
    fn name(&self) -> Option<&'static str> {
        None
    }
}
