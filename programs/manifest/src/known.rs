//! The known defects of a manifest, and the signs by which a run shows one.

use std::collections::BTreeSet;

use stormglass_replay::internal::heading;
use stormglass_simulator::{Cluster, Event, Failure};

use crate::judges::Node;

/// A table `[[known]]`. Each of its lists that is not empty needs one match.
#[derive(Clone, Debug)]
pub(crate) struct Defect {
    pub(crate) name: String,
    /// Parts of signatures.
    pub(crate) failures: Vec<String>,
    pub(crate) outputs: Vec<String>,
    pub(crate) faults: Vec<Fault>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    Crash,
    /// A cut that has lost a packet.
    Cut,
    /// The family of programs with this description.
    Family(&'static str),
}

impl Fault {
    fn is(self, event: Event<'_, Node>) -> bool {
        match (self, event) {
            (Fault::Crash, Event::Crashed { .. }) | (Fault::Cut, Event::CutOff { .. }) => true,
            // The subject of a fault, such as a file, comes before the description.
            (Fault::Family(description), Event::Misbehaved { site, .. }) => {
                site.ends_with(description)
            }
            _ => false,
        }
    }
}

impl Defect {
    fn is_printed_in(&self, output: &str) -> bool {
        self.outputs.iter().any(|text| output.contains(text))
    }
}

/// The positions of the defects whose output, or whose fault, a run has had.
#[derive(Default)]
pub(crate) struct Signs {
    printed: BTreeSet<usize>,
    fired: BTreeSet<usize>,
}

impl Signs {
    pub(crate) fn observe(
        &mut self,
        defects: &[Defect],
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        for (position, defect) in defects.iter().enumerate() {
            if let Event::Stepped { node, .. } = event
                && cluster.get(node).is_some_and(|it| defect.is_printed_in(it.new_output()))
            {
                self.printed.insert(position);
            }
            if defect.faults.iter().any(|fault| fault.is(event)) {
                self.fired.insert(position);
            }
        }
    }

    /// The first defect whose signs the run has had.
    pub(crate) fn defect<'d>(
        &self,
        defects: &'d [Defect],
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<&'d Defect> {
        let signature = failure.signature().to_string();
        let heading = heading(&signature, true);
        let found = defects.iter().enumerate().find(|(position, defect)| {
            // A step that ends with a crash is not observed.
            let is_printed = self.printed.contains(position)
                || cluster.live().any(|(_, it)| defect.is_printed_in(it.new_output()));
            defect.failures.iter().any(|part| signature.contains(part) || heading.contains(part))
                && (defect.outputs.is_empty() || is_printed)
                && (defect.faults.is_empty() || self.fired.contains(position))
        });
        found.map(|(_, defect)| defect)
    }
}
