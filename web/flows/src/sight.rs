//! The part of an answer that shows the state of a replay's own data.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_http::Response;

use crate::json;
use crate::replay::Replay;
use crate::words::shows;

/// A longer value of JSON is prose.
const LONGEST_STATE: usize = 24;
/// Most values of JSON that count.
const MOST_FIELDS: usize = 200;

/// One fact that an answer shows. It is equal for all replays that are in the same state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Sign {
    /// Its status.
    Status(u16),
    /// It has the replay's [text](Replay::texts) with this position.
    Text(usize),
    /// It has this value at that path of JSON, outside of lists.
    Field(String, String),
}

impl Replay {
    /// The signs of an answer to one of its requests.
    pub fn signs(&self, answer: &Response) -> BTreeSet<Sign> {
        let body = String::from_utf8_lossy(&answer.body);
        let texts = self
            .texts()
            .into_iter()
            .enumerate()
            .filter(|(_, it)| shows(&body, &it.1))
            .map(|it| Sign::Text(it.0));
        let leaves = json::leaves(&body)
            .into_iter()
            .flatten()
            .filter(|it| it.element.is_none() && it.value.len() <= LONGEST_STATE);
        let fields = leaves.take(MOST_FIELDS).map(|it| Sign::Field(it.path.join("."), it.value));
        texts.chain(fields).chain([Sign::Status(answer.status)]).collect()
    }
}
