//! The list of planted bugs.

use stormglass_fabric::{Bug, Planted};

#[test]
fn names_tell_bugs_apart() {
    let mut numbers: Vec<_> = Bug::ALL.iter().map(|bug| &bug.name()[..4]).collect();
    assert!(numbers.is_sorted());
    assert!(numbers.iter().all(|number| number.starts_with('F') && number.ends_with('-')));
    numbers.dedup();
    assert_eq!(numbers.len(), Bug::ALL.len());
}

#[test]
fn a_compatible_node_has_the_organic_bugs_and_no_other() {
    for bug in Bug::ALL {
        assert_eq!(Planted::compatible().has(*bug), bug.is_organic(), "{}", bug.name());
        assert!(!Planted::default().has(*bug));
        let others = Bug::ALL.iter().filter(|other| Planted::new(*bug).has(**other));
        assert_eq!(others.count(), 1);
    }
}
