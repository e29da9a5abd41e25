//! Runs whose requests and faults a test names. A checker's test needs one such run that fails, and one that passes.

use std::time::Duration;

use serde_json::{Value, json};
use stormglass_machine::{NodeId, Rng};
use stormglass_replay::{AnyWorld, Form, Simulate as _};
use stormglass_simulator::internal::execution::Spec;
use stormglass_simulator::internal::{CounterKind, ScopePart};
use stormglass_simulator::{Crash, Deviation, Failure, GapKind, Pause, Scenario, SiteFires};

use crate::Project;

/// The time at which the nodes of all tests are ready. The times of events are milliseconds after it.
const READY: Duration = Duration::from_secs(2);
/// The duration of a pause, and of the outage after a crash.
const OUTAGE: Duration = Duration::from_millis(500);

/// A request or a fault.
#[derive(Clone, Copy, Debug)]
pub enum Event {
    /// A client sends a request of this type, or replays this flow.
    Request {
        client: u32,
        name: &'static str,
        at: u64,
    },
    /// Client 1 sends the step of a flow again for which client 0 waits.
    DoubleClick {
        name: &'static str,
        at: u64,
    },
    /// A client asks for a detour, in JSON, of the first replay of the flow `use`.
    Detour {
        client: u32,
        detour: &'static str,
        at: u64,
    },
    /// A call meets the fault that has this name in stories. The calls count from 0.
    Fault {
        node: &'static str,
        name: &'static str,
        nth: u32,
    },
    Pause {
        node: &'static str,
        at: u64,
    },
    Kill {
        node: &'static str,
        at: u64,
    },
    /// The node loses all writes that are not synced.
    PowerFailure {
        node: &'static str,
        at: u64,
    },
}

/// The first request of a run.
pub const fn request(name: &'static str) -> Event {
    Event::Request { client: 0, name, at: 0 }
}

/// The items in the scope of one run, each with its name and its detail.
pub struct RunScope(pub Vec<(ScopePart, String, String)>);

impl RunScope {
    pub fn of(&self, part: ScopePart) -> Vec<(&str, &str)> {
        let own = self.0.iter().filter(|(its, ..)| *its == part);
        own.map(|(_, name, detail)| (&**name, &**detail)).collect()
    }

    pub fn gaps(&self, kind: GapKind) -> Vec<String> {
        self.of(ScopePart::Gap(kind)).iter().map(|(text, _)| text.to_string()).collect()
    }
}

impl Project {
    /// Asserts that the run with these events fails, with these texts in its signature and its detail.
    #[track_caller]
    pub fn assert_run_fails(&self, events: &[Event], signature: &str, detail: &str) {
        self.assert_run(events, &|failure| {
            failure.is_some_and(|it| {
                it.signature().to_string().contains(signature)
                    && it.violation.detail.contains(detail)
            })
        });
    }

    #[track_caller]
    pub fn assert_run_passes(&self, events: &[Event]) {
        self.assert_run(events, &|failure| failure.is_none());
    }

    /// Asserts that the run with these events passes, and returns its scope.
    #[track_caller]
    pub fn scope_of_run(&self, events: &[Event]) -> RunScope {
        self.assert_run_passes(events);
        // A plain replay does not count its scope, but a run that lists its steps does.
        let listing = Some(Default::default());
        let counters = self.with_plan(events, |world, plan| {
            world.execute(&Spec { listing, ..Spec::of_list(0, plan) }).scope
        });
        let items = counters.iter().filter_map(|it| match CounterKind::of(it) {
            CounterKind::Scope { part, name, detail } => Some((part, name.into(), detail.into())),
            _ => None,
        });
        RunScope(items.collect())
    }

    /// Makes the run with these events and the final checks. Each event must occur.
    #[track_caller]
    fn assert_run(&self, events: &[Event], is_expected: &dyn Fn(Option<&Failure>) -> bool) {
        let problem = self.with_plan(events, |world, plan| {
            let run = world.replay(0, plan, u64::MAX);
            let failure = run.outcome.failure.as_ref();
            let problem =
                match events.iter().zip(&run.matched).find(|(_, has_occurred)| !**has_occurred) {
                    _ if !is_expected(failure) => format!("{failure:?}"),
                    Some((event, _)) => format!("{event:?} has not occurred"),
                    None => return None,
                };
            let story = world.timeline_of(0, plan, None).story(Form { width: 200, full: true });
            Some(format!("{problem}\n{}", story.join("\n")))
        });
        assert!(problem.is_none(), "{}", problem.unwrap_or_default());
    }

    /// Passes the world of the project to a function, with the plan of these events and of the final checks.
    #[track_caller]
    fn with_plan<T>(
        &self,
        events: &[Event],
        run: impl FnOnce(&dyn AnyWorld, &[Deviation]) -> T,
    ) -> T {
        let scenario = self.open().expect("it is valid").scenario().expect("its nodes start");
        let (world, names, count) =
            (scenario.world(false), scenario.hooks().node_names(), *scenario.nodes().start());
        let id = |name| (0..count).map(NodeId).find(|it| names.get(*it) == Some(name)).expect(name);
        let time = |at| READY + Duration::from_millis(at);
        let sent = |client, node, at, request: Value| {
            let request = world.read_json(&request.to_string()).expect("it is a request");
            Deviation::Request { client, nth: 0, at, node, request }
        };
        let listed = |client, at, body: Value| {
            let node = names.node_of(client).expect("the client exists");
            sent(client, node, time(at), json!({ "Listed": body.to_string() }))
        };
        let crash = |node, at, lose| {
            let (nodes, at) = (vec![id(node)], time(at));
            Deviation::Crash(Crash { nodes, at, after_effects: None, down: OUTAGE, lose })
        };
        let mut plan = Vec::from_iter(events.iter().map(|event| match *event {
            Event::Request { client, name, at } => {
                listed(client, at, json!({ "number": client + 1, "type": name }))
            }
            Event::DoubleClick { name, at } => {
                listed(1, at, json!({ "double_click": true, "number": 1, "type": name }))
            }
            Event::Detour { client, detour, at } => {
                let body = format!(r#"{{"detour":{detour},"number":1,"type":"use"}}"#);
                sent(
                    client,
                    names.node_of(0).expect("it has a client"),
                    time(at),
                    json!({ "Listed": body }),
                )
            }
            Event::Fault { node, name, nth } => {
                Deviation::Site(SiteFires { node: id(node), site: name.into(), nth })
            }
            Event::Pause { node, at } => {
                Deviation::Pause(Pause { node: id(node), at: time(at), lasts: OUTAGE })
            }
            Event::Kill { node, at } => crash(node, at, 0),
            Event::PowerFailure { node, at } => crash(node, at, 1_000),
        }));
        let mut workload = Vec::new();
        scenario.requests(count, &mut Rng::new(0, "workload", 0), &mut workload);
        let checks = workload.iter().filter(|it| json!(it.request) == "Check");
        plan.extend(checks.map(|it| sent(it.client, it.node, it.at, json!(it.request))));
        run(&*world, &plan)
    }
}
