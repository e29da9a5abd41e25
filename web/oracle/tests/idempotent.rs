use stormglass_oracle::ledger::Scripted;
use stormglass_oracle::script::Script;

use crate::shop::{PAY, Shop, Study, replay};

/// The findings of a payment that arrives again, and then does its work again or not.
fn findings(is_repeated: bool) -> Vec<String> {
    let (mut study, mut shop) = (Study::new(), Shop::new().serve([1]));
    study.knowledge.references.flows[0].events.push((PAY.step, Default::default()));
    shop.ledger.scripted = Some(Scripted::new(0, Script::redelivery(PAY.step, 2), replay(1)));
    shop.ledger.tally(PAY, 1).answered += 1;
    if is_repeated {
        shop.work(PAY, 1);
    }
    study.findings(&shop)
}

#[test]
fn twice_equals_once() {
    assert_eq!(findings(false), [""; 0]);
    assert_eq!(findings(true), ["redelivery: POST /pay"]);
}
