//! The search among the outcomes of failed requests says when it gives up. A run would need hundreds of failures for that.

#[allow(dead_code, reason = "the checker uses the other items")]
#[path = "../src/automatic/footprint/leeway.rs"]
mod search;

use search::{Choice, Span, explains};

#[test]
fn too_many_outcomes_are_undecided_and_not_explained() {
    let adds_two = Choice { spans: vec![Span::of(2)], times: 1 };
    assert_eq!(explains(&[&adds_two; 4], &[4]), Some(true));
    assert_eq!(explains(&[&adds_two; 4], &[5]), Some(false));
    assert_eq!(explains(&[&adds_two; 20], &[21]), None);
}
