//! Deviations in words, for reports on those that had no effect.

use stormglass_simulator::{Deviation, span_in_words};

use crate::dynamic::world::AnyWorld;
use crate::text::abridge::{abridged, unwrapped};

/// Longer requests are shortened.
const LONGEST_REQUEST: usize = 200;

/// A deviation in words.
pub fn in_words(deviation: &Deviation, world: &dyn AnyWorld) -> String {
    match deviation {
        Deviation::Nodes { count } => format!("there are {count} nodes"),
        Deviation::Request { client, at, node, request, .. } => {
            let request = abridged(&unwrapped(&world.debug_request(request)), LONGEST_REQUEST);
            format!("client {client} asks node {node} at {}: {request}", span_in_words(*at))
        }
        fault => match fault.fault_in_words() {
            Some(words) => words,
            None => "faults may destroy more than is tolerated".to_owned(),
        },
    }
}
