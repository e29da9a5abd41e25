//! Finds the databases and brokers that an application uses.

use std::fs;
use std::path::PathBuf;

use stormglass_stores::Address;

use super::repository::Repository;
use super::servers::{SERVERS, Server};
use super::variables::Variables;
use crate::servers::{MYSQL, ReadyMade};

/// The files that list the direct dependencies of an application.
const DEPENDENCIES: [&str; 8] = [
    "requirements.txt",
    "pyproject.toml",
    "Pipfile",
    "package.json",
    "Gemfile",
    "go.mod",
    "composer.json",
    "schema.prisma",
];

/// Code in PHP that opens a database, with its driver.
const PHP_CONNECTIONS: [(&str, &str); 6] = [
    ("new mysqli", "mysqli"),
    ("mysqli_connect", "mysqli"),
    ("mysqli_real_connect", "mysqli"),
    ("mysql:host", "mysql"),
    ("pgsql:host", "pgsql"),
    ("pg_connect", "pgsql"),
];

/// The installed servers that `.env` names, or whose drivers the application uses. A file of `sqlite` may take the place of one.
pub(super) fn used(
    repository: &Repository,
    variables: &Variables,
    sqlite: Option<&str>,
    notes: &mut Vec<String>,
) -> Vec<&'static Server> {
    let lists = DEPENDENCIES.iter().flat_map(|name| {
        repository.folders_with(name).map(move |folder| format!("{folder}{name}"))
    });
    // Plain PHP lists no dependencies, but its top files open the database.
    let php = repository.files.iter().filter(|it| {
        it.ends_with(".php") && it.matches('/').count() < 3 && !it.contains("vendor/")
    });
    let lists = lists.chain(php.filter(|_| !repository.has("artisan")).cloned());
    let lists = Vec::from_iter(lists.map(|file| (dependencies(repository, &file), file)));
    let mut used: Vec<&Server> = Vec::new();
    let mut candidates = Vec::from_iter(&SERVERS);
    // An application may have the drivers of several databases, of which its `.env` chooses one.
    // Otherwise PHP usually runs on MySQL.
    let is_php = lists.iter().any(|(names, file)| file.ends_with(".php") && !names.is_empty());
    let is_unusual = |it: &Server| is_php && it.ready_made.name != MYSQL.name;
    candidates.sort_by_key(|it| (!it.is_sql() || variables.naming(it).is_none(), is_unusual(it)));
    for server in candidates {
        let Server { ready_made: ReadyMade { name, .. }, variable, drivers, .. } = server;
        let listed = lists.iter().find_map(|(names, file)| {
            Some(format!("{file} has {}", names.iter().find(|it| drivers.contains(&it.as_str()))?))
        });
        let named = variables.naming(server).map(|it| format!(".env has {it}"));
        let Some(reason) = listed.or(named) else { continue };
        let sqlite = sqlite.filter(|_| server.is_sql());
        notes.push(match (used.iter().find(|it| it.variable == *variable), server.table()) {
            _ if let Some(file) = sqlite.filter(|_| lacks_drivers(repository, drivers)) => {
                format!("{reason}, which is not installed; to use {name} in place of {file}, give --with {name}")
            }
            (Some(other), _) => {
                format!(
                    "{reason}; to use {name} in place of {}, give --with {name}",
                    other.ready_made.name
                )
            }
            (None, Err(problem)) => format!("{reason}, but {problem}"),
            (None, Ok(_)) => {
                used.push(server);
                let other = sqlite.map(|it| format!("; to use {it} in its place, give --with sqlite"));
                format!("added {name}, since {reason}{}", other.unwrap_or_default())
            }
        });
    }
    used
}

/// The databases of SQLite in a repository.
pub(super) fn sqlite_files<'r>(repository: &'r Repository) -> Vec<&'r str> {
    const HEADER: &str = "SQLite format 3\0";
    let files = repository.files.iter().filter(|it| it.ends_with("db") || it.contains("sqlite"));
    files
        .filter(|it| repository.read_start(it, HEADER.len()) == HEADER)
        .map(String::as_str)
        .collect()
}

/// True if packages are installed in the repository's folder, and none of these drivers is among them.
fn lacks_drivers(repository: &Repository, drivers: &[&str]) -> bool {
    let entries = |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().flatten();
    let pythons =
        [".venv/lib", "venv/lib"].into_iter().flat_map(|it| entries(repository.folder.join(it)));
    let mut folders = Vec::from_iter(pythons.map(|it| it.path().join("site-packages")));
    if DEPENDENCIES.iter().all(|it| repository.has(it) == (*it == "package.json")) {
        folders.push(repository.folder.join("node_modules"));
    }
    let packages = folders.into_iter().flat_map(entries);
    let names = Vec::from_iter(
        packages.map(|it| it.file_name().to_string_lossy().to_lowercase().replace('_', "-")),
    );
    !names.is_empty() && !names.iter().any(|name| drivers.iter().any(|it| name.starts_with(it)))
}

/// Notes on the files of settings that expect a database on the application's own host.
pub(super) fn local_addresses(repository: &Repository) -> Vec<String> {
    const SETTINGS: [&str; 6] = [".ini", ".cfg", ".conf", ".toml", ".yml", ".yaml"];
    let is_local = |it: Address| ["localhost", "127.0.0.1"].contains(&&*it.host);
    let files = repository.files.iter().filter(|file| SETTINGS.iter().any(|it| file.ends_with(it)));
    let notes = files.filter_map(|file| {
        let line = 1 + repository.read_start(file, 64 << 10).lines().position(|line| {
            !line.trim_start().starts_with(['#', ';'])
                && line.split([' ', '=', '"', '\'']).filter_map(Address::parse).any(is_local)
        })?;
        Some(format!("{file}:{line} has a database at localhost; if your application reads that line, name the database's node there"))
    });
    notes.take(3).collect()
}

/// The words of a list of dependencies, among which are the names of its packages.
fn dependencies(repository: &Repository, file: &str) -> Vec<String> {
    let text = repository.read(file).to_lowercase();
    if file.ends_with("wp-config.php") {
        return vec!["mysqli".to_owned()];
    } else if file.ends_with(".php") {
        let used = PHP_CONNECTIONS.iter().filter(|(code, _)| text.contains(code));
        return used.map(|(_, driver)| (*driver).to_owned()).collect();
    }
    if let Ok(package) = serde_json::from_str::<serde_json::Value>(&text) {
        let key = if file.ends_with("composer.json") { "require" } else { "dependencies" };
        return package[key].as_object().into_iter().flat_map(|it| it.keys().cloned()).collect();
    }
    let is_prose = |line: &str| {
        ["description", "keywords", "name", "module", "//"].iter().any(|it| line.starts_with(it))
    };
    let lines = text.lines().filter(|line| !is_prose(line) && !line.ends_with("// indirect"));
    let code = lines.filter_map(|line| line.split('#').next());
    let words =
        code.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && !"-_".contains(it)));
    words.map(|word| word.replace('_', "-")).collect()
}
