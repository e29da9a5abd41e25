//! The places at which a thread can be preempted, and their keys.

use stormglass_machine::internal::mix;

/// The first byte of an instruction with a breakpoint: `PUSH ES`, which does not exist in 64-bit code.
pub const INVALID: u8 = 0x06;

/// The keys of places at calls are below this.
pub(super) const FIRST_INSTRUCTION: u64 = 1 << 16;
/// This bit marks the calls of the only thread.
const ALONE: u64 = FIRST_INSTRUCTION / 2;

/// A place at which a thread can be preempted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PreemptionPoint(pub(super) u64);

impl PreemptionPoint {
    /// Any `PAUSE`. It has a breakpoint only after a preemption at an instruction, and its passes do not count.
    pub const PAUSE: PreemptionPoint = PreemptionPoint(FIRST_INSTRUCTION);

    /// Any reading of a clock through the vDSO. Its passes also count in a node with one thread.
    pub const CLOCK: PreemptionPoint = PreemptionPoint(FIRST_INSTRUCTION + 1);

    /// The creation of a thread. It only counts the threads that may get a priority.
    pub(super) const CREATION: PreemptionPoint = PreemptionPoint(FIRST_INSTRUCTION + 2);

    /// The place with a [key](PreemptionPoint::key).
    pub fn of_key(key: u64) -> PreemptionPoint {
        PreemptionPoint(key)
    }

    /// The place before the system call with this number.
    pub fn before(call: u64) -> PreemptionPoint {
        PreemptionPoint(2 * call % ALONE)
    }

    /// The place after it.
    pub fn after(call: u64) -> PreemptionPoint {
        PreemptionPoint(PreemptionPoint::before(call).0 + 1)
    }

    /// The same place at a call, in a node that has had only one thread.
    #[must_use]
    pub fn alone(self) -> PreemptionPoint {
        PreemptionPoint(self.0 | ALONE)
    }

    /// True for a place of the only thread.
    pub fn is_alone(self) -> bool {
        (ALONE..FIRST_INSTRUCTION).contains(&self.0)
    }

    /// The place of the instructions with this hash.
    pub fn instruction(hash: u64) -> PreemptionPoint {
        PreemptionPoint(hash | FIRST_INSTRUCTION)
    }

    /// The number of its call, and true if it lies after that. `None` for an instruction.
    pub fn call(self) -> Option<(u64, bool)> {
        (self.0 < FIRST_INSTRUCTION).then_some((self.0 % ALONE / 2, self.0 % 2 == 1))
    }

    /// A number that differs between its callers, and between places.
    pub(super) fn of_caller(self, caller: u64) -> u64 {
        mix(mix(caller) ^ self.0)
    }

    /// A number that differs between places.
    pub fn key(self) -> u64 {
        self.0
    }
}

/// An instruction at which a thread can be preempted. The next one in memory always follows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Breakpoint {
    /// Its address in its file, before relocation.
    pub address: u64,
    /// Number of its bytes.
    pub length: u8,
    /// Several instances of a function may have the same place.
    pub place: PreemptionPoint,
}
