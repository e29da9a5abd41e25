//! A buggify point fires, or a fault of a [`FaultFamily`](stormglass_machine::FaultFamily) occurs.
//!
//! The name in the deviation is the description of the fault, with the values of its parameters in
//! braces. So it is described and simplified without the declaration of its family, which a process
//! that runs no machine does not have.

use std::collections::BTreeSet;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::{fewer, smaller};
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "site",
        what: "A buggify point fires (`Env::sometimes_here`), or a fault of a declared family occurs \
               (`Env::fault`).",
        parameters: "node, name with parameters, nth call",
        dull: "does not fire",
        only_finds: "a batch that loses its tail if it is sent before it is full",
        switch: |faults, on| faults.sites = on,
    }],
    drawn: Drawn::Otherwise,
    recorded: |change| match *change {
        Change::Site { node, site, nth } => {
            Some(Deviation::Site(SiteFires { node, site: site.to_owned(), nth }))
        }
        _ => None,
    },
    candidates,
};

/// A buggify point fires once, or a fault of a [`FaultFamily`](stormglass_machine::FaultFamily) occurs.
/// Has no effect if a parameter is out of its range.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SiteFires {
    /// The node.
    pub node: NodeId,
    /// The name of the point, with the values of its parameters: `a write is short by {3} bytes`.
    pub site: String,
    /// Number of earlier calls of this point by this node.
    pub nth: u32,
}

impl Fault for SiteFires {
    fn onset(&self) -> Onset<'_> {
        let SiteFires { node, ref site, nth } = *self;
        Onset::Event(Change::Site { node, site, nth })
    }

    fn fields(&mut self) -> Fields<'_> {
        let SiteFires { node, site, nth } = self;
        Fields { node: Some(node), name: Some(site), nth: Some(nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        let earlier = fewer(self.nth).map(|nth| SiteFires { nth, ..self.clone() });
        let lower = parameters(&self.site).flat_map(|(place, value)| {
            lower_values(value).into_iter().map(move |lower| {
                let mut fault = self.clone();
                fault.site.replace_range(place.clone(), &format!("{{{lower}}}"));
                fault
            })
        });
        earlier.chain(lower).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
        parameters(&self.site).for_each(|(_, value)| size.value(value));
    }

    fn words(&self, names: &Names) -> Words {
        let (node, nth, site) = (names.node(self.node), ordinal(self.nth), in_words(&self.site));
        Words::Change(format!("{site} ({node}, {nth} call)"))
    }
}

/// Lower values of a parameter, the boldest first.
///
/// A huge one is a random word, of which programs use a remainder or the top bits. Bisection keeps neither.
fn lower_values(value: u64) -> Vec<u64> {
    if value < 1 << 48 {
        return smaller(value).collect();
    }
    let divisors = (1..=32).chain([100, 256, 1_000, 1 << 16, 720_720, 1_000_000, 1 << 32, 1 << 53]);
    let top_bits = [0, 1, 3, 7, 15].map(|bits| value & (u64::MAX << (value.ilog2() - bits)));
    let all = divisors.map(|divisor| value % divisor).chain(top_bits).chain([value / 2]);
    BTreeSet::from_iter(all.filter(|lower| *lower < value)).into_iter().collect()
}

/// The most parameters of a family.
const MOST_PARAMETERS: usize = 4;

/// The parameters in the name of a firing: their places with the braces, and their values.
pub(crate) fn parameters(site: &str) -> impl Iterator<Item = (Range<usize>, u64)> {
    let numbers = site.match_indices('{').filter_map(|(start, _)| {
        let rest = &site[start + 1..];
        let (digits, after) = rest.split_at(rest.find(|next: char| !next.is_ascii_digit())?);
        let value = digits.parse().ok().filter(|_| after.starts_with('}'))?;
        Some((start..start + digits.len() + 2, value))
    });
    numbers.take(MOST_PARAMETERS)
}

/// The description of a firing's point: its name without the values of its parameters.
pub fn point_of(site: &str) -> String {
    let mut description = site.to_owned();
    for (place, _) in Vec::from_iter(parameters(site)).into_iter().rev() {
        description.replace_range(place, "{}");
    }
    description
}

/// The name of a firing without the braces of its parameters.
pub(crate) fn in_words(site: &str) -> String {
    let (mut words, mut done) = (String::new(), 0);
    for (place, value) in parameters(site) {
        words += &format!("{}{value}", &site[done..place.start]);
        done = place.end;
    }
    words + &site[done..]
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Site { node, site, calls } = place else { return };
    for nth in 0..calls {
        list.add(Deviation::Site(SiteFires { node, site: site.to_owned(), nth }));
    }
}
