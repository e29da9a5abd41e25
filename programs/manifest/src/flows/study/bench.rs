//! Sends the requests of the study, and measures the changes of the data. Each call waits for its result.

use std::collections::BTreeSet;
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;

use stormglass_decoders::secrets::masked;
use stormglass_flows::{Difference, Progress, Replay};
use stormglass_http::Response;
use stormglass_machine::{NodeId, Time};
use stormglass_oracle::data::files::FileNames;
use stormglass_oracle::data::snapshot::{Change, Snapshot};
use stormglass_oracle::footprints::commits::{Behaviour, Course};
use stormglass_oracle::gaps::Gap;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{DELAY, LATE, MOST_COMMITS, MOST_PAUSES, PAUSE, QUIET};
use stormglass_process::internal::{Branch, Commits, Exchange, HttpRequest, Laboratory};

use super::seen::Seen;
use super::survey::Survey;
use super::waiting::Waiting;
use crate::Manifest;
use crate::error::excerpt;
use crate::flows::burst::Burst;
use crate::flows::stores::{Limit, Session, file_names};
use crate::flows::{Flows, day, unix_time};
use crate::manifest::Role;

/// Number of the lines of output that are shown for a refusal, and for an error of the server.
const LAST_LINES: [usize; 2] = [4, 20];

/// A step that has not succeeded.
pub(super) struct Stuck {
    pub(super) problem: String,
    /// The server has probably printed the cause.
    pub(super) is_error_of_server: bool,
    pub(super) difference: Option<Difference>,
    pub(super) answer: Option<Response>,
}

impl Stuck {
    fn of(difference: Difference, answer: Option<Response>) -> Stuck {
        let is_error_of_server = answer.as_ref().is_some_and(|it| it.status >= 500);
        Stuck {
            problem: difference.to_string(),
            is_error_of_server,
            difference: Some(difference),
            answer,
        }
    }
}

pub(super) struct Bench<'s, 'l> {
    pub(super) manifest: &'s Manifest,
    flows: &'s Flows,
    laboratory: &'s mut Laboratory<'l>,
    pub(super) survey: Survey,
    pub(super) behaviour: Behaviour,
    pub(super) latest: Snapshot,
    /// Data have changed long after a request.
    pub(super) has_seen_late_work: bool,
    /// It waits for such work before it takes the data as settled.
    pub(super) awaits_late_work: bool,
    watch: Option<Watch>,
    pub(super) seen: Seen,
    /// The data have not come to rest after a step.
    pub(super) has_unsettled_step: bool,
    pub(super) gaps: BTreeSet<Gap>,
}

/// The commits of a step so far.
struct Watch {
    latest: Snapshot,
    commits: Vec<Change>,
    /// Number of the readings.
    readings: usize,
    /// A server was too busy for a reading.
    has_missed_commit: bool,
}

impl<'s, 'l> Bench<'s, 'l> {
    pub(super) fn new(
        manifest: &'s Manifest,
        flows: &'s Flows,
        laboratory: &'s mut Laboratory<'l>,
    ) -> Result<Self, String> {
        let mut survey = if manifest.compares_data() {
            Survey::new(manifest, laboratory)?
        } else {
            Survey::default()
        };
        Ok(Bench {
            manifest,
            flows,
            laboratory,
            latest: survey.base.clone(),
            has_unsettled_step: false,
            gaps: take(&mut survey.gaps),
            survey,
            behaviour: Behaviour::default(),
            has_seen_late_work: false,
            awaits_late_work: false,
            watch: None,
            seen: Seen::default(),
        })
    }

    pub(super) fn ask(&mut self, request: HttpRequest) -> Result<Result<Response, Stuck>, String> {
        let mut exchange = Exchange::new(request, self.now() + LATE);
        loop {
            let now = self.now();
            if let Some(ended) = exchange.advance(self.laboratory.kernel(), now) {
                let stuck = |failure| Stuck {
                    problem: format!("{failure}"),
                    is_error_of_server: true,
                    difference: None,
                    answer: None,
                };
                return Ok(ended.map_err(stuck));
            }
            self.wait(exchange.deadline())?;
        }
    }

