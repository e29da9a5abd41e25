//! The workflow: each payment is a tracked action, whose result is the number of its receipt.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_workflow::{
    Action, Actions, ActionsContainer, Execute, External, InMemory, Input, NoRoom, StateMachine,
    TrackedActionTypes, Workflow,
};

#[derive(Clone, PartialEq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Wallet {
    /// The cents of each unfinished payment.
    pub pending: BTreeMap<u64, u64>,
    /// The receipt of each finished payment.
    pub receipts: BTreeMap<u64, u64>,
    last_id: u64,
}

impl InMemory for Wallet {}

pub struct Charge;

impl TrackedActionTypes for Charge {
    type Id = u64;
    /// Cents.
    type Action = u64;
    /// The number of the receipt.
    type Result = u64;
}

pub struct Payments;

impl StateMachine for Payments {
    type State = Wallet;
    type RestoreState = Wallet;
    /// Cents.
    type Input = u64;
    type TrackedAction = Charge;
    type UntrackedAction = ();
    type Actions = Actions<(), Charge>;
    type TransitionError = NoRoom;
    type RestoreError = NoRoom;

    async fn stf(
        wallet: &mut Wallet,
        input: Input<Charge, u64>,
        actions: &mut Self::Actions,
    ) -> Result<(), NoRoom> {
        match input {
            Input::Normal(cents) => {
                let id = wallet.last_id + 1;
                actions.add(Action::new_tracked(id, cents))?;
                wallet.pending.insert(id, cents);
                wallet.last_id = id;
            }
            Input::TrackedActionCompleted { id, result } => {
                // A result may arrive twice.
                if wallet.pending.remove(&id).is_some() {
                    wallet.receipts.insert(id, result);
                }
            }
        }
        Ok(())
    }

    async fn restore(wallet: &Wallet, actions: &mut Self::Actions) -> Result<(), NoRoom> {
        let mut pending = wallet.pending.iter();
        pending.try_for_each(|(id, cents)| actions.add(Action::new_tracked(*id, *cents)))
    }
}

impl Workflow for Payments {
    type External = ProviderModel;

    fn view(committed: &Wallet) -> &Wallet {
        committed
    }
}

/// The provider as a simulation sees it. On the driver, a gateway takes its place.
#[derive(Clone, Debug)]
pub struct ProviderModel;

impl External<Charge, ()> for ProviderModel {
    /// The number of the receipt.
    type Entry = u64;

    fn handle(
        &self,
        known: Option<&u64>,
        command: &Execute<u64, u64>,
        _: &mut dyn FnMut(&'static str) -> bool,
    ) -> (Option<u64>, Option<u64>) {
        let receipt = known.copied().unwrap_or(command.id);
        (Some(receipt), Some(receipt))
    }
}
