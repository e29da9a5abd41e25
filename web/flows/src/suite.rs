//! Splits the recording of a test suite into its tests.

use std::collections::{BTreeMap, BTreeSet};

use crate::flow::Flow;
use crate::recording::{Recording, TEST};
use crate::template::Piece;
use crate::{Error, Exchanges, header, url};

const MAX_STEPS: usize = 20_000;

/// A part of a recording that replays by itself.
#[derive(Debug, PartialEq, Eq)]
pub struct Test {
    /// The name that it has given itself.
    pub name: Option<String>,
    /// Its entries in the file, from 1, with those of the scripts that it may need.
    pub entries: BTreeSet<usize>,
}

impl Test {
    /// Reads a recording as one test for each name, or else for each user. A test includes those whose login or values
    /// it uses, and they are not listed by themselves.
    pub fn all_in(har: &str) -> Result<Vec<Test>, Error> {
        let exchanges = Exchanges::of(stormglass_http::har::read(har).map_err(Error)?);
        let flow = Flow::with_at_most(MAX_STEPS, "", exchanges)?;
        let recording = flow.recording.as_ref().expect("it was recorded");
        let name = |step: usize| header(&recording.exchanges[step].headers, TEST);
        // A test is known by its first step.
        let mut firsts = BTreeMap::new();
        let tests = flow
            .steps()
            .iter()
            .enumerate()
            .map(|(nth, it)| *firsts.entry(name(nth).ok_or(it.user)).or_insert(nth));
        let tests = Vec::from_iter(tests);
        let needs = needs(&flow, recording, &tests);
        let whole = |test: usize| {
            let (mut all, mut left) = (BTreeSet::new(), vec![test]);
            while let Some(next) = left.pop() {
                left.extend(all.insert(next).then(|| &needs[&next]).into_iter().flatten());
            }
            all
        };
        let all = BTreeMap::from_iter(needs.keys().map(|it| (*it, whole(*it))));
        let is_part = |test: &usize| {
            all.iter().any(|(other, its)| {
                its.contains(test) && (other < test || !all[test].contains(other))
            })
        };
        let test = |(test, parts): (&usize, &BTreeSet<usize>)| {
            let own = recording.exchanges.iter().zip(&tests).filter(|it| parts.contains(it.1));
            let entries = own.flat_map(|(it, _)| [it.first_entry, it.entry]);
            let scripts = recording.built.values().map(|it| it.entry);
            Test { name: name(*test).map(url::decode), entries: entries.chain(scripts).collect() }
        };
        Ok(all.iter().filter(|it| !is_part(it.0)).map(test).collect())
    }
}

/// The tests on which each test depends directly. `tests` has the test of each step.
fn needs(flow: &Flow, recording: &Recording, tests: &[usize]) -> BTreeMap<usize, BTreeSet<usize>> {
    let documents = recording.documents();
    let (mut needs, mut logins, mut typed) =
        (BTreeMap::<_, BTreeSet<_>>::new(), BTreeMap::new(), BTreeMap::new());
    for (nth, (step, &test)) in flow.steps().iter().zip(tests).enumerate() {
        let (own, exchange) = (needs.entry(test).or_default(), &recording.exchanges[nth]);
        if header(&exchange.headers, "cookie")
            .or(header(&exchange.answer_headers, "set-cookie"))
            .is_some()
        {
            own.insert(*logins.entry(step.user).or_insert(test));
        }
        for piece in step.pieces() {
            match piece {
                Piece::Fresh(value) => _ = own.insert(*typed.entry(value).or_insert(test)),
                Piece::Taken(source) => {
                    let source = &flow.plan.sources[*source];
                    let is_created = !flow.steps()[source.step].is_read();
                    let shows = |it: usize| {
                        tests[it] == test
                            && documents[it].occurrences(&source.recorded).next().is_some()
                    };
                    own.extend((is_created || !(0..nth).any(shows)).then_some(tests[source.step]));
                }
                _ => {}
            }
        }
    }
    needs
}