    /// True if no request of a burst is answered.
    pub(super) fn is_jammed_by(&mut self, request: &HttpRequest) -> Result<bool, String> {
        let mut burst = Burst::new(request, self.now());
        loop {
            match burst.advance(self.laboratory.kernel()) {
                Some(is_jammed) => return Ok(is_jammed),
                None if !burst.is_jammed => return Ok(false),
                None => self.wait(burst.deadline)?,
            }
        }
    }

    /// Sends a request, and closes its connection while the first statement of its server is under way.
    pub(super) fn hang_up(&mut self, request: HttpRequest) -> Result<(), String> {
        self.slow_down_all(DELAY);
        let mut exchange = Exchange::new(request, self.now() + LATE);
        let leaves = self.now() + DELAY / 2;
        while let now = self.now()
            && now < leaves
            && exchange.advance(self.laboratory.kernel(), now).is_none()
        {
            self.wait(leaves)?;
        }
        exchange.hang_up(self.laboratory.kernel());
        Ok(())
    }

    /// Lets each request of each server take longer from now on.
    pub(super) fn slow_down_all(&mut self, delay: Duration) {
        self.laboratory.delay_requests(&self.manifest.nodes_of(Role::Server), delay);
    }

    pub(super) fn show(&mut self, activity: &str) {
        self.laboratory.show(masked(activity));
    }

    pub(super) fn branch(&mut self) -> Result<Branch, String> {
        self.laboratory.branch()
    }

    pub(super) fn day(&mut self) -> u64 {
        day(self.laboratory.kernel())
    }

    /// The servers that answer requests, and the workers, which only send them.
    pub(super) fn services_and_workers(&self) -> (Vec<NodeId>, Vec<NodeId>) {
        self.manifest.nodes_of(Role::Server).into_iter().partition(|it| self.laboratory.serves(*it))
    }

    /// Makes the current step of a replay, while each request of some nodes takes longer. Returns true if the step succeeds.
    pub(super) fn slow_step(
        &mut self,
        replay: &mut Replay,
        nodes: &[NodeId],
        delay: Duration,
    ) -> Result<bool, String> {
        self.laboratory.delay_requests(nodes, delay);
        let answer = self.step(replay);
        self.laboratory.delay_requests(&[], delay);
        Ok(answer?.is_ok())
    }

    pub(super) fn unix_time(&mut self) -> u64 {
        unix_time(self.laboratory.kernel())
    }

    pub(super) fn file_names(&self) -> FileNames {
        let outside = self.manifest.nodes_of(Role::Outside).pop();
        file_names(self.laboratory.peers(), &self.manifest.nodes_of(Role::Server), outside)
            .unwrap_or_default()
    }

    /// Sets the column of a limit. Returns false if its database refuses that.
    pub(super) fn set(&mut self, limit: &Limit, number: i128) -> Result<bool, String> {
        let (address, deadline) = (&self.servers()[limit.server], self.now() + LATE);
        let Some(mut session) =
            Session::setting(address, &limit.column, number, self.laboratory.kernel())
        else {
            return Ok(false);
        };
        let result = loop {
            match session.advance(self.laboratory.kernel()) {
                Ok(None) if self.now() < deadline => self.wait(deadline)?,
                result => break result,
            }
        };
        session.close(self.laboratory.kernel());
        Ok(matches!(result, Ok(Some(_))))
    }

    pub(super) fn servers(&self) -> Vec<stormglass_stores::Address> {
        self.survey.stores.addresses(&self.manifest.logins())
    }

    /// Makes the remaining steps of a replay. Returns the failure that ends it.
    pub(super) fn finish(&mut self, replay: &mut Replay) -> Result<Option<Stuck>, String> {
        while replay.step().is_some() {
            if let Err(stuck) = self.step(replay)? {
                return Ok(Some(stuck));
            }
        }
        Ok(None)
    }

    pub(super) fn mail(&self) -> Vec<Arc<str>> {
        crate::outside::messages(
            self.laboratory.peers(),
            self.manifest.nodes_of(Role::Outside).pop(),
        )
    }

    /// Waits for the mail that the current step needs. Returns the reason if it cannot be sent.
    fn prepare(&mut self, replay: &mut Replay) -> Result<Option<Difference>, String> {
        loop {
            let mail = self.mail();
            match replay.prepare(
                &mut || unix_time(self.laboratory.kernel()),
                &mail,
                &self.seen.fresh,
            ) {
                Progress::Next => return Ok(None),
                Progress::Again(pause) => self.sleep(pause)?,
                Progress::Differs(difference) => return Ok(Some(difference)),
            }
        }
    }

