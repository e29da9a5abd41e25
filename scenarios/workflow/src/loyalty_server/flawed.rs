//! The transition and `restore` with a planted mistake. Most mistakes spoil the result of the
//! correct transition.

use stormglass_workflow::{Action, ActionsContainer, Input, NoRoom};

use super::machine::{
    Answer, Ask, Bug, Command, Notice, Queue, Reason, Redemption, Refused, State, Tracked,
};

pub(super) fn apply(
    bug: Bug,
    state: &mut State,
    input: Input<Tracked, Ask>,
    actions: &mut Queue,
) -> Result<(), Refused> {
    match (bug, input) {
        (Bug::NotStored, input @ Input::Normal(Ask::RedeemPoints { .. }))
        | (
            Bug::IgnoresResult,
            input @ Input::TrackedActionCompleted { result: Answer::DiscountApplied, .. },
        ) => {
            let pending = state.pending.clone();
            state.apply(input, actions)?;
            state.pending = pending;
            Ok(())
        }
        (Bug::IdStandsStill, input) => {
            let next_id = state.next_id;
            let result = state.apply(input, actions);
            state.next_id = next_id;
            result
        }
        (Bug::SaturatingPoints, input @ Input::Normal(Ask::AddPoints { user, points })) => {
            let result = state.apply(input, actions);
            if result != Err(Refused::TooManyPoints) {
                return result;
            }
            actions.add(Action::new_untracked(Notice::Push(user)))?;
            let balance = state.points.entry(user).or_default();
            *balance = balance.saturating_add(points);
            Ok(())
        }
        (
            Bug::UnknownIsDone,
            Input::TrackedActionCompleted { id, result: Answer::Failed(Reason::Unseen) },
        ) => state.pending.remove(&id).map(drop).ok_or(Refused::RedemptionNotFound),
        (Bug::NeverAsksAgain, Input::TrackedActionCompleted { id, result: Answer::Pending }) => {
            state.pending.get(&id).map(|_| ()).ok_or(Refused::RedemptionNotFound)
        }
        (_, input) => state.apply(input, actions),
    }
}

pub(super) fn restore(bug: Bug, state: &State, actions: &mut Queue) -> Result<(), NoRoom> {
    let mut pending: Vec<_> = state.pending.iter().collect();
    if bug == Bug::HashOrder {
        let seed = state.process.hash_seed;
        pending.sort_by_key(|(id, _)| (**id ^ seed).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    }
    pending.into_iter().try_for_each(|(id, Redemption { order, cents, .. })| {
        let command = match bug {
            Bug::ResendsDiscount => Command::ApplyDiscount { order: *order, cents: *cents },
            _ => Command::CheckDiscountStatus,
        };
        actions.add(Action::new_tracked(*id, command))
    })
}
