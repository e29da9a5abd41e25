//! Campaigns with a state machine that is written for the crate `fasm` 0.3.
//!
//! The machine is modelled after the example of that crate: the app of a coffee shop, which redeems
//! points of its user, one redemption at a time. The simulator finds a gap in it: the app forgets an
//! order that is cancelled while the shop works on it, but the shop takes the points all the same.

use fasm::actions as fasm_actions;
use serde::{Deserialize, Serialize};
use stormglass_campaign::{Options, Report, campaign};
use stormglass_machine::{Kind, Rng};
use stormglass_simulator::{Attempt, Clients, Plain, Reply, ensure};
use stormglass_workflow::fasm::{Adaptable, Adapter, Tracked};
use stormglass_workflow::{Config, Execute, External, InMemory, Node, Request, Response};

/// The app of a coffee shop.
struct CoffeeShop;

#[derive(Clone, PartialEq, Hash, Debug)]
struct App {
    balance: u32,
    pending: Option<(u64, u32)>,
    next_id: u64,
}

impl InMemory for App {}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Tap {
    Redeem(u32),
    Cancel,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Call {
    Redeem(u32),
    CheckStatus,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Answer {
    Success(u32),
    Failed,
}

impl Kind for Tap {
    fn kind(&self) -> &'static str {
        "Tap"
    }
}

impl Kind for Call {
    fn kind(&self) -> &'static str {
        "Call"
    }
}

impl Kind for Answer {
    fn kind(&self) -> &'static str {
        "Answer"
    }
}

struct Calls;

impl fasm_actions::TrackedActionTypes for Calls {
    type Id = u64;
    type Action = Call;
    type Result = Answer;
}

type Asked = Vec<fasm_actions::Action<&'static str, Calls>>;

impl fasm::StateMachine for CoffeeShop {
    type State = App;
    type Input = Tap;
    type TrackedAction = Calls;
    type UntrackedAction = &'static str;
    type Actions = Asked;
    type TransitionError = &'static str;
    type RestoreError = ();

    async fn stf(
        app: &mut App,
        input: fasm::Input<Calls, Tap>,
        actions: &mut Asked,
    ) -> Result<(), &'static str> {
        match input {
            fasm::Input::Normal(Tap::Redeem(points)) => {
                if app.pending.is_some() {
                    return Err("one is pending");
                }
                if app.balance < points {
                    return Err("too few points");
                }
                let call = fasm_actions::TrackedAction::new(app.next_id, Call::Redeem(points));
                actions.push(fasm_actions::Action::Untracked("a cup spins"));
                actions.push(fasm_actions::Action::Tracked(call));
                app.pending = Some((app.next_id, points));
                app.next_id += 1;
            }
            fasm::Input::Normal(Tap::Cancel) => app.pending = None,
            fasm::Input::TrackedActionCompleted { id, result } => {
                let pending = app.pending.filter(|(pending, _)| *pending == id);
                pending.ok_or("another is pending, or none")?;
                if let Answer::Success(points) = result {
                    app.balance = app.balance.checked_sub(points).ok_or("too few points")?;
                }
                app.pending = None;
            }
        }
        Ok(())
    }

    async fn restore(app: &App, actions: &mut Asked) -> Result<(), ()> {
        if let Some((id, _)) = app.pending {
            let check = fasm_actions::TrackedAction::new(id, Call::CheckStatus);
            actions.push(fasm_actions::Action::Tracked(check));
        }
        Ok(())
    }
}

impl Adaptable for CoffeeShop {
    type External = Shop;
}

/// The external system. It knows redemptions by their ids.
#[derive(Clone, Debug)]
struct Shop;

impl External<Tracked<CoffeeShop>, &'static str> for Shop {
    type Entry = Answer;

    fn handle(
        &self,
        known: Option<&Answer>,
        command: &Execute<u64, Call>,
        sometimes: &mut dyn FnMut(&'static str) -> bool,
    ) -> (Option<Answer>, Option<Answer>) {
        let answer = match (known, &command.action) {
            (Some(known), _) => known.clone(),
            (None, Call::Redeem(points)) if !sometimes("the shop refuses") => {
                Answer::Success(*points)
            }
            (None, Call::Redeem(_) | Call::CheckStatus) => Answer::Failed,
        };
        (Some(answer.clone()), Some(answer))
    }
}

const POINTS: u32 = 100;

/// Runs a campaign in which a user taps on the app.
fn campaign_with(name: &'static str, tap: fn(&mut Rng) -> Request<Tap>) -> Report {
    let clients = Clients::<Node<Adapter<CoffeeShop>>>::new(|_, response| match response {
        Response::Consumed { .. } => Reply::Done,
        Response::Stale => Reply::Failed,
        Response::Busy => Reply::Elsewhere(None),
        Response::Elsewhere(node) => Reply::Elsewhere(Some(*node)),
    });
    let stamp = |Attempt { client, nth, .. }: Attempt, request: &Request<Tap>| {
        request.clone().in_session(client.into(), nth.into())
    };
    let shop = Plain::new(name, 2, |node| match node.0 {
        0 => Node::worker(App { balance: POINTS, pending: None, next_id: 1 }, Config::default()),
        _ => Node::system(Shop, &Config::default()),
    })
    .ask(20, tap)
    .clients(1, clients.repeat(|_| true).stamp(stamp))
    .finally("the shop has taken what the app has taken", |world| {
        let nodes: Vec<_> = world.live().map(|(_, node)| node).collect();
        let app = nodes[0].as_worker().expect("the first is the app").committed();
        let ledger = nodes[1].as_system().expect("the second is the shop").ledger();
        let taken = |answer: &Answer| match answer {
            Answer::Success(points) => *points,
            Answer::Failed => 0,
        };
        let taken: u32 = ledger.values().map(taken).sum();
        ensure(app.balance + taken == POINTS, || format!("{app:?}, {taken} points were taken"))
    });
    let out = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("workflow-fasm");
    campaign(&shop, &Options { out, ..Options::new(0..200) })
}

#[test]
fn a_correct_fasm_state_machine_passes() {
    let report =
        campaign_with("coffee-shop", |rng| Request::new(Tap::Redeem(rng.within(1..=20) as u32)));
    assert!(report.passed, "{report}");
}

#[test]
fn a_campaign_finds_the_gap_in_a_fasm_state_machine() {
    let report = campaign_with("coffee-shop-cancelled", |rng| match rng.below(2) {
        0 => Request::new(Tap::Cancel),
        _ => Request::new(Tap::Redeem(rng.within(1..=20) as u32)),
    });
    let found = report.failures.first().expect("points are lost");
    assert!(found.deviations.is_some_and(|deviations| deviations <= 3), "{report}");
}
