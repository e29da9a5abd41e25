//! The processes that a `Procfile` and the scripts of `package.json` declare.

use serde_json::Value;

use super::process::{Build, Process, Role, has_word, names_worker, needs_shell};
use super::repository::Repository;

pub(super) const PROCFILE: &str = "Procfile";
const PACKAGE: &str = "package.json";

const WEB_SERVERS: [&str; 7] =
    ["PORT", "gunicorn", "uvicorn", "hypercorn", "daphne", "runserver", "puma"];
const WORKERS: [&str; 6] = ["arq", "dramatiq", "huey", "sidekiq", "qcluster", "jobs"];
/// Programs that only serve or build a front end.
const FRONT_ENDS: [&str; 9] = [
    "react-scripts",
    "vite",
    "ng",
    "webpack",
    "parcel",
    "expo",
    "vue-cli-service",
    "chokidar",
    "wp-scripts",
];
/// Words in the names of scripts that do not run in production.
const TOOLS: [&str; 9] =
    ["build", "test", "lint", "dev", "watch", "debug", "deploy", "stop", "logs"];
/// Files that libraries keep beside their migrations, with the commands that apply the migrations.
const MIGRATIONS: [(&str, &str); 2] = [
    ("prisma/migrations/migration_lock.toml", "prisma migrate deploy"),
    ("drizzle/meta/_journal.json", "drizzle-kit migrate"),
];

pub(super) fn of_procfile(repository: &Repository) -> Vec<Process> {
    let Some(folder) = repository.folders_with(PROCFILE).next() else { return Vec::new() };
    let source = format!("{folder}{PROCFILE}");
    let (text, scripts) = (repository.read(&source), scripts_in(repository, folder));
    let lines = text
        .lines()
        .filter_map(|it| it.split_once(':'))
        .map(|(name, it)| (name.trim().to_lowercase(), it.trim()));
    let lines = Vec::from_iter(lines.filter(|(name, it)| !name.starts_with('#') && !it.is_empty()));
    let web = lines
        .iter()
        .find(|it| it.0 == "web")
        .or(lines.iter().find(|it| has_word(it.1, &WEB_SERVERS)));
    Vec::from_iter(lines.iter().map(|(name, command)| {
        let script = match Vec::from_iter(command.split_whitespace())[..] {
            ["npm" | "yarn" | "pnpm", "run", it] | ["npm" | "yarn" | "pnpm", it] => {
                scripts[it].as_str()
            }
            _ => None,
        };
        let (line, starter) = (script.unwrap_or(command), script.map(|_| (*command).to_owned()));
        let role = match &**name {
            "release" | "migrate" => Role::Migration,
            "seed" => Role::Seed,
            _ if web.is_some_and(|it| it.0 == *name) => Role::Web,
            _ if has_word(line, &["beat", "flower"]) && !line.contains(" worker ") => Role::Other,
            _ if names_worker(name) || names_worker(line) || has_word(line, &WORKERS) => {
                Role::Worker
            }
            _ => Role::Other,
        };
        let process =
            Process { starter, folder: folder.to_owned(), ..Process::new(role, line, &source) };
        if role == Role::Migration { process } else { process.named(name) }
    }))
}

pub(super) fn of_packages(repository: &Repository) -> Vec<Process> {
    let inner = repository.folders_with(PACKAGE).filter(|it| !it.is_empty());
    Vec::from_iter([""].into_iter().chain(inner).flat_map(|folder| {
        of_package(repository, folder).map(|it| Process { folder: folder.to_owned(), ..it })
    }))
}

fn of_package(repository: &Repository, folder: &str) -> impl Iterator<Item = Process> {
    let scripts = scripts_in(repository, folder);
    let script = |role, name: &str| {
        let line = scripts[name].as_str()?;
        line.split_whitespace().next().filter(|program| !FRONT_ENDS.contains(program))?;
        // npm itself takes longer to start than most servers.
        let needs_npm = needs_shell(line) || scripts[format!("pre{name}")].is_string();
        let starter = needs_npm.then_some(format!("npm run {}", shlex::try_quote(name).ok()?));
        Some(Process { starter, ..Process::new(role, line, &format!("{folder}{PACKAGE}")) })
    };
    let file = |role, name: &str| {
        let source = format!("{folder}{name}");
        let process = Process::new(role, &format!("node {name}"), &source);
        repository.has(&source).then(|| Process { mark: name.to_owned(), ..process })
    };
    let first = |role, names: &[&str]| names.iter().find_map(|name| script(role, name));

    let is_hook = |name: &str| {
        ["pre", "post"]
            .iter()
            .filter_map(|it| name.strip_prefix(it))
            .any(|it| scripts[it].is_string())
    };
    let names = scripts.as_object().into_iter().flat_map(|all| all.keys());
    let names = names.filter(|it| names_worker(it) && !has_word(it, &TOOLS) && !is_hook(it));
    let mut workers = Vec::from_iter(names.filter_map(|name| {
        Some(
            script(Role::Worker, name)?
                .named(name.trim_start_matches("start:").trim_end_matches(":prod")),
        )
    }));
    let role = if names_worker(folder) { Role::Worker } else { Role::Web };
    let main = first(role, &["start:prod", "start", "start:web", "start:api", "start:server"])
        .or(file(role, "server.js"));
    let main = with_next(repository, folder, main);
    if workers.is_empty() && role == Role::Web {
        workers.extend(file(Role::Worker, "worker.js"));
    }
    let migration = first(Role::Migration, &["migrate", "db:migrate"])
        .or_else(|| migration_of_library(repository, folder));
    let seed = first(Role::Seed, &["seed", "db:seed"]).or_else(|| {
        package_in(repository, folder)["prisma"]["seed"].as_str()?;
        // Prisma looks for the program of that command among those of the packages.
        Some(Process::new(Role::Seed, "npx --no prisma db seed", &format!("{folder}{PACKAGE}")))
    });
    [migration, seed, main].into_iter().flatten().chain(workers)
}

/// Next.js needs no script, but a build.
fn with_next(repository: &Repository, folder: &str, main: Option<Process>) -> Option<Process> {
    if !package_in(repository, folder)["dependencies"]["next"].is_string() {
        return main;
    }
    let has_script = scripts_in(repository, folder)["build"].is_string();
    let command = if has_script { "npm run build" } else { "npx next build" }.to_owned();
    Some(Process {
        variables: vec![("NEXT_TELEMETRY_DISABLED", "1".to_owned())],
        build: Some(Build { product: ".next/BUILD_ID".to_owned(), command }),
        ..main
            .unwrap_or_else(|| Process::new(Role::Web, "next start", &format!("{folder}{PACKAGE}")))
    })
}

fn migration_of_library(repository: &Repository, folder: &str) -> Option<Process> {
    let mut all = MIGRATIONS.iter().map(|(file, line)| (format!("{folder}{file}"), line));
    let (source, line) = all.find(|it| repository.has(&it.0))?;
    Some(Process::new(Role::Migration, line, &source))
}

/// True if the top of the repository has a server in Node.js.
pub(super) fn has_top_server(repository: &Repository) -> bool {
    of_package(repository, "").any(|it| it.role == Role::Web)
}

fn scripts_in(repository: &Repository, folder: &str) -> Value {
    package_in(repository, folder)["scripts"].clone()
}

fn package_in(repository: &Repository, folder: &str) -> Value {
    let text = repository.read(&format!("{folder}{PACKAGE}"));
    serde_json::from_str(&text).unwrap_or_default()
}
