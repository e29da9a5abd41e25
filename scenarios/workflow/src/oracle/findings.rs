/// The rules that the oracles check, each with its own property.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Rule {
    /// F1
    Atomic,
    /// F2
    Deterministic,
    /// F3
    Committed,
    /// F4
    Stored,
    /// F5
    Exact,
    /// F5, of the answers
    Kept,
    /// F6
    Pure,
    /// F7
    Unique,
    /// F8
    Idempotent,
    /// F9
    Terminal,
    /// F10
    Unknown,
    /// F11
    Correlated,
    /// F12
    Once,
    /// F13
    Consumed,
    /// F14
    Answered,
    /// F15
    Serial,
    /// F16
    Replayed,
    /// F17 to F20
    Sound,
    /// F21
    Untracked,
    /// F22
    Bounded,
    /// F22, of the worker
    Queued,
    /// F23
    Backoff,
    /// FL2
    AskedAgain,
}

/// The violations that the oracles have found, by rule.
pub type Findings = stormglass_simulator::Findings<Rule>;
