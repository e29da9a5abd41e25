//! The oracle of payments: no money appears or disappears.

use stormglass_machine::Rng;
use stormglass_workflow::{ActionOf, Bug as Runtime, Cause, CommitOf, LedgerOf};

use super::machine::{Answer, Ask, Bug, Notice, Payment, Payments, RECEIPTS, State};
use super::processor::{Charged, Processor};
use crate::example::{Example, Item, Judgement, Meets};
use crate::properties::name;
use crate::scenario::Plant;

/// Sums over all commits, in cents.
#[derive(Clone, Default)]
pub struct Money {
    deposited: u64,
    charged: u64,
}

impl Example for Payments {
    const NAME: &'static str = "workflow-payment";
    const WITH_OPTIONS: &'static str = "workflow-payment-options";
    const ABOUT: &'static str =
        "Card payments, retried at an idempotent processor until it answers.";
    const SOUND: &'static str = "money is in an account, set aside or charged";
    const AGREES: &'static str = "the processor has charged what the accounts have paid";

    const RESULTS: &'static [Answer] = &[Answer::Charged, Answer::Declined, Answer::Pending];
    const PENDING: Option<Answer> = Some(Answer::Pending);
    const UNKNOWN_ID: u64 = u64::MAX;

    type Content = Payment;
    type Bug = Bug;
    type Tally = Money;

