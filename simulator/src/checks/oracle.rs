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
        what: "A condition of the cluster holds after every event, for the node of the event.",
        parameters: "name, function of the world and a node",
        silent: "the node is down; nothing is declared",
        only_finds: "two holders of one lock for a moment, long before the end",
    },
    Oracle {
        name: "finally",
        reports: None,
        what: "A condition of the cluster holds at the end of the recovery phase.",
        parameters: "name, function of the world",
        silent: "before the end; a run that is unrecoverable by design",
        only_finds: "a counter that drifts away and says so to nobody",
    },
    Oracle {
        name: "sometimes",
        reports: None,
        what: "A state is reached in at least one seed of a campaign.",
        parameters: "name, function of the world and a node",
        silent: "one seed has shown it; the campaign was ended early, or has fewer than 1,000 seeds",
        only_finds: "a safe path that is never taken, so that nothing else is tested",
    },
    Oracle {
        name: "eventually",
        reports: None,
        what: "A condition holds within a bound of virtual time after the fault phase, and continues \
               to hold if that is required.",
        parameters: "name, bound, function of the world; stays or not",
        silent: "until the bound; a run that is unrecoverable by design; a replay cut short",
        only_finds: "a retry that takes too long, though it succeeds before the end",
    },
    Oracle {
        name: "deadlock",
        reports: None,
        what: "The event queue is empty before a liveness property holds: it never will.",
        parameters: "liveness properties: inevitable or eventually",
        silent: "a message, timer or flush is to come; a run that is unrecoverable by design",
        only_finds: "a node that stops asking, among others that may take longer than any calm",
    },
    Oracle {
        name: "lasso",
        reports: None,
        what: "The whole cluster reaches a state of the recovery phase for the second time before an \
               inevitable property holds: it never will. The report describes the loop.",
        parameters: "a fingerprint of a machine; liveness properties: inevitable",
        silent: "no fingerprint is given; the property holds; the loop draws random numbers; a run \
                 that is unrecoverable by design",
        only_finds: "two nodes that hand a token to each other for ever",
    },
    Oracle {
        name: "stuck by design",
        reports: None,
        what: "If a cluster is unrecoverable by design, its liveness is not checked, and the run is \
               counted: this prevents false alarms of the other oracles.",
        parameters: "recoverable, a function of the world",
        silent: "recoverable is true, as it is by default",
        only_finds: "a loss that was not to be expected, told from one that was",
    },
    Oracle {
        name: "bounded events",
        reports: Some(BOUNDED_EVENTS),
        what: "A run has no more events than its scenario allows.",
        parameters: "Settings::max_events",
        silent: "up to the bound; a replay with a bound of its own",
        only_finds: "answers to answers that become ever more",
    },
    Oracle {
        name: "time goes on",
        reports: Some(TIME_GOES_ON),
        what: "The clock advances: the events of one moment come to an end.",
        parameters: "none: 100,000 events, and 16 for each pair of nodes",
        silent: "time goes on",
        only_finds: "a timer that is set anew for at once, in a world without a bound",
    },
    Oracle {
        name: "known receiver",
        reports: Some(KNOWN_RECEIVER),
        what: "Messages are sent to nodes that are in the cluster.",
        parameters: "none",
        silent: "the receiver exists, be it up or down",
        only_finds: "a neighbour counted beyond the last node",
    },
    Oracle {
        name: "no panic",
        reports: Some(NO_PANIC),
        what: "Nothing panics: no machine, no check, and no task or thread of a program.",
        parameters: "Programs::allow_panic, allow_panic_at, must_survive_disk_errors",
        silent: "nothing panics; a panic of a program is allowed or caused by a disk error, which is counted",
        only_finds: "an assertion of the machine's own",
    },
    Oracle {
        name: "step returns",
        reports: Some(STEP_RETURNS),
        what: "Each step comes to an end, and so does each check: nothing loops for ever, overflows \
               its stack, aborts or takes all memory. Another process observes it.",
        parameters: "STORMGLASS_STEP_LIMIT, 5 s of real time by default",
        silent: "events go on, however slowly; there is no other process to run the seed (doctests)",
        only_finds: "an endless loop",
    },
    Oracle {
        name: "determinism",
        reports: Some(NOT_DETERMINISTIC),
        what: "A seed that is run twice is one run; if not, the first step that differs is told, \
               as it was each time.",
        parameters: "campaign --twice, Options::twice; always for what has failed and for the first \
                     seeds of a test",
        silent: "both runs have one chain and one end",
        only_finds: "a machine that goes through a map in the order of its hashes",
    },
    Oracle {
        name: "recovery time",
        reports: None,
        what: "The times from the fault phase until each liveness property holds, as a distribution \
               over the seeds. More than a tenth worse than in an earlier campaign is a failure.",
        parameters: "eventually or inevitable; campaign --compare OLD.json",
        silent: "no earlier campaign is given; there are no liveness properties",
        only_finds: "a back-off that has become slower, and still keeps within its bound",
    },
    Oracle {
        name: "linearizability",
        reports: None,
        what: "The answers to concurrent clients have an order in which a single register, queue or \
               map could have given them.",
        parameters: "a model, bounds, conversions of requests and answers (World::linearizable)",
        silent: "the scenario has no clients; the bounds are reached, which is counted; before the end; \
                 a run that is unrecoverable by design",
        only_finds: "a copy that answers while the original knows more, and is alike in the end",
    },
];
