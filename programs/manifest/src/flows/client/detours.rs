//! Takes the [detours](Detour) of a run. They all concern one replay, and reach the node that has it.

use std::collections::VecDeque;

use stormglass_flows::{Marks, Progress, Replay};
use stormglass_http::Response;
use stormglass_kernel::Kernel;
use stormglass_machine::{RequestId, Time};
use stormglass_process::internal::{Exchange, Failure};

use super::{Client, Open, State};
use crate::automatic::footprint::stores::Session;
use crate::flows::burst::Burst;
use crate::flows::detour::{Detour, Edge, Limit, Reply, Trip};
use crate::flows::study::INTERNAL_ERROR;
use crate::flows::{StepId, unix_time};
use crate::requests::{Answer, Text};

/// The work beside the steps of that replay. It is done in order, and the replay makes no further step meanwhile.
#[derive(Default)]
pub(super) struct Errands {
    left: VecDeque<Errand>,
    current: Option<Current>,
    /// A step that was sent before its turn, with its end.
    early: Option<(usize, Result<Response, Failure>)>,
    /// The detour has added its requests at its step.
    is_begun: bool,
    /// The replay that has stopped at an edge.
    pub(super) parked: Option<Replay>,
    /// The second replay that has stopped at that step.
    pub(super) rival: Option<Replay>,
    /// The latest replay whose steps have all succeeded at once.
    pub(super) earlier: Option<Replay>,
    /// The limit that must get its seeded number back.
    lowered: Option<Limit>,
    /// The answers that wait for the end of all this.
    pub(super) answers: Vec<(RequestId, Answer)>,
}

enum Errand {
    /// Sends the current step of a copy of the replay.
    Send(Box<Replay>),
    /// Gives a limit the number with this position.
    Set(Limit, usize),
}

enum Current {
    Sends(Box<(Replay, Exchange)>),
    Sets(Box<Session>, Time),
    Floods(Burst),
}

/// The next move of a replay.
pub(super) enum Turn {
    Usual,
    /// It has got past its step without a request.
    Moved,
    /// It waits or ends, with this result of [`Client::play`].
    Stop(Option<Option<Answer>>),
}

impl Errands {
    fn send(&mut self, all: impl IntoIterator<Item = Replay>) {
        self.left.extend(all.into_iter().map(|it| Errand::Send(it.into())));
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        Some(match self.current.as_ref()? {
            Current::Sends(it) => it.1.deadline(),
            Current::Sets(_, deadline) => *deadline,
            Current::Floods(it) => it.deadline,
        })
    }
}

fn remark(text: &str) -> Answer {
    Answer::Answered(Text(text.to_owned()))
}

/// Ends a request with a remark.
pub(super) fn stop(text: &str) -> Turn {
    Turn::Stop(Some(Some(remark(text))))
}

impl Client {
    /// The replay that takes a detour, unless it has ended or another replay has taken one.
    fn replay_for(&mut self, new: &Open, detour: &Detour) -> Option<Replay> {
        let flow = new.flow;
        let open = self
            .open
            .iter()
            .find(|it| (it.flow, it.number) == (flow, new.number))
            .map(|it| it.replay.clone());
        let own = match detour {
            Detour::Redelivers(_)
            | Detour::Swaps(..)
            | Detour::Approaches(..)
            | Detour::Gathers(_)
            | Detour::Forks(_)
            | Detour::Crosses(..)
            | Detour::Resends(_)
            | Detour::Floods(_) => Some(new.replay.clone()),
            Detour::Resumes => self.errands.parked.take(),
            _ => open,
        };
        let is_first =
            self.ledger.trip.as_ref().is_none_or(|it| (it.flow, it.number) == (flow, new.number));
        own.filter(|it| is_first && it.step().is_some())
    }

