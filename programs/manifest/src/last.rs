//! The requests that must succeed after the faults.

use std::collections::BTreeSet;

use stormglass_checkers::internal::{Draw, Keys};
use stormglass_history::History;
use stormglass_machine::Rng;
use stormglass_process::internal::{Last, LastWorkload, Tries};
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::internal::execution::{Example, Variation};
use stormglass_simulator::{Asked, Verdict};

use crate::flows::{double, notes};
use crate::manifest::{Clients, Manifest};
use crate::properties::PROGRESS;
use crate::protocol::body;
use crate::requests::{Answer, Request};
use crate::workload::{Workload, numbered, type_of};

/// The last reads of each checker cover so many keys, even if they do not know the requests of a run.
const READ_KEYS: u64 = 2;
/// Number of the tries to draw a request of one type.
const DRAWS: u32 = 32;
/// A searcher's request can refer to so many earlier ones. A dense run has thousands.
const LATEST_REQUESTS: usize = 320;

impl Manifest {
    pub(crate) fn last(&self) -> Option<Last<Request, Answer>> {
        // Checks must wait for operators and test commands, also without clients.
        // They also wait for nodes that must end, and the end must wait for servers that are down.
        let waits = !self.operators.recovering.is_empty()
            || self.nodes().any(|(_, node)| node.time_to_end.is_some());
        let idle =
            (waits || !self.operators.is_empty() || self.set_up.is_some()).then(Clients::default);
        let (clients, recovery) = (self.clients.clone().or(idle)?, self.phases.recovery);
        // Only the `finally` commands read the data of listed requests, and a further request could hide a loss.
        let checks_first = !clients.workload.listed.is_empty() && self.has_finally();
        // With a checker, each client changes another key.
        let http = self.http.iter().filter(|_| clients.workload.checker.is_none());
        let of_http = http.flat_map(|it| it.values()).map(|it| it.hosts.len());
        let hosts = of_http.chain(self.flows.as_ref().map(|it| it.site.hosts.len())).max();
        let manifest = self.clone();
        Some(Last {
            progress: PROGRESS,
            readable: recovery,
            reads: recovery,
            changes: if checks_first { self.time_of_finally() } else { recovery },
            recovery,
            driven: clients.operations,
            // The last requests cost most of a swept run. A client with a process has a state of its own.
            swept_clients: hosts.map(|it| it as u32),
            particulars: Box::new(move |peers, request| manifest.step_of_failure(peers, request)),
            workload: Box::new(clients),
        })
    }
}

impl LastWorkload<Request, Answer> for Clients {
    fn reads(&self) -> Vec<Request> {
        self.workload.checker.iter().flat_map(|it| it.reads()).collect()
    }

    fn further_reads(&self, asked: &[Asked<Request>]) -> Vec<Request> {
        let requests = Vec::from_iter(asked.iter().map(|it| &it.request));
        self.workload.checker.iter().flat_map(|it| it.further_reads(&requests)).collect()
    }

    fn changes(&self, number: &mut dyn FnMut() -> u64) -> Vec<Request> {
        let Workload { checker, listed } = &self.workload;
        let mut changes = checker.as_ref().map(|it| it.changes(number)).unwrap_or_default();
        let mut skipped = BTreeSet::from_iter(self.may_fail.iter().map(String::as_str));
        let firsts = listed.iter().filter(|listed| skipped.insert(type_of(listed)));
        changes.extend(firsts.map(|listed| numbered(listed, number() as u32)));
        changes
    }

    fn examples(&self, first: u64) -> Vec<(String, Request)> {
        let Workload { checker, listed } = &self.workload;
        let mut numbers = first..;
        let mut number = || numbers.next().expect("the range has no end");
        let changes = checker.as_ref().map(|it| it.changes(&mut number)).unwrap_or_default();
        let (changes, shared) = (changes.into_iter(), number() as u32);
        let listed = listed.iter().map(|it| numbered(it, shared));
        let named = |request: Request| Some((self.name_of(&request)?, request));
        let mut seen = BTreeSet::new();
        let all = changes.chain(listed).chain(self.reads()).filter_map(named);
        all.filter(|(name, _)| seen.insert(name.clone())).collect()
    }

