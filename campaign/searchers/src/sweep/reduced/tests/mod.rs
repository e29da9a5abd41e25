//! The plan for a shop whose runs are a function.

mod passes;

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::internal::hash_of;
use stormglass_machine::{FaultFamily, NodeId, Time};
use stormglass_simulator::internal::execution::{
    Ask, End, Observed, Occasion, Plan, RunSpec, Stage, Variation,
};
use stormglass_simulator::internal::steps::{
    Action, Actor, Change, Meaning, Passage, Protocol, Status, Step, StepId, Way,
};
use stormglass_simulator::internal::strategy::Theme;
use stormglass_simulator::{Failure, Outcome, Violation};

use crate::toy_system::{DB, WEB, system, unlimited};
use crate::{Depth, Made, Results, Rules, Run, SEARCHERS, Scheduler, System, Work};

const CLIENT: NodeId = NodeId(2);

/// Each statement with its table. The shop ignores an error of `SELECT banner`.
const STATEMENTS: [(&str, &str, Change); 9] = [
    ("SELECT user", "users", Change::Nothing),
    ("SELECT banner", "banners", Change::Nothing),
    ("SELECT stock", "stock", Change::Nothing),
    ("UPDATE stock", "stock", Change::Pending),
    ("COMMIT stock", "stock", Change::Durable),
    ("SELECT price", "prices", Change::Nothing),
    ("INSERT order", "orders", Change::Durable),
    ("SELECT order", "orders", Change::Nothing),
    ("SELECT total", "orders", Change::Nothing),
];

/// The steps of a run so far.
struct Trace {
    steps: Vec<Step>,
    now: Duration,
}

impl Trace {
    /// Adds the steps of a message at its sender and at its receiver.
    fn message(&mut self, name: &str, [from, to]: [NodeId; 2], is_reply: bool, meaning: &Meaning) {
        let connection = Some(from.0 + to.0);
        let passage =
            |peer| Passage { peer, connection, is_reply, position: self.steps.len() as u32 };
        let victim = (meaning.change == Change::Pending && !is_reply).then_some(Way::Victim);
        let power = is_reply.then_some(Way::PowerFailure);
        let sends = (
            "sends",
            from,
            Action::Sends(passage(to)),
            [Some(Way::Delay(to)), Some(Way::Kill), power],
        );
        let receives =
            ("receives", to, Action::Receives(passage(from)), [Some(Way::Error), victim, None]);
        for (verb, node, action, ways) in [sends, receives] {
            let name = format!("{verb} {}{name}", if is_reply { "reply to " } else { "" });
            let key = hash_of(&name);
            let nth = self.steps.iter().filter(|it| it.id.key == key).count() as u32;
            self.now += Duration::from_millis(1);
            self.steps.push(Step {
                id: StepId { node, key, nth },
                place: key,
                object: name.clone(),
                name,
                at: self.now,
                actor: if node == CLIENT { Actor::Client } else { Actor::Server },
                action,
                request: Some(nth),
                meaning: meaning.clone(),
                timeout: None,
                ways: ways.into_iter().flatten().collect(),
            });
        }
    }

    fn answer(&mut self, status: u16) {
        let meaning = Meaning {
            protocol: Protocol::Http,
            status: Some(Status::Http(status)),
            ..Meaning::default()
        };
        self.message("POST", [WEB, CLIENT], true, &meaning);
    }

    fn request(&mut self) {
        let number = self.steps.len() as u32;
        self.message(
            "POST",
            [CLIENT, WEB],
            false,
            &Meaning { protocol: Protocol::Http, ..Meaning::default() },
        );
        for (name, table, change) in STATEMENTS {
            let transaction = (table == "stock").then_some(number);
            let mut meaning =
                Meaning { protocol: Protocol::Postgres, change, transaction, ..Meaning::default() };
            let tables =
                if change == Change::Nothing { &mut meaning.reads } else { &mut meaning.writes };
            tables.insert(table.to_owned());
            self.message(name, [WEB, DB], false, &meaning);
            self.message(name, [DB, WEB], true, &meaning);
        }
        self.answer(200);
    }
}

