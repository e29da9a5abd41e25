//! Sends the request for which another client waits a second time, as a double click or an early retry does.

use std::time::Duration;

use serde_json::Value;
use stormglass_flows::Replay;
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_process::internal::{Exchange, Peers};
use stormglass_simulator::internal::execution::{Occasion, Variation};

use super::Flows;
use super::study::Studied;
use crate::protocol::body;
use crate::requests::{Answer, Request, Text};
use stormglass_oracle::ledger::{Attempt, Ledger};
use stormglass_oracle::status::is_refusal;
use stormglass_oracle::steps::StepId;

/// The key that turns the request of a replay into its double click. It is also the note of the [`variation`].
pub(crate) const KEY: &str = "double_click";
/// The other nodes are visible only at the beginning of a step, so a double click begins with one of its own.
const FIRST_PAUSE: Duration = Duration::from_micros(1);

/// The variation that gives each stall of a flow a double click.
pub(crate) fn variation(kind: u32, flow: &str) -> Variation {
    let name = format!("a double click in `{flow}`");
    Variation { kind, name, occasion: Occasion::EachStall, notes: vec![KEY.to_owned()] }
}

/// The double click for the replay that a request begins.
pub(crate) fn double_click(request: &Request) -> Option<Request> {
    let mut fields = body(request)?;
    fields.as_object_mut()?.insert(KEY.to_owned(), true.into());
    Some(Request::Listed(Text(fields.to_string())))
}

/// A double click that is under way.
pub(super) struct DoubleClick {
    pub(super) id: RequestId,
    flow: usize,
    number: u64,
    begins: Time,
    deadline: Time,
    /// The replay of the other client, if that waits for an answer, and the time of the run at which it was copied.
    original: Option<(Replay, Time)>,
    exchange: Option<Exchange>,
    /// The position of the latest step of the original.
    reached: usize,
}

impl DoubleClick {
    pub(super) fn is_asked_by(fields: &Value) -> bool {
        fields[KEY] == true
    }

    pub(super) fn new(
        id: RequestId,
        (flow, number): (usize, u64),
        now: Time,
        deadline: Time,
    ) -> Self {
        let begins = now + FIRST_PAUSE;
        DoubleClick {
            id,
            flow,
            number,
            begins,
            deadline,
            original: None,
            exchange: None,
            reached: 0,
        }
    }

    /// Looks for the original among the replays of these nodes.
    pub(super) fn look_around(&mut self, peers: &dyn Peers, others: &[NodeId]) {
        for node in others {
            peers.read_notes(*node, &mut |notes| {
                let Some(ledger) = notes.downcast_ref::<Ledger>() else { return };
                let found = ledger.waiting.get(&self.number).filter(|_| self.exchange.is_none());
                self.original = found.map(|it| (it.clone(), peers.time())).or(self.original.take());
                self.reached = match ledger.latest {
                    Some((step, number)) if number == self.number => step.step,
                    _ if ledger.whole.contains(&(self.flow, self.number)) => usize::MAX,
                    _ => self.reached,
                };
            });
        }
    }

    /// Continues it for the client with this index. Returns its answer at its end.
    pub(super) fn advance(
        &mut self,
        (flows, index, studied): (&Flows, usize, &Studied),
        ledger: &mut Ledger,
        kernel: &mut Kernel,
    ) -> Option<Answer> {
        let now = Some(kernel.now()).filter(|now| *now >= self.begins)?;
        let name = flows.listed[self.flow].name();
        let original = self.original.as_ref().filter(|(it, _)| it.flow().name() == name);
        let Some((original, sent, step)) =
            original.and_then(|(it, at)| Some((it, *at, it.step()?)))
        else {
            return Some(Answer::Declined(Text("no request of that replay is open".to_owned())));
        };
        let step = StepId { flow: self.flow, step };
        let exchange = self.exchange.get_or_insert_with(|| {
            let mut request = flows.request(index, original);
            flows.site.balance(&mut request, kernel);
            ledger.note_double_click(step, self.number);
            Exchange::new(request, self.deadline)
        });
        ledger.reached.insert(self.number, self.reached);
        let label = flows.label(step);
        let ended = exchange.advance(kernel, now)?;
        if !ended.as_ref().is_ok_and(|response| response.status < 400) {
            ledger.failed_clicks.insert(step);
        }
        Some(match ended {
            Ok(response) => {
                let status = response.status;
                ledger.tally(step, self.number).refused +=
                    u32::from(status >= 400 && is_refusal(status));
                let attempt = Attempt { step, replay: self.number, replay_began: sent, sent };
                ledger.refusals.extend(studied.refusal(attempt, status));
                Answer::Answered(Text(format!("{label}: HTTP {status}")))
            }
            Err(failure) => Answer::Unknown(Text(format!("{label}: {failure}"))),
        })
    }

    pub(super) fn deadline(&self) -> Time {
        if self.exchange.is_some() { self.deadline } else { self.begins }
    }
}
