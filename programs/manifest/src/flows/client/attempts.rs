//! Notes each attempt of a step in the ledger, and decides how the user reacts to its answer.

use std::time::Duration;

use stormglass_flows::{Difference, Form, Marks, Progress};
use stormglass_http::Response;
use stormglass_machine::Time;
use stormglass_oracle::ledger::{Attempt, BadAnswer};
use stormglass_oracle::status::{INTERNAL_ERROR, is_refusal};
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::PAUSE;
use stormglass_process::internal::{Failure, HttpRequest};

use super::Client;
use super::state::Open;
use crate::http::Meaning;
use crate::requests::{Answer, Text};

/// The reaction of a user to an attempt.
enum Reaction {
    NextStep,
    Poll(Duration),
    /// Another attempt may succeed.
    Error(String),
    End(Answer),
}

impl Client {
    pub(super) fn begin_attempt(&mut self, open: &mut Open, step: StepId) -> HttpRequest {
        self.ledger.waiting.insert(open.number, open.replay.clone());
        self.ledger.latest = Some((step, open.number));
        let (replay, replay_began) = (open.number, open.began);
        self.ledger.note_request(Attempt { step, replay, replay_began, sent: self.time });
        *self.attempts(step, open) += 1;
        open.sent += 1;
        self.flows.request(open.client, &open.replay)
    }

    /// Returns the pause before the next request, or else the end of the replay.
    pub(super) fn end_attempt(
        &mut self,
        open: &mut Open,
        step: StepId,
        ended: Result<Response, Failure>,
        sent: Time,
    ) -> Result<Duration, Option<Answer>> {
        self.ledger.waiting.remove(&open.number);
        self.ledger.end_request(step, open.number, self.time);
        open.status = ended.as_ref().ok().map(|it| it.status);
        let error = match &ended {
            Ok(response) => (response.status >= 400).then(|| format!("HTTP {}", response.status)),
            Err(Failure::NotSent(_)) => None,
            Err(failure) => Some(failure.to_string()),
        };
        let reaction = match ended {
            Ok(response) => Some(self.read(open, step, &response, sent)),
            Err(Failure::TimedOut) => None,
            Err(Failure::Broken(reason)) => Some(Reaction::Error(reason)),
            Err(Failure::NotSent(reason)) => {
                open.sent -= 1;
                *self.attempts(step, open) -= 1;
                Some(Reaction::Error(reason))
            }
        };
        // A recording may expect a refusal.
        if let Some(text) = error.filter(|_| !matches!(reaction, Some(Reaction::NextStep))) {
            self.ledger.errors.entry((step, open.number)).or_insert((self.time, text));
        }
        let Some(reaction) = reaction else { return Err(None) };
        if let Reaction::Error(reason) = &reaction {
            open.errors += 1;
            if open.sent > 0 {
                self.ledger
                    .errors
                    .entry((step, open.number))
                    .or_insert((self.time, reason.clone()));
            }
            open.first_error.get_or_insert_with(|| self.at(step, reason));
        }
        Ok(match reaction {
            Reaction::NextStep => {
                (open.sent, open.errors) = (0, 0);
                Duration::ZERO
            }
            Reaction::Poll(pause) => pause,
            Reaction::Error(_) if open.errors < open.attempts => PAUSE,
            Reaction::Error(reason) if (step.step, open.sent) == (0, 0) => {
                return Err(Some(Answer::Failed(self.at(step, &reason))));
            }
            Reaction::Error(reason) => {
                return Err(Some(Answer::Unknown(self.at(step, &reason))));
            }
            Reaction::End(answer) => return Err(Some(answer)),
        })
    }

    /// The count to which the next attempt of a replay belongs.
    fn attempts(&mut self, step: StepId, open: &Open) -> &mut u32 {
        let tally = self.ledger.tally(step, open.number);
        if open.sent == 0 { &mut tally.unanswered } else { &mut tally.repeated }
    }

