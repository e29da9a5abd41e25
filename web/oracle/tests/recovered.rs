use stormglass_oracle::ledger::Stranded;

use crate::shop::{ORDER, PAY, Shop, Study, replay, text};

#[test]
fn a_use_after_the_faults_has_its_whole_effect() {
    let (study, earlier) = (Study::new(), Shop::new().serve([1]));
    let missing = |shop: &Shop| {
        study.ask(&shop.observation(), |run| run.missing_effect(&earlier.observation()))
    };
    let mut shop = earlier.clone().serve([2]);
    assert!(missing(&shop).is_none());
    shop.rows("invoices").pop();
    assert_eq!(
        missing(&shop).expect("it is found").name,
        "rows: invoices, namely too few after POST /pay"
    );
}

#[test]
fn a_retry_heals_a_half_done_step_unless_it_leaves_further_rows() {
    let (study, mut shop) = (Study::new(), Shop::new());
    shop.answer(ORDER, 1);
    shop.work(PAY, 1);
    *shop.cell("orders", "state") = text("new");
    shop.ledger.tally(PAY, 1).unanswered += 1;
    shop.ledger.stranded.push(Stranded {
        step: PAY,
        replay: replay(1),
        status: None,
        has_met_error: true,
    });
    let users =
        study.ask(&shop.observation(), |run| run.users_who_may_heal(&run.judge().findings[0]));
    assert_eq!(users.len(), 1);
    shop.ledger.note_return(PAY, 1, true);
    let mut repeating = shop.clone();
    *shop.cell("orders", "state") = text("paid");
    assert_eq!(study.findings(&shop), [""; 0]);
    repeating.work(PAY, 1);
    repeating.work(PAY, 1);
    repeating.work(PAY, 1);
    assert_eq!(study.findings(&repeating), ["rows: invoices, namely too many after POST /pay"]);
}
