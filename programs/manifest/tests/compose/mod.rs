//! Tests of Compose files.

mod reading;
pub(crate) mod running;

use stormglass_manifest::Manifest;

use crate::Project;

/// A project whose manifest only names this Compose file.
fn project(compose: &str) -> Project {
    Project::new("compose = \"compose.yaml\"").with("compose.yaml", compose)
}

fn open(project: &Project) -> Result<Manifest, String> {
    Manifest::open(&project.0.path().join("compose.yaml"))
        .map_err(|error| project.without_folder(error))
}
