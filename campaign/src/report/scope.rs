//! The scope of a verdict: the data and promises that the runs have checked, and those that they have not.

use std::collections::BTreeMap;
use std::fmt::{self, Formatter};

use serde::Serialize;
use stormglass_replay::write_line;
use stormglass_simulator::GapKind;
use stormglass_simulator::internal::{CounterKind, Excuse, ScopePart};

use super::data::Report;
use super::gaps::Gap;

/// Most names on a line of the short form.
const MOST_NAMES: usize = 6;

/// The scope of a verdict. `Display` writes a few lines, and `{:#}` all names and gaps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Scope {
    /// The places at which the search or a checker has given up, the largest first.
    pub gaps: Vec<Gap>,
    /// The tables and outside calls that were compared.
    pub compared: Vec<Compared>,
    /// The stores, tables and columns that were not compared.
    pub left_out: Vec<Omission>,
    /// The recorded requests that no client has sent.
    pub dropped_requests: Vec<Omission>,
    /// The promises that no run has checked.
    pub unchecked: Vec<Omission>,
    /// The rows and columns whose differences were accepted as a correct design.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub excused: Vec<Omission>,
    /// The lines of `accept` that have hidden no finding.
    pub unused_accepts: Vec<String>,
    /// The executables whose threads can be preempted only at system calls.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub without_sites: Vec<String>,
    /// The texts of the gaps that no other field of the scope or of its report shows.
    pub warnings: Vec<String>,
    /// `None` without a sweep.
    pub sweep: Option<SweptShare>,
}

/// A table or a kind of outside call that was compared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Compared {
    /// Its name in findings.
    pub name: String,
    /// The URL or the file of its database, or `the outside world`.
    pub store: String,
}

/// An item outside of a [`Scope`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Omission {
    /// Such as the name of a table.
    pub name: String,
    /// The reason, for people.
    pub reason: String,
}

/// The share of a sweep that a campaign has made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct SweptShare {
    /// Number of the runs that have ended.
    pub runs: u64,
    /// Number of the runs that are known to be left. These may lead to further ones.
    pub left: u64,
    /// All steps are listed, and each has had all its faults.
    pub complete: bool,
}

impl Report {
    /// True if its search has made all planned runs, and its checkers have judged them. A failure that an incomplete
    /// report lacks may still be there.
    pub fn is_complete(&self) -> bool {
        let has_verdict = self.passed || !self.failures.is_empty();
        has_verdict && self.scope().gaps.iter().all(|gap| gap.kind != GapKind::Unfinished)
    }

    /// The scope of its verdict. That of state machines has only gaps.
    pub fn scope(&self) -> Scope {
        let mut scope = Scope::of(self.kinds().map(|(kind, _)| kind));
        let excused =
            Vec::from_iter(self.known.iter().filter_map(|it| Some(Excuse::of(&it.signature)?.1)));
        scope.unused_accepts.retain(|line| {
            let (start, end) = line.split_once('*').unwrap_or((line, line));
            !excused.iter().any(|it| it.starts_with(start) && it.ends_with(end))
        });
        scope.gaps.splice(..0, self.gaps_of_search());
        scope.gaps.sort_by_key(|gap| gap.kind);
        Scope { sweep: self.swept_share(), ..scope }
    }
}

impl Scope {
    pub(crate) fn of<'n>(counters: impl Iterator<Item = CounterKind<'n>>) -> Scope {
        let (counters, mut scope) = (Vec::from_iter(counters), Scope::default());
        for counter in &counters {
            let CounterKind::Scope { part, name, detail } = *counter else { continue };
            let lacks = |part: ScopePart| !counters.contains(&part.of(name, ""));
            let (name, reason) = (name.to_owned(), detail.to_owned());
            match part {
                ScopePart::Compared => scope.compared.push(Compared { name, store: reason }),
                ScopePart::LeftOut => scope.left_out.push(Omission { name, reason }),
                ScopePart::Dropped => scope.dropped_requests.push(Omission { name, reason }),
                ScopePart::Promised if lacks(ScopePart::Checked) => {
                    let text = format!("no run has checked that {name}");
                    scope.gaps.push(Gap::new(GapKind::Unchecked, text, ""));
                    scope.unchecked.push(Omission { name, reason });
                }
                ScopePart::Accepts if lacks(ScopePart::Matched) => scope.unused_accepts.push(name),
                ScopePart::Excused => scope.excused.push(Omission { name, reason }),
                ScopePart::Gap(kind) => scope.warn(Gap::new(kind, name, &reason)),
                ScopePart::WithoutSites => {
                    let text = format!("the threads of {name} are preempted only at system calls");
                    scope.gaps.push(Gap::new(GapKind::Unfaulted, text, "keep its symbols"));
                    scope.without_sites.push(name);
                }
                _ => {}
            }
        }
        for text in counters.iter().filter_map(|counter| counter.warning()) {
            scope.warn(Gap::new(GapKind::Workload, text, ""));
        }
        scope.gaps.sort_by_key(|gap| gap.kind);
        scope
    }

    /// Adds a gap with a line of its own, unless it has one with that text.
    fn warn(&mut self, gap: Gap) {
        if !self.warnings.contains(&gap.text) {
            self.warnings.push(gap.text.clone());
            self.gaps.push(gap);
        }
    }

    /// The verdict of a test with this scope that has found no failure: `passed`, or `passed, but` with its largest gap.
    pub fn pass(&self) -> String {
        Gap::first_of(&self.gaps).map_or("passed".to_owned(), |gap| format!("passed, but {gap}"))
    }

    /// The texts of its [gaps](Scope::gaps).
    pub fn reservations(&self) -> Vec<String> {
        self.gaps.iter().map(|gap| gap.text.clone()).collect()
    }

    /// True if it says nothing.
    pub fn is_empty(&self) -> bool {
        *self == Scope::default()
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let is_whole = out.alternate();
        for gap in self.gaps.iter().filter(|gap| is_whole || self.warnings.contains(&gap.text)) {
            write_line!(out, "  WARNING: {gap}")?;
        }
        write_groups(out, "compared in", self.compared.iter().map(|it| (&it.store, &it.name)))?;
        for (heading, all) in [
            ("not compared, since", &self.left_out),
            ("not replayed, since", &self.dropped_requests),
            ("not checked, since", &self.unchecked),
            ("excused, since", &self.excused),
        ] {
            write_groups(out, heading, all.iter().map(|it| (&it.reason, &it.name)))?;
        }
        let reason = "no symbol and no lock was found".to_owned();
        let programs = self.without_sites.iter().map(|it| (&reason, it));
        write_groups(out, "preempted only at system calls, since", programs)?;
        (self.unused_accepts.iter()).try_for_each(|it| {
            write_line!(out, "  this line of `accept` has matched nothing: {it}")
        })
    }
}

/// Writes a line for each group, with the names of its members.
fn write_groups<'s>(
    out: &mut Formatter<'_>,
    heading: &str,
    members: impl Iterator<Item = (&'s String, &'s String)>,
) -> fmt::Result {
    let mut groups = BTreeMap::<&str, Vec<&str>>::new();
    members.for_each(|(group, name)| groups.entry(group).or_default().push(name));
    for (group, names) in groups {
        let (shown, rest) = match names.split_at_checked(MOST_NAMES) {
            Some((first, others @ [_, _, ..])) if !out.alternate() => {
                (first, format!(", and {} more", others.len()))
            }
            _ => (&names[..], String::new()),
        };
        write_line!(out, "  {heading} {group}: {}{rest}", shown.join(", "))?;
    }
    Ok(())
}
