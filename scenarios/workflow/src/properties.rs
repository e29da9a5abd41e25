//! The properties of every workflow.

use std::time::Duration;

use stormglass_machine::{Machine, NodeId};
use stormglass_simulator::{Property, Verdict, World, ensure};
use stormglass_workflow::{Cause, Input, Phase, Record, Stage, Worker};

use super::example::Example;
use super::ghost::{SYSTEM, WORKER};
use super::oracle::findings::Rule;
use super::oracle::trial::{Trial, process};
use super::print::{counted, queued};
use super::scenario::Flow;

/// The names of the properties, with their numbers. F1 to F23 are checked with every step, and FL1 to FL6 are about
/// liveness. F17 to F20 are the rules of single examples, such as that appointments do not overlap.
pub mod name {
    /// F1
    pub const ATOMIC: &str = "a transition that fails changes nothing";
    /// F2
    pub const DETERMINISTIC: &str = "a transition goes the same way in every process";
    /// F3
    pub const COMMITTED: &str = "only what a durable commit wants is executed";
    /// F4
    pub const STORED: &str = "what a commit has asked for, a restart asks for";
    /// F5
    pub const EXACT: &str = "a restart asks for what is unfinished, and for nothing else";
    /// F5, of the worker
    pub const UNDER_WAY: &str = "what is under way is what is unfinished";
    /// F5, of the worker's queues
    pub const KEPT: &str = "an action that was answered has its answer";
    /// F6
    pub const PURE: &str = "a restart changes nothing, and asks for the same in every process";
    /// F7
    pub const UNIQUE: &str = "an id never stands for two actions";
    /// F8
    pub const IDEMPOTENT: &str = "told once more, a completion changes nothing";
    /// F9
    pub const TERMINAL: &str = "what has come to its end stays as it is";
    /// F10
    pub const UNKNOWN: &str = "a completion of an unknown id changes nothing";
    /// F11
    pub const CORRELATED: &str = "a completion changes only what has its id and waits for it";
    /// F12
    pub const ONCE: &str = "outside, an id takes effect once at most";
    /// F13
    pub const CONSUMED: &str = "each input is applied once, together with its being known";
    /// F14
    pub const ANSWERED: &str = "nobody is answered before the commit";
    /// F15
    pub const SERIAL: &str = "transitions do not overlap";
    /// F15, of the worker
    pub const ALONE: &str = "one transition at a time is being made";
    /// F16
    pub const REPLAYED: &str = "the inputs, replayed, lead to the committed states";
    /// F21
    pub const UNTRACKED: &str = "an untracked action is executed once at most, after its commit";
    /// F22
    pub const BOUNDED: &str = "finished business is forgotten";
    /// F22, of the worker
    pub const QUEUES: &str = "queues stay within their bounds";
    /// F23
    pub const BACKOFF: &str = "retries back off as configured";
    /// FL1, FL3
    pub const FINISHED: &str = "in the end nothing is unfinished";
    /// FL2
    pub const ASKED_AGAIN: &str = "who is told to wait asks again";
    /// FL4
    pub const UNBLOCKED: &str = "an input is consumed while an action is under way";
    /// FL5
    pub const DONE_WITH: &str = "in the end every input is done with";
    /// FL6
    pub const NO_CIRCLE: &str = "who has nothing to do takes what waits";
}

/// Time after the end of the faults within which everything has finished: a few backoffs of two
/// seconds.
pub const BOUND: Duration = Duration::from_secs(8);

/// Number of resumptions without a commit after which a violation describes the stuck input.
const STUCK: usize = 3;

/// A property that reports the violations of a rule.
macro_rules! found {
    ($name:expr, $rule:expr) => {
        Property::always($name, |world: &World<'_, Flow<E>>, _| {
            world.ghost().findings.verdict($rule)
        })
    };
}