    const PLANTED: &'static [(Plant<Bug>, &'static str)] = &[
        (Plant::Own(Bug::RandomId), name::DETERMINISTIC),
        (Plant::Own(Bug::IdFromContent), name::UNIQUE),
        (Plant::Own(Bug::GlobalCounter), name::REPLAYED),
        (Plant::Own(Bug::ReadsClock), name::DETERMINISTIC),
        (Plant::Own(Bug::MutatesFirst), name::ATOMIC),
        (Plant::Own(Bug::NothingSetAside), Self::SOUND),
        (Plant::Own(Bug::ForgetsReceipts), name::IDEMPOTENT),
        (Plant::Own(Bug::KeepsReceipts), name::BOUNDED),
        (Plant::Own(Bug::RefundsUnknown), name::UNKNOWN),
        (Plant::Own(Bug::ReopensDeclined), name::TERMINAL),
        (Plant::Own(Bug::HiddenFee), Self::AGREES),
        (Plant::Runtime(Runtime::ExecutesBeforeCommit), name::COMMITTED),
        (Plant::Runtime(Runtime::NeverRetries), name::FINISHED),
        (Plant::Runtime(Runtime::WaitsForWindow), name::NO_CIRCLE),
    ];

    fn initial(bug: Option<Bug>) -> State {
        State::new(bug)
    }

    fn external(bug: Option<Bug>) -> Processor {
        Processor { bug }
    }

    fn input(rng: &mut Rng) -> Ask {
        let (user, cents) = (rng.below(2) as u32, rng.within(1..=100));
        match rng.below(5) {
            0 if rng.below(8) == 0 => Ask::Deposit { user, cents: u64::MAX / 2 },
            0 | 1 => Ask::Deposit { user, cents },
            _ => Ask::Pay { user, cents: cents.min(60), at: rng.below(1_000) },
        }
    }

    fn simpler(input: &Ask) -> Vec<Ask> {
        match *input {
            Ask::Deposit { user: 0, cents: 1 } => Vec::new(),
            Ask::Deposit { user, cents } => {
                let mut simpler = Vec::new();
                simpler.extend((cents > 1).then_some(Ask::Deposit { user, cents: 1 }));
                simpler.extend((cents > 100).then_some(Ask::Deposit { user, cents: 100 }));
                simpler.extend((user > 0).then_some(Ask::Deposit { user: 0, cents }));
                simpler
            }
            Ask::Pay { user, cents, at } => {
                let mut simpler = vec![Ask::Deposit { user, cents }];
                simpler.extend((at > 0).then_some(Ask::Pay { user, cents, at: 0 }));
                simpler.extend((cents > 1).then_some(Ask::Pay { user, cents: 1, at }));
                simpler.extend((user > 0).then_some(Ask::Pay { user: 0, cents, at }));
                simpler
            }
        }
    }

    fn items(state: &State) -> Vec<Item<u64, Payment>> {
        let item = |id: u64, status, is_final, payment: &Payment| Item {
            id,
            status,
            is_final,
            content: payment.clone(),
        };
        let pending = state.pending.iter();
        let pending = pending.map(|(id, payment)| item(*id, "Charging", false, payment));
        let finished = state.receipts.iter().map(|receipt| {
            let status = if receipt.charged { "Charged" } else { "Declined" };
            item(receipt.id, status, true, &receipt.payment)
        });
        pending.chain(finished).collect()
    }

    fn awaits(status: &'static str, _result: &Answer) -> bool {
        status == "Charging"
    }

    fn begins(_action: &ActionOf<Self>) -> bool {
        true
    }

    fn commit(
        money: &mut Money,
        before: &State,
        commit: &CommitOf<Self>,
        _untracked: &[Notice],
    ) -> Judgement {
        match &commit.cause {
            Cause::Asked(request) => {
                if let Ask::Deposit { cents, .. } = request.input {
                    money.deposited = money.deposited.wrapping_add(cents);
                }
            }
            Cause::Completed { id, result: Answer::Charged } => {
                if let Some(payment) = before.pending.get(id) {
                    money.charged += payment.cents;
                }
            }
            Cause::Completed { .. } => {}
        }
        Ok(())
    }

    fn sound(money: &Money, state: &State) -> Judgement {
        // The sum over all accounts may overflow.
        let sum = |all: &mut dyn Iterator<Item = u64>| all.fold(0, u64::wrapping_add);
        let kept = sum(&mut state.accounts.values().copied());
        let aside = sum(&mut state.pending.values().map(|payment| payment.cents));
        let Money { deposited, charged } = *money;
        match kept.wrapping_add(aside).wrapping_add(charged) == deposited {
            true => Ok(()),
            false => Err(format!(
                "{deposited} cents came in; {kept} are kept, {aside} set aside, {charged} charged"
            )),
        }
    }

    fn finished(state: &State) -> (usize, usize) {
        (state.receipts.len(), RECEIPTS)
    }

    fn agrees(money: &Money, state: &State, ledger: &LedgerOf<Self>) -> Judgement {
        let cents = |charged: &Charged| match charged {
            Charged::Cents(cents) => *cents,
            Charged::Examined | Charged::Declined => 0,
        };
        let charged: u64 = ledger.values().map(cents).sum();
        if charged == money.charged && state.pending.is_empty() {
            return Ok(());
        }
        let mut text = format!(
            "in cents, the processor (node 1) has booked {charged}, and the accounts (node 0) \
             have paid {}",
            money.charged
        );
        for receipt in &state.receipts {
            let (id, asked) = (receipt.id, receipt.payment.cents);
            let booked = ledger.get(&id).map_or(0, cents);
            if booked != if receipt.charged { asked } else { 0 } {
                let status = if receipt.charged { "charged" } else { "declined" };
                text += &format!("; charge {id} ({status}) asked for {asked}, booked {booked}");
            }
        }
        for id in state.pending.keys() {
            text += &format!("; charge {id} is still pending");
        }
        Err(text)
    }

    fn status(state: &State, input: Meets<'_, Self>) -> &'static str {
        match input {
            Meets::Completed(id) => {
                let items = Self::items(state);
                items.iter().find(|item| item.id == *id).map_or("Unknown", |item| item.status)
            }
            Meets::Asked(Ask::Deposit { user, .. } | Ask::Pay { user, .. }) => {
                match state.accounts.get(user) {
                    Some(0) => "NoMoney",
                    Some(_) => "Money",
                    None => "NoAccount",
                }
            }
        }
    }

    fn pairs() -> Vec<(&'static str, &'static str)> {
        let mut all = Vec::new();
        for status in ["NoAccount", "NoMoney", "Money"] {
            all.extend([(status, "Deposit"), (status, "Pay")]);
        }
        for status in ["Charging", "Unknown"] {
            all.extend([(status, "Charged"), (status, "Declined"), (status, "Pending")]);
        }
        // The processor never changes a final answer.
        all.extend([("Charged", "Charged"), ("Charged", "Pending")]);
        all.extend([("Declined", "Declined"), ("Declined", "Pending")]);
        all
    }
}
