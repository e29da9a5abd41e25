//! Redirects the references into statics that a value takes from one side to the other.

use crate::memory::mirrors::redirect;
use crate::node::access::with;
use crate::system::objects;

/// Redirects the references of a value that the calling node gives to the simulation.
pub fn export<T>(value: &mut T) {
    with(|state| {
        if state.has_own_statics {
            let target = |address| state.statics.inner_mirror().place_of(address);
            redirect(value, objects::statics_of_executable(), target);
        }
    });
}

/// Lets the references that a function of the test has captured lead to the statics of the test, for the calling node.
/// From then on, only nodes may use the function in this process.
pub fn import<F>(function: &std::sync::Arc<F>) -> &F {
    with(|state| {
        if state.has_own_statics {
            let target = |address| state.statics.outer_mirror().place_of(address);
            let function = std::sync::Arc::as_ptr(function).cast_mut();
            redirect(function, objects::statics_of_executable(), target);
        }
    });
    function
}
