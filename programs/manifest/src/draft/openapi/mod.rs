//! Drafts written flows from an OpenAPI document: log in, then create, read, change and delete a resource.

mod accounts;
mod document;
mod flow;
mod login;
mod references;

use serde_json::Map;

use self::accounts::concerns_accounts;
use self::document::{Document, plain};
use self::flow::{Flow, member};
use self::references::LARGEST;
use super::repository::Repository;

const MOST_FLOWS: usize = 8;

/// The tables of the flows, if the repository has a document with a resource that can be created.
pub(super) fn flows(repository: &Repository, notes: &mut Vec<String>) -> Option<String> {
    let is_document = |file: &&String| {
        [".json", ".yaml", ".yml"].iter().any(|end| file.to_lowercase().ends_with(end))
            && ["api", "swagger", "schema"].iter().any(|part| file.to_lowercase().contains(part))
            && repository.read_start(file, LARGEST).lines().any(|line| {
                ["openapi:", "swagger:"].iter().any(|key| line.trim_start().starts_with(key))
                    || ["\"openapi\":", "\"swagger\":"].iter().any(|key| line.contains(key))
            })
    };
    repository.files.iter().filter(is_document).find_map(|file| {
        match references::joined(repository, file, notes) {
            Ok(document) => tables(&document, file, notes),
            Err(error) => {
                notes.push(format!("drafted no flows from {error}"));
                None
            }
        }
    })
}

fn tables(document: &Document, file: &str, notes: &mut Vec<String>) -> Option<String> {
    let (mut text, mut names, mut needs_account) = (String::new(), Vec::new(), false);
    // A flow must not change or delete the account with which it has logged in.
    let creations = document.posts().filter(|it| !concerns_accounts(document, *it));
    let mut creations = Vec::from_iter(creations.filter(|it| member(document, it.path).is_some()));
    creations.sort_by_key(|it| it.path.matches('/').count());
    for creation in creations {
        let mut flow = Flow { document, steps: Vec::new(), headers: Map::new(), ids: Vec::new() };
        let has_account = login::log_in(&mut flow, creation);
        let name =
            plain(creation.path.trim_end_matches('/').rsplit('/').next().unwrap_or_default());
        if name.is_empty() || names.contains(&name) || flow.use_resource(creation).is_none() {
            continue;
        }
        if names.len() == MOST_FLOWS {
            notes.push(format!("left out all but {MOST_FLOWS} resources of {file}"));
            break;
        }
        text.extend(flow.steps.iter().map(|step| format!("\n[[clients.flow.{name}]]\n{step}")));
        needs_account |= !has_account;
        names.push(name);
    }
    if names.is_empty() {
        return None;
    }
    notes.push(format!("drafted flows from {file}: {}", names.join(", ")));
    if needs_account {
        notes.push(
            "replace the values that begin with YOUR by those of an account in your seed data"
                .into(),
        );
    }
    Some(format!(
        "\n# From {file}. {{fresh}} is new in each pass through a flow, and {{1.id}} is `id` in the answer of step 1.{text}"
    ))
}
