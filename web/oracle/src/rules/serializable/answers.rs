//! Compares the answers of a run with those of its reference runs: during a race, and at rest.

use stormglass_findings::Flaw;
use stormglass_flows::{Replay, Sign};

use crate::finding::{Complaint, Finding, HONEST, minutes};
use crate::knowledge::Knowledge;
use crate::ledger::{BadAnswer, Scripted};
use crate::references::pages::PageChange;
use crate::references::{OfFlow, Reference};
use crate::rules::recorded::Record;
use crate::rules::run::Run;
use crate::script::Action;
use crate::status::{NOT_FOUND, UNAUTHORIZED};
use crate::steps::StepId;
use crate::thresholds::{BURST, QUIET, STALE};

impl Knowledge {
    /// The requests with which the checker reads the pages of a script's first user, and that of the user before.
    pub fn reads_at_rest(&self, scripted: &Scripted) -> Vec<Replay> {
        let Some(known) = self.references.flows.get(scripted.flow) else { return Vec::new() };
        let script = &scripted.script;
        if script.first.is_empty() || script.has_several_users() {
            return Vec::new();
        }
        let own = &scripted.replays()[0];
        let mut all = Vec::from_iter(known.pages.iter().filter_map(|read| own.at(*read)));
        if let Some(((read, _), earlier)) = known.lasting.as_ref().zip(scripted.earlier.as_ref()) {
            all.extend(earlier.at(*read).filter(|_| script.gives_up() && !script.retries));
        }
        all
    }
}

/// True if two equal requests have got the same credentials. A link that only confirms an address may work twice.
fn is_harmless_double(scripted: &Scripted) -> bool {
    let [Some(one), Some(other)] =
        scripted.replies.each_ref().map(|it| it.first()?.success.as_ref())
    else {
        return false;
    };
    let before = scripted.start.first();
    scripted.script.first == scripted.script.second
        && scripted.script.joins_replay()
        && one.credentials_since(before) == other.credentials_since(before)
}

