//! A `finally` command that finds the history of the clients in a file.

use serde_json::json;
use stormglass_history::{Call, History, Moment, Outcome};
use stormglass_kernel::Kernel;
use stormglass_kernel::files::{O_CREAT, O_TRUNC, O_WRONLY};
use stormglass_machine::RequestId;
use stormglass_process::internal::Agent;

use crate::json::write;
use crate::protocol::{body, result};
use crate::requests::{Answer, Request, Text};

#[derive(Default)]
pub(crate) struct Audit {
    path: String,
    lines: String,
    running_for: Option<RequestId>,
    answer: Option<(RequestId, Answer)>,
}

impl Audit {
    pub(crate) fn new(path: String) -> Audit {
        Audit { path, ..Audit::default() }
    }
}

fn line(call: &Call<Request, Answer>) -> Option<String> {
    let seconds = |moment: Moment| moment.nanoseconds as f64 / 1e9;
    let (outcome, ended) = match call.outcome {
        Outcome::Completed { at, .. } => ("ok", Some(at)),
        Outcome::Failed { at } => ("failed", Some(at)),
        Outcome::Unknown { at } => ("unknown", at),
    };
    let line = json!({
        "client": call.client.0,
        "request": body(&call.operation)?,
        "outcome": outcome,
        "answer": call.result().map(result),
        "began": seconds(call.invoked),
        "ended": ended.map(seconds),
    });
    Some(write(&line) + "\n")
}

impl Agent<Request, Answer> for Audit {
    fn read_history(&mut self, history: &History<Request, Answer>, is_request: bool) {
        if is_request {
            self.lines = history.calls().iter().filter_map(line).collect();
        }
    }

    fn take(&mut self, id: RequestId, request: Request, kernel: &mut Kernel) -> bool {
        if self.running_for.is_none() {
            self.running_for = Some(id);
            let written = kernel.files(|files| {
                files.unchecked(|files| {
                    let file = files.open(
                        self.path.as_bytes().into(),
                        O_WRONLY | O_CREAT | O_TRUNC,
                        0o644,
                    )?;
                    files.write(file, self.lines.as_bytes())?;
                    files.close(file)
                })
            });
            if let Err(error) = written {
                self.command_ended(Err(format!(
                    "cannot get its history in {}: {error}",
                    self.path
                )));
            }
        }
        request == Request::Check
    }

    fn advance(
        &mut self,
        _: &mut Kernel,
        answers: &mut Vec<(RequestId, Answer)>,
    ) -> Result<(), String> {
        answers.extend(self.answer.take());
        Ok(())
    }

    fn runs_command(&self) -> bool {
        self.running_for.is_some()
    }

    fn command_ended(&mut self, result: Result<String, String>) {
        let answer = result.map_or_else(|end| Answer::Objection(Text(end)), |_| Answer::Done);
        self.answer = self.running_for.take().map(|id| (id, answer));
    }
}
