//! Chooses the services that run, and joins their translations with the keys of a manifest.

use std::collections::BTreeMap;
use std::path::Path;

use stormglass_process::internal::Key;

use super::notes::Notes;
use super::project::{Loader, Project};
use super::service::Service;
use super::{Compose, images, is_compose, lay_over, with_override};
use crate::Error;
use crate::error::excerpt;
use crate::manifest::check_name;
use crate::tree::{Data, Entries, QUOTED, Syntax, Tree};

/// The key under which a Compose file has the keys of a manifest.
const EXTENSION: &str = "x-stormglass";

/// The longest host name, less the number of a replica.
const LONGEST_NAME: usize = 61;

/// The tables of a manifest or a Compose file that has this name in its folder. `file` is its name in errors.
pub(crate) fn tables(
    file: &Path,
    name: &str,
    text: &str,
    folder: &Path,
) -> Result<(Tree, Option<Compose>), Error> {
    let mut loader = Loader::new(file, folder);
    let (files, manifest) = if is_compose(name.as_ref()) {
        loader.texts.insert(folder.join(name), text.to_owned());
        (Vec::from_iter(with_override(name, folder).iter().map(|it| folder.join(it))), None)
    } else {
        let mut manifest = Tree::of_toml(file, text)?;
        let Some(files) = manifest.take("compose") else { return Ok((manifest, None)) };
        (loader.files(&files, folder)?, Some(manifest))
    };
    let mut project = loader.project(&files)?;
    let values = Key::of(&project.tree);
    let mut top = manifest_keys(&mut project, manifest, &files[0])?;
    let mut notes = Notes::default();
    if is_compose(name.as_ref()) && project.variables.get("COMPOSE_FILE").is_some() {
        notes.others.insert(format!("{name}: COMPOSE_FILE has no effect; list its files under `compose` in a stormglass.toml"));
    }
    let Selection { running, left_out, mut own_keys } = select(&project, &mut top, &mut notes)?;
    let (mut nodes, mut builds) = (project.tree.empty_table(), BTreeMap::new());
    let mut containers = BTreeMap::new();
    for (name, keys) in &running {
        let (running, left_out, node) = (&running, &left_out, keys.empty_table());
        let service = Service {
            name,
            keys,
            running,
            left_out,
            project: &project,
            loader: &mut loader,
            notes: &mut notes,
            node,
        };
        let shown = files.iter().map(|it| service.loader.shown(it));
        let build = service.builder().map(|(builder, _)| images::build_command(shown, builder));
        let ((mut node, names), own) =
            (service.translate()?, own_keys.take(name).unwrap_or(keys.empty_table()));
        containers.insert(name.clone(), names);
        if own.get("image").is_some() {
            node.take("pull");
        } else if let Some(command) = build {
            builds.insert(name.clone(), command);
        }
        if own.get("restart").and_then(Tree::scalar) == Some("true") {
            node.take("allow_exit");
        }
        lay_over(&mut node, own)?;
        nodes.set(name, node);
    }
    // The others are groups beside the services.
    nodes.extend(own_keys);
    top.set("nodes", nodes);
    let lenders = lenders(&running);
    let (files, services) =
        (loader.texts.into_keys().collect(), running.into_iter().map(|it| it.0).collect());
    let notes = notes.lines(name, &project.variables);
    Ok((top, Some(Compose { files, services, builds, lenders, containers, notes, values })))
}

/// The keys of the project's `x-stormglass`, with those of a manifest over them, and with a name.
fn manifest_keys(
    project: &mut Project,
    manifest: Option<Tree>,
    file: &Path,
) -> Result<Tree, Error> {
    let mut top = extension(&mut project.tree)?;
    manifest.into_iter().try_for_each(|manifest| lay_over(&mut top, manifest))?;
    if top.get("name").is_none() {
        top.set("name", top.new_text(scenario_name(&project.tree, file)));
    }
    Ok(top)
}

/// The names in the `volumes_from` of these services.
fn lenders(services: &[(String, Tree)]) -> Vec<String> {
    let items = services.iter().flat_map(|(_, keys)| keys.items_of("volumes_from"));
    items.filter_map(|it| Some(it.scalar()?.split(':').next()?.to_owned())).collect()
}

