//! Judges that a deploy drops no request. It sees only the part of a run before any other fault.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_history::CallId;
use stormglass_machine::Time;
use stormglass_simulator::{ClientEvent, Cluster, Verdict, Violation, span_in_words};

use super::Step;
use super::steps::Schedule;
use crate::Manifest;
use crate::protocol::body;
use crate::requests::{Answer, Node, Request, Text};
use crate::workload::type_of;

pub(crate) const NO_DROPS: &str = "a deploy drops no request";

/// A step of the deploy, with its times if it replaces a server.
type Moment = (Step, Option<Schedule>);

#[derive(Default)]
pub(crate) struct Promise {
    /// The open request of each client.
    open: BTreeMap<u32, Sent>,
    /// The types that have failed without a deploy, which therefore does not explain their errors.
    unreliable: BTreeSet<String>,
    violation: Option<Violation>,
}

struct Sent {
    request: Request,
    call: CallId,
    at: Time,
    during: Option<Moment>,
    /// Its error, unless it has no answer.
    error: Option<Answer>,
}

impl Promise {
    /// Follows a client. `moment` is the present step of the deploy.
    pub(super) fn observe(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        moment: Option<Moment>,
        client: u32,
        event: ClientEvent<'_, Node>,
    ) {
        match event {
            ClientEvent::Invoked { request } => {
                let (request, call) =
                    (request.clone(), CallId(cluster.history().calls().len() as u32));
                self.open.insert(
                    client,
                    Sent { request, call, at: cluster.now(), during: moment, error: None },
                );
            }
            ClientEvent::Answered {
                response: error @ (Answer::Failed(_) | Answer::Declined(_) | Answer::Unknown(_)),
                ..
            } => _ = self.open.entry(client).and_modify(|it| it.error = Some(error.clone())),
            // A flow has repeated a dropped request.
            ClientEvent::Completed { response: retried @ Answer::Answered(_) }
                if manifest.flows.is_some() =>
            {
                self.open.entry(client).and_modify(|it| it.error = Some(retried.clone()));
                self.note_error(manifest, cluster.now(), moment, client);
            }
            ClientEvent::Failed | ClientEvent::GaveUp => {
                self.note_error(manifest, cluster.now(), moment, client)
            }
            _ => {}
        }
    }

    fn note_error(&mut self, manifest: &Manifest, now: Time, moment: Option<Moment>, client: u32) {
        let Some(sent) = self.open.remove(&client) else { return };
        let Some(kind) = sent.dropped_type(manifest) else { return };
        match sent.during.or(moment) {
            None => _ = self.unreliable.insert(kind),
            Some(_) if self.unreliable.contains(&kind) => {}
            Some(moment) => {
                let violation = Violation::new(sent.describe(manifest, now, moment));
                self.violation = Some(violation.because(kind).shown_by([sent.call]));
            }
        }
    }

    pub(crate) fn verdict(&self) -> Verdict {
        self.violation.clone().map_or(Ok(()), Err)
    }
}

impl Sent {
    /// The type of a request that has not succeeded, unless a working system may end it in this way.
    fn dropped_type(&self, manifest: &Manifest) -> Option<String> {
        match (&self.request, &self.error) {
            (Request::Watch { .. }, _) | (_, Some(Answer::Declined(_))) => None,
            // They may conflict with others, or lack the money.
            (Request::Transaction { .. } | Request::Transfer { .. }, Some(Answer::Failed(_))) => {
                None
            }
            _ => Some(type_of(&body(&self.request)?).to_owned())
                .filter(|kind| manifest.clients.iter().all(|it| !it.may_fail.contains(kind))),
        }
    }

    fn describe(&self, manifest: &Manifest, now: Time, (step, schedule): Moment) -> String {
        let end = match &self.error {
            Some(Answer::Failed(Text(error)) | Answer::Unknown(Text(error))) => {
                format!("fails: {error}")
            }
            Some(Answer::Answered(Text(answer))) => format!("is only {answer}"),
            _ => format!("gets no answer within {}", span_in_words(manifest.phases.patience)),
        };
        let (request, step) = (&self.request, step.in_words(manifest));
        let late =
            schedule.filter(|it| it.signal < it.removal && (it.cue..it.removal).contains(&self.at));
        let remedy = match late {
            _ if let Some(it) = schedule.filter(|it| self.at < it.removal.min(it.kill) && it.kill <= now) => format!(
                "\nThe request was still open when the node's grace period ended, {} after its stop signal. Let the \
                 server finish sooner, or raise `deploy.grace_period`.",
                span_in_words(it.kill.since(it.signal))
            ),
            Some(it) => format!(
                "\nThe balancer sends to a node for {} after its stop signal. Let the server accept requests for so \
                 long, or set `deploy.pre_stop` if your platform delays the signal.",
                span_in_words(it.removal.since(it.signal))
            ),
            None if matches!((request, &self.error), (Request::Listed(_), Some(Answer::Failed(_)))) => {
                "\nIf a working system may refuse this request, let it be declined, or add its type to `clients.may_fail`.".to_owned()
            }
            None => String::new(),
        };
        format!("during {step}, and without any other fault, the request {request:?} {end}{remedy}")
    }
}
