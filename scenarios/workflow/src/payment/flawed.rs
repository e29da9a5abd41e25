//! The transition with a planted mistake. Most mistakes give the correct transition a wrong input,
//! or spoil its result.

use std::sync::atomic::Ordering;

use stormglass_workflow::Input;

use super::machine::{Answer, Ask, Bug, Queue, Refused, State, Tracked};

pub(super) fn apply(
    bug: Bug,
    state: &mut State,
    input: Input<Tracked, Ask>,
    actions: &mut Queue,
) -> Result<(), Refused> {
    let is_known = |state: &State, id: u64| {
        state.pending.contains_key(&id) || state.receipts.iter().any(|receipt| receipt.id == id)
    };
    match (bug, input) {
        (
            Bug::RandomId | Bug::IdFromContent | Bug::GlobalCounter,
            input @ Input::Normal(Ask::Pay { user, cents, .. }),
        ) => {
            let before = state.clone();
            let counter = &before.process.global;
            state.next_id = match bug {
                Bug::RandomId => before.process.hash_seed.wrapping_mul(before.next_id),
                Bug::IdFromContent => u64::from(user) * 1_000 + cents,
                _ => counter.load(Ordering::Relaxed) + 1,
            };
            let result = state.apply(input, actions);
            if bug == Bug::GlobalCounter && result != Err(Refused::InsufficientFunds) {
                counter.fetch_add(1, Ordering::Relaxed);
            }
            state.next_id = before.next_id + u64::from(result.is_ok());
            result
        }
        (Bug::ReadsClock, Input::Normal(Ask::Pay { user, cents, .. })) => {
            let at = state.process.wall.as_nanos();
            state.apply(Input::Normal(Ask::Pay { user, cents, at }), actions)
        }
        (Bug::MutatesFirst, input @ Input::Normal(Ask::Pay { user, cents, .. })) => {
            let result = state.apply(input, actions);
            if let Err(Refused::Actions(_)) = result {
                *state.accounts.entry(user).or_default() -= cents;
            }
            result
        }
        (Bug::NothingSetAside, input @ Input::Normal(Ask::Pay { .. })) => {
            let accounts = state.accounts.clone();
            state.apply(input, actions)?;
            state.accounts = accounts;
            Ok(())
        }
        (Bug::NothingSetAside, input @ Input::TrackedActionCompleted { id, result }) => {
            let before = state.clone();
            state.apply(input, actions)?;
            state.accounts = before.accounts;
            if result == Answer::Charged {
                let payment = &before.pending[&id];
                let balance = state.accounts.entry(payment.user).or_default();
                *balance = balance.saturating_sub(payment.cents);
            }
            Ok(())
        }
        (Bug::ForgetsReceipts, Input::TrackedActionCompleted { id, result: Answer::Charged })
            if id < state.next_id && !is_known(state, id) =>
        {
            let mut balances = state.accounts.values_mut();
            let balance = balances.find(|balance| **balance > 0).ok_or(Refused::UnknownPayment)?;
            *balance -= 1;
            Ok(())
        }
        (Bug::RefundsUnknown, Input::TrackedActionCompleted { id, result: Answer::Declined })
            if !is_known(state, id) =>
        {
            *state.accounts.entry(0).or_default() += 1;
            Ok(())
        }
        (Bug::ReopensDeclined, input @ Input::Normal(Ask::Deposit { .. })) => {
            state.apply(input, actions)?;
            state.receipts.iter_mut().for_each(|receipt| receipt.charged = true);
            Ok(())
        }
        (Bug::KeepsReceipts, input) => {
            let oldest = state.receipts.front().cloned();
            state.apply(input, actions)?;
            if let Some(oldest) = oldest
                && state.receipts.front() != Some(&oldest)
            {
                state.receipts.push_front(oldest);
            }
            Ok(())
        }
        (_, input) => state.apply(input, actions),
    }
}
