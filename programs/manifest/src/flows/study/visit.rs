//! The record of one step in a trial.

use stormglass_http::{Response, url};
use stormglass_oracle::data::snapshot::Row;
use stormglass_oracle::steps::StepId;
use stormglass_process::internal::HttpRequest;

/// One step of a replay, with the rows that it has added.
pub(super) struct Visit {
    pub(super) step: StepId,
    pub(super) request: HttpRequest,
    pub(super) answer: Response,
    /// The seconds since 1970.
    pub(super) time: u64,
    /// Its idempotency key, or the id of its event.
    pub(super) key: Option<String>,
    pub(super) rows: Vec<Row>,
    /// The texts that the user of the replay types.
    pub(super) typed: Vec<String>,
}

impl Visit {
    pub(super) fn path(&self) -> &str {
        url::split_query(&self.request.url.target).0
    }
}