/// All properties, in the order in which they are checked: those closest to a cause come first.
pub fn all<E: Example>() -> Vec<Property<Flow<E>>> {
    let mut all = vec![
        found!(name::DETERMINISTIC, Rule::Deterministic),
        found!(name::ATOMIC, Rule::Atomic),
        found!(name::SERIAL, Rule::Serial),
        Property::always(name::ALONE, alone),
        found!(name::CONSUMED, Rule::Consumed),
        found!(name::REPLAYED, Rule::Replayed),
        found!(name::UNIQUE, Rule::Unique),
        found!(name::CORRELATED, Rule::Correlated),
        found!(name::UNKNOWN, Rule::Unknown),
        found!(name::TERMINAL, Rule::Terminal),
        found!(name::IDEMPOTENT, Rule::Idempotent),
        found!(name::ASKED_AGAIN, Rule::AskedAgain),
        found!(name::PURE, Rule::Pure),
        found!(name::STORED, Rule::Stored),
        found!(name::EXACT, Rule::Exact),
        found!(E::SOUND, Rule::Sound),
        found!(name::COMMITTED, Rule::Committed),
        found!(name::ANSWERED, Rule::Answered),
        found!(name::ONCE, Rule::Once),
        found!(name::UNTRACKED, Rule::Untracked),
        found!(name::BOUNDED, Rule::Bounded),
        Property::always(name::QUEUES, queues),
        Property::always(name::KEPT, kept),
        Property::always(name::UNDER_WAY, under_way),
        Property::always(name::NO_CIRCLE, no_circle),
        found!(name::BACKOFF, Rule::Backoff),
        Property::eventually(name::DONE_WITH, BOUND, done_with).stays(),
        Property::eventually(name::FINISHED, BOUND, finished).stays(),
        Property::sometimes("a worker crashes again before it has done anything", |world, _| {
            world.ghost().most_starts >= 3
        }),
    ];
    if E::IS_TRACKED {
        all.push(Property::finally(E::AGREES, agrees));
        all.push(Property::sometimes(name::UNBLOCKED, unblocked));
    }
    all
}

