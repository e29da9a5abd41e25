//! The receivers of each step's messages, and their contents.

use stormglass_faction::{Config, FactionNode, Message, PeerState, Timer};
use stormglass_machine::{Effect, NodeId};
use stormglass_simulator::{Property, Verdict, ensure};

use crate::ghost::{Judged, Step};
use crate::standing::Standing;

/// A node answers the members that ask, announces its progress to all members, and asks those that
/// it waits for. It sends nothing else.
pub const NEEDED: &str = "a node sends the messages that its members need, and no others";

/// The property of this file.
pub fn property<S: Judged>() -> Property<S> {
    Property::always(NEEDED, |world, _| world.ghost().messages.clone().map_or(Ok(()), Err))
}

/// Checks the messages to one node in a step that has led to the state `now`.
pub fn check(
    to: NodeId,
    step: &Step,
    now: &Standing,
    cluster: &Config,
    effects: &[Effect<FactionNode>],
) -> Verdict {
    let sent = effects.iter().filter_map(|effect| match effect {
        Effect::Send { to: receiver, message } if *receiver == to => Some(*message),
        _ => None,
    });
    let wrong = |rule: &str| {
        let (node, state, sent) =
            (cluster.peer_id(), now.state.name(), Vec::from_iter(sent.clone()));
        format!("node {node}, {state}, sends {sent:?} to node {to}, {rule}")
    };
    let (peer_id, count) = (to.0.into(), sent.clone().count());
    if peer_id == cluster.peer_id() || !cluster.is_member(peer_id) {
        return ensure(count == 0, || wrong("which is not one of its other members"));
    }
    let is_true = |message| match message {
        Message::Participation { .. } => !now.is_ready,
        Message::Ready { .. } => now.is_ready && now.state != PeerState::Bootstrapped,
        Message::Bootstrapped => now.state == PeerState::Bootstrapped,
    };
    ensure(sent.clone().all(is_true), || wrong("which is not its progress"))?;

    let became_ready = now.is_ready && !step.before.is_ready;
    let is_retry = matches!(step.timer, Some(Timer::RetryParticipation | Timer::RetryReady));
    let (is_awaited, is_asked) = (now.awaits(peer_id), sent.clone().any(asks));
    let must_ask = is_awaited && (step.is_start || is_retry || became_ready);
    ensure(is_asked || !must_ask, || wrong("but must ask for its progress"))?;
    ensure(is_awaited || !is_asked, || wrong("but does not wait for it"))?;

    let must_answer = step.asked_by == Some(to);
    ensure(count > 0 || !must_answer, || wrong("but must answer it"))?;
    let has_news =
        became_ready || now.state == PeerState::Bootstrapped && !step.before.is_concluded();
    ensure(count > 0 || !has_news, || wrong("but must announce its progress"))?;
    // A crash may have prevented the announcement.
    let may_repeat = step.is_start && now.state == PeerState::Collecting;
    let most = usize::from(must_answer) + usize::from(must_ask || has_news || may_repeat);
    ensure(count <= most, || wrong("which is more than it needs"))
}

/// True if the message asks for the receiver's progress.
pub fn asks(message: Message) -> bool {
    matches!(message, Message::Participation { asks: true } | Message::Ready { asks: true })
}
