//! Checks a history from a file for linearizability.

mod readings;
mod transactions;

use std::fmt::Display;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_history::form::jepsen::{self, NilRead, Notation};
use stormglass_history::form::{ImportError, json};
use stormglass_history::internal::{Survey, survey_jepsen, survey_json};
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
    let checker = Checker { arguments, text: &text };
    match arguments.model {
        Model::Register => {
            checker.objects(session, Register { initial: arguments.initial.clone() })
        }
        Model::Map => checker.objects(session, Map::<AnyValue, AnyValue>::new()),
        Model::List => checker.objects(session, List::<AnyValue>::new()),
        Model::Counter => checker.objects(session, Counter),
        Model::Queue => checker.objects(session, Queue::<AnyValue>::new()),
        Model::Set => checker.objects(session, Set::<AnyValue>::new()),
        Model::Lock => checker.objects(session, Lock),
        Model::ListAppend => checker.transactions(session, Data::Lists),
        Model::RwRegister => checker.transactions(session, Data::Registers),
    }
}

/// A model whose histories can be read in all forms.
trait Readable: Notation<Operation: DeserializeOwned, Result: DeserializeOwned> {}

impl<M: Notation<Operation: DeserializeOwned, Result: DeserializeOwned>> Readable for M {}

struct Checker<'a> {
    arguments: &'a History,
    text: &'a str,
}

/// A history in the order of its file, and the other ways to read that.
struct Reading<'r, M: Readable> {
    history: &'r HistoryOf<M>,
    survey: &'r Survey,
    /// The field from which its keys are.
    key: Option<&'r str>,
    /// Reads it again with [`NilRead::Unknown`].
    without_nil: &'r dyn Fn() -> Option<HistoryOf<M>>,
    /// The answer with keys from a field, if that can have them.
    answer_by: &'r dyn Fn(&str) -> Option<Answer>,
}