    /// Takes a request with a detour. `new` is the replay that it would begin without one.
    pub(super) fn take_detour(&mut self, mut new: Open, detour: Detour) {
        let (flow, own) = (new.flow, self.replay_for(&new, &detour));
        let (Some(replay), Some(known)) = (own, self.studied.detours.get(flow)) else {
            return self
                .errands
                .answers
                .push((new.id, remark("no request of that replay is open")));
        };
        let (step, (detours, answers, open, is_unprepared)) =
            (replay.step().unwrap_or(0), Default::default());
        let trip = self.ledger.trip.get_or_insert(Trip {
            earlier: self
                .errands
                .earlier
                .take()
                .filter(|it| it.flow().name() == replay.flow().name()),
            flow,
            number: new.number,
            detours,
            replay: replay.clone(),
            open,
            answers,
            is_unprepared,
            is_jammed: false,
        });
        trip.open = step;
        trip.detours.push(detour.clone());
        new.item = trip.fork().map(|_| 0);
        match &detour {
            Detour::Looks(write) => self.errands.send(
                known
                    .pages
                    .iter()
                    .filter(|it| it.write == *write)
                    .filter_map(|it| replay.at(it.read)),
            ),
            Detour::Overtakes(later) => {
                self.errands.send(replay.at(*later).filter(|_| step < *later))
            }
            Detour::Repeats => self.errands.send([replay]),
            Detour::Approaches(_, Edge::LastUnit(column)) => {
                self.errands.lowered = known.limits.iter().find(|it| it.column == *column).cloned();
                trip.is_unprepared = self.errands.lowered.is_none();
                self.errands.left.extend(self.errands.lowered.clone().map(|it| Errand::Set(it, 0)));
            }
            Detour::Resumes => new.replay = replay,
            Detour::Second if matches!(trip.detours[0], Detour::Crosses(..)) => {
                let rival = self.errands.rival.take();
                self.errands.send(rival);
                return self.errands.answers.push((new.id, Answer::Done));
            }
            Detour::Second if matches!(trip.detours[0], Detour::Gathers(_) | Detour::Forks(_)) => {
                let Some(rival) = self.errands.rival.take() else {
                    return self.errands.answers.push((new.id, remark("no second user waits")));
                };
                (new.number, new.replay) = (rival.number(), rival);
            }
            Detour::Second | Detour::Reversed => {
                // Two users share variables only within one instance, and a limit must hold across all.
                (new.number, new.client) =
                    (trip.numbers()[1], new.client + usize::from(trip.detours.len() > 1));
                let second = Replay::new(replay.flow().clone(), new.number);
                self.fresh.1.extend(second.fresh_values());
                new.replay = if detour == Detour::Reversed { second.reversed() } else { second };
            }
            _ => {}
        }
        match detour {
            Detour::GivesUp(_)
            | Detour::Retries(_)
            | Detour::Looks(_)
            | Detour::Overtakes(_)
            | Detour::Repeats => self.errands.answers.push((new.id, Answer::Done)),
            _ => self.open.push(new),
        }
    }

    fn trip_of(&self, open: &Open) -> Option<&Trip> {
        self.ledger.trip.as_ref().filter(|it| (it.flow, it.number) == (open.flow, open.number))
    }

    /// True if a replay may rightly get answers that it never gets on its usual course.
    pub(super) fn has_changed_order(&self, open: &Open) -> bool {
        self.errands.lowered.is_some()
            || open.item.is_some()
            || self
                .trip_of(open)
                .is_some_and(|it| !it.has_usual_order() && it.detours != [Detour::Reversed])
    }

    /// True for an unhandled error of one of two writes that overlap. They get none in either order.
    pub(super) fn is_overlap(&self, StepId { flow, step }: StepId, status: u16) -> bool {
        let (orders, trip) = (
            self.studied.detours.get(flow).into_iter().flat_map(|it| &it.orders),
            self.ledger.trip.as_ref(),
        );
        let mut own = orders.filter(|it| {
            trip.is_some_and(|trip| {
                trip.open == it.first && trip.detours == [Detour::Overtakes(it.second)]
            })
        });
        let is_pair =
            trip.and_then(|it| self.studied.pair_of(it)).is_some_and(|it| it.fork.step == step);
        status == INTERNAL_ERROR && (is_pair || own.any(|it| [it.first, it.second].contains(&step)))
    }