/// A run fails if its fault hits a step with one of these names.
fn execute(spec: &RunSpec, failing: &[&str]) -> Made {
    let Plan::Scheduled(schedule) = &spec.plan else { panic!("searchers schedule their runs") };
    let (mut trace, mut requests) = (Trace { steps: Vec::new(), now: Duration::ZERO }, Vec::new());
    for at in schedule.asks.iter().flatten().map(Ask::at) {
        trace.now = at;
        trace.request();
        requests.push(at..trace.now);
    }
    let broken =
        spec.faults.first().and_then(|fault| trace.steps.iter().find(|it| it.id == fault.step));
    let broken = broken.map(|it| it.name.clone());
    match (spec.listing, &broken) {
        (Some(listing), None) => trace.steps.retain(|it| it.id.nth + 1 >= listing.after_requests),
        (listing, _) => {
            trace.steps.clear();
            if listing.is_some_and(|it| it.reaction.is_some()) {
                trace.answer(if broken.as_deref() == Some("receives SELECT banner") {
                    200
                } else {
                    500
                });
            }
        }
    }
    let fails =
        spec.end != End::Reaction && broken.as_ref().is_some_and(|it| failing.contains(&&**it));
    let violation = Violation::new(String::new());
    let failure = fails.then(|| Failure { property: "atomic".to_owned(), violation, event: 1 });
    let outcome = Outcome { failure, chain: 0, events: 1, time: Time::ZERO };
    let observed = Observed { steps: trace.steps, requests, faults: 1, ..Observed::of(outcome) };
    Made { observed, fatal: None, is_partial: false }
}

/// A shop with these flows. They all make the same request.
fn shop(flows: &[&str]) -> System {
    let mut system = System { depth: Depth::Reduced, ..system() };
    system.workload.requests = flows.iter().map(|it| (*it).to_owned()).collect();
    system.workload.is_self_contained = true;
    system.workload.variations =
        (0..system.types()).map(|kind| variation(kind, Occasion::EachStall)).collect();
    system
}

fn variation(kind: u32, occasion: Occasion) -> Variation {
    Variation { kind, name: "a variation".to_owned(), occasion, notes: vec!["a note".to_owned()] }
}

fn scheduler(depth: Depth, rules: Rules, results: Results) -> Scheduler {
    Scheduler::new(SEARCHERS, &System { depth, ..shop(&["buy"]) }, rules, results)
}

fn whole_sweep_of(system: &System) -> Scheduler {
    Scheduler::new(SEARCHERS, system, unlimited(), Results::default())
}

fn search(scheduler: &mut Scheduler, failing: &[&str]) -> Vec<Run> {
    search_with(scheduler, failing, |_| {})
}

/// Makes all runs of a shop that differs from the usual one.
fn search_with(
    scheduler: &mut Scheduler,
    failing: &[&str],
    change: impl Fn(&mut Observed),
) -> Vec<Run> {
    let mut all = Vec::new();
    while let Work::Run(run) = scheduler.next(false) {
        let mut made = execute(&run.proposal.spec, failing);
        change(&mut made.observed);
        scheduler.add(&run, made);
        all.push(*run);
    }
    all
}

fn reduced(failing: &[&str]) -> Vec<Run> {
    search(&mut scheduler(Depth::Reduced, unlimited(), Results::default()), failing)
}

/// The runs of a shop that undoes its work after each error.
fn with_compensation(failing: &[&str]) -> Vec<Run> {
    search_with(&mut whole_sweep_of(&shop(&["buy"])), failing, |observed| {
        if observed.steps.len() == 2 {
            let mut trace = Trace { steps: Vec::new(), now: Duration::ZERO };
            trace.message("UNDO", [WEB, DB], false, &Meaning::default());
            observed.steps.append(&mut trace.steps);
        }
    })
}

/// The names of the steps that single faults of this kind break, in whole runs or in probes.
fn broken(runs: &[Run], way: Way, is_probe: bool) -> Vec<String> {
    let mut trace = Trace { steps: Vec::new(), now: Duration::ZERO };
    trace.request();
    let name = |run: &Run| {
        let RunSpec { faults, end, .. } = &run.proposal.spec;
        let fault = faults.first().filter(|it| it.way == way && it.repetition.is_none())?;
        let step = trace.steps.iter().find(|it| it.id.key == fault.step.key);
        step.filter(|_| is_probe == (*end == End::Reaction)).map(|it| it.name.clone())
    };
    runs.iter().filter_map(name).collect()
}

