//! Requests in logs.
//!
//! Only the scenario knows their type. So they are read and written separately from the rest of a
//! log, whose code is compiled once.

use std::fmt;
use std::io::Cursor;
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use stormglass_simulator::{Deviation, RequestNumber};

use crate::dynamic::world::AnyWorld;
use crate::files::error::LogError;
use crate::log::compact;
use crate::log::file::{RawLog, encode};
use crate::log::format::Log;

/// Reads the requests of a log in their order.
pub(crate) trait ReadRequests {
    fn json(&mut self, text: &str) -> Result<(), serde_json::Error>;
    fn compact(&mut self, from: &mut Cursor<&[u8]>) -> Result<(), String>;
}

/// Writes the nth request of a log.
pub(crate) trait WriteRequests {
    /// On several lines for people, on one for programs.
    fn json(&self, nth: usize, for_people: bool) -> Result<String, serde_json::Error>;
    fn compact(&self, nth: usize, bytes: &mut Vec<u8>) -> Result<(), String>;
}

impl<R: DeserializeOwned> ReadRequests for Vec<R> {
    fn json(&mut self, text: &str) -> Result<(), serde_json::Error> {
        self.push(serde_json::from_str(text)?);
        Ok(())
    }

    fn compact(&mut self, from: &mut Cursor<&[u8]>) -> Result<(), String> {
        self.push(compact::take(from)?);
        Ok(())
    }
}

impl<R: Serialize> WriteRequests for Vec<&R> {
    fn json(&self, nth: usize, for_people: bool) -> Result<String, serde_json::Error> {
        in_form(self[nth], for_people)
    }

    fn compact(&self, nth: usize, bytes: &mut Vec<u8>) -> Result<(), String> {
        compact::put(self[nth], bytes)
    }
}

impl<R> Log<R> {
    /// Separates a log from its requests.
    pub(crate) fn apart(&self) -> (Log<()>, Vec<&R>) {
        let requests = self.deviations.iter().filter_map(|one| match one {
            Deviation::Request { request, .. } => Some(request),
            _ => None,
        });
        let deviations = self.deviations.iter().map(Deviation::without_request).collect();
        let Log { format, scenario, planted, seed, made_by, expected, context, story, .. } = self;
        let log = Log {
            format: *format,
            scenario: scenario.clone(),
            planted: planted.clone(),
            seed: *seed,
            made_by: made_by.clone(),
            expected: expected.clone(),
            deviations,
            context: context.clone(),
            story: story.clone(),
        };
        (log, requests.collect())
    }
}

impl Log<()> {
    /// Puts these requests back in their order.
    pub(crate) fn with_requests<R>(self, requests: Vec<R>) -> Log<R> {
        let mut requests = requests.into_iter();
        let mut next = |()| requests.next().expect("there are as many as the log has");
        self.with_deviations(|all| all.into_iter().map(|one| one.with_request(&mut next)).collect())
    }
}

/// JSON on several lines for people, on one for programs.
pub(crate) fn in_form(
    request: &impl Serialize,
    for_people: bool,
) -> Result<String, serde_json::Error> {
    if for_people { serde_json::to_string_pretty(request) } else { serde_json::to_string(request) }
}

/// Indentation of requests in a JSON log.
const INDENT: &str = "        ";

/// Puts the requests back as JSON.
pub(crate) fn in_json(
    deviations: Vec<Deviation<()>>,
    requests: &dyn WriteRequests,
    for_people: bool,
) -> Result<Vec<Deviation<Box<RawValue>>>, serde_json::Error> {
    let (mut nth, mut failed) = (0, None);
    let mut raw = |()| {
        let text = requests.json(nth, for_people);
        let text = text.map(|text| text.replace('\n', &format!("\n{INDENT}")));
        nth += 1;
        text.and_then(RawValue::from_string).unwrap_or_else(|error| {
            failed.get_or_insert(error);
            RawValue::NULL.to_owned()
        })
    };
    let all = deviations.into_iter().map(|one| one.with_request(&mut raw)).collect();
    failed.map_or(Ok(all), Err)
}

