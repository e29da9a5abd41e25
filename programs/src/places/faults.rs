//! The faults that fit each kind of place. One that a list has twice is drawn twice as often.

use stormglass_kernel::internal::Family::{self, *};
use stormglass_kernel::internal::FileOperation;
use stormglass_machine::NodeId;
use stormglass_simulator::internal::strategy::places::Harm;

use self::Fault::{After, AfterStep, Before, Cached, Overtakes};

/// An action of a step.
#[derive(Clone, Copy)]
pub(super) enum Act {
    File(FileOperation),
    Sending,
    Line,
}

/// A fault at an action.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Fault {
    Before(Harm),
    After(Harm),
    AfterStep(Harm),
    /// The change stays in the page cache, as a whole or in parts, and the power fails before a sync writes it.
    Cached(Family),
    /// The same for a change before it that is not synced yet.
    Overtakes(Family),
}

impl Fault {
    pub(super) fn harm(self) -> Harm {
        match self {
            Before(harm) | After(harm) | AfterStep(harm) => harm,
            Cached(_) | Overtakes(_) => Harm::POWER_FAILURE,
        }
    }

    pub(super) fn family(self) -> Option<Family> {
        if let Cached(family) | Overtakes(family) = self { Some(family) } else { None }
    }
}

/// The faults of data that arrives on a connection. The first two lose it.
pub(super) const AT_ARRIVAL: [Family; 6] = [
    CONNECTION_RESET,
    CONNECTION_FORGOTTEN,
    CONNECTION_RESET,
    CONNECTION_RESET,
    SLOW_SEGMENT,
    LATE_WAKE,
];

/// The faults of an action. `to` is the receiver of a packet.
pub(super) fn fitting(act: Act, to: NodeId) -> Vec<Fault> {
    use FileOperation::*;
    let (kill, power) = (Harm::KILL, Harm::POWER_FAILURE);
    let (late, torn) = (Cached(OVERTAKEN_WRITE), Cached(SCATTERED_WRITE));
    let (late_name, early) = (Cached(OVERTAKEN_NAME), Overtakes(OVERTAKEN_WRITE));
    let own: &[Fault] = match act {
        Act::File(Append) => &[late, late, torn, torn, Cached(EARLY_LENGTH), early],
        Act::File(HeaderWrite | Overwrite) => &[late, torn, torn, early],
        Act::File(Extension | Truncation) => &[late, late, late, early],
        Act::File(Creation | Rename | Removal) => &[late_name, late_name, early, early],
        Act::File(Sync) => &[Before(power), After(power), early],
        Act::Sending => &[
            After(power),
            Before(Harm::Delay(to)),
            Before(Harm::Delay(to)),
            Before(Harm::Loss(to)),
            Before(Harm::Isolation),
            AfterStep(Harm::Isolation),
            AfterStep(Harm::Pause),
        ],
        // The order of lines and actions within a step is unknown.
        Act::Line => {
            let after = [kill, power, Harm::Isolation, Harm::Pause].map(AfterStep);
            return [&after[..], &[Before(kill), Before(Harm::Isolation)]].concat();
        }
    };
    [own, &[Before(kill), After(kill)]].concat()
}
