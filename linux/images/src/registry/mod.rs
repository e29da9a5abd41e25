//! Pulls images by the OCI distribution protocol.

mod challenge;
mod credentials;
mod download;
pub(crate) mod endpoints;
mod session;
pub(crate) mod transport;
pub(crate) mod urls;

use self::endpoints::Endpoint;
use self::session::Session;
use crate::Computer;
use crate::archive::Packed;
use crate::cache::{Origin, Version, Writer};
use crate::digest::Digest;
use crate::error::Result;
use crate::oci::{self, Description};
use crate::reference::Reference;

/// Adds an image to the cache, from the first of its mirrors that has it, or else from its registry.
pub(crate) fn pull(computer: &Computer, name: &Reference, writer: &Writer) -> Result<Version> {
    let (mirrors, registry) = endpoints::of(computer, name)?;
    let mut failures = Vec::new();
    let pull_from = |endpoint: Endpoint| {
        let host = &endpoint.host;
        let remedy = format!(
            "{host} or a proxy has sent damaged data, so try again, or use another tag or registry"
        );
        pull_from(computer, endpoint, name, writer).map_err(|error| error.if_damaged(&remedy))
    };
    for mirror in mirrors {
        match pull_from(mirror) {
            Ok(version) => return Ok(version),
            Err(error) => failures.push(format!("mirror: {error}")),
        }
    }
    pull_from(registry).map_err(|error| error.with_remarks(&failures))
}

fn pull_from(
    computer: &Computer,
    endpoint: Endpoint,
    name: &Reference,
    writer: &Writer,
) -> Result<Version> {
    let mut session = Session::open(computer, endpoint, writer.reporter)?;
    let top = match &name.digest {
        Some(digest) => session.checked("manifests", digest)?,
        None => session.document(&format!("manifests/{}", name.tag))?,
    };
    let digest = Some(Digest::of(&top));
    let (id, layers) = oci::follow(top, |digest| session.checked("manifests", digest))?;
    if !writer.has(&id) {
        let description =
            Description::read(session.checked("blobs", &id)?)?.with_layers(layers.len())?;
        let layers = download::layers(&mut session, &layers, writer)?;
        writer.add(&Packed { names: Vec::new(), description, layers })?;
    }
    Ok(Version { digest, ..Version::new(id, Origin::Registry) })
}