/// The requests of a plan by their numbers in a world.
struct Numbers<'w> {
    world: &'w dyn AnyWorld,
    numbers: Vec<RequestNumber>,
}

impl Numbers<'_> {
    /// Separates a plan from its requests, which are kept here.
    fn apart(&mut self, plan: &[Deviation]) -> Vec<Deviation<()>> {
        self.numbers.extend(plan.iter().filter_map(|one| match one {
            Deviation::Request { request, .. } => Some(request.clone()),
            _ => None,
        }));
        plan.iter().map(Deviation::without_request).collect()
    }
}

impl ReadRequests for Numbers<'_> {
    fn json(&mut self, text: &str) -> Result<(), serde_json::Error> {
        self.numbers.push(self.world.read_json(text)?);
        Ok(())
    }

    fn compact(&mut self, from: &mut Cursor<&[u8]>) -> Result<(), String> {
        self.numbers.push(self.world.read_compact(from)?);
        Ok(())
    }
}

impl WriteRequests for Numbers<'_> {
    fn json(&self, nth: usize, for_people: bool) -> Result<String, serde_json::Error> {
        self.world.request_json(&self.numbers[nth], for_people)
    }

    fn compact(&self, nth: usize, bytes: &mut Vec<u8>) -> Result<(), String> {
        self.world.request_compact(&self.numbers[nth], bytes)
    }
}

/// A request in its `Debug` form.
struct Shown(String);

impl fmt::Debug for Shown {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl dyn AnyWorld + '_ {
    /// Reads a log of this world's scenario; see [`RawLog::read`].
    ///
    /// # Errors
    ///
    /// If the log is invalid.
    pub fn read(&self, log: &RawLog) -> Result<Log, LogError> {
        let mut requests = Numbers { world: self, numbers: Vec::new() };
        let log = log.read_apart(self.scenario(), &mut requests)?;
        Ok(log.with_requests(requests.numbers))
    }

    /// The content of a log file of this name.
    ///
    /// # Errors
    ///
    /// As [`write`](crate::write).
    pub fn encode(&self, path: &Path, log: &Log) -> Result<Vec<u8>, LogError> {
        let mut requests = Numbers { world: self, numbers: Vec::new() };
        let deviations = requests.apart(&log.deviations);
        encode(path, log.clone().with_deviations(|_| deviations), &requests)
    }

    /// The `Debug` form of a plan.
    pub fn debug(&self, plan: &[Deviation]) -> String {
        let shown = |request| Shown(self.debug_request(&request));
        let shown = plan.iter().cloned().map(|one| one.with_request(shown));
        format!("{:?}", Vec::from_iter(shown))
    }

    /// A plan in JSON.
    ///
    /// # Errors
    ///
    /// If a request cannot be written.
    pub fn to_json(&self, plan: &[Deviation]) -> Result<String, serde_json::Error> {
        let mut requests = Numbers { world: self, numbers: Vec::new() };
        let deviations = requests.apart(plan);
        serde_json::to_string(&in_json(deviations, &requests, false)?)
    }

    /// A log in JSON, on one line.
    ///
    /// # Errors
    ///
    /// If a request cannot be written.
    pub fn log_to_json(&self, log: &Log) -> Result<String, serde_json::Error> {
        let mut requests = Numbers { world: self, numbers: Vec::new() };
        let deviations = in_json(requests.apart(&log.deviations), &requests, false)?;
        serde_json::to_string(&log.clone().with_deviations(|_| deviations))
    }

    /// Reads a plan from JSON.
    ///
    /// # Errors
    ///
    /// If it is invalid.
    pub fn of_json(&self, plan: &str) -> Result<Vec<Deviation>, serde_json::Error> {
        let deviations: Vec<Deviation<&RawValue>> = serde_json::from_str(plan)?;
        let mut plan = Vec::new();
        for deviation in deviations {
            let mut read = Ok(());
            let deviation = deviation.with_request(|raw| {
                self.read_json(raw.get()).map_err(|error| read = Err(error)).ok()
            });
            read?;
            plan.push(deviation.with_request(|request| request.expect("it was read")));
        }
        Ok(plan)
    }
}
