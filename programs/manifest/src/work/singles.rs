//! Reads the answers of a source that the checker asks for each id.
//!
//! An answer such as `{"status": "pending"}` looks like one that says "done". The checker takes an answer for done work
//! only if its form or the manifest says so.

use serde_json::Value;
use stormglass_http::Response;

use super::Work;
use super::jobs::Effects;
use crate::http::{Endpoint, Meaning};
use crate::json::{parse, plain};

const UNCLEAR: &str = "this does not say whether the work is done. In `checks.work.done`, add the fields of done \
                       work, as in where = { status = \"paid\" }, or the path of a flag or a count, as in value = \
                       \"paid\". If there is no such answer before the work is done, add exists = true";
const UNCOUNTED: &str = "this cannot show that work is done twice. Give the path of a count or a list in \
                         `checks.work.done.value`, or remove `exactly_once`";

/// The meaning of one value in an answer.
#[derive(Clone, Copy, PartialEq)]
enum Sign {
    /// The number of effects.
    Count(usize),
    /// A number that is also the id. The other answers show if it is a count.
    CountOrId(usize),
    /// The work is done, at least once.
    Done,
    Unclear,
}

struct Single {
    id: String,
    signs: Vec<Sign>,
    is_list: bool,
    /// The request and the response, for a message.
    exchange: String,
}

/// The answers of one round.
#[derive(Default)]
pub(super) struct Singles(Vec<Single>);

impl Singles {
    /// Adds the response for an id.
    pub(super) fn add(
        &mut self,
        work: &Work,
        endpoint: &Endpoint,
        id: String,
        response: &Response,
        exchange: String,
    ) -> Result<(), String> {
        let status = response.status;
        let (signs, is_list) = match endpoint.meaning(status) {
            _ if matches!(status, 202 | 404) && !endpoint.statuses.contains_key(&status) => {
                return Ok(());
            }
            Meaning::Ok if endpoint.method == "HEAD" => (vec![Sign::Done], false),
            Meaning::Ok => {
                let text = response.text()?;
                if matches!(&*text, "" | "{}") {
                    return Ok(());
                }
                let (values, is_list) =
                    work.select(&parse(&text).unwrap_or_else(|_| text.into()))?;
                (
                    values.iter().filter_map(|value| sign(work, &id, value, is_list)).collect(),
                    is_list,
                )
            }
            _ => return Err(format!("this status is no success; {}", super::STATUSES)),
        };
        self.0.push(Single { id, signs, is_list, exchange });
        Ok(())
    }

    /// True if the numbers in the answers are counts, since one differs from its id.
    fn has_counts(&self) -> bool {
        self.0.iter().flat_map(|it| &it.signs).any(|sign| matches!(sign, Sign::Count(_)))
    }

    /// The most effects that the answers can mean.
    pub(super) fn effects(&self) -> Effects {
        let has_counts = self.has_counts();
        let count = |sign: &Sign| match *sign {
            Sign::Count(count) => count,
            Sign::CountOrId(count) if has_counts => count,
            Sign::CountOrId(_) | Sign::Done | Sign::Unclear => 1,
        };
        let total = |it: &Single| it.signs.iter().map(count).fold(0, usize::saturating_add);
        self.0.iter().map(|it| (it.id.clone(), total(it))).filter(|(_, count)| *count > 0).collect()
    }

    /// The reason for which these [effects](Singles::effects) cannot pass the check.
    pub(super) fn doubt(&self, work: &Work) -> Option<String> {
        let has_counts = self.has_counts();
        // Most work is done once. Numbers that are never 1 are times, or the codes of states.
        let signs = || self.0.iter().flat_map(|it| &it.signs);
        let are_codes = work.conditions.is_empty()
            && signs().filter(|sign| matches!(sign, Sign::Count(2..))).count() > 1
            && !signs().any(|sign| matches!(sign, Sign::Count(1) | Sign::CountOrId(1)));
        self.0.iter().find_map(|Single { signs, is_list, exchange, .. }| {
            let problem = match signs[..] {
                _ if signs.contains(&Sign::Unclear) => UNCLEAR,
                [Sign::Count(2..)] if are_codes => UNCLEAR,
                _ if *is_list || !work.is_exactly_once => return None,
                [Sign::Done] => UNCOUNTED,
                [Sign::CountOrId(2..)] if !has_counts => UNCOUNTED,
                _ => return None,
            };
            Some(format!("{exchange}: {problem}"))
        })
    }
}

/// `None` for an empty value.
fn sign(work: &Work, id: &str, value: &Value, is_list: bool) -> Option<Sign> {
    let text = Some(plain(value)).filter(|text| !matches!(&**text, "" | "{}"))?;
    let is_stated = work.needs_only_existence || !work.conditions.is_empty();
    Some(match (text.parse().ok(), text == id) {
        (_, true) if is_list => Sign::Done,
        (Some(count), true) => Sign::CountOrId(count),
        (Some(0), _) => Sign::Count(0),
        // The items of a list are effects, and their numbers may be any data.
        (Some(_), _) if is_list || work.needs_only_existence => Sign::Done,
        (Some(count), _) => Sign::Count(count),
        (None, is_id) if is_id || is_stated || *value == true => Sign::Done,
        (None, _) => Sign::Unclear,
    })
}