    pub(super) fn note_reply(
        &mut self,
        open: &Open,
        step: usize,
        status: u16,
        has_succeeded: bool,
    ) {
        let is_first = self.trip_of(open).is_some();
        let Some(trip) = &mut self.ledger.trip else { return };
        let reply = || Reply { step, status, success: has_succeeded.then(|| open.replay.clone()) };
        if is_first {
            trip.replay = open.replay.clone();
            trip.answers[0].push(reply());
        } else if open.item.is_some() && trip.detours.len() > 1 {
            trip.answers[1].push(reply());
        }
    }

    /// Decides the move of a replay before each of its requests, and at its end.
    pub(super) fn turn(&mut self, open: &mut Open, kernel: &mut Kernel, now: Time) -> Turn {
        if let Some(turn) =
            self.gather(open).or_else(|| self.fork(open)).or_else(|| self.cross(open))
        {
            return turn;
        }
        let Some((detour, last)) =
            self.trip_of(open).and_then(|it| Some((it.detours.last()?.clone(), it.last_write())))
        else {
            return Turn::Usual;
        };
        let step = open.replay.step();
        let further = match detour {
            _ if self.errands.is_begun => None,
            Detour::Redelivers(event) if step.is_none() => Some((event, 1)),
            Detour::Swaps(first, second) if step == Some(first) => Some((second, 1)),
            Detour::Resends(write) if step == Some(write) => {
                self.has_values(open, kernel).then_some((write, 1))
            }
            Detour::Floods(write) if step == Some(write) && self.has_values(open, kernel) => {
                self.ledger.latest = Some((StepId { flow: open.flow, step: write }, open.number));
                let burst = Burst::new(&self.flows.request(self.index, &open.replay), now);
                self.errands.current = Some(Current::Floods(burst));
                Some((write, 0))
            }
            Detour::Approaches(edge, Edge::Repeated(times)) if step == Some(edge) => {
                Some((edge, times))
            }
            _ => None,
        };
        self.errands.is_begun |= further.is_some();
        self.errands.send(
            further
                .into_iter()
                .flat_map(|(step, times)| vec![open.replay.at(step); times.into()])
                .flatten(),
        );
        self.run_errands(kernel);
        open.state = State::Held;
        if self.errands.current.is_some() {
            return Turn::Stop((now >= open.deadline).then_some(None));
        }
        let Some(step) = step else { return Turn::Usual };
        if last.is_some_and(|it| step > it || open.errors > 0 && detour != Detour::Retries(it))
            || detour == Detour::Floods(step) && self.errands.is_begun
        {
            return stop("the user leaves");
        } else if matches!(detour, Detour::Approaches(edge, _) if edge == step) {
            self.errands.parked = Some(open.replay.clone());
            return stop("the user pauses");
        }
        let first = if let Detour::Swaps(first, _) = detour {
            first
        } else {
            self.trip_of(open).map_or(0, |it| it.open)
        };
        self.catch_up(open, step > first).unwrap_or(Turn::Usual)
    }

    /// True if a replay can send its step now. Its mail may be late.
    fn has_values(&self, open: &mut Open, kernel: &mut Kernel) -> bool {
        let mut replay = open.replay.clone();
        replay.prepare(&mut || unix_time(kernel), &self.mail, &self.fresh.1);
        replay.step().and_then(|it| replay.at(it)).map(|it| open.replay = it).is_some()
    }

    /// Moves a replay past the step that was sent early, if that `is_due`. The reads before it would be out of date.
    fn catch_up(&mut self, open: &mut Open, is_due: bool) -> Option<Turn> {
        let (step, ended) = self.errands.early.take_if(|_| is_due)?;
        open.replay = open.replay.at(step)?;
        let (step, latest) = (StepId { flow: open.flow, step }, self.ledger.latest);
        self.begin_attempt(open, step);
        self.ledger.latest = latest;
        Some(
            self.end_attempt(open, step, ended, self.time)
                .map_or_else(|end| Turn::Stop(Some(end)), |_| Turn::Moved),
        )
    }

