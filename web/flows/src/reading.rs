//! The readings of a recording, and the mends of which they consist.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::locator::Locator;
use crate::source::Channel;
use crate::spot::Spot;

/// The differences from the first guess about a flow. It holds no recorded value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading(pub(crate) Vec<Mend>);

/// A later mend of a value overrules an earlier one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Mend {
    /// Fresh words get no digit. The simulator takes a word with a digit for an id, and so sees that two replays send the
    /// same kinds of messages. But an application may refuse such a name.
    NoDigits,
    /// The token of the login is no bearer token.
    NoAuthorization,
    /// This read may redirect or not, as a page does that welcomes its first visitor.
    AnySuccess(usize),
    /// This read is repeated until it fits. The user had paused before it, and a replay does not.
    Poll(usize),
    /// This step comes after a pause. The application may need a later time than that of the earlier steps.
    Wait(usize, Duration),
    Fresh(Spot),
    Keep(Spot),
    /// The value comes from this place. An answer is that of `step`.
    Take {
        spot: Spot,
        channel: Channel,
        step: usize,
        locator: Locator,
    },
    /// The scripts of the tested build have this value at that place.
    Built(Locator, String),
}
