//! The first manifest of a repository that has a Compose file.

use serde_json::json;

use super::application::Application;
use super::process::{Role, names_worker};
use super::repository::Repository;
use super::{DRAFT, Draft, name_of, requests};
use crate::compose::{USUAL_FILES, with_override};
use crate::read::tables_of;

/// `None` if the folder has no Compose file.
pub(super) fn draft(repository: &Repository) -> Option<Draft> {
    let folder = repository.folder;
    let file = USUAL_FILES.iter().find(|name| folder.join(name).is_file())?;
    // The first campaign reports the errors of the file.
    let tables = tables_of(&folder.join(file)).unwrap_or_default();
    let services = tables["nodes"].as_object().cloned().unwrap_or_default();
    let text = format!(
        "# A simulation of this project under faults. Each service is a host with that name.\nname = \"{}\"\ncompose = {}\n{DRAFT}",
        name_of(folder),
        json!(with_override(file, folder))
    );
    let built = Vec::from_iter(services.iter().filter(|(_, keys)| keys["pull"] == false));
    let server = built
        .iter()
        .find_map(|(name, keys)| Some(format!("{name}:{}", keys["expose"][0].as_u64()?)));
    let names = Vec::from_iter(services.keys().map(String::as_str));
    let notes = Vec::from_iter(names.iter().map(|name| format!("found {name} in {file}")));
    let (mut draft, mut application) = (Draft { text, notes }, Application::of(repository, &names));
    // Many Compose files have only the databases of an application that runs outside of them.
    let is_outside = built.is_empty() && !services.is_empty();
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
    draft.text +=
        &requests(server.or(application.address()).filter(|_| tables["clients"].is_null()));
    Some(draft)
}