/// The situations that a campaign must reach if it varies every option.
pub fn with_options<E: Example>() -> Vec<Property<Flow<E>>> {
    macro_rules! seen {
        ($name:literal, $field:ident) => {
            Property::sometimes($name, |world: &World<'_, Flow<E>>, _| world.ghost().seen.$field)
        };
    }
    let mut all = vec![
        seen!("an input is rejected as busy", busy),
        seen!("an input is rejected as stale", stale),
        seen!("an input is refused since there is no room for its actions", no_room),
    ];
    if E::AWAITS_STORE {
        all.push(seen!("another worker takes over a transition", takeover));
    }
    if E::IS_TRACKED {
        all.push(seen!("the external system sends a late answer", late_answer));
        all.push(seen!("the result of a finished action is consumed", late_result));
    }
    all
}

/// The worker, if it is up and the effects of its last step have happened.
fn settled<'w, E: Example>(world: &'w World<'_, Flow<E>>) -> Option<&'w Worker<E>> {
    match world.is_held(WORKER) {
        true => None,
        false => world.get(WORKER)?.as_worker(),
    }
}

/// At most one attempt at a transition may commit (F15).
fn alone<E: Example>(world: &World<'_, Flow<E>>, node: NodeId) -> Verdict {
    let running = settled(world).filter(|_| node == WORKER).map_or(0, Worker::running);
    ensure(running <= 1, || {
        format!(
            "node 0 runs {running} transitions that may both commit: it began the second while \
             the first still waited for the store"
        )
    })
}

/// The queues stay within their bounds; other actions wait in the state (F22).
fn queues<E: Example>(world: &World<'_, Flow<E>>, node: NodeId) -> Verdict {
    world.ghost().findings.verdict(Rule::Queued)?;
    let Some(worker) = settled(world).filter(|_| node == WORKER) else { return Ok(()) };
    let (inputs, completions) = worker.waiting();
    let bound = world.ghost().config.queue;
    let most = bound + worker.outstanding().iter().len();
    ensure(inputs <= bound && completions <= most, || match inputs > bound {
        true => format!(
            "node 0 has queued {inputs} client inputs, but its limit is {bound}: it accepted \
                 an input into a full queue instead of answering Busy"
        ),
        false => format!(
            "node 0 has queued {completions} completions, but its limit is {most}: {bound} \
                 plus one for each unfinished action"
        ),
    })
}

/// An answered action is not sent again, so its answer must not be lost (F5).
fn kept<E: Example>(world: &World<'_, Flow<E>>, node: NodeId) -> Verdict {
    let ghost = world.ghost();
    ghost.findings.verdict(Rule::Kept)?;
    let Some(worker) = settled(world).filter(|_| node == WORKER) else { return Ok(()) };
    let answered = worker.outstanding().iter().filter(|(.., phase)| *phase == Phase::Answered);
    let lost = answered.map(|(id, ..)| id).find(|id| !worker.is_answered(id));
    let is_idle = worker.stage().is_none() && worker.waiting() == (0, 0);
    if let Some((id, ..)) = worker.outstanding().iter().find(|(id, ..)| worker.is_answered(id)) {
        ensure(!is_idle, || format!("node 0 is idle, and takes action {id:?} for answered"))?;
    }
    let Some(lost) = lost.or_else(|| ghost.retries.uncommitted().filter(|_| is_idle)) else {
        return Ok(());
    };
    let last = match world.records(WORKER).last() {
        Some(Record::Commit(commit)) => match &commit.cause {
            Cause::Asked(request) => format!("the client input {:?}", request.input),
            Cause::Completed { id, .. } => format!("a completion of action {id:?}"),
        },
        _ => "nothing".to_owned(),
    };
    let (before, after) = (queued(ghost.queued), queued(worker.waiting()));
    Err(format!(
        "node 0 dropped the completion of action {lost:?} without committing it. In this step its \
         queue went from {before} to {after}; its last commit consumed {last}"
    )
    .into())
}

/// The worker tracks the actions that commits have left unfinished, and no others (F5).
fn under_way<E: Example>(world: &World<'_, Flow<E>>, node: NodeId) -> Verdict {
    let Some(worker) = settled(world).filter(|_| node == WORKER) else { return Ok(()) };
    let Some(model) = world.ghost().model() else { return Ok(()) };
    if worker.stage().is_some() {
        return Ok(());
    }
    let known = worker.outstanding().iter().map(|(id, ..)| id);
    ensure(known.eq(model.unfinished.all.keys()), || {
        let known: Vec<_> = worker.outstanding().iter().map(|(id, ..)| id).collect();
        let subject = match world.ghost().is_start {
            true => {
                let state = world.machine(WORKER).state();
                format!("node 0 has restarted and already takes inputs (in state {state}), but it")
            }
            false => "node 0".to_owned(),
        };
        format!(
            "{subject} has registered the actions {known:?}, while its commits have left {:?} \
             unfinished",
            model.unfinished.all
        )
    })
}

/// A worker without an attempt under way has empty queues (FL4, FL6).
fn no_circle<E: Example>(world: &World<'_, Flow<E>>, node: NodeId) -> Verdict {
    let Some(worker) = settled(world).filter(|_| node == WORKER) else { return Ok(()) };
    let waiting = worker.waiting();
    ensure(worker.stage().is_some() || waiting == (0, 0), || {
        let (queue, window) = (queued(waiting), world.ghost().config.window);
        format!(
            "node 0 runs no transition, although its queue holds {queue}; it has {} unfinished \
             actions, and a window of {window}",
            worker.outstanding().iter().len()
        )
    })
}

/// No input is queued or being consumed, and each request has its response (FL5).
fn done_with<E: Example>(world: &World<'_, Flow<E>>) -> Verdict {
    let Some(worker) = settled(world) else { return Err("node 0 is busy or down".into()) };
    ensure(worker.stage().is_none() && worker.waiting() == (0, 0), || match worker.stage() {
        Some(_) if world.ghost().resumed >= STUCK => stuck(world, worker),
        Some(Stage::Reading) => "node 0 waits for a read of its store".to_owned(),
        Some(Stage::BackingOff) => "node 0 backs off before it retries an input".to_owned(),
        Some(Stage::Unsure(_)) => "node 0 waits for its store to confirm a commit".to_owned(),
        None => format!("node 0 does not take from its queue {}", queued(worker.waiting())),
    })?;
    match world.ghost().requests.waiting().next() {
        Some(request) => Err(format!("node 0 is idle, and has not answered {request:?}").into()),
        None => Ok(()),
    }
}

/// Describes a worker that keeps retrying, with the result of the oldest unanswered input.
fn stuck<E: Example>(world: &World<'_, Flow<E>>, worker: &Worker<E>) -> String {
    let times = counted(world.ghost().resumed, "time");
    let retries = format!("node 0 has resumed a transition {times} without a commit");
    let mut calls = world.history().calls().iter();
    let Some(call) = calls.find(|call| call.completion().is_none()) else { return retries };
    let input = Input::Normal(call.operation.input.clone());
    let result = match Trial::<E>::run(worker.committed(), &input, &process(1), usize::MAX).result {
        Ok(()) => "accepts it".to_owned(),
        Err(error) => format!("refuses it ({error:?}), but the client is not told"),
    };
    format!("{retries}. The oldest unanswered input is {input:?}: the state machine {result}")
}

/// No action is unfinished, however often the worker has started (FL1, FL3).
fn finished<E: Example>(world: &World<'_, Flow<E>>) -> Verdict {
    let Some(worker) = settled(world) else { return Err("node 0 is busy or down".into()) };
    let unfinished: Vec<_> = worker.outstanding().iter().collect();
    ensure(unfinished.is_empty(), || format!("node 0 has not finished the actions {unfinished:?}"))
}

/// The state and the ledger of the external system agree, unless an answer was wrong (F17 to F20).
fn agrees<E: Example>(world: &World<'_, Flow<E>>) -> Verdict {
    let ghost = world.ghost();
    let Some(model) = ghost.model().filter(|_| !ghost.is_misled) else { return Ok(()) };
    let Some(system) = world.get(SYSTEM).and_then(|node| node.as_system()) else { return Ok(()) };
    Ok(E::agrees(&model.tally, &model.history.state, system.ledger())?)
}

/// An input is consumed while an action is under way (FL4).
fn unblocked<E: Example>(world: &World<'_, Flow<E>>, node: NodeId) -> bool {
    node == WORKER && world.ghost().consumed_meanwhile
}
