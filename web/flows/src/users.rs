//! Tells the users of a recording apart by their cookies.

use std::collections::{BTreeMap, BTreeSet};

use crate::cookies::{self, Jar};
use crate::exchange::Exchange;

/// The user of each exchange. They count from 0, in the order of their first requests.
pub(crate) fn of(exchanges: &[Exchange]) -> Vec<usize> {
    // A browser may have removed all cookies from its requests.
    if exchanges.iter().all(|it| cookies::sent(&it.headers).next().is_none()) {
        return vec![0; exchanges.len()];
    }
    let (mut users, mut jars) = (Vec::<usize>::new(), Vec::<Jar>::new());
    // The exchanges whose answers have set each cookie.
    let mut setters = BTreeMap::<(String, String), Vec<usize>>::new();
    for Exchange { target, headers, answer_headers, .. } in exchanges {
        let known =
            cookies::sent(headers).filter_map(|(name, it)| setters.get(&(name.into(), it.into())));
        let owners =
            Vec::from_iter(known.map(|all| BTreeSet::from_iter(all.iter().map(|it| users[*it]))));
        // The answer for a static file may have renewed a cookie.
        let is_renewed = |user: &usize| {
            let own = jars[*user].sent_to(target);
            owners.is_empty()
                && cookies::sent(headers).any(|(name, _)| own.iter().any(|it| it.0 == name))
        };
        let fits = |user: &usize| match owners.is_empty() {
            true => jars[*user].sent_to(target).is_empty(),
            false => owners.iter().all(|it| it.contains(user)),
        };
        let user = users.iter().copied().rfind(is_renewed).or(users.iter().copied().rfind(fits));
        let user = user.unwrap_or_else(|| {
            // The parallel first requests of one browser have looked like several users.
            let merged = BTreeSet::from_iter(owners.iter().filter_map(|it| it.last().copied()));
            let first = merged.first().copied().unwrap_or(jars.len());
            users.iter_mut().filter(|it| merged.contains(it)).for_each(|it| *it = first);
            first
        });
        jars.resize_with(jars.len().max(user + 1), Jar::default);
        jars[user].update(target, answer_headers);
        let mut new = Jar::default();
        new.update(target, answer_headers);
        new.all().for_each(|(name, it)| {
            setters.entry((name.into(), it.into())).or_default().push(users.len())
        });
        users.push(user);
    }
    let all = BTreeSet::from_iter(users.iter().copied());
    users.iter().map(|it| all.range(..*it).count()).collect()
}
