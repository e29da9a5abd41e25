//! Completes a failure within a limit: its log, its page and its explanation.

use stormglass_replay::{without_copy, write_new};
use stormglass_simulator::Signature;
use stormglass_simulator::internal::cancel;

use super::context::Campaign;
use crate::limit::Limit;
use crate::progress::note;
use crate::report::Found;
use crate::results::Hit;
use crate::tested::Tested;
use crate::worker::{Launch, picture_of};

/// Lets `reduce` write the log of a failure within a limit, and writes its page. A failure that the command explains gets
/// its explanation instead, before the next failure takes the time that is left.
pub(super) fn complete(
    campaign: &Campaign<'_>,
    (signature, hit): (&Signature, &Hit),
    limit: Limit,
    found: &mut Found,
    reduce: impl FnOnce(&mut Found),
) {
    let finished = limit.scope().run(|| {
        cancel::check();
        reduce(found);
        if campaign.extras.has_pages && !campaign.explains(signature) && !campaign.options.stopped()
        {
            cancel::catch(|| write_page(campaign.scenario, found));
        }
    });
    if finished.is_none() {
        leave_unshrunk(campaign, (signature, hit), found);
    }
    if campaign.extras.diagnoser.is_some() && found.shrunk.is_some() {
        campaign.scenario.begin_phase("explains the finding");
        campaign.diagnose(signature, found.log.as_deref());
    }
}

/// The flags of a short campaign that finds a failure again.
pub(super) fn flags_for(campaign: &Campaign<'_>, hit: &Hit) -> String {
    let swept = campaign.journal.searched().part.swept;
    hit.flags(swept.map_or(campaign.options.seeds.start, |it| it.first_seed))
}

/// Completes a failure whose runs were cancelled.
fn leave_unshrunk(
    campaign: &Campaign<'_>,
    (signature, hit): (&Signature, &Hit),
    found: &mut Found,
) {
    let cause = if campaign.options.stopped() { "the interrupt" } else { "the time limit" };
    found.log = campaign.journal.log(signature);
    if found.log.is_some() && campaign.journal.is_settled(signature) {
        return;
    }
    found.trouble = Some(match found.log {
        Some(_) => format!("not shrunk: {cause} came first"),
        None => {
            format!("there is no log: {cause} came first; {} writes it", flags_for(campaign, hit))
        }
    });
}

/// Writes a page beside the log of a failure. A run that cannot be repeated has none.
fn write_page(scenario: Tested<'_>, found: &Found) {
    let Some(log) = &found.log else { return };
    scenario.begin_phase("writes the page");
    let Ok(picture) = picture_of(scenario, log, found.summary.as_ref(), Launch::of_command())
    else {
        return;
    };
    let page = log.with_extension("html");
    match write_new(&page, picture.html().as_bytes()) {
        Ok(written) => drop(without_copy(&page, written)),
        Err(error) => note(&error.to_string()),
    }
}
