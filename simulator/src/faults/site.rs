//! A buggify point fires: a machine misbehaves within its contract.

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Place};
use crate::decisions::simpler::fewer;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "site",
        what: "A machine is asked to do what it rarely does, where it says so itself \
               (`Env::sometimes_here`).",
        parameters: "node, site, nth",
        dull: "not asked",
        only_finds: "a batch whose tail is lost if it is sent before it is full",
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

/// A buggify point fires once: the machine misbehaves within its contract.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SiteFires {
    /// The node.
    pub node: NodeId,
    /// The name of the point.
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
        fewer(self.nth).map(|nth| SiteFires { nth, ..self.clone() }).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
    }

    fn words(&self) -> Words {
        let (node, nth, site) = (self.node, ordinal(self.nth), &self.site);
        Words::Change(format!("{site} (node {node}, {nth} call)"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Place<'_>) {
    let Place::Site { node, site, calls } = place else { return };
    if !list.settings.faults.sites {
        return;
    }
    for nth in 0..calls {
        list.add(Deviation::Site(SiteFires { node, site: site.to_owned(), nth }));
    }
}
