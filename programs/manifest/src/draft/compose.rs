//! The first manifest of a repository that has a Compose file.

use serde_json::{Map, Value, json};

use super::application::Application;
use super::flows::{self, Recordings};
use super::process::{Role, names_worker};
use super::repository::Repository;
use super::text::{DRAFT, Draft, LATENCY, name_of};
use crate::compose::{USUAL_FILES, with_override};
use crate::read::tables_of;

/// `None` if the folder has no Compose file, or a faulty one beside an application of its own. `skipped` then gets a note.
pub(super) fn draft(
    repository: &Repository,
    recordings: &Recordings,
    skipped: &mut Vec<String>,
) -> Option<Draft> {
    let folder = repository.folder;
    let file = USUAL_FILES.iter().find(|name| folder.join(name).is_file())?;
    let has_programs = Application::of(repository, &[], recordings.port()).address().is_some();
    let tables = match tables_of(&folder.join(file)) {
        Err(error) if has_programs => {
            skipped.push(format!("left out {error}"));
            return None;
        }
        // The first campaign reports the errors of the file.
        tables => tables.unwrap_or_default(),
    };
    let services = tables["nodes"].as_object().cloned().unwrap_or_default();
    // Without its own name, a Compose file has that of the file.
    let name = tables["name"].as_str().filter(|name| file.split('.').next() != Some(*name));
    let text = format!(
        "# A simulation of this project under faults. Each service is a host with that name.\nname = \"{}\"\ncompose = {}\n{DRAFT}",
        name.map_or_else(|| name_of(folder), str::to_owned),
        json!(with_override(file, folder))
    );
    let built = Vec::from_iter(services.iter().filter(|(_, keys)| keys["pull"] == false));
    let server = built
        .iter()
        .find_map(|(name, keys)| Some(format!("{name}:{}", keys["expose"][0].as_u64()?)));
    let names = Vec::from_iter(services.keys().map(String::as_str));
    let notes = Vec::from_iter(names.iter().map(|name| format!("found {name} in {file}")));
    let (mut draft, mut application) = (
        Draft { text, notes, can_be_tried: false, has_flows: false },
        Application::of(repository, &names, recordings.port()),
    );
    // Many Compose files have only the databases of an application that runs outside of them.
    let has_own = application.address().is_some();
    let server = server.or_else(|| web_server(&services).filter(|_| !has_own));
    let is_outside = built.is_empty() && !services.is_empty() && server.is_none();
    if has_programs {
        draft.notes.push(format!(
            "to test this checkout without {file} and its images, delete the draft, and name its database: --with postgres, mysql, mongodb or sqlite"
        ));
    }
    if !is_outside {
        let has_worker = services.iter().any(|(name, keys)| {
            names_worker(name)
                || keys["run"].as_array().into_iter().flatten().any(|word| word == "worker")
        });
        application.processes.retain(|it| it.role == Role::Worker && !has_worker);
    }
    for process in &mut application.processes {
        process.is_active &= is_outside;
        process.variables.push(("PORT", application.port.to_string()));
    }
    if !application.processes.is_empty() {
        draft.text += "\n# Add the URLs of the services to each `env`, with their names in place of localhost.\n";
    }
    application.write(&mut draft);
    if is_outside {
        application.write_missing(&mut draft);
    }
    if tables["faults"]["latency"].is_null() {
        draft.text += LATENCY;
    }
    if tables["clients"].is_null() {
        flows::write(
            recordings,
            server.or(application.address()).as_deref(),
            !tables["checks"].is_null(),
            &mut draft,
        );
    }
    Some(draft)
}

/// The host and the port of the service that is probably the web server, among those of ready-made images.
fn web_server(services: &Map<String, Value>) -> Option<String> {
    let address = |(name, keys): (&String, &Value)| {
        let ports = keys["expose"].as_array()?.iter().filter_map(Value::as_u64);
        let port = { ports }.find(|it| matches!(it, 80 | 3000 | 4000 | 5000 | 8000..=8090))?;
        let is_needed = services.values().any(|other| !other["depends_on"][name].is_null());
        let needs = keys["depends_on"].as_object().map_or(0, Map::len);
        Some(((is_needed, std::cmp::Reverse(needs)), format!("{name}:{port}")))
    };
    services.iter().filter_map(address).min().map(|(_, address)| address)
}
