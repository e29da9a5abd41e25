//! The known defects of a manifest, and the signs by which a run shows one.

use std::collections::BTreeSet;

use stormglass_kernel::internal::Family;
use stormglass_replay::internal::heading;
use stormglass_simulator::{Cluster, Event, Failure};

use crate::judges::Node;

/// A table `[[known]]`. Each of its lists of texts or faults needs one match, unless it is empty.
#[derive(Clone, Debug)]
pub(crate) struct Defect {
    pub(crate) name: String,
    /// Parts of signatures.
    pub(crate) failures: Vec<String>,
    pub(crate) outputs: [Vec<String>; 2],
    pub(crate) faults: Vec<Fault>,
    /// The port at which the fault of a family must have hit a connection.
    pub(crate) port: Option<u32>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    Crash,
    /// A cut that has lost a packet.
    Cut,
    Family(Family),
}

impl Fault {
    /// True if its subject can be a port.
    pub(crate) fn has_port(self) -> bool {
        matches!(self, Fault::Family(family) if family.row().has_port)
    }

    fn is(self, port: Option<u32>, event: Event<'_, Node>) -> bool {
        match (self, event) {
            (Fault::Crash, Event::Crashed { .. }) | (Fault::Cut, Event::CutOff { .. }) => true,
            // The subject of a fault, such as a file, comes before the description.
            (Fault::Family(family), Event::Misbehaved { site, .. }) => {
                site.strip_suffix(family.row().point.description).is_some_and(|subject| {
                    let last = subject.trim_end_matches([':', ' ']).rsplit(' ').next();
                    port.is_none() || port == last.and_then(|word| word.parse().ok())
                })
            }
            _ => false,
        }
    }
}

fn has_any(output: &str, texts: &[String]) -> bool {
    texts.iter().any(|text| output.contains(text))
}

/// The signs that a run has had, by the positions of their defects.
#[derive(Default)]
pub(crate) struct Signs {
    /// Each with the position of a list of texts.
    printed: BTreeSet<(usize, usize)>,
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
                && let Some(program) = cluster.get(node)
            {
                let found = defect
                    .outputs
                    .iter()
                    .enumerate()
                    .filter(|(_, texts)| has_any(program.new_output(), texts));
                self.printed.extend(found.map(|(list, _)| (position, list)));
            }
            if defect.faults.iter().any(|fault| fault.is(defect.port, event)) {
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
            let is_printed = |(list, texts): (usize, &Vec<String>)| {
                texts.is_empty()
                    || self.printed.contains(&(*position, list))
                    || has_any(&failure.violation.detail, texts)
                    || cluster.live().any(|(_, it)| has_any(it.new_output(), texts))
            };
            defect.failures.iter().any(|part| signature.contains(part) || heading.contains(part))
                && defect.outputs.iter().enumerate().all(is_printed)
                && (defect.faults.is_empty() || self.fired.contains(position))
        });
        found.map(|(_, defect)| defect)
    }
}
