//! Checks a history from a file for linearizability.

mod transactions;

use std::fmt::Display;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_history::form::jepsen::{self, NilRead, Notation};
use stormglass_history::form::{ImportError, json};
use stormglass_history::isolation::Data;
use stormglass_history::models::counter::Counter;
use stormglass_history::models::keyed::Keyed;
use stormglass_history::models::list::List;
use stormglass_history::models::lock::Lock;
use stormglass_history::models::map::Map;
use stormglass_history::models::queue::Queue;
use stormglass_history::models::register::Register;
use stormglass_history::models::set::Set;
use stormglass_history::models::value::AnyValue;
use stormglass_history::{
    Answer, Bound, Bounds, CallId, HistoryOf, Limits, Verdict, check, decide,
};
use stormglass_replay::{HISTORY, check_kind, read_text};

use crate::arguments::{History, Model};
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Judged<'m> {
    model: &'m str,
    linearizable: bool,
    /// Number of calls.
    calls: usize,
    /// An order of the calls that explains all responses.
    #[serde(skip_serializing_if = "Option::is_none")]
    order: Option<Vec<Call>>,
    /// The first call whose response fits into no order.
    #[serde(skip_serializing_if = "Option::is_none")]
    refused: Option<Call>,
    /// The verdict for people.
    text: String,
}

#[derive(Serialize)]
struct Call {
    /// Its position in the order of invocations, from zero.
    call: u32,
    client: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    what: String,
}

impl Call {
    fn new<M: Notation>(model: &M, history: &HistoryOf<M>, id: CallId) -> Call {
        let call = history.call(id);
        let key = model.describe_key(&model.key(&call.operation));
        let what = model.describe(&call.operation, call.result());
        Call { call: id.0, client: call.client.0, key, what }
    }
}

const NIL_MATTERS: &str =
    "\nThe history is linearizable if nil means that the value read is unknown: --nil unknown\n";

pub(crate) fn history(session: &mut Session, arguments: &History) -> Result<Exit, Problem> {
    if arguments.initial.is_some() && arguments.model != Model::Register {
        return Err(Problem::new(
            "--initial is for --model register; objects of other models begin empty",
        ));
    }
    transactions::check_flags(arguments)?;
    let text = read_text(&arguments.file, HISTORY, Limits::default().bytes as u64)?;
    let judge = Judge { arguments, text: &text };
    match arguments.model {
        Model::Register => judge.objects(session, Register { initial: arguments.initial.clone() }),
        Model::Map => judge.objects(session, Map::<AnyValue, AnyValue>::new()),
        Model::List => judge.objects(session, List::<AnyValue>::new()),
        Model::Counter => judge.objects(session, Counter),
        Model::Queue => judge.objects(session, Queue::<AnyValue>::new()),
        Model::Set => judge.objects(session, Set::<AnyValue>::new()),
        Model::Lock => judge.objects(session, Lock),
        Model::ListAppend => judge.transactions(session, Data::Lists),
        Model::RwRegister => judge.transactions(session, Data::Registers),
    }
}

/// A model whose histories can be read in all forms.
trait Readable: Notation<Operation: DeserializeOwned, Result: DeserializeOwned> {}

impl<M: Notation<Operation: DeserializeOwned, Result: DeserializeOwned>> Readable for M {}

struct Judge<'a> {
    arguments: &'a History,
    text: &'a str,
}

impl Judge<'_> {
    /// Checks one object, or one per key.
    fn objects<M: Readable>(&self, session: &mut Session, model: M) -> Result<Exit, Problem> {
        let keyed = Keyed::<_, AnyValue>::new(model);
        let nil = self.arguments.nil.into();
        match (self.arguments.keyed, self.read(&keyed, nil)) {
            (true, Ok(history)) => self.judge(session, &keyed, &history),
            (true, Err(error)) if self.read(&keyed.model, nil).is_ok() => {
                Err(self.refused(format!("{error}; this history has no keys: leave out --keyed")))
            }
            (true, Err(error)) => Err(self.unreadable(&error)),
            // The pairs could be read as the values of one object, with a wrong verdict.
            (false, Ok(history)) if !history.calls().is_empty() => {
                Err(self.refused("each operation of this history has a key; add --keyed"))
            }
            (false, _) => match self.read(&keyed.model, nil) {
                Ok(history) => self.judge(session, &keyed.model, &history),
                Err(error) => Err(self.unreadable(&error)),
            },
        }
    }

    fn refused(&self, why: impl Display) -> Problem {
        Problem::new(format!("{}: {why}", self.arguments.file.display()))
    }

    fn unreadable(&self, error: &ImportError) -> Problem {
        let advice = match error {
            ImportError::UnexpectedKey { .. } => "add --keyed",
            _ => {
                self.advice_for_transactions().unwrap_or("correct it there, or try another --model")
            }
        };
        match check_kind(&self.arguments.file, self.text, HISTORY) {
            Ok(()) => self.refused(format!("{error}; {advice}")),
            Err(foreign) => foreign.into(),
        }
    }

    fn judge<M: Readable>(
        &self,
        session: &mut Session,
        model: &M,
        history: &HistoryOf<M>,
    ) -> Result<Exit, Problem> {
        if history.calls().is_empty() {
            return Err(self.refused("this history has no calls"));
        }
        let History { steps, memory, .. } = *self.arguments;
        let bounds = Bounds { steps, bytes: memory << 20 };
        let call = |id: &CallId| Call::new(model, history, *id);
        let (order, misfit, mut text) = match check(model, history, bounds).verdict {
            Verdict::Linearizable(witness) => {
                let order = witness.order.iter().map(call).collect();
                (Some(order), None, witness.describe(model, history))
            }
            Verdict::NotLinearizable(violation) => {
                (None, Some(call(&violation.call)), violation.describe(model, history))
            }
            Verdict::GaveUp(gave_up) => {
                let more = match gave_up.bound {
                    Bound::Steps => format!("--steps {}", steps.saturating_mul(10)),
                    Bound::Bytes => format!("--memory {}", memory * 2),
                };
                let gave_up = gave_up.describe(model);
                return Err(self.refused(format!("{gave_up}; allow more by {more}")));
            }
        };
        let linearizable = misfit.is_none();
        if !linearizable && self.is_linearizable_without_nil(model, history, bounds) {
            text.push_str(NIL_MATTERS);
        }
        let calls = history.calls().len();
        let judged =
            Judged { model: model.name(), linearizable, calls, order, refused: misfit, text };
        session.print(&judged, || judged.text.clone());
        Ok(Exit::of(linearizable))
    }

    /// True if the history is linearizable when reads of `nil` have an unknown result.
    fn is_linearizable_without_nil<M: Readable>(
        &self,
        model: &M,
        history: &HistoryOf<M>,
        bounds: Bounds,
    ) -> bool {
        let results = |it: &HistoryOf<M>| it.calls().iter().filter_map(|it| it.result()).count();
        self.read(model, NilRead::Unknown).is_ok_and(|without| {
            results(&without) < results(history)
                && decide(model, &without, bounds).0 == Answer::Linearizable
        })
    }

    fn read<M: Readable>(&self, model: &M, nil: NilRead) -> Result<HistoryOf<M>, ImportError> {
        let limits = Limits::default();
        if !json::is_document(self.text) {
            return jepsen::read_with(model, self.text, limits, nil);
        }
        let history = json::read(self.text, limits)?;
        match nil {
            NilRead::Empty => Ok(history),
            // Only the reader of Jepsen's events has this option.
            NilRead::Unknown => {
                jepsen::read_with(model, &jepsen::write(model, &history), limits, nil)
            }
        }
    }
}