#[test]
fn each_commit_fails_loses_its_answer_and_meets_a_kill() {
    let runs = with_compensation(&[]);
    let (errors, kills) = (broken(&runs, Way::Error, false), broken(&runs, Way::Kill, false));
    for (commit, next) in [("COMMIT stock", "SELECT price"), ("INSERT order", "SELECT order")] {
        assert!(errors.contains(&format!("receives {commit}")), "{errors:?}");
        assert!(errors.contains(&format!("receives reply to {commit}")), "{errors:?}");
        assert!(kills.contains(&format!("sends {next}")), "{kills:?}");
    }
    assert_eq!(broken(&runs, Way::PowerFailure, false), ["sends reply to INSERT order"]);
}

#[test]
fn a_script_without_a_second_client_or_with_too_many_places_is_a_gap() {
    let gaps = |clients, variations| {
        let mut system = System { depth: Depth::Reduced, ..shop(&["buy"]) };
        (system.workload.clients, system.workload.variations) = (clients, variations);
        let mut scheduler = whole_sweep_of(&system);
        search(&mut scheduler, &[]);
        Vec::from_iter(scheduler.progress().coverage.gaps).concat()
    };
    let race = variation(0, Occasion::EqualWrites);
    assert_eq!(gaps(1, vec![variation(0, Occasion::EachStall)]), "");
    assert!(gaps(1, vec![race]).contains("the scripts that need a second client are left out"));
    let first_step = Stage { writes: 0, is_write: true };
    assert_eq!(gaps(2, vec![variation(0, Occasion::Stall(first_step))]), "");
    let name = "a script at step 1 of `buy` (POST /)";
    let long =
        Variation { name: name.to_owned(), ..variation(0, Occasion::EachStatement(first_step)) };
    let text = gaps(2, vec![long.clone(), long]);
    let gap = format!("{name} gets faults at only some of its places");
    assert_eq!(text.matches(&gap).count(), 1, "{text}");
}

/// The names of the steps that are stalled just before a second client sends the note of a variation.
fn stalled_for(occasion: Occasion, depth: Depth) -> Vec<String> {
    let mut system = System { depth, ..shop(&["buy"]) };
    system.workload.variations = vec![variation(0, occasion)];
    let mut runs = search(&mut whole_sweep_of(&system), &[]);
    runs.retain(|run| {
        let spec = &run.proposal.spec;
        let asks = spec.schedule().and_then(|it| it.asks.as_deref());
        let Some([.., Ask::Varied(note, [0, 0])]) = asks else { return false };
        let stall = spec.faults[0];
        assert_eq!((note.client, note.at), (1, stall.at + Duration::from_millis(1)));
        assert!(note.at < stall.at + stall.lasts);
        true
    });
    broken(&runs, Way::Delay(DB), false)
}

#[test]
fn a_variation_of_each_statement_stalls_eight_from_the_first_to_the_last() {
    let first_step = Stage { writes: 0, is_write: true };
    let stalled = stalled_for(Occasion::EachStatement(first_step), Depth::Reduced);
    let mut expected = STATEMENTS.map(|(name, ..)| format!("sends {name}")).to_vec();
    expected.remove(1);
    assert_eq!(stalled, expected);
    let other_step = Stage { writes: 1, ..first_step };
    assert_eq!(stalled_for(Occasion::EachStatement(other_step), Depth::Reduced), [""; 0]);
}

#[test]
fn a_variation_of_each_stall_also_belongs_to_the_unreduced_sweep() {
    let reduced = BTreeSet::from_iter(stalled_for(Occasion::EachStall, Depth::Reduced));
    assert_eq!(reduced, ["sends UPDATE stock", "sends INSERT order"].map(String::from).into());
    let all = BTreeSet::from_iter(stalled_for(Occasion::EachStall, Depth::Unreduced));
    assert_eq!(all.len(), STATEMENTS.len());
}

#[test]
fn both_uses_are_stalled_between_a_read_and_its_write() {
    let stalls = reduced(&[]).into_iter().filter_map(|it| it.proposal.spec.faults.first().copied());
    let stalls = stalls.filter(|it| {
        (it.way, it.step.key) == (Way::Delay(DB), hash_of("sends UPDATE stock".to_owned()))
    });
    assert_eq!(BTreeSet::from_iter(stalls.map(|it| it.step.nth)), [0, 1].into());
}

