//! The properties, one topic for each file, with the ghost state that they need.

pub mod cells;
pub mod conclusion;
pub mod ending;
pub mod lists;
pub mod messages;
pub mod promise;
pub mod quorum;
pub mod seen;
pub mod table;
pub mod talk;
pub mod timers;

use stormglass_simulator::Property;

use super::ghost::Judged;

/// The safety properties of every scenario. The most specific ones come first, since a failure is
/// named after the first violated property.
pub fn safety<S: Judged>() -> Vec<Property<S>> {
    let conclusions = conclusion::properties();
    let lists = lists::properties();
    let quorum = quorum::properties();
    let promises = promise::properties();
    let talk = talk::properties();
    let table = table::properties();
    [conclusions, lists, quorum, promises, talk, table].into_iter().flatten().collect()
}
