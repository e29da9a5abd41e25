//! The general description of each kind of finding, for the rules of SARIF.

use crate::{Flaw, Harm};

const LOCK: &str = "Read and write in one statement, or under a lock.";

/// The description of a rule, and its usual remedy. Each finding has a remedy of its own, too.
pub(super) fn describe(harm: &Harm) -> (&'static str, &'static str) {
    match harm {
        Harm::HalfDone => (
            "A failed request leaves a part of its changes.",
            "Put the writes into one transaction, or let a job finish the work.",
        ),
        Harm::WrongAmount => (
            "The data have too little or too much of an answered request.",
            "Answer only when the work is durable, and let a repeated or concurrent request take effect once.",
        ),
        Harm::RepeatedCall(_) => (
            "A call to an outside service takes effect twice.",
            "Store an idempotency key before the call, and send it with each attempt.",
        ),
        Harm::FalseSuccess => (
            "A successful answer lacks a part of its usual content.",
            "Fail the request after an error, or retry the work.",
        ),
        Harm::Race(_) => ("A request fails only beside another request.", LOCK),
        Harm::MissingTimeout(..) => (
            "A request waits for an answer that the network has lost.",
            "Limit the time of each read from the connection.",
        ),
        Harm::Hang => (
            "A request never gets an answer.",
            "Answer the request on each path of an error, and release its locks there.",
        ),
        Harm::Stuck => (
            "Requests still fail after the faults have ended.",
            "Renew broken connections, and let locks and claims expire.",
        ),
        Harm::Leak(_) => (
            "Faults leave connections, transactions or other resources in use.",
            "Release the resource on each path of an error.",
        ),
        Harm::Lag(_) => (
            "A request fails while a replica lags behind.",
            "Read a user's own recent writes from the primary.",
        ),
        Harm::Flaw(flaw) => (describe_flaw(*flaw), flaw.cure().unwrap_or(LOCK)),
        Harm::ThreadRace(_) => (
            "A run fails if another thread runs at a certain place.",
            "Make the steps around that place atomic, or hold a lock across them.",
        ),
        Harm::Stall(..) => (
            "A run fails if a thread stands still for some time.",
            "Tolerate the stall, or rule it out by a lower `longest_stall` in [faults].",
        ),
        Harm::Other(_) => (
            "A simulated run violates a property of the test.",
            "Run `stormglass replay` on the replay log of the failure, with `--story` for all its steps.",
        ),
    }
}

fn describe_flaw(flaw: Flaw) -> &'static str {
    match flaw {
        Flaw::Lost => "An acknowledged value is gone.",
        Flaw::Stale => "A page keeps an old value.",
        Flaw::Foreign => "An answer has a value of another user.",
        Flaw::Broken => "A page keeps failing after its user has given up a request.",
        Flaw::MissingFile => "A row names a file or an object that does not exist.",
        Flaw::OverLimit => "More requests succeed than a stock, a quota or a token allows.",
        Flaw::Expiry => "Two requests at the end of a token's lifetime log their user out.",
        Flaw::Redelivery => "The second delivery of an event has an effect.",
        Flaw::Disorder => "An older event overwrites a newer one.",
        Flaw::Repetition => "The repetition of a request makes a later step fail.",
        Flaw::Jam => "Requests that arrive at once all wait for each other.",
        Flaw::Access => "A page stays open to a user who has lost the access to it.",
        Flaw::Blocked => "A step that has met an error keeps failing for its user.",
    }
}
