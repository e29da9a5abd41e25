//! Three members of etcd are a linearizable store.

mod scenario;

use self::scenario::etcd;
use crate::support::{assert_no_false_alarm, assert_repeats};

#[test]
fn runs_repeat() {
    assert_repeats(&etcd(), 4);
}

#[test]
fn is_linearizable() {
    assert_no_false_alarm(&etcd(), 6);
}
