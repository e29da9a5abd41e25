use stormglass_oracle::data::census::{Column, ONE, Quantity};
use stormglass_oracle::sums::{Choice, Span, explains};

use crate::shop::{Shop, Study, text};

#[test]
fn many_users_keep_the_sums() {
    let mut shop = Shop::new().serve(1..60);
    assert_eq!(Study::new().findings(&shop), [""; 0]);
    shop.add_stock(1);
    assert_eq!(
        Study::new().findings(&shop),
        ["values: stock.amount, namely too high after POST /orders"]
    );
}

#[test]
fn too_many_outcomes_are_undecided_and_not_explained() {
    let adds_two = Choice { spans: vec![Span::of(2)], times: 1 };
    assert_eq!(explains(&[&adds_two; 4], &[4]), Some(true));
    assert_eq!(explains(&[&adds_two; 4], &[5]), Some(false));
    assert_eq!(explains(&[&adds_two; 20], &[21]), None);
}

#[test]
fn the_items_of_a_list_and_of_an_array_are_counted() {
    for (list, count) in
        [("[1,[2,3]]", 2), ("{}", 0), ("{1,2,3}", 3), (r#"{"a,\":b",c}"#, 2), (r#"{"a":"b"}"#, 0)]
    {
        let mut shop = Shop::new();
        *shop.cell("stock", "item") = text(list);
        let items = Quantity::Sum(Column::new("stock", "item"));
        assert_eq!(shop.snapshot().census().amount(&items), count * ONE, "{list}");
    }
}
