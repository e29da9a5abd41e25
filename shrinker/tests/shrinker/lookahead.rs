//! The lists that a test may try ahead.

use stormglass_shrinker::{Budget, shrink, shrink_with_lookahead};

use crate::entry::Moment;

/// Eight moments are more than 100 apart.
fn fails(list: &[Moment]) -> bool {
    list.windows(2).filter(|pair| pair[1].0 > pair[0].0 + 100).count() >= 7
}

#[test]
fn looking_ahead_changes_no_attempt_and_predicts_most() {
    let list = Vec::from_iter((1..60).map(|nth| Moment(nth * nth * 7)));
    let mut tried = Vec::new();
    let plain = shrink(list.clone(), Budget::new(100_000), |list| {
        tried.push(list.to_vec());
        fails(list)
    });
    let (mut expected, mut batch, mut batches) = (tried.iter(), Vec::new(), 0);
    let ahead = shrink_with_lookahead(list, Budget::new(100_000), |list, next| {
        assert_eq!(expected.next().map(Vec::as_slice), Some(list));
        if !batch.iter().any(|known| known == list) {
            (batch, batches) = (next.take(3).collect(), batches + 1);
        }
        fails(list)
    });
    assert_eq!(ahead, plain);
    assert!(2 * batches < tried.len(), "{batches} batches of four for {} attempts", tried.len());
}
