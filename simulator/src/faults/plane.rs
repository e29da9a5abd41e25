//! One plane of the network is cut or clogged.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::shape::Impairment;
use super::{
    Clog, Cut, Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Nonsense, Onset, Size, Words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "plane",
        what: "Links are cut or clogged for the messages of one network plane. Needs \
               `MachineInfo::planes`.",
        parameters: "plane; as for a cut or a clog",
        dull: "none: even 0 s can hit the messages of that instant",
        only_finds: "a peer that is given up because its responses are lost, although its heartbeats \
                     arrive",
        switch: |faults, on| faults.plane = on,
    }],
    drawn: Drawn::Episodes(|episodes| {
        let allowed = episodes.settings.faults.plane && !episodes.scenario.planes().is_empty();
        episodes.several("swarm-plane", allowed, Episodes::plane);
    }),
    recorded: |_| None,
    candidates,
};

/// Links are cut or clogged for the messages of one plane only.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plane {
    /// The plane, as [`Kind::plane`](stormglass_machine::Kind::plane) names it.
    pub plane: Cow<'static, str>,
    /// What happens to its messages.
    pub is: Impaired,
}

/// What happens to the messages of a plane.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Impaired {
    /// They are lost.
    Cut(Cut),
    /// They are kept.
    Clogged(Clog),
}

impl Plane {
    fn inner(&self) -> &dyn Fault {
        match &self.is {
            Impaired::Cut(cut) => cut,
            Impaired::Clogged(clog) => clog,
        }
    }
}

impl Fault for Plane {
    fn onset(&self) -> Onset<'_> {
        let all = match &self.is {
            Impaired::Cut(cut) => cut.impairment(),
            Impaired::Clogged(clog) => clog.impairment(),
        };
        Onset::At(all.at, Episode::Links(Impairment { plane: Some(&self.plane), ..all }))
    }

    fn fields(&mut self) -> Fields<'_> {
        match &mut self.is {
            Impaired::Cut(cut) => cut.fields(),
            Impaired::Clogged(clog) => clog.fields(),
        }
    }

    fn check(&self) -> Result<(), Nonsense> {
        self.inner().check()
    }

    fn simpler(&self) -> Vec<Self> {
        let with = |is| Plane { plane: self.plane.clone(), is };
        match &self.is {
            Impaired::Cut(cut) => cut.simpler().into_iter().map(Impaired::Cut).map(with).collect(),
            Impaired::Clogged(clog) => {
                clog.simpler().into_iter().map(Impaired::Clogged).map(with).collect()
            }
        }
    }

    fn measure(&self, size: &mut Size) {
        self.inner().measure(size);
    }

    fn words(&self, names: &Names) -> Words {
        let of_plane = |text: String| format!("plane {:?}: {text}", self.plane);
        match self.inner().words(names) {
            Words::Episode { begins, ends } => {
                Words::Episode { begins: of_plane(begins), ends: ends.map(of_plane) }
            }
            Words::Lasting(text) => Words::Lasting(of_plane(text)),
            Words::Change(text) => Words::Change(of_plane(text)),
        }
    }
}

impl Episodes<'_> {
    pub(crate) fn plane(&mut self) {
        let plane = Cow::Borrowed(*self.rng.pick(self.scenario.planes()));
        let at = self.at();
        let lasts = self.span(at);
        let shape = self.shape();
        let is = match self.rng.below(2) {
            0 => Impaired::Cut(Cut { shape, at, lasts }),
            _ => Impaired::Clogged(Clog { shape, at, lasts }),
        };
        self.plan.push(Deviation::Plane(Plane { plane, is }));
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Plane { plane, shape, at, lasts } = place else { return };
    if !list.settings.faults.plane {
        return;
    }
    let (cut, clog) = (shape.clone(), shape.clone());
    let cut = Impaired::Cut(Cut { shape: cut, at, lasts });
    let clogged = Impaired::Clogged(Clog { shape: clog, at, lasts });
    for is in [cut, clogged] {
        list.add(Deviation::Plane(Plane { plane: plane.into(), is }));
    }
}
