use stormglass_oracle::data::census::{Column, ONE, Quantity};
use stormglass_oracle::excuses::Reason;
use stormglass_oracle::ledger::{Reply, Scripted, Tally};
use stormglass_oracle::references::Reference;
use stormglass_oracle::script::Script;

use crate::shop::{ORDER, PAY, Shop, Study, number, replay, text};

const NONE: [&str; 0] = [];

#[test]
fn users_in_any_order_pass_with_other_ids_and_times() {
    let mut shop = Shop::new();
    shop.last_id = 40;
    for (step, user) in [(ORDER, 1), (ORDER, 2), (PAY, 2), (ORDER, 3), (PAY, 1)] {
        shop.answer(step, user);
        shop.last_id += 1;
    }
    let judgement = Study::new().judge(&shop);
    assert!(judgement.is_final() && judgement.excuses.is_empty() && judgement.gaps.is_empty());
}

#[test]
fn a_wrong_amount_in_a_new_row_shows_beside_the_row_of_the_reference_run() {
    let mut shop = Shop::new().serve([1, 2]);
    *shop.cell("invoices", "cents") = number(0);
    let finding = Study::new().judge(&shop).findings.remove(0);
    assert_eq!(finding.name, "lost: POST /pay, namely invoices.cents");
    let differences = finding.residue.expect("it is about data").differences;
    assert!(differences[0].starts_with("- invoices: cents = 1999"), "{differences:?}");
    assert!(differences[1].starts_with("+ invoices: cents = 0"), "{differences:?}");
}

#[test]
fn an_accepted_column_hides_no_other_one() {
    let (mut study, mut shop) = (Study::new(), Shop::new().serve([1]));
    study.accepted.push("values: invoices.cents");
    *shop.cell("invoices", "cents") = number(0);
    assert_eq!(study.findings(&shop), NONE);
    *shop.cell("orders", "cents") = number(5);
    assert_eq!(study.findings(&shop), ["lost: POST /orders, namely orders.cents"]);
}

#[test]
fn ids_are_renamed_one_to_one() {
    let mut shop = Shop::new().serve([1, 2]);
    *shop.cell("invoices", "serial") = text("INV-0900");
    assert_eq!(Study::new().findings(&shop), NONE);
    *shop.cell("invoices", "serial") = text("INV-0000");
    assert_eq!(Study::new().findings(&shop), ["limit: POST /pay, namely invoices.serial"]);
}

#[test]
fn rows_are_compared_whole() {
    let mut shop = Shop::new().serve([1]);
    shop.answer(ORDER, 2);
    let orders = shop.rows("orders");
    (orders[0][3], orders[1][3]) = (text("new"), text("paid"));
    assert_eq!(Study::new().findings(&shop), ["lost: POST /orders, namely orders"]);
}

#[test]
fn a_text_must_be_in_its_row() {
    let mut shop = Shop::new().serve([1, 2]);
    *shop.cell("invoices", "note") = text("Untitled 1");
    assert_eq!(Study::new().findings(&shop), ["lost: POST /orders, namely invoices.note"]);
}

#[test]
fn a_failed_request_is_done_or_not_done() {
    let (study, mut shop) = (Study::new(), Shop::new());
    shop.answer(ORDER, 1);
    shop.ledger.tally(PAY, 1).unanswered += 1;
    assert_eq!(study.findings(&shop), NONE);
    shop.work(PAY, 1);
    assert_eq!(study.findings(&shop), NONE);
    *shop.cell("invoices", "cents") = number(0);
    assert_eq!(study.findings(&shop), ["lost: POST /pay, namely invoices.cents"]);
    shop.rows("invoices").clear();
    assert_eq!(study.findings(&shop), ["half done: POST /pay, namely orders without invoices"]);
}

#[test]
fn a_refusal_may_follow_the_work_of_its_request() {
    let mut shop = Shop::new();
    shop.answer(ORDER, 1);
    shop.work(PAY, 1);
    *shop.ledger.tally(PAY, 1) = Tally { unanswered: 1, refused: 1, ..Tally::default() };
    let judgement = Study::new().judge(&shop);
    assert!(judgement.is_final() && judgement.omissions.is_empty());
}

#[test]
fn the_work_of_a_failed_write_is_not_expected_of_a_run_without_that_write() {
    let (mut study, mut shop) = (Study::new(), Shop::new().serve([1]));
    let (script, known) = (Script::double(PAY.step, 0), &mut study.knowledge.references.flows[0]);
    let surplus = vec![(Quantity::Rows("invoices".to_owned()), ONE)];
    let refused = Reference { failure: Some((PAY.step, 409)), surplus, ..known.usual[2].clone() };
    known.scripts.push((script.clone(), vec![refused]));
    shop.ledger.scripted = Some(Scripted::new(0, script, replay(1)));
    assert_eq!(study.findings(&shop), NONE);

    *shop.ledger.tally(PAY, 1) = Tally { answered: 1, repeated: 1, refused: 1, ..Tally::default() };
    assert_eq!(study.findings(&shop).len(), 1);
}

#[test]
fn a_further_attempt_is_a_record_that_the_report_names() {
    let mut shop = Shop::new().serve([1]);
    *shop.cell("orders", "tries") = number(2);
    let judgement = Study::new().judge(&shop);
    let [excuse] = &judgement.excuses[..] else { panic!("{:?}", judgement.excuses) };
    assert_eq!(
        (excuse.reason, &excuse.names),
        (Reason::Recorded, &["orders.tries".to_owned()].into())
    );
    assert!(judgement.findings.is_empty());
}

#[test]
fn a_recorded_failure_must_give_back_what_it_has_taken() {
    let (study, mut shop) = (Study::new(), Shop::new());
    shop.work(ORDER, 1);
    shop.ledger.tally(ORDER, 1).unanswered += 1;
    *shop.cell("orders", "state") = text("cancelled");
    shop.add_stock(1);
    let judgement = study.judge(&shop);
    assert!(judgement.findings.is_empty() && judgement.excuses[0].reason == Reason::Recorded);
    *shop.cell("orders", "state") = text("new");
    assert_eq!(study.findings(&shop), ["half done: POST /orders, namely orders without stock"]);
}

#[test]
fn a_race_must_refuse_a_request_that_each_serial_order_refuses() {
    let (mut study, mut shop, script) =
        (Study::new(), Shop::new().serve([1]), Script::double(1, 1));
    let state = |word: &str| Quantity::Word(Column::new("orders", "state"), word.to_owned());
    let refused = Reference {
        surplus: vec![(state("new"), 1), (state("paid"), -1)],
        successes: vec![(0, 0), (0, 1), (0, 1)],
        failure: Some((1, 402)),
        ..Reference::default()
    };
    study.knowledge.references.flows[0].scripts.push((script.clone(), vec![refused]));
    let reply =
        |status| vec![Reply { step: 1, status, success: (status == 200).then(|| replay(1)) }];
    let mut scripted = Scripted::new(0, script, replay(1));
    (scripted.replies, scripted.are_complete) = ([reply(200), reply(200)], [true; 2]);
    shop.answer(PAY, 1);
    let mut refusing = shop.clone();
    shop.answer(PAY, 1);
    shop.ledger.scripted = Some(scripted.clone());
    assert_eq!(study.findings(&shop), ["limit: POST /pay"]);
    scripted.replies[1] = reply(402);
    refusing.ledger.scripted = Some(scripted);
    assert_eq!(study.findings(&refusing), NONE);
}
