//! Deviations in words, for reports on those that had no effect.

use stormglass_simulator::{Deviation, span_in_words};

use crate::dynamic::world::AnyWorld;
use crate::text::abridge::{abridged, unwrapped};

/// Longer requests are shortened.
const LONGEST_REQUEST: usize = 200;

/// A deviation in words.
pub fn in_words(deviation: &Deviation, world: &dyn AnyWorld) -> String {
    let names = world.scenario().hooks().node_names();
    match deviation {
        Deviation::Nodes { count } => format!("there are {count} nodes"),
        Deviation::Request { client, at, node, request, .. } => {
            let request = abridged(&unwrapped(&world.debug_request(request)), LONGEST_REQUEST);
            let (name, host, at) = (names.client(*client), names.node(*node), span_in_words(*at));
            match names.node_of(*client) == Some(*node) {
                _ if names.is_platform(*client) => format!("{request} begins at {at}"),
                true if names.is_command(*client) => format!("{name} runs at {at}"),
                true => format!("{name} asks at {at}: {request}"),
                false if names.is_of_test(*node) => {
                    format!("{name} asks through {host} at {at}: {request}")
                }
                false => format!("{name} asks {host} at {at}: {request}"),
            }
        }
        fault => match fault.fault_with_names(&names) {
            Some(words) => words,
            None => "faults may destroy more than is tolerated".to_owned(),
        },
    }
}
