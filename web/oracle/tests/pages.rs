use stormglass_findings::Flaw;
use stormglass_flows::Sign;
use stormglass_oracle::references::pages::{PageChange, Signs};

fn page(status: u16, texts: &[usize]) -> Signs {
    texts.iter().copied().map(Sign::Text).chain([Sign::Status(status)]).collect()
}

/// The flaw of a page at rest, beside the page before its writes and those of the reference runs.
fn flaw(before: &Signs, after: &[&Signs], found: &Signs) -> Option<Flaw> {
    let change = PageChange::of(Some(before), after, false).expect("no reference run fails");
    change.flaw(found, true).map(|(flaw, _)| flaw)
}

#[test]
fn a_page_may_equal_that_of_any_order() {
    let [old, one, other] = [0, 1, 2].map(|text| page(200, &[text]));
    assert_eq!(flaw(&old, &[&one, &other], &other), None);
    assert_eq!(flaw(&old, &[&one], &old), Some(Flaw::Stale));
    assert_eq!(flaw(&old, &[&one], &page(200, &[])), Some(Flaw::Lost));
    assert_eq!(flaw(&old, &[&one], &page(500, &[])), Some(Flaw::Broken));
}

#[test]
fn a_cache_that_is_stale_in_a_serial_run_may_be_stale_or_expire() {
    let [old, new] = [0, 1].map(|text| page(200, &[text]));
    assert_eq!([&old, &new].map(|found| flaw(&old, &[&old], found)), [None; 2]);
}

#[test]
fn an_ended_session_is_no_flaw_but_a_kept_right_is() {
    let open = page(200, &[0]);
    assert_eq!(flaw(&open, &[&page(200, &[1])], &page(401, &[])), None);
    assert_eq!(flaw(&open, &[&page(403, &[])], &open), Some(Flaw::Access));
}