    /// The request that the current step of a replay will send.
    pub(super) fn request(&mut self, replay: &mut Replay) -> Result<HttpRequest, String> {
        self.prepare(replay).map(|_| self.flows.request(0, replay))
    }

    /// Makes the current step of a replay, and returns its answer.
    pub(super) fn step(&mut self, replay: &mut Replay) -> Result<Result<Response, Stuck>, String> {
        self.attempt(replay, false)
    }

    /// The same for a step that may have succeeded before.
    pub(super) fn attempt(
        &mut self,
        replay: &mut Replay,
        is_retry: bool,
    ) -> Result<Result<Response, Stuck>, String> {
        let answer = if is_retry { Replay::answer_to_retry } else { Replay::answer };
        loop {
            if let Some(difference) = self.prepare(replay)? {
                return Ok(Err(Stuck::of(difference, None)));
            }
            let response = match self.ask(self.flows.request(0, replay))? {
                Ok(response) => response,
                stuck => return Ok(stuck),
            };
            let (flow, step) =
                (self.flows.all().position(|it| it.name() == replay.flow().name()), replay.step());
            match answer(replay, response.status, &response.headers, &response.body) {
                Progress::Next => {
                    flow.zip(step).inspect(|&(flow, step)| {
                        self.seen.add(StepId { flow, step }, replay, &response)
                    });
                    return Ok(Ok(response));
                }
                Progress::Again(pause) => self.sleep(pause)?,
                Progress::Differs(difference) => {
                    return Ok(Err(Stuck::of(difference, Some(response))));
                }
            }
        }
    }

    /// The refusals of providers, and the output of the server that has failed a step, on further lines of an error.
    pub(super) fn state_of_server(&mut self, stuck: &Stuck) -> String {
        let (host, servers) = (&self.flows.site.hosts[0], self.manifest.nodes_of(Role::Server));
        let is_asked = |it: &NodeId| {
            [&self.manifest.host(*it), &self.manifest.group_of(*it).name].contains(&host)
        };
        let server = servers.into_iter().find(is_asked);
        let outside = self.manifest.nodes_of(Role::Outside).pop();
        let problems = outside
            .into_iter()
            .flat_map(|it| crate::outside::problems(self.laboratory.peers(), it));
        let problems = String::from_iter(problems.map(|it| format!("\nNote that {it}.")));
        let Some(node) = server else { return problems };
        if stuck.difference.is_none() {
            return problems + &self.laboratory.state_of(node);
        }
        let output = self.laboratory.output_of(node);
        let count = LAST_LINES[usize::from(stuck.is_error_of_server)];
        let lines = Vec::from_iter(
            output
                .lines()
                .rev()
                .take(count)
                .map(|it| format!("\n    {}", excerpt(&masked(it), 200))),
        );
        match String::from_iter(lines.into_iter().rev()) {
            lines if lines.is_empty() => problems,
            lines => format!("{problems}\nThe last output of {}:{lines}", self.manifest.host(node)),
        }
    }

    /// The patterns of the outside calls that have had a known idempotency key.
    pub(super) fn repeated_calls(&self) -> Vec<String> {
        let outside = self.manifest.nodes_of(Role::Outside).into_iter();
        outside.flat_map(|it| crate::outside::repeated(self.laboratory.peers(), it)).collect()
    }

