//! Reads and writes logs and plans whose requests are numbers of a world.

use std::fmt;
use std::path::Path;

use serde_json::value::RawValue;
use stormglass_simulator::Deviation;

use crate::dynamic::world::AnyWorld;
use crate::files::error::LogError;
use crate::log::format::Log;
use crate::log::read::RawLog;
use crate::log::requests::try_map_requests;
use crate::log::write::encode;

impl dyn AnyWorld + '_ {
    /// Reads a log of this world's scenario; see [`RawLog::read`].
    ///
    /// # Errors
    ///
    /// If the log is invalid.
    pub fn read(&self, log: &RawLog) -> Result<Log, LogError> {
        log.read_with(self.scenario(), &|text| self.read_json(text), &|from| {
            self.read_compact(from)
        })
    }

    /// The content of a log file of this name.
    ///
    /// # Errors
    ///
    /// As [`write`](crate::write).
    pub fn encode(&self, path: &Path, log: &Log) -> Result<Vec<u8>, LogError> {
        let json = |request: &_| self.request_json(request, true);
        encode(path, log, json, |request, bytes| self.request_compact(request, bytes))
    }

    /// The `Debug` form of a plan.
    pub fn debug(&self, plan: &[Deviation]) -> String {
        let shown = |request| fmt::from_fn(move |out| out.write_str(&self.debug_request(&request)));
        let shown = plan.iter().cloned().map(|one| one.with_request(shown));
        format!("{:?}", Vec::from_iter(shown))
    }

    /// A plan in JSON.
    ///
    /// # Errors
    ///
    /// If a request cannot be written.
    pub fn to_json(&self, plan: &[Deviation]) -> Result<String, serde_json::Error> {
        serde_json::to_string(&self.with_raw_requests(plan)?)
    }

    /// A log in JSON, on one line.
    ///
    /// # Errors
    ///
    /// If a request cannot be written.
    pub fn log_to_json(&self, log: &Log) -> Result<String, serde_json::Error> {
        serde_json::to_string(&log.with_deviations(self.with_raw_requests(&log.deviations)?))
    }

    /// Reads a plan from JSON.
    ///
    /// # Errors
    ///
    /// If it is invalid.
    pub fn of_json(&self, plan: &str) -> Result<Vec<Deviation>, serde_json::Error> {
        try_map_requests(serde_json::from_str(plan)?, |raw: &RawValue| self.read_json(raw.get()))
    }

    /// A plan for other worlds.
    #[doc(hidden)]
    pub fn portable(&self, plan: &[Deviation]) -> String {
        self.to_json(plan).expect("a request can be written")
    }

    /// A plan from another world.
    #[doc(hidden)]
    pub fn numbered(&self, plan: &str) -> Vec<Deviation> {
        self.of_json(plan).expect("a plan is read as it was written")
    }

    fn with_raw_requests(
        &self,
        plan: &[Deviation],
    ) -> serde_json::Result<Vec<Deviation<Box<RawValue>>>> {
        let raw = |request| RawValue::from_string(self.request_json(&request, false)?);
        try_map_requests(plan.to_vec(), raw)
    }
}
