//! Lets the tokens, locks and holds of a replay expire, and finds the step that renews them.

use std::time::{Duration, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use stormglass_oracle::data::census::ONE;
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::script::Script;
use stormglass_oracle::thresholds::{LONGEST_WAIT, QUIET};
use stormglass_simulator::internal::strategy::LONGEST_EXTENSION;
use stormglass_stores::Cell;

use super::experiment::Experiment;
use super::visit::Visit;
use super::waiting::Waiting as _;

/// The seconds by which a pause is longer than a lifetime. Released logs have such pauses.
const MARGIN: u64 = 35;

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
            // A shorter time may be that of the step itself.
            .filter(|it| (3 * QUIET.as_secs()..=LONGEST_WAIT.as_secs()).contains(it))
            .max()
    }
}

impl Experiment<'_, '_> {
    /// A step races with its copy after the first expiry of its flow, if it then succeeds twice in a serial run.
    pub(super) fn script_expiry(&mut self, flow: usize) {
        let own = Vec::from_iter(self.visits.iter().filter(|it| it.step.flow == flow));
        let all =
            own.windows(2).filter_map(|it| Some((it[0].lifetime()?, it[1].step.step))).collect();
        let Some((lifetime, step)) = self.at_most(1, (Trial::Lifetimes, flow), all).pop() else {
            return;
        };
        // No thread can be held between the usual end of the fault phase and that of its longest extension.
        let pause = lifetime.max(LONGEST_EXTENSION.as_secs()) + MARGIN;
        let renews = self.branch(Trial::Lifetimes, |it| {
            let Some(mut replay) = it.after(flow, step)? else { return Ok(false) };
            it.bench.sleep(Duration::from_secs(pause))?;
            // A twin has the old cookies, which a rotation rightly refuses.
            Ok(it.bench.step(&mut replay.clone())?.is_ok()
                && it.bench.finish(&mut replay)?.is_none())
        });
        if renews == Some(true) {
            self.add_script(flow, Script { pause: pause as u32, ..Script::double(step, 0) });
        }
    }
}
