//! Lets the tokens, locks and holds of a replay expire, and finds the step that renews them.

use std::ops::RangeInclusive;
use std::time::{Duration, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use stormglass_simulator::internal::strategy::LONGEST_EXTENSION;
use stormglass_stores::Cell;

use super::Studied;
use super::bookkeeping::Visit;
use super::student::Student;
use super::waiting::Waiting as _;
use crate::automatic::footprint::census::ONE;
use crate::automatic::footprint::gaps::Trial;
use crate::flows::StepId;
use crate::flows::detour::Edge;

/// The lifetimes that are waited for, in seconds. An idle system costs real time, too.
const LIFETIMES: RangeInclusive<u64> = 20..=20 * 60;
/// The seconds by which a pause is longer.
const MARGIN: u64 = 35;
/// No thread can be held between the usual end of the fault phase and that of its longest extension.
const SHORTEST_PAUSE: u64 = LONGEST_EXTENSION.as_secs();

/// The seconds since 1970 of a time in a cell or a text, in the usual forms.
fn time_in(text: &str) -> Option<u64> {
    let of_date = || {
        Some(
            humantime::parse_rfc3339_weak(text.get(..19)?)
                .ok()?
                .duration_since(UNIX_EPOCH)
                .ok()?
                .as_secs(),
        )
    };
    let of_jwt = || {
        serde_json::from_slice::<serde_json::Value>(
            &BASE64_URL_SAFE_NO_PAD.decode(text.split('.').nth(1)?).ok()?,
        )
        .ok()?["exp"]
            .as_u64()
    };
    // Seconds have ten digits, and milliseconds begin with them.
    of_date().or_else(of_jwt).or_else(|| text.get(..10)?.parse().ok())
}

impl Visit {
    /// The longest time until an expiry that its new rows or its answer show.
    fn lifetime(&self) -> Option<u64> {
        let cells = self.rows.iter().flat_map(|it| it.cells.values()).filter_map(|it| match it {
            Cell::Number(number) => time_in(&(number / ONE).to_string()),
            Cell::Text(text) => time_in(text),
            Cell::Null => None,
        });
        let json =
            serde_json::from_slice::<serde_json::Value>(&self.answer.body).unwrap_or_default();
        let fields = json
            .as_object()
            .into_iter()
            .flatten()
            .filter_map(|it| time_in(it.1.to_string().trim_matches('"')));
        let cookies =
            self.answer.headers.iter().filter(|it| it.0.eq_ignore_ascii_case("set-cookie"));
        let ends = cells
            .chain(fields)
            .chain(cookies.flat_map(|it| it.1.split(['=', ';'])).filter_map(time_in));
        ends.map(|it| it.saturating_sub(self.time))
            .chain(json["expires_in"].as_u64())
            .filter(|it| LIFETIMES.contains(it))
            .max()
    }
}

impl Student<'_, '_> {
    /// Pauses a replay of each flow after the first step that sets an expiry. The next step counts if it then succeeds twice.
    pub(super) fn outlast_tokens(&mut self, studied: &mut Studied) -> Result<(), String> {
        let (mut paused, mut seconds) = (Vec::new(), 0);
        for flow in
            (0..self.read.len()).filter(|_| !self.in_turns.has_failure()).collect::<Vec<_>>()
        {
            let own = Vec::from_iter(self.visits.iter().filter(|it| it.step.flow == flow));
            let all =
                own.windows(2).filter_map(|it| Some((it[0].lifetime()?, it[1].step))).collect();
            let Some((lifetime, next)) = self.at_most(1, (Trial::Lifetimes, flow), all).pop()
            else {
                continue;
            };
            seconds = seconds.max(lifetime.max(SHORTEST_PAUSE) + MARGIN);
            paused.extend(self.after(flow, next.step)?.map(|it| (next, it)));
        }
        self.bench.sleep(Duration::from_secs(seconds))?;
        for (StepId { flow, step }, mut replay) in paused {
            // A twin has the old cookies, which a rotation rightly refuses.
            if self.bench.step(&mut replay.clone())?.is_ok()
                && self.bench.finish(&mut replay)?.is_none()
            {
                studied.detours[flow].edges.push((step, Edge::Expired(seconds as u32)));
            }
        }
        Ok(())
    }
}
