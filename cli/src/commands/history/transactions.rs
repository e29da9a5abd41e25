//! Checks a history of transactions for an isolation level.

use serde::Serialize;
use stormglass_history::form::jepsen::NilRead;
use stormglass_history::internal::survey_elle;
use stormglass_history::isolation::{Anomaly, Data, Level, check, read};
use stormglass_history::{Bounds, Limits};

use super::Checker;
use crate::arguments::{History, Model};
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Judged {
    model: &'static str,
    level: &'static str,
    valid: bool,
    /// Number of transactions.
    calls: usize,
    anomalies: Vec<Found>,
    /// The verdict for people.
    text: String,
}

#[derive(Serialize)]
struct Found {
    name: String,
    /// Positions of the transactions in the order of invocations, from zero.
    calls: Vec<u32>,
    text: String,
}

impl From<&Anomaly> for Found {
    fn from(anomaly: &Anomaly) -> Found {
        let calls = anomaly.transactions.iter().map(|call| call.0).collect();
        Found { name: anomaly.name(), calls, text: anomaly.to_string() }
    }
}

/// Refuses flags that the model would ignore.
pub(super) fn check_flags(arguments: &History) -> Result<(), Problem> {
    let History { model, level, keyed, nil, steps, memory, .. } = *arguments;
    let has_transactions = matches!(model, Model::ListAppend | Model::RwRegister);
    if level.is_some() && !has_transactions {
        return Err(Problem::new(
            "--level is for --model list-append and rw-register; other models check linearizability",
        ));
    }
    let flags = [
        ("--keyed", keyed),
        ("--key", arguments.key.is_some()),
        ("--nil", NilRead::from(nil) != NilRead::Empty),
        ("--steps", steps != Bounds::default().steps),
        ("--memory", memory << 20 != Bounds::default().bytes),
    ];
    match flags.into_iter().find(|(_, is_set)| *is_set && has_transactions) {
        Some((flag, _)) => {
            Err(Problem::new(format!("{flag} is not for transactions; leave it out")))
        }
        None => Ok(()),
    }
}

impl Checker<'_> {
    pub(super) fn transactions(&self, session: &mut Session, data: Data) -> Result<Exit, Problem> {
        let read = survey_elle(self.text, data, Limits::default());
        let (history, survey) = read.map_err(|error| self.unreadable(&error))?;
        let survey = &self.without_ignored(survey);
        self.check_doubts(survey)?;
        let history = self.ordered(survey, &history);
        let calls = history.calls().len();
        if calls == 0 {
            return Err(self.refused("this history has no calls"));
        }
        let model = if data == Data::Lists { "list-append" } else { "rw-register" };
        let level = self.arguments.level.unwrap_or(Level::StrictSerializable);
        let anomalies = check(&history, level).map_err(|error| self.refused(error))?;
        let valid = anomalies.is_empty();
        self.check_order(survey, &|| {
            check(&survey.by_time(&history), level).is_ok_and(|all| all.is_empty() == valid)
        })?;
        let committed = history.calls().iter().filter(|call| call.result().is_some()).count();
        let verdict = if valid { "no anomaly" } else { "VIOLATED" };
        let mut text =
            format!("{model}, {level}: {verdict}; {committed} of {calls} transactions committed\n");
        if !valid {
            text.extend(anomalies.iter().map(|anomaly| format!("\n{anomaly}\n")));
            let holds = |level: &&Level| check(&history, **level).is_ok_and(|all| all.is_empty());
            let weaker = Level::ALL.iter().take_while(|weaker| **weaker != level).filter(holds);
            if let Some(weaker) = weaker.last() {
                text.push_str(&format!("\nThere is no anomaly with --level {}\n", weaker.name()));
            }
        }
        text.push_str(&Self::unused_fields(survey, None));
        let anomalies = anomalies.iter().map(Found::from).collect();
        let judged = Judged { model, level: level.name(), valid, calls, anomalies, text };
        session.print(&judged, || judged.text.clone());
        Ok(Exit::of(valid))
    }

    /// The model to use, if the file has transactions.
    pub(super) fn advice_for_transactions(&self) -> Option<&'static str> {
        let models = [
            (Data::Lists, "this history has transactions: use --model list-append"),
            (Data::Registers, "this history has transactions: use --model rw-register"),
        ];
        let fits = |(data, _): &(Data, _)| read(self.text, *data, Limits::default()).is_ok();
        models.into_iter().find(fits).map(|(_, advice)| advice)
    }
}