#[test]
fn only_a_new_reaction_gets_a_whole_run() {
    let runs = reduced(&[]);
    assert_eq!(broken(&runs, Way::Error, true).len(), 7);
    let follow_ups = Vec::from_iter(runs.into_iter().filter(|it| it.proposal.is_follow_up));
    // The errors before each commit are like those of that commit, of which the last one gets the whole run.
    assert_eq!(
        broken(&follow_ups, Way::Error, false),
        ["receives INSERT order", "receives SELECT banner", "receives SELECT order"]
    );
    assert_eq!(broken(&follow_ups, Way::Victim, false), ["receives UPDATE stock"]);
}

#[test]
fn an_error_is_repeated_in_each_phase_of_a_connection() {
    let is_repeated = |it: &Run| it.proposal.spec.faults.iter().any(|it| it.repetition.is_some());
    let repeated = reduced(&[]).into_iter().filter(is_repeated);
    let names = BTreeSet::from_iter(repeated.filter_map(|it| Some(it.proposal.target?.name)));
    let expected = ["INSERT order", "SELECT banner", "SELECT stock", "UPDATE stock"];
    assert_eq!(names, expected.map(|it| format!("receives {it}")).into());
}

#[test]
fn no_kill_repeats_the_result_of_a_lost_answer() {
    // Without a reaction, the kill would also leave the same data as a lost answer that has passed.
    for runs in [with_compensation(&["receives reply to COMMIT stock"]), reduced(&[])] {
        let kills = broken(&runs, Way::Kill, false);
        let has = |name: &str| kills.iter().any(|it| it == name);
        assert!(!has("sends SELECT price") && has("sends SELECT order"), "{kills:?}");
    }
}

#[test]
fn omitted_runs_follow_as_samples() {
    let mut checked = scheduler(Depth::Checked, unlimited(), Results::default());
    let runs = search(&mut checked, &["sends SELECT total"]);
    let own = runs.iter().take_while(|it| !it.proposal.is_sample).count();
    assert!(own == reduced(&[]).len() && runs.len() > 3 * own, "{own} of {}", runs.len());
    assert_eq!(checked.failures().map(|(it, _)| it.proposal.is_sample).min(), Some(true));
    let mut short = scheduler(
        Depth::Checked,
        Rules { most: own as u64 + 1, ..unlimited() },
        Results::default(),
    );
    search(&mut short, &[]);
    assert_eq!((short.progress().left, short.progress().samples), (0, 1));
}

#[test]
fn parts_and_stored_results_give_the_whole_sweep() {
    let failing = ["receives reply to COMMIT stock"];
    let mut whole = scheduler(Depth::Reduced, unlimited(), Results::default());
    search(&mut whole, &failing);
    let claim = &whole.progress().coverage.claims[0];
    assert!(
        claim.commits == 2
            && claim.resets.min(claim.crashes).min(claim.races) > 0
            && claim.errors == 0,
        "{claim:?}"
    );
    for parts in 1..6 {
        let mut results = Results::default();
        for nth in 0..parts {
            let rules = Rules { part: Some((nth, parts)), ..unlimited() };
            let mut part = scheduler(Depth::Reduced, rules, Results::default());
            search(&mut part, &failing);
            results.merge(part.results().clone());
        }
        assert_eq!(scheduler(Depth::Reduced, unlimited(), results).progress(), whole.progress());
    }
}

#[test]
fn a_flow_is_unsettled_until_its_last_run() {
    let (mut sweep, mut is_settled) = (whole_sweep_of(&shop(&["buy", "sell"])), false);
    while let Work::Run(run) = sweep.next(false) {
        assert!(!is_settled || run.proposal.request != Some(0), "{run:?}");
        sweep.add(&run, execute(&run.proposal.spec, &[]));
        let progress = sweep.progress();
        is_settled = !progress.coverage.claims.is_empty() && progress.unsettled[&0][0] == 0;
    }
    assert!(is_settled);
}

#[test]
fn the_crash_of_a_database_is_no_kill_of_the_application() {
    let mut sweep = whole_sweep_of(&shop(&["buy"]));
    let runs = search_with(&mut sweep, &[], |observed| {
        let own = observed.steps.iter_mut().filter(|it| it.id.node == WEB);
        own.for_each(|it| it.ways.retain(|it| !it.is_crash()));
    });
    let has_power_failure = !broken(&runs, Way::PowerFailure, false).is_empty();
    assert!(has_power_failure && sweep.progress().coverage.claims[0].crashes == 0);
}

