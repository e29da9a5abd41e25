//! The oracles, as they are documented. An oracle detects that a run is wrong.

use crate::checks::property::{
    BOUNDED_EVENTS, KNOWN_RECEIVER, NO_PANIC, STEP_RETURNS, TIME_GOES_ON,
};

/// A check that detects a wrong run or campaign.
#[derive(Clone, Copy, Debug)]
pub struct Oracle {
    /// Its name.
    pub name: &'static str,
    /// The property that it reports, if that is not one of the scenario.
    pub reports: Option<&'static str>,
    /// Its condition.
    pub what: &'static str,
    /// Its parameters.
    pub parameters: &'static str,
    /// When it reports nothing.
    pub silent: &'static str,
    /// A planted bug that only this oracle finds; empty if there is no test of that yet.
    pub only_finds: &'static str,
}

/// Property that a seed violates if it is another run the next time.
pub const NOT_DETERMINISTIC: &str = "the same seed is the same run";

/// All oracles, in the order in which they are documented.
pub const ORACLES: &[Oracle] = &[
    Oracle {
        name: "always",
        reports: None,
        what: "A condition holds after every event, for the node of that event.",
        parameters: "name, function of the world and a node",
        silent: "the node is down; no such property is declared",
        only_finds: "two nodes that briefly hold the same lock",
    },
    Oracle {
        name: "finally",
        reports: None,
        what: "A condition of the cluster holds at the end of the recovery phase.",
        parameters: "name, function of the world",
        silent: "before the end; a run that is unrecoverable by design",
        only_finds: "replicas of a counter that diverge silently",
    },
    Oracle {
        name: "sometimes",
        reports: None,
        what: "A state is reached in at least one seed of a campaign.",
        parameters: "name, function of the world and a node",
        silent: "one seed has reached it; the campaign ended early, or has fewer than 1,000 seeds",
        only_finds: "a workload that never reaches the code under test",
    },
    Oracle {
        name: "eventually",
        reports: None,
        what: "A condition holds within a time limit after the fault phase, and optionally keeps \
               holding.",
        parameters: "name, time limit, function of the world; whether it must keep holding",
        silent: "before the time limit; a run that is unrecoverable by design; a replay that ends early",
        only_finds: "a retry that succeeds, but too late",
    },
    Oracle {
        name: "deadlock",
        reports: None,
        what: "The event queue is empty while a liveness property does not hold.",
        parameters: "liveness properties: inevitable or eventually",
        silent: "a message, timer or flush is pending; a run that is unrecoverable by design",
        only_finds: "a node that stops retrying, in a protocol without a time limit",
    },
    Oracle {
        name: "lasso",
        reports: None,
        what: "The whole cluster repeats a state in the recovery phase before an inevitable property \
               holds: a livelock. The report describes the cycle.",
        parameters: "a fingerprint of a machine; liveness properties: inevitable",
        silent: "there is no fingerprint; the property holds; the cycle draws random numbers; a run that \
                 is unrecoverable by design",
        only_finds: "two nodes that pass a token back and forth for ever",
    },
    Oracle {
        name: "stuck by design",
        reports: None,
        what: "A run that is unrecoverable by design is counted, and its liveness is not checked. This \
               prevents false alarms.",
        parameters: "`recoverable`, a function of the world",
        silent: "`recoverable` is true, which is the default",
        only_finds: "a real liveness bug among runs that lost too much data to recover",
    },
    Oracle {
        name: "bounded events",
        reports: Some(BOUNDED_EVENTS),
        what: "A run has no more events than its scenario allows.",
        parameters: "`Settings::max_events`",
        silent: "within the bound; a replay with its own bound",
        only_finds: "a message storm: each response causes several more",
    },
    Oracle {
        name: "time goes on",
        reports: Some(TIME_GOES_ON),
        what: "Virtual time advances: the number of events at one instant is bounded.",
        parameters: "none; the bound is 100,000 events plus 16 for each pair of nodes",
        silent: "time advances",
        only_finds: "a timer that is reset with zero delay for ever",
    },
    Oracle {
        name: "known receiver",
        reports: Some(KNOWN_RECEIVER),
        what: "Messages are sent only to nodes of the cluster.",
        parameters: "none",
        silent: "the receiver exists, even if it is down",
        only_finds: "an off-by-one error in the number of a neighbour",
    },
    Oracle {
        name: "no panic",
        reports: Some(NO_PANIC),
        what: "No machine, check, task or thread panics.",
        parameters: "`Programs::allow_panic`, `allow_panic_at`, `must_survive_disk_errors`",
        silent: "a program's panic is allowed or caused by a disk error, and so only counted",
        only_finds: "a failed assertion in the machine",
    },
    Oracle {
        name: "step returns",
        reports: Some(STEP_RETURNS),
        what: "Each step and each check returns: no endless loop, stack overflow, abort or exhausted \
               memory. A second process watches for this.",
        parameters: "`STORMGLASS_STEP_LIMIT`, 5 s of real time by default",
        silent: "events continue, however slowly; no second process can be started (doctests)",
        only_finds: "an endless loop",
    },
    Oracle {
        name: "determinism",
        reports: Some(NOT_DETERMINISTIC),
        what: "Two runs of a seed are identical. Otherwise the report shows both versions of the first \
               step that differs.",
        parameters: "`campaign --twice`, `Options::twice`; always on for failures and for the first \
                     seeds of a test",
        silent: "both runs have the same run hash and result",
        only_finds: "a machine that iterates over a hash map",
    },
    Oracle {
        name: "recovery time",
        reports: None,
        what: "Measures the time from the end of the fault phase until each liveness property holds. A \
               distribution that is more than 10 % worse than in an earlier campaign is a failure.",
        parameters: "eventually or inevitable; `campaign --compare OLD.json`",
        silent: "no earlier campaign is given; there are no liveness properties",
        only_finds: "a backoff that has become slower, but stays within its time limit",
    },
    Oracle {
        name: "linearizability",
        reports: None,
        what: "The responses to concurrent clients fit one sequential order of operations on a register, \
               queue or map.",
        parameters: "a model, bounds, conversions of requests and responses (`World::linearizable`)",
        silent: "the scenario has no clients; the search reaches its bounds, which is counted; before \
                 the end; a run that is unrecoverable by design",
        only_finds: "a stale read from a replica that catches up later",
    },
];