    /// Continues the errands as far as it can without waiting.
    pub(super) fn run_errands(&mut self, kernel: &mut Kernel) {
        while self.errands.current.is_some() || !self.errands.left.is_empty() {
            let now = kernel.now();
            match self
                .errands
                .current
                .take()
                .or_else(|| self.begin_errand(kernel, now + self.patience))
            {
                Some(Current::Sends(mut it)) => match it.1.advance(kernel, now) {
                    Some(ended) => self.end_errand(it.0, ended),
                    None => return self.errands.current = Some(Current::Sends(it)),
                },
                Some(Current::Sets(mut session, deadline)) => match session.advance(kernel) {
                    Ok(None) if now < deadline => {
                        return self.errands.current = Some(Current::Sets(session, deadline));
                    }
                    result => {
                        self.ledger
                            .trip
                            .iter_mut()
                            .for_each(|it| it.is_unprepared |= !matches!(result, Ok(Some(_))));
                        session.close(kernel);
                    }
                },
                Some(Current::Floods(mut burst)) => match burst.advance(kernel) {
                    Some(is_jammed) => {
                        self.ledger.trip.iter_mut().for_each(|it| it.is_jammed = is_jammed)
                    }
                    None => return self.errands.current = Some(Current::Floods(burst)),
                },
                None => self.ledger.trip.iter_mut().for_each(|it| it.is_unprepared = true),
            }
        }
    }

    fn begin_errand(&mut self, kernel: &mut Kernel, deadline: Time) -> Option<Current> {
        Some(match self.errands.left.pop_front()? {
            Errand::Send(mut replay) => {
                replay.prepare(&mut || unix_time(kernel), &self.mail, &self.fresh.1);
                self.ledger.latest = Some((
                    StepId { flow: self.ledger.trip.as_ref()?.flow, step: replay.step()? },
                    replay.number(),
                ));
                // A second instance may lack the user's session, so the request goes to the same one.
                let exchange = Exchange::new(self.flows.request(self.index, &replay), deadline);
                Current::Sends((*replay, exchange).into())
            }
            Errand::Set(Limit { server, column, numbers }, nth) => {
                let address =
                    self.studied.stores.addresses(&self.logins).into_iter().nth(server)?;
                Current::Sets(
                    Session::setting(&address, &column, numbers[nth], kernel)?.into(),
                    deadline,
                )
            }
        })
    }

    fn end_errand(&mut self, mut replay: Replay, ended: Result<Response, Failure>) {
        let (Some(trip), Some(step)) = (&mut self.ledger.trip, replay.step()) else { return };
        let id = StepId { flow: trip.flow, step };
        let has_succeeded =
            ended.as_ref().is_ok_and(|Response { status, headers, body, .. }| {
                replay.answer(*status, headers, body) == Progress::Next
                    && !self.studied.is_news(id, &Marks::of(headers, body))
            });
        trip.answers[1].push(Reply {
            step,
            status: ended.as_ref().map_or(0, |it| it.status),
            success: has_succeeded.then_some(replay),
        });
        match trip.detours.last() {
            // A provider delivers a refused event again.
            Some(Detour::Swaps(..)) if !has_succeeded => {}
            Some(Detour::Overtakes(_) | Detour::Swaps(..)) => {
                self.errands.early = Some((step, ended))
            }
            Some(Detour::Second) if has_succeeded => self.ledger.tally(id).answered += 1,
            Some(Detour::Second) => self.ledger.tally(id).unanswered += 1,
            _ => self.ledger.tally(id).repeated += 1,
        }
    }

    /// Restores a limit once its race is over, and then gives the answers.
    pub(super) fn end_detours(
        &mut self,
        kernel: &mut Kernel,
        answers: &mut Vec<(RequestId, Answer)>,
    ) {
        if self.open.is_empty() && self.errands.parked.is_none() {
            self.errands.left.extend(self.errands.lowered.take().map(|it| Errand::Set(it, 1)));
            self.run_errands(kernel);
        }
        if self.errands.current.is_none() {
            answers.append(&mut self.errands.answers);
        }
    }
}