#[test]
fn a_step_after_a_fixed_fault_phase_is_stalled_for_some_time() {
    let mut system = shop(&["buy"]);
    system.strategy.extends = false;
    let runs = search_with(&mut whole_sweep_of(&system), &[], |observed| {
        observed.steps.iter_mut().for_each(|it| it.at += system.phase());
        observed.requests.iter_mut().for_each(|it| it.end += system.phase());
    });
    let faults = runs.into_iter().flat_map(|it| it.proposal.spec.faults);
    let stalls = Vec::from_iter(faults.filter(|it| it.way.is_stall()));
    assert!(!stalls.is_empty() && stalls.iter().all(|it| !it.lasts.is_zero()), "{stalls:?}");
}

#[test]
fn each_flow_meets_idle_connections() {
    const IDLE: FaultFamily = FaultFamily::new("an idle connection is reset", []);
    let mut system = shop(&["buy", "sell"]);
    (system.strategy.families, system.profile.calls) =
        (vec![(IDLE.on(), Theme::Constant)], vec![1]);
    let flow = |run: Run| {
        let Plan::Scheduled(schedule) = run.proposal.spec.plan else { return None };
        let Some(Ask::Request(last)) = schedule.constant_families.first().and(schedule.asks?.pop())
        else {
            return None;
        };
        Some(last.kind)
    };
    let runs = search(&mut whole_sweep_of(&system), &[]);
    assert_eq!(Vec::from_iter(runs.into_iter().filter_map(flow)), [0, 1]);
}

#[test]
fn only_a_known_write_can_commit_in_a_message_that_leaves_a_transaction_open() {
    for (change, commits) in [(Change::Durable, 3), (Change::Unknown, 2)] {
        let mut sweep = whole_sweep_of(&shop(&["buy"]));
        search_with(&mut sweep, &[], |observed| {
            let first = observed.steps.iter_mut().filter(|it| it.name.ends_with("SELECT stock"));
            first.for_each(|it| it.meaning.change = change);
        });
        assert_eq!(sweep.progress().coverage.claims[0].commits, commits, "{change:?}");
    }
}

/// The names of the answers that are lost. Each letter of `course` is a message: the shop's request `Q` to a service, a first and
/// a second reply `A` and `B`, and a commit `C` of the service.
fn lost_answers(protocol: Protocol, change: Change, course: &str) -> Vec<String> {
    const SERVICE: NodeId = NodeId(7);
    let mut trace = Trace { steps: Vec::new(), now: Duration::ZERO };
    let request = Meaning { protocol, change, ..Meaning::default() };
    let commit =
        Meaning { protocol: Protocol::Postgres, change: Change::Durable, ..Meaning::default() };
    for letter in course.chars() {
        match letter {
            'Q' => trace.message("Q", [WEB, SERVICE], false, &request),
            'C' => {
                trace.message("C", [SERVICE, DB], false, &commit);
                trace.message("C", [DB, SERVICE], true, &commit);
            }
            _ => {
                let reply = Meaning { is_continuation: letter == 'B', ..request.clone() };
                trace.message(&letter.to_string(), [SERVICE, WEB], true, &reply);
            }
        }
    }
    let items = super::trace::items(&trace.steps, &shop(&["buy"]));
    let causes = super::services::causes(&items, &trace.steps);
    causes
        .values()
        .map(|it| trace.steps[it.answer].object.replace("receives reply to ", ""))
        .collect()
}

#[test]
fn a_request_to_a_service_loses_the_answer_that_follows_its_effect() {
    for (protocol, change, course, lost) in [
        (Protocol::Http, Change::Nothing, "QCA", &["A"][..]),
        (Protocol::Http, Change::Nothing, "QAC", &[]),
        (Protocol::Http, Change::Unknown, "QAC", &["A"]),
        (Protocol::Http, Change::Unknown, "CQA", &[]),
        (Protocol::Http, Change::Unknown, "QACB", &["B"]),
        (Protocol::Unknown, Change::Unknown, "QACB", &["B"]),
        (Protocol::Unknown, Change::Unknown, "QAQBC", &["B"]),
    ] {
        assert_eq!(lost_answers(protocol, change, course), lost, "{protocol:?} {course}");
    }
}
