use stormglass_machine::{Machine, Time};

use crate::{Copies, RequestOf, Scenario};

/// Describes and compares machines, simplifies their requests and corrupts their messages.
///
/// Write it once for each machine, and return it from [`Scenario::machine_info`] in all scenarios
/// of this machine. Set only the fields that you need:
/// `MachineInfo { describe, ..MachineInfo::default() }`.
pub struct MachineInfo<S: Scenario> {
    /// Describes the state of a machine in a few words for stories: `term 3, log [1, 2]`. Separate
    /// fields by commas, so that a story can show which of them have changed. Only these fields
    /// count as changes.
    pub describe: fn(&S::Machine) -> String,
    /// Digest of the state on which a machine's future depends. If given, the simulator detects
    /// livelocks: the whole cluster reaches a state for the second time before an
    /// [inevitable](crate::Property::inevitable) property holds.
    ///
    /// The time is the node's monotonic clock. Include a time that the machine stores as its
    /// difference to this one.
    pub fingerprint: Option<fn(&S::Machine, Time) -> u64>,
    /// Simpler requests that the shrinker tries in place of one, boldest first. They must not form
    /// a cycle.
    pub simpler: fn(&RequestOf<S>) -> Vec<RequestOf<S>>,
    /// Creates the message that arrives in place of a corrupted one, from a random number. By
    /// default there is none, as if the network had checksums. Only for machines that must handle
    /// garbage.
    pub corrupt: fn(&MessageOf<S>, u64) -> Option<MessageOf<S>>,
    /// Planes of the network that can fail alone, as named by
    /// [`Kind::plane`](stormglass_machine::Kind).
    pub planes: &'static [&'static str],
    #[doc(hidden)]
    pub copies: Option<Copies<S>>,
}

pub(crate) type MessageOf<S> = <<S as Scenario>::Machine as Machine>::Message;

impl<S: Scenario> Default for MachineInfo<S> {
    /// No descriptions, fingerprints, simpler requests, garbage, planes or copies.
    fn default() -> Self {
        MachineInfo {
            describe: |_| String::new(),
            fingerprint: None,
            simpler: |_| Vec::new(),
            corrupt: |_, _| None,
            planes: &[],
            copies: None,
        }
    }
}

impl<S: Scenario<Machine: Clone, Ghost: Clone>> MachineInfo<S> {
    /// The default for machines and ghost states that implement `Clone`. It makes shrinking faster,
    /// because similar runs share their beginning.
    pub fn cloned() -> Self {
        MachineInfo { copies: Some(Copies::cloned()), ..MachineInfo::default() }
    }
}