impl Run<'_> {
    /// The finding of a race whose requests have all succeeded, although each serial order refuses one.
    pub(in crate::rules) fn exceeded_limit(&self) -> Option<Finding> {
        let (scripted, known) = self.scripted()?;
        let (script, flow) = (&scripted.script, scripted.flow);
        let references = known.of_script(script).filter(|it| !it.is_empty())?;
        let is_refused = references.iter().all(|it| it.failure.is_some());
        if !is_refused || !scripted.has_succeeded(&known.writes) || is_harmless_double(scripted) {
            return None;
        }
        let mut racing = Vec::from_iter(script.racing_steps().map(|step| StepId { flow, step }));
        racing.sort();
        let (earlier, later) = (*racing.first()?, *racing.last()?);
        let count =
            1 + references[0].successes.iter().filter(|(_, step)| *step == later.step).count();
        let new = |harm: &str, fact| Complaint::new(Flaw::OverLimit, later, harm, fact);
        let complaint = if let Some(column) = script.lowered_column() {
            new(
                &format!("exceeds {column}"),
                format!("{column} is enough for one user, and two succeed"),
            )
        } else if earlier != later {
            let other = self.steps.operation(earlier);
            let fact = "in a serial run, the later of the two is refused".to_owned();
            new(&format!("succeeds together with {other}"), fact).about(other)
        } else if script.first == script.second {
            let fact =
                format!("it succeeds {count} times, and a serial run refuses request {count}");
            new("succeeds once too often", fact)
        } else {
            let fact = format!(
                "it succeeds for {count} items of one user, and a serial run refuses item {count}"
            );
            new("succeeds once too often", fact)
        };
        let is_lowered = script.lowered_column().is_some();
        let is_involved = |step: &StepId| {
            racing.contains(step) || is_lowered && step.flow == flow && *step > later
        };
        let works = self.footprints.works.iter().filter(|(step, _)| is_involved(step));
        let mut tables =
            Vec::from_iter(works.flat_map(|(_, work)| &work.tables).map(String::as_str));
        if let Some(column) = script.lowered_column().filter(|it| tables.contains(&&*it.table)) {
            tables = vec![&column.table];
        }
        let excuse = self.record_of_loser(&racing, is_lowered);
        Some(complaint.among(self.steps).in_tables(tables).unless(excuse))
    }

    /// The finding of a script whose requests go unanswered or lose their login, unlike those of a serial run.
    pub(in crate::rules) fn failed_requests(&self) -> Option<Finding> {
        let (scripted, known) = self.scripted().filter(|(it, _)| !it.is_off_course)?;
        let (script, id) = (&scripted.script, |step| StepId { flow: scripted.flow, step });
        known.of_script(script)?;
        let is_logged_out = scripted
            .replies
            .iter()
            .flatten()
            .any(|it| it.status == UNAUTHORIZED && it.success.is_none());
        let complaint = match script.before.last()? {
            Action::Burst(step) if scripted.is_jammed => {
                let harm = format!("stalls if {BURST} requests arrive at once");
                let fact = format!(
                    "none is answered within {QUIET:?}, and a single one is answered at once"
                );
                Complaint::new(Flaw::Jam, id(*step), harm, fact)
            }
            _ if script.pause > 0 && is_logged_out => {
                let fact = format!(
                    "after a pause of {} s, a request gets {UNAUTHORIZED}; in a serial run, none does",
                    script.pause
                );
                Complaint::new(
                    Flaw::Expiry,
                    id(script.open_step()?),
                    "loses an expired login",
                    fact,
                )
            }
            _ => return None,
        };
        Some(complaint.among(self.steps))
    }

    /// The findings about the pages that a script's user reads at rest.
    pub(in crate::rules) fn wrong_pages(&self) -> Vec<Finding> {
        let Some((scripted, known)) = self.scripted() else { return Vec::new() };
        let (script, replays) = (&scripted.script, scripted.replays());
        let references = match self.references_of_script() {
            None if known.keeps_order(script) => {
                self.references_of_user(scripted.flow, replays[0].number()).all()
            }
            own => own,
        };
        // A step may have been sent too often to have a reference run. Its pages must still work, and show a success.
        let references = references.unwrap_or_else(|| {
            let Some(step) = script.open_step().filter(|_| known.keeps_order(script)) else {
                return Vec::new();
            };
            let undone = known.before(step).filter(|_| !scripted.has_succeeded(&known.writes));
            undone.into_iter().chain(known.before(step + 1)).collect()
        });
        let mut all = Vec::new();
        for &read in &known.pages {
            for position in
                script.replays_of_first_user().into_iter().filter(|it| *it < replays.len())
            {
                all.extend(self.wrong_page(
                    (scripted, known),
                    &references,
                    (read, position),
                    &replays,
                ));
            }
        }
        all.extend(self.lost_page_of_earlier_user(scripted, known));
        all
    }

    fn wrong_page(
        &self,
        (scripted, known): (&Scripted, &OfFlow),
        references: &[&Reference],
        (read, position): (usize, usize),
        replays: &[Replay],
    ) -> Option<Finding> {
        let (script, id) = (&scripted.script, |step| StepId { flow: scripted.flow, step });
        let writes = Vec::from_iter(script.racing_steps().filter(|it| known.writes.contains(it)));
        let (earliest, latest) = (*writes.iter().min()?, *writes.iter().max()?);
        let after = Vec::from_iter(references.iter().filter_map(|it| it.signs(read, position)));
        let is_shared = self.context.knowledge.shared.contains(&id(read));
        let signs = replays[position].signs(self.end.answers.get(&(replays[0].number(), read))?);
        // After an error, a redirect may lead to its message.
        let is_unseen =
            script.gives_up() && scripted.replies[0].last().is_some_and(|it| it.status >= 300);
        let is_written =
            scripted.has_succeeded(&known.writes) && !is_unseen && after.len() == references.len();
        // The page may have stayed as it was before either write.
        let (change, (flaw, sign)) = [earliest, latest].into_iter().find_map(|write| {
            let before = known.before(write)?.signs(read, 0).filter(|_| position == 0);
            let change = PageChange::of(before, &after, is_shared)?;
            change.flaw(&signs, is_written).map(|flaw| (change, flaw))
        })?;
        let (write, page) = (id(latest), self.steps.operation(id(read)));
        let sign = match sign {
            Sign::Status(status) => format!("status {status}"),
            Sign::Text(nth) => format!("{:?}", replays[position].texts().get(nth)?.1),
            Sign::Field(path, value) => format!("{path} = {value}"),
        };
        let (harm, fact) = match flaw {
            Flaw::Broken => (
                format!("leaves {page} broken"),
                format!("{page} keeps getting {sign}, unless the user retries"),
            ),
            Flaw::Access => (
                format!("does not end the access to {page}"),
                format!(
                    "{page} still gets {sign} after {}, and in a serial run it gets {}",
                    minutes(self.context.knowledge.time_to_catch_up()),
                    change.after
                ),
            ),
            Flaw::Stale => (
                format!("leaves {page} out of date"),
                format!("{page} still has {sign} after {}", minutes(STALE)),
            ),
            _ => (
                "loses a value".to_owned(),
                format!("{page} still lacks {sign} after {}", minutes(STALE)),
            ),
        };
        // A record excuses only a flaw that a failed write may leave.
        let excuse = self.record_up_to(write, Record::FailedOrUnfinished);
        let excuse = excuse.filter(|_| change.flaw(&signs, false).is_none());
        Some(Complaint::new(flaw, write, harm, fact).about(page).among(self.steps).unless(excuse))
    }

    /// A restart may end a session, so a page that depends on a cookie does not count.
    fn lost_page_of_earlier_user(&self, scripted: &Scripted, known: &OfFlow) -> Option<Finding> {
        let ((read, texts), earlier) = known.lasting.as_ref().zip(scripted.earlier.as_ref())?;
        let has_cookie =
            earlier.at(*read)?.request("").headers.iter().any(|(name, _)| name == "Cookie");
        let answer = self.end.answers.get(&(earlier.number(), *read))?;
        if has_cookie || ![200, NOT_FOUND].contains(&answer.status) {
            return None;
        }
        let Sign::Text(nth) = *texts.difference(&earlier.signs(answer)).next()? else {
            return None;
        };
        let id = |step| StepId { flow: scripted.flow, step };
        let page = self.steps.operation(id(*read));
        let fact = format!("{page} no longer has {:?}", earlier.texts().get(nth)?.1);
        let step = id(scripted.script.open_step()?);
        let complaint = Complaint::new(Flaw::Lost, step, "loses the data of an earlier user", fact);
        Some(complaint.about(page).among(self.steps))
    }

    pub(in crate::rules) fn foreign_values(&self) -> Vec<Finding> {
        let finding = |(step, BadAnswer { text, .. }): (&StepId, &BadAnswer)| {
            let fact = format!("its answer has {text:?}, which another user has typed");
            Complaint::new(Flaw::Foreign, *step, "shows foreign data", fact).among(self.steps)
        };
        self.ledger.foreign.iter().map(finding).collect()
    }

    pub(in crate::rules) fn unusual_answers(&self) -> Vec<Finding> {
        let finding = |(step, BadAnswer { replay, text }): (&StepId, &BadAnswer)| Finding {
            property: HONEST,
            flaw: None,
            name: self.steps.finding(format!("answer: {}", self.steps.label(*step)), "", *step),
            companions: Vec::new(),
            detail: format!("{} has a status of success, but {text}", self.steps.describe(*step)),
            residue: None,
            replays: vec![*replay],
            excuse: None,
        };
        self.ledger.unusual.iter().map(finding).collect()
    }
}
