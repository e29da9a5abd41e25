//! Keeps secrets out of the outcomes of clients.
//!
//! An outcome is part of the run, so it must not depend on the secrets of other manifests in the same process.

use stormglass_decoders::secrets::Mask;
use stormglass_http::Response;

use crate::Manifest;

impl Manifest {
    /// The secrets of its flows, and the values of its files of variables.
    pub(crate) fn mask(&self) -> Mask {
        let mut mask = Mask::default();
        self.nodes().flat_map(|(_, node)| &node.secrets.0).for_each(|(_, value)| mask.add(value));
        if let Some(flows) = &self.flows {
            flows.secrets.iter().for_each(|secret| mask.add(secret));
            flows.secrets_in_base64().for_each(|secret| mask.add(&secret));
        }
        mask
    }
}

/// An answer in a few words. It is masked first, since those words may end within a secret or join its lines.
pub(crate) fn shown(response: &Response, mask: &Mask) -> String {
    Response { body: mask.bytes(&response.body), ..response.clone() }.to_string()
}
