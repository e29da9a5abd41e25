//! Writes the first manifest of an existing repository.

mod address;
mod application;
mod compose;
mod dependencies;
mod flows;
mod frameworks;
mod openapi;
mod process;
mod python;
mod repository;
mod scripts;
mod servers;
mod services;
mod text;
mod trial;
mod variables;

use std::collections::BTreeMap;
use std::path::Path;

use self::application::Application;
use self::flows::Recordings;
use self::repository::Repository;
use self::servers::{SERVERS, Server};
pub use self::text::Draft;
use self::text::{DRAFT, LATENCY, name_of};
pub use self::trial::try_out;
use self::variables::Variables;
use crate::Error;
use crate::servers::ReadyMade;

/// Stands for an application whose commands were not found.
const PLACEHOLDER: &str = "
# A manifest needs a node. Remove this one when you have added yours.
[nodes.app]
run = \"sleep infinity\"
";

const AGE_OF_NODE: &str = "\
# Node.js compacts its heap soon after its start. With this line, it does so once for all runs.
age = \"20s\"
";

/// The value of `--with` for a database without a server.
const SQLITE: &str = "sqlite";

/// Drafts a manifest for the application in an absolute folder, with the nodes of these servers. Without any, a
/// Compose file brings the nodes, or else the dependencies of the application name the servers.
///
/// # Errors
///
/// If a server is unknown or not installed.
pub fn draft(folder: &Path, servers: &[String]) -> Result<Draft, Error> {
    let (repository, recordings) = (Repository::at(folder), Recordings::find(folder));
    let mut notes = Vec::new();
    if let Some(draft) =
        servers.is_empty().then(|| compose::draft(&repository, &recordings, &mut notes)).flatten()
    {
        return Ok(draft);
    }
    let refused = |problem| Error::new(Path::new("--with"), None, problem);
    for name in servers.iter().filter(|it| *it != SQLITE) {
        ReadyMade::named(name).map_err(refused)?;
        notes.push(format!("added {name}"));
    }
    let (files, given) = (dependencies::sqlite_files(&repository), Variables::of(&repository));
    let is_guessed = servers.is_empty();
    let servers = match servers {
        [] => dependencies::used(&repository, &given, files.first().copied(), &mut notes),
        named => SERVERS
            .iter()
            .filter(|it| named.iter().any(|name| name == it.ready_made.name))
            .collect(),
    };
    let redirected = given.redirected(&servers, &mut notes);
    notes.extend(dependencies::local_addresses(&repository));
    let names = Vec::from_iter(servers.iter().map(|server| server.ready_made.name));
    let mut application = Application::of(&repository, &names, recordings.port());
    application.caches_jobs = true;
    let others = given.of_no_server().filter(|(name, _)| !redirected.contains_key(*name));
    let of_services =
        services::connect(&mut application.processes, others, &repository, &mut notes);
    let files = if servers.iter().any(|it| it.is_sql()) { Vec::new() } else { files };
    if is_guessed
        && files.is_empty()
        && !servers.iter().any(|it| it.is_database())
        && recordings.port().is_some()
    {
        notes.push("found no database; if you have one, draft again with --with postgres, mysql or mongodb".to_owned());
    }
    application.share(&files);
    application.can_scale = files.is_empty() && servers.iter().any(|it| it.is_database());

    let mut text = format!(
        "# A simulation of this project under faults. Each table of `nodes` is a host with that name.\nname = \"{}\"\n{DRAFT}",
        name_of(folder)
    );
    if application.processes.iter().any(|it| it.is_active && it.is_of_node()) {
        text += AGE_OF_NODE;
    }
    text.extend(recordings.start_date());
    if folder.join(".env").is_file() {
        text += "env_file = \".env\"\n";
    }
    text += "\n# The variables of all nodes. Use the names that your application reads.\n[env]\n";
    let mut variables = usual_variables(&repository, &application, &servers);
    variables.extend(redirected);
    variables.extend(of_services);
    text.extend(variables.iter().map(|(name, it)| format!("{name} = \"{it}\"\n")));
    for server in &servers {
        text += &format!("\n{}", server.table().map_err(refused)?);
    }
    if application.processes.is_empty() {
        text += PLACEHOLDER;
    }
    let mut draft =
        Draft { text, notes, can_be_tried: !application.processes.is_empty(), has_flows: false };
    application.write(&mut draft);
    application.write_missing(&mut draft);
    draft.text += LATENCY;
    flows::write(&recordings, application.address().as_deref(), false, &mut draft);
    Ok(draft)
}

fn usual_variables(
    repository: &Repository,
    application: &Application,
    servers: &[&Server],
) -> BTreeMap<String, String> {
    let mut all = BTreeMap::from([("PORT".to_owned(), application.port.to_string())]);
    let gems = repository.read("Gemfile");
    for server @ Server { ready_made: ReadyMade { name, .. }, variable, .. } in servers {
        // Rails takes the scheme for the name of its adapter, and the driver `pq` of Go insists on TLS.
        let adapter =
            ["mysql2", "trilogy"].into_iter().find(|it| *name == "mysql" && gems.contains(it));
        let mut url = server.url(adapter.unwrap_or(server.names[0]), server.database);
        if *name == "postgres" && repository.has("go.mod") {
            url += "?sslmode=disable";
        }
        let own = all.contains_key(*variable).then(|| format!("{}_URL", name.to_uppercase()));
        all.insert(own.unwrap_or((*variable).to_owned()), url);
    }
    if application.processes.iter().any(|it| it.line.contains("celery "))
        && let Some(broker) = all.get("AMQP_URL").or(all.get("REDIS_URL"))
    {
        all.insert("CELERY_BROKER_URL".to_owned(), broker.clone());
    }
    all
}
