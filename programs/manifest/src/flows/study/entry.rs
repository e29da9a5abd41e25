//! Runs the study for a scenario, and gives the sweep its variations.

use stormglass_decoders::secrets::masked;
use stormglass_machine::NodeId;
use stormglass_process::internal::{Key, Laboratory, Study, SweepFacts};

use super::Studied;
use super::bench::Bench;
use super::experiment::Experiment;
use crate::Manifest;
use crate::flows::Flows;

impl Study for Manifest {
    fn node(&self) -> NodeId {
        NodeId(self.client_nodes().start)
    }

    fn key(&self) -> Key {
        self.key_without_accepted()
    }

    fn is_enough(&self, studied: &str) -> bool {
        self.defers_scripts_after.is_some() || !Studied::read(studied).lacks_scripts
    }

    fn for_sweep(&self, studied: &str) -> SweepFacts {
        let Studied { knowledge, extent, .. } = Studied::read(studied);
        let of = |flows: &Flows| crate::flows::variations::of(&knowledge.references, flows);
        SweepFacts {
            variations: self.flows.as_deref().map(of).unwrap_or_default(),
            expiring_keys: extent.expiring_keys(),
        }
    }

    fn run(&self, laboratory: &mut Laboratory<'_>) -> Result<String, String> {
        let flows = self.flows.as_deref().expect("only flows need a study");
        let experiment = Experiment::new(flows, Bench::new(self, flows, laboratory)?);
        let studied =
            experiment.run(self.compares_data(), self.phases.patience).map_err(|it| masked(&it))?;
        Ok(serde_json::to_string(&studied).expect("plain data can be encoded"))
    }
}
