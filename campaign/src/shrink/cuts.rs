//! Lists in which one short cut replaces two successive faults.
//!
//! A long list has too many pairs to try arbitrary candidates for each. But two faults that follow each other often do
//! the same as a cut of their nodes just before.

use std::collections::BTreeSet;
use std::iter::empty;
use std::mem::discriminant;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::{Cut, Deviation, Shape};

use super::candidates::{Failing, without};

/// A cut begins at one of so many moments up to the first fault.
const BEGINNINGS: usize = 8;
/// A cut ends so long after a moment.
const PAST: Duration = Duration::from_micros(1);

/// The lists with such a cut, for a run of so many events. Pairs with fewer events between them come first. There are none if
/// `keep_going` returns false while the faults are ordered.
pub(crate) fn lists_with_cut<'f>(
    failing: &'f Failing<'f>,
    events: u64,
    keep_going: &dyn Fn() -> bool,
) -> impl Iterator<Item = Vec<Deviation>> + use<'f> {
    let Failing { world, seed, deviations, observer, .. } = *failing;
    successive(failing, events, keep_going).into_iter().flatten().flat_map(move |(event, pair)| {
        let is_named = |node: &NodeId| pair.iter().any(|place| deviations[*place].names(*node));
        let nodes = all_nodes(failing).filter(is_named).collect();
        observer.attempt(seed, deviations);
        let steps = world.menu(seed, deviations, event).moments;
        let rests = rests(deviations, pair);
        cuts(nodes, &steps.into_iter().map(|(_, at)| at).collect()).into_iter().flat_map(
            move |cut| {
                Vec::from_iter(rests.iter().map(|rest| [rest, std::slice::from_ref(&cut)].concat()))
            },
        )
    })
}

fn all_nodes(failing: &Failing<'_>) -> impl Iterator<Item = NodeId> + use<> {
    (0..*failing.world.scenario().nodes().end()).map(NodeId)
}

/// The positions of each two successive faults that name nodes, with the event of the first.
fn successive(
    failing: &Failing<'_>,
    events: u64,
    keep_going: &dyn Fn() -> bool,
) -> Option<Vec<(u64, [usize; 2])>> {
    let Failing { runs, seed, deviations, observer, .. } = *failing;
    observer.attempt(seed, deviations);
    let is_fault = |place: &usize| {
        let one = &deviations[*place];
        !matches!(one, Deviation::Request { .. }) && all_nodes(failing).any(|node| one.names(node))
    };
    // Many faults have a number instead of a time, so only runs show their order.
    let lengths = Vec::from_iter(1..=events);
    let with_event = |place: usize| {
        let is_before = |most: &u64| {
            keep_going() && !runs.replay(seed, deviations, *most, &mut empty()).matched[place]
        };
        let event = lengths.partition_point(is_before) as u64 + 1;
        keep_going().then_some((event, place))
    };
    let faults = (0..deviations.len()).filter(is_fault).map(with_event);
    let mut faults = faults.collect::<Option<Vec<_>>>()?;
    faults.sort_unstable();
    let mut pairs = Vec::from_iter(faults.windows(2));
    pairs.sort_by_key(|pair| pair[1].0 - pair[0].0);
    Some(pairs.into_iter().map(|pair| (pair[0].0, [pair[0].1, pair[1].1])).collect())
}

/// Cuts of these nodes at one of the latest moments, and from there to the last. The latest come first.
fn cuts(nodes: Vec<NodeId>, moments: &BTreeSet<Duration>) -> Vec<Deviation> {
    let Some(&last) = moments.last() else { return Vec::new() };
    let shapes = [Shape::Deaf(nodes.clone()), Shape::Mute(nodes.clone()), Shape::Split(nodes)];
    let mut cuts = Vec::new();
    for &at in moments.iter().rev().take(BEGINNINGS) {
        for lasts in BTreeSet::from([PAST, last - at + PAST]) {
            cuts.extend(shapes.clone().map(|shape| Deviation::Cut(Cut { shape, at, lasts })));
        }
    }
    cuts
}

/// The list without a pair. A cut may prevent their events, so also with lower numbers for the later events of the
/// same names.
fn rests(list: &[Deviation], pair: [usize; 2]) -> Vec<Vec<Deviation>> {
    let rest = without(list, &pair);
    let mut renumbered = rest.clone();
    for one in &mut renumbered {
        let Some((name, nth)) = name_and_nth(one) else { continue };
        let removed = pair.iter().filter_map(|place| name_and_nth(&list[*place]));
        let earlier = removed.filter(|other| other.0 == name && other.1 < nth).count();
        one.nth_mut().into_iter().for_each(|nth| *nth -= earlier as u32);
    }
    let mut rests = vec![rest, renumbered];
    rests.dedup();
    rests
}

/// The name of the event that a fault changes, and the number of earlier ones of that name.
fn name_and_nth(fault: &Deviation) -> Option<(impl PartialEq + use<>, u32)> {
    let mut copy = fault.clone();
    let nth = *copy.nth_mut()?;
    let link = fault.changed_effect().map(|effect| (effect.node, effect.to));
    Some(((discriminant(fault), fault.last_node(), link, copy.name_mut().cloned()), nth))
}

#[cfg(test)]
mod tests {
    use stormglass_simulator::SiteFires;

    use super::*;

    #[test]
    fn only_later_events_of_the_same_name_get_lower_numbers() {
        let list = |all: &[(u32, &str, u32)]| {
            let site = |&(node, site, nth): &(u32, &str, u32)| {
                Deviation::Site(SiteFires { node: NodeId(node), site: site.to_owned(), nth })
            };
            Vec::from_iter(all.iter().map(site))
        };
        let all =
            list(&[(0, "a", 2), (1, "a", 9), (0, "a", 1), (0, "a", 5), (0, "b", 5), (1, "a", 5)]);
        let renumbered = list(&[(0, "a", 1), (0, "a", 4), (0, "b", 5), (1, "a", 5)]);
        assert_eq!(rests(&all, [0, 1]), [all[2..].to_vec(), renumbered]);
        assert_eq!(rests(&all, [3, 4]).len(), 1);
    }
}