    pub(super) fn at(&self, step: StepId, problem: &dyn std::fmt::Display) -> Text {
        let problem = self.mask.text(&problem.to_string());
        Text(format!("step {}, {}: {problem}", self.flows.number(step), self.flows.label(step)))
    }

    /// Counts a step as answered, unless its answer or the page after its redirect may report an error.
    fn count(&mut self, open: &mut Open, step: StepId, response: &Response, is_expected: bool) {
        let Response { status, headers, body, .. } = response;
        let marks = Marks::of(headers, body);
        let is_news = *status < 400 && self.studied.is_news(step, &marks);
        open.has_news |= is_news;
        self.note_reply(open, step.step, *status, is_expected && !is_news);
        let is_write = !open.replay.flow().steps()[step.step].is_read();
        let is_shown = *status < 300 && !body.is_empty();
        let earlier = open.unseen.take_if(|_| is_write || is_shown);
        if let Some(write) = earlier.filter(|_| is_news && !is_write && marks.is_page()) {
            let tally = self.ledger.tally(write, open.number);
            (tally.answered, tally.unanswered) = (tally.answered - 1, tally.unanswered + 1);
        }
        if is_expected && !is_news {
            let tally = self.ledger.tally(step, open.number);
            (tally.answered, tally.unanswered) = (tally.answered + 1, tally.unanswered - 1);
            if is_write && !is_shown {
                open.unseen = Some(step);
            }
        }
    }

    fn read(&mut self, open: &mut Open, step: StepId, response: &Response, sent: Time) -> Reaction {
        let Response { status, headers, body, may_be_cut, .. } = response;
        let is_retry = open.errors > 0 && open.sent > 1;
        let progress = match is_retry {
            true => open.replay.answer_to_retry(*status, headers, body),
            false => open.replay.answer(*status, headers, body),
        };
        // A retry may rightly get another answer, and a crash may cut one that has no length.
        let is_usual = !self.has_changed_order(open);
        let is_comparable = is_usual
            && !self.is_reversed()
            && !is_retry
            && !may_be_cut
            && !matches!(progress, Progress::Again(_) | Progress::Differs(Difference::Error(_)));
        if let Some(usual) = self.studied.form_of(step, *status).filter(|_| is_comparable) {
            let lack = Form::of(*status, headers, body).lacks(usual);
            self.ledger
                .unusual
                .extend(lack.map(|text| (step, BadAnswer { replay: open.number, text })));
        }
        self.count(open, step, response, progress == Progress::Next);
        if *status >= 400 && is_refusal(*status) && progress != Progress::Next {
            self.ledger.tally(step, open.number).refused += 1;
        }
        let meaning = self.flows.site.meaning(*status);
        let is_refused =
            matches!(progress, Progress::Differs(_)) && !matches!(meaning, Meaning::Declined);
        let foreign = self
            .studied
            .knowledge
            .foreign_value(step, &open.replay, response, &self.fresh.1)
            .filter(|_| is_usual);
        self.ledger
            .foreign
            .extend(foreign.map(|text| (step, BadAnswer { replay: open.number, text })));
        if is_refused
            && open.first_error.is_none()
            && (is_usual || *status == INTERNAL_ERROR && self.is_racing(open))
        {
            let attempt = Attempt { step, replay: open.number, replay_began: open.began, sent };
            self.ledger.refusals.extend(self.studied.refusal(attempt, *status));
        }
        let shown = || crate::mask::shown(response, &self.mask);
        match (progress, meaning) {
            (Progress::Next, _) => Reaction::NextStep,
            (Progress::Again(pause), _) => Reaction::Poll(pause),
            (Progress::Differs(Difference::Error(_)), _) => Reaction::Error(shown()),
            (Progress::Differs(_), Meaning::Unknown) if *status >= 400 => Reaction::Error(shown()),
            (Progress::Differs(_), Meaning::Declined) if !is_retry => {
                Reaction::End(Answer::Declined(self.at(step, &shown())))
            }
            (Progress::Differs(difference), _) => {
                Reaction::End(Answer::Unknown(self.at(step, &format!("{difference}: {}", shown()))))
            }
        }
    }
}