/// Takes the keys of a manifest out of a file or a service.
fn extension(owner: &mut Tree) -> Result<Tree, Error> {
    let is_misspelt = |key: &str| {
        key.len() < QUOTED && (1..=2).contains(&strsim::damerau_levenshtein(key, EXTENSION))
    };
    if let Some((_, value)) = owner.entries()?.iter().find(|(key, _)| is_misspelt(key)) {
        return Err(value.error(format!("unknown key; did you mean `{EXTENSION}`?")));
    }
    let mut keys = owner.take(EXTENSION).unwrap_or(owner.empty_table());
    keys.entries()?;
    keys.visit(&mut |value| {
        value.origin.syntax = Syntax::Yaml;
        if let Data::Date(text) = &value.data {
            value.data = Data::Text(text.clone());
        }
        Ok(())
    })?;
    Ok(keys)
}

/// Unlike the name of the project, it is the same in each checkout.
fn scenario_name(project: &Tree, file: &Path) -> String {
    let written = project.get("name").filter(|it| !it.origin.has_variable).and_then(Tree::scalar);
    let name = written.or(file.file_stem().and_then(|it| it.to_str())).unwrap_or_default();
    check_name(&name.to_lowercase().replace('.', "-")).unwrap_or("compose").to_owned()
}

/// The services of the active profiles.
struct Selection {
    /// Without the keys that the user ignores.
    running: Entries,
    left_out: Vec<String>,
    /// The keys of a manifest, for each running service and each further group.
    own_keys: Tree,
}

fn select(project: &Project, top: &mut Tree, notes: &mut Notes) -> Result<Selection, Error> {
    let (services, profiles) = (project.tree.entries_of("services")?, profiles(project, top)?);
    let is_active =
        |profile: &Tree| profiles.iter().any(|it| it == "*" || profile.scalar() == Some(it));
    let mut own_keys = top.take("nodes").unwrap_or(top.empty_table());
    own_keys.entries()?;
    let (mut running, mut left_out) = (Entries::new(), Vec::new());
    for (name, mut service) in services.iter().cloned() {
        if !(1..=LONGEST_NAME).contains(&name.len())
            || !name.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it))
        {
            return Err(service.error(format!("this is no name of a service; use up to {LONGEST_NAME} letters, digits, dots, hyphens and underscores")));
        }
        let mut own = extension(&mut service)?;
        own_keys.take(&name).into_iter().try_for_each(|later| lay_over(&mut own, later))?;
        let profiles = service.items_of("profiles");
        if !profiles.is_empty() && !profiles.iter().any(is_active) {
            continue;
        }
        if let Some(count) =
            own.get("count").or(service.get("scale")).or(service.at("deploy.replicas"))
        {
            if count.count()? == 0 {
                left_out.push(name);
                continue;
            }
            own.set("count", count.new_number(count.count()?));
        }
        for key in own.take("ignore").iter().flat_map(Tree::items) {
            ignore(&mut service, key)?;
            notes.ignored.insert(key.text()?.to_owned());
        }
        own_keys.set(&name, own);
        running.push((name, service));
    }
    match running.is_empty() {
        true => Err(project.tree.error("no service runs; add one under `services`, or name its profile in `profiles` of `x-stormglass`")),
        false => Ok(Selection { running, left_out, own_keys }),
    }
}

fn profiles(project: &Project, top: &mut Tree) -> Result<Vec<String>, Error> {
    let Some(list) = top.take("profiles") else {
        let names = project.variables.get("COMPOSE_PROFILES").unwrap_or_default();
        return Ok(names.split(',').map(|it| it.trim().to_owned()).collect());
    };
    let all =
        project.tree.entries_of("services")?.iter().flat_map(|(_, it)| it.items_of("profiles"));
    let all = Vec::from_iter(std::collections::BTreeSet::from_iter(
        all.filter_map(Tree::scalar).chain(["*"]),
    ));
    list.items().iter().map(|it| it.one_of(&all).map(str::to_owned)).collect()
}

/// Removes a key from a service or from its networks, or the mount at a path.
fn ignore(service: &mut Tree, item: &Tree) -> Result<(), Error> {
    let name = item.text()?;
    let mut found = service.take(name).is_some();
    for (key, table) in service.entries_mut() {
        match &**key {
            "volumes" | "secrets" | "configs" => found |= table.take(name).is_some(),
            "networks" => {
                table.entries_mut().iter_mut().for_each(|(_, it)| found |= it.take(name).is_some())
            }
            _ => {}
        }
    }
    found.then_some(()).ok_or_else(|| {
        item.error(format!(
            "the service has no key or mount `{}`; remove this item",
            excerpt(name, QUOTED)
        ))
    })
}