    /// Makes the current step of a replay, and [settles](Self::settle). Returns its answer, its commits and its change.
    pub(super) fn watched_step(
        &mut self,
        step: StepId,
        replay: &mut Replay,
        expects_change: bool,
    ) -> Result<Result<(Response, Course, Change), Stuck>, String> {
        let (before, nodes) = (self.latest.clone(), self.survey.nodes_with_files());
        // The earlier steps of the replay may not have settled.
        if self.awaits_late_work {
            self.measure()?;
        }
        self.laboratory.keep_commits(&nodes, true);
        self.survey.has_thawed = false;
        self.watch = Some(Watch {
            latest: self.latest.clone(),
            commits: Vec::new(),
            readings: 0,
            has_missed_commit: false,
        });
        let answer = self.step(replay)?;
        let count = self.watch.as_ref().map_or(0, |it| it.commits.len());
        self.settle(expects_change)?;
        self.laboratory.keep_commits(&nodes, false);
        let mut watch = self.watch.take().expect("it was begun above");
        let mut with_commits = self.latest.clone();
        with_commits.stores.retain(|_, it| it.has_commits);
        let unseen = with_commits.since(&watch.latest, &self.survey.base).tables;
        if watch.has_missed_commit
            || self.survey.has_thawed
            || !unseen.is_subset(&self.behaviour.restless_tables)
        {
            self.behaviour.has_gaps = true;
            self.gaps.insert(Gap::UnseenCommits(self.flows.describe(step)));
        }
        watch.add(self.latest.clone(), &self.survey.base);
        watch.commits.iter().for_each(|it| self.behaviour.seen.add(it, false));
        let course = Course {
            later: watch.commits.split_off(count),
            prompt: watch.commits,
            typed: replay.fresh_values(),
        };
        let change = self.latest.since(&before, &self.survey.base);
        let partial = change.partial.difference(&self.behaviour.restless_tables);
        self.gaps.extend(partial.cloned().map(Gap::ManyRows));
        Ok(answer.map(|it| (it, course, change)))
    }

    /// Waits without a request, and returns the changes of that time.
    pub(super) fn idle(&mut self) -> Result<Change, String> {
        self.sleep(LATE)?;
        self.measure()
    }

    /// Returns the changes of requests that no job follows.
    pub(super) fn glance(&mut self) -> Result<Change, String> {
        self.sleep(PAUSE)?;
        self.measure()
    }

    /// Waits until the data rest, and returns their changes since the last reading.
    pub(super) fn settle(&mut self, expects_change: bool) -> Result<Change, String> {
        let (before, mut waited) = (self.latest.clone(), Duration::ZERO);
        for nth in 0..MOST_PAUSES {
            let pause = match (self.awaits_late_work, nth, expects_change) {
                (true, ..) => LATE,
                (false, 0, false) => PAUSE,
                _ => QUIET,
            };
            self.sleep(pause)?;
            let change = self.measure()?;
            if !self.behaviour.is_significant(&change) {
                break;
            }
            self.has_seen_late_work |= waited >= QUIET;
            self.has_unsettled_step |= nth + 1 == MOST_PAUSES;
            waited += pause;
        }
        Ok(self.latest.since(&before, &self.survey.base))
    }

    /// Reads the data, and returns their changes since the last reading.
    pub(super) fn measure(&mut self) -> Result<Change, String> {
        let before = std::mem::replace(&mut self.latest, self.survey.snapshot(self.laboratory)?);
        let change = self.latest.since(&before, &self.survey.base);
        self.behaviour.seen.add(&change, false);
        Ok(change)
    }
}

impl Waiting for Bench<'_, '_> {
    fn now(&mut self) -> Time {
        self.laboratory.now()
    }

    /// During a [watched step](Self::watched_step), it reads the data after each commit.
    fn wait(&mut self, latest: Time) -> Result<(), String> {
        let Some(watch) = self.watch.as_mut().filter(|it| it.readings < MOST_COMMITS) else {
            return self.laboratory.wait(latest);
        };
        let Commits { has_sync, embedded } = self.laboratory.wait_for_commit(latest)?;
        let of_servers = (has_sync && !self.survey.stores.servers.is_empty()).then_some(None);
        for files in embedded.into_iter().map(Some).chain(of_servers) {
            let mut snapshot =
                Snapshot { calls: self.survey.calls(self.laboratory), ..watch.latest.clone() };
            watch.add(snapshot.clone(), &self.survey.base);
            match files {
                Some((node, files)) => self.survey.renew_files(node, &files, &mut snapshot),
                None => {
                    watch.has_missed_commit |=
                        !self.survey.renew_servers(self.laboratory, &mut snapshot)?
                }
            }
            watch.add(snapshot, &self.survey.base);
            watch.readings += 1;
        }
        Ok(())
    }
}

impl Watch {
    fn add(&mut self, snapshot: Snapshot, base: &Snapshot) {
        let change = snapshot.since(&self.latest, base);
        self.commits
            .extend((!change.tables.is_empty() || !change.calls.is_empty()).then_some(change));
        self.latest = snapshot;
    }
}