    fn random_example(
        &self,
        kind: usize,
        first: u64,
        earlier: &[Asked<Request>],
    ) -> Option<Request> {
        let (name, example) = self.examples(first).into_iter().nth(kind)?;
        let Some(checker) = &self.workload.checker else { return Some(example) };
        let keys = Keys::fixed(checker.keys().min(READ_KEYS));
        let latest = &earlier[earlier.len().saturating_sub(LATEST_REQUESTS)..];
        let earlier = Vec::from_iter(latest.iter().map(|it| it.request.clone()));
        let draw = Draw { number: first, times: u32::MAX, keys, earlier: &earlier };
        let rng = &mut Rng::new(first, "example", 0);
        let mut drawn = (0..DRAWS).map(|_| checker.draw(&draw, rng));
        drawn.find(|it| self.name_of(it).as_ref() == Some(&name)).or(Some(example))
    }

    fn keys_of_transactions(&self) -> Option<u64> {
        let checker = self.workload.checker.as_ref()?;
        matches!(checker.reads()[..], [Request::Transaction { .. }]).then(|| checker.keys())
    }

    fn rival(&self, Example { kind, round, .. }: Example, number: u64) -> Option<Request> {
        let checker = self.workload.checker.as_ref()?;
        let keys = Keys::of_round(checker.keys(), round.into(), kind == 0);
        let draw = Draw { number, times: u32::MAX, keys, earlier: &[] };
        Some(checker.draw(&draw, &mut Rng::new(number, "rival", 0)))
    }

    fn name_of(&self, request: &Request) -> Option<String> {
        Some(type_of(&body(request)?).to_owned())
    }

    fn variations(&self) -> Vec<Variation> {
        let flows = if self.has_flows { self.examples(0) } else { Vec::new() };
        let of_flow = |(kind, (name, _)): (u32, (String, _))| {
            [double::variation(kind, &name), notes::stop(kind, &name)]
        };
        (0..).zip(flows).flat_map(of_flow).collect()
    }

    fn vary(&self, request: &Request, note: &str) -> Option<Request> {
        match note {
            double::KEY => double::double_click(request),
            _ => notes::with_note(request, note),
        }
    }

    fn is_self_contained(&self) -> bool {
        self.has_flows
    }

    fn is_read(&self, request: &Request) -> bool {
        request.is_repeatable()
    }

    fn type_of_change(&self, request: &Request) -> Option<String> {
        let body = body(request).filter(|_| !request.is_repeatable())?;
        let kind = type_of(&body);
        // A log may have the requests of another workload.
        let is_demanded =
            |change: &Request| self::body(change).is_some_and(|it| it["type"] == kind);
        self.changes(&mut || 0).iter().any(is_demanded).then(|| kind.to_owned())
    }

    fn next(&self, tries: &Tries<'_, Request, Answer>, number: u64) -> Option<Request> {
        let Workload { checker, listed } = &self.workload;
        let request @ Request::Listed(_) = tries.request() else {
            return Some(tries.retry(checker.as_deref()?, number));
        };
        // A request may need another one before it, so it alternates with each of the list.
        let (body, is_other) = (body(request)?, !tries.count().is_multiple_of(2));
        let fitting = listed.iter().filter(|it| is_other || type_of(it) == type_of(&body));
        Some(numbered(fitting.cycle().nth(tries.count() / 2)?, number as u32))
    }

    fn shows_changes(&self, tries: &Tries<'_, Request, Answer>) -> Verdict {
        self.workload.checker.as_deref().map_or(Ok(()), |checker| tries.show_changes(checker))
    }

    fn gap(&self, history: &History<Request, Answer>) -> Option<CounterKind<'static>> {
        self.workload.checker.as_ref()?.gap(history)
    }

    fn is_declined(&self, answer: &Answer) -> bool {
        matches!(answer, Answer::Declined(_))
    }

    fn doubtful_refusals(&self) -> &[String] {
        &self.without_declined
    }

    fn further_tries(&self) -> usize {
        let Workload { checker, listed } = &self.workload;
        checker.as_ref().map_or(0, |it| it.further_tries()).max(2 * listed.len())
    }

    fn remedy(&self, change: &Request) -> String {
        let (Request::Listed(_), Some(body)) = (change, body(change)) else { return String::new() };
        if self.has_flows {
            return ". If a working system may decline the flow, add its name to `clients.may_fail`".to_owned();
        }
        let how = match type_of(&body) {
            kind if self.without_declined.iter().any(|it| it == kind) => {
                format!("list that status in `clients.http.{kind}.declined`")
            }
            _ => "answer with the code 22 (in HTTP, with a status of `declined`)".to_owned(),
        };
        format!(
            ". If a working system may decline it, {how}, or add its type to `clients.may_fail`"
        )
    }
}
