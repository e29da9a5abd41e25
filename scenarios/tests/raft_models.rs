//! The store of the raft scenarios, and the models that their checks keep.

use std::sync::Arc;

use stormglass_machine::Rng;
use stormglass_raft::{
    ClientId, CorruptSnapshot, Entry, Image, Payload, Record, Stamp, StateMachine as _, Term,
};
use stormglass_raft_scenarios::internals::{Answers, Terms};
use stormglass_raft_scenarios::{Answer, Command, Query, Store};

#[test]
fn the_first_response_stays_until_it_is_forgotten() {
    let mut answers = Answers::default();
    let add = |answers: &mut Answers, client, sequence, index| {
        let stamp = Stamp { client: ClientId(client), sequence, acknowledged: 0 };
        answers.add(&stamp, index, &Answer::Sum(0)).map(|(index, _)| *index)
    };
    for (index, sequence) in (1..).zip([3, 1, 4, 2]) {
        assert_eq!(add(&mut answers, 0, sequence, index), None);
    }
    assert_eq!(add(&mut answers, 1, 3, 5), None, "another client");
    assert_eq!([1, 2, 3, 4].map(|one| add(&mut answers, 0, one, 9)), [2, 4, 1, 3].map(Some));
    answers.forget(2);
    assert_eq!([1, 2].map(|one| add(&mut answers, 0, one, 9)), [None, Some(4)]);
}

#[test]
fn terms_agree_with_a_list() {
    let mut rng = Rng::new(0, "terms", 0);
    let (mut terms, mut base, mut list) = (Terms::default(), 0, vec![0]);
    for _ in 0..2_000 {
        let (first, is_image) = (1 + rng.below(12), rng.below(8) == 0);
        let new: Vec<Term> = (0..rng.below(5)).map(|_| rng.below(3)).collect();
        let entries =
            new.iter().map(|term| Entry { term: *term, payload: Payload::Noop }).collect();
        if is_image {
            let base_term = rng.below(3);
            (base, list) = (first, vec![base_term]);
            let (voted_for, snapshot, incoming) = (None, None, Vec::new());
            let image = Image { term: 0, voted_for, snapshot, base, base_term, entries, incoming };
            terms.follow(&Record::Image(image));
        } else {
            list.truncate(first.saturating_sub(base).max(1) as usize);
            terms.follow(&Record::Append { first, entries });
        }
        list.extend(new);
        assert_eq!(terms.last() + 1, base + list.len() as u64);
        for index in 0..20_u64 {
            let expected = index.checked_sub(base).and_then(|at| list.get(at as usize));
            assert_eq!(terms.at(index), expected.copied());
        }
    }
}

#[test]
fn what_is_restored_is_what_was_there() {
    let mut store = Store::default();
    store.apply(&Command::Append { key: 1, value: 7 });
    store.apply(&Command::Append { key: 3, value: 8 });
    store.apply(&Command::Append { key: 1, value: 9 });
    store.apply(&Command::Add { key: 0, amount: 5 });
    let answer = store.apply(&Command::CompareAndSet { key: 2, expected: 0, new: 6 });
    assert_eq!(answer, Answer::Swapped { done: true, before: 0 });
    let mut other = Store::default();
    other.apply(&Command::Add { key: 0, amount: 99 });
    other.restore(&store.snapshot()).expect("it was written by a store");
    assert_eq!(other, store);
    assert_eq!(other.query(&Query::List { key: 5 }), Answer::List(Arc::from([7, 9])));
    assert_eq!(other.restore(&[1, 2, 3]), Err(CorruptSnapshot));
    assert_eq!(other, store, "nothing has changed");
}

#[test]
fn stores_are_told_apart_by_what_they_hold_and_by_how_they_came_there() {
    let add = |amount| Command::Add { key: 0, amount };
    let after = |commands: &[Command]| {
        let mut store = Store::default();
        commands.iter().for_each(|command| drop(store.apply(command)));
        store.summary()
    };
    let (one, other) = (after(&[add(1), add(2)]), after(&[add(2), add(1)]));
    assert_eq!(one.content, other.content);
    assert_ne!(one.past, other.past);
    assert_ne!(after(&[add(1)]).content, after(&[add(2)]).content);
    assert_ne!(after(&[add(3), add(0)]).applied, after(&[add(3)]).applied);
}