impl Checker<'_> {
    /// Checks one object, or one per key.
    fn objects<M: Readable>(&self, session: &mut Session, model: M) -> Result<Exit, Problem> {
        let keyed = Keyed::<_, AnyValue>::new(model);
        let nil = self.arguments.nil.into();
        let of_pairs = match self.read(&keyed, nil) {
            Ok((history, survey)) if self.arguments.keyed => {
                let without_nil = &|| Some(self.read(&keyed, NilRead::Unknown).ok()?.0);
                let (history, survey, answer_by) = (&history, &survey, &|_: &str| None);
                return self.judge(
                    session,
                    &keyed,
                    Reading { history, survey, key: None, without_nil, answer_by },
                );
            }
            // The pairs could be read as the values of one object, with a wrong verdict.
            Ok((history, _)) if !history.calls().is_empty() && self.arguments.key.is_none() => {
                return Err(self.refused("each operation of this history has a key; add --keyed"));
            }
            other => other.err(),
        };
        match (self.read(&keyed.model, nil), of_pairs) {
            (Ok((_, survey)), Some(error)) if self.arguments.keyed && !survey.has_keys() => {
                Err(self.refused(format!("{error}; this history has no keys: leave out --keyed")))
            }
            (Ok((history, survey)), _) => self.without_pairs(session, &keyed, &history, &survey),
            (Err(_), Some(error)) if self.arguments.keyed => Err(self.unreadable(&error)),
            (Err(ImportError::UnexpectedKey { line, .. }), Some(error)) => Err(self.refused(format!(
                "the value in line {line} begins with a key, but the history cannot be read with keys: \
                 {error}; correct it there, or remove the keys"
            ))),
            (Err(error), _) => Err(self.unreadable(&error)),
        }
    }

    /// Checks a history whose values have no keys. A field may have them.
    fn without_pairs<M: Readable>(
        &self,
        session: &mut Session,
        keyed: &Keyed<M, AnyValue>,
        history: &HistoryOf<M>,
        survey: &Survey,
    ) -> Result<Exit, Problem> {
        let without_nil = &|| Some(self.read(&keyed.model, NilRead::Unknown).ok()?.0);
        let key = self.key_field(survey);
        let Some(field) = key else {
            let answer_by = &|field: &str| {
                let history = survey.keyed(field, history).ok()?;
                Some(self.answer(keyed, &self.ordered(survey, &history)))
            };
            return self.judge(
                session,
                &keyed.model,
                Reading { history, survey, key, without_nil, answer_by },
            );
        };
        let history = &survey.keyed(field, history).map_err(|problem| {
            self.refused(format!(
                "{problem}; give each call one key, or name another field with --key"
            ))
        })?;
        let (without_nil, answer_by) =
            (&|| survey.keyed(field, &without_nil()?).ok(), &|_: &str| None);
        self.judge(session, keyed, Reading { history, survey, key, without_nil, answer_by })
    }

    fn refused(&self, why: impl Display) -> Problem {
        Problem::new(format!("{}: {why}", self.arguments.file.display()))
    }

    fn unreadable(&self, error: &ImportError) -> Problem {
        let advice =
            self.advice_for_transactions().unwrap_or("correct it there, or try another --model");
        match check_kind(&self.arguments.file, self.text, HISTORY) {
            Ok(()) => self.refused(format!("{error}; {advice}")),
            Err(foreign) => foreign.into(),
        }
    }

    fn judge<M: Readable>(
        &self,
        session: &mut Session,
        model: &M,
        reading: Reading<M>,
    ) -> Result<Exit, Problem> {
        let history = &*self.ordered(reading.survey, reading.history);
        self.check_doubts(reading.survey)?;
        if history.calls().is_empty() {
            return Err(self.refused("this history has no calls"));
        }
        let History { steps, memory, .. } = *self.arguments;
        let call = |id: &CallId| Call::new(model, history, *id);
        let (order, misfit, mut text) = match check(model, history, self.bounds()).verdict {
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
        self.check_other_readings(model, &reading, linearizable)?;
        text.push_str(&Self::unused_fields(reading.survey, reading.key));
        if !linearizable && self.is_linearizable_without_nil(model, &reading) {
            text.push_str(NIL_MATTERS);
        }
        let calls = history.calls().len();
        let judged =
            Judged { model: model.name(), linearizable, calls, order, refused: misfit, text };
        session.print(&judged, || judged.text.clone());
        Ok(Exit::of(linearizable))
    }

    fn bounds(&self) -> Bounds {
        Bounds { steps: self.arguments.steps, bytes: self.arguments.memory << 20 }
    }

    fn answer<M: Readable>(&self, model: &M, history: &HistoryOf<M>) -> Answer {
        decide(model, history, self.bounds()).0
    }

    /// Refuses the file if its times, or keys in one of its fields, give another verdict.
    fn check_other_readings<M: Readable>(
        &self,
        model: &M,
        reading: &Reading<M>,
        linearizable: bool,
    ) -> Result<(), Problem> {
        let Reading { history, survey, answer_by, .. } = *reading;
        let answer = if linearizable { Answer::Linearizable } else { Answer::NotLinearizable };
        self.check_order(survey, &|| self.answer(model, &survey.by_time(history)) == answer)?;
        let matters = |field: &&str| answer_by(field).is_some_and(|other| other != answer);
        match survey.possible_keys(!linearizable).find(matters) {
            Some(field) => Err(self.refused(format!(
                "the verdict depends on the field `{field}`; add --key {field} if it names the object of \
                 a call, or else --ignore {field}"
            ))),
            None => Ok(()),
        }
    }

    /// True if the history is linearizable when reads of `nil` have an unknown result.
    fn is_linearizable_without_nil<M: Readable>(&self, model: &M, reading: &Reading<M>) -> bool {
        let results = |it: &HistoryOf<M>| it.calls().iter().filter_map(|it| it.result()).count();
        (reading.without_nil)().is_some_and(|without| {
            results(&without) < results(reading.history)
                && self.answer(model, &self.ordered(reading.survey, &without))
                    == Answer::Linearizable
        })
    }

    fn read<M: Readable>(
        &self,
        model: &M,
        nil: NilRead,
    ) -> Result<(HistoryOf<M>, Survey), ImportError> {
        let limits = Limits::default();
        if !json::is_document(self.text) {
            let (history, survey) = survey_jepsen(model, self.text, limits, nil)?;
            return Ok((history, self.without_ignored(survey)));
        }
        let mut history = json::read(self.text, limits)?;
        if nil == NilRead::Unknown {
            // Only the reader of Jepsen's events has this option.
            history = jepsen::read_with(model, &jepsen::write(model, &history), limits, nil)?;
        }
        Ok((history, self.without_ignored(survey_json(self.text)?)))
    }
}
