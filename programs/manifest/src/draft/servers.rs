//! Finds the databases and brokers that an application uses.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use stormglass_stores::Address;

use super::repository::Repository;
use crate::servers::{MYSQL, POSTGRES, RABBITMQ, REDIS, ReadyMade};

pub(super) struct Server {
    /// Its name is also the name of its host.
    pub(super) ready_made: &'static ReadyMade,
    /// The comment above its table.
    about: &'static str,
    /// The variable from which applications usually take its address, and the value.
    pub(super) variable: &'static str,
    pub(super) url: &'static str,
    /// The libraries with which applications reach it.
    drivers: &'static [&'static str],
    /// The starts of the names of other variables that may hold its address.
    prefixes: &'static [&'static str],
}

pub(super) static SERVERS: [Server; 4] = [
    Server {
        ready_made: &POSTGRES,
        about: "PostgreSQL, with the user and the database `postgres`. It takes any password.",
        variable: "DATABASE_URL",
        url: "postgresql://postgres@postgres:5432/postgres",
        drivers: &[
            "psycopg",
            "psycopg2",
            "psycopg2-binary",
            "psycopg-binary",
            "asyncpg",
            "pg8000",
            "pg",
            "pg-promise",
            "postgres",
            "postgresql",
            "pgx",
            "pq",
        ],
        prefixes: &["DB_", "DATABASE_", "POSTGRES_"],
    },
    Server {
        ready_made: &MYSQL,
        about: "MySQL or MariaDB, with the database `app`, and the user `app` without a password.",
        variable: "DATABASE_URL",
        url: "mysql://app@mysql:3306/app",
        drivers: &[
            "mysqlclient",
            "pymysql",
            "aiomysql",
            "asyncmy",
            "mysql-connector-python",
            "mysql",
            "mysql2",
        ],
        prefixes: &["DB_", "DATABASE_", "MYSQL_"],
    },
    Server {
        ready_made: &REDIS,
        about: "Redis, which syncs each change. If yours does not, add: server_options = \"--appendfsync everysec\"",
        variable: "REDIS_URL",
        url: "redis://redis:6379/0",
        drivers: &[
            "redis",
            "django-redis",
            "rq",
            "django-rq",
            "arq",
            "ioredis",
            "bull",
            "bullmq",
            "sidekiq",
            "go-redis",
        ],
        prefixes: &["REDIS_"],
    },
    Server {
        ready_made: &RABBITMQ,
        about: "RabbitMQ, with the user and the password `guest`. Each of its starts takes many seconds.",
        variable: "AMQP_URL",
        url: "amqp://guest:guest@rabbitmq:5672",
        drivers: &["pika", "aio-pika", "amqplib", "bunny", "amqp091-go"],
        prefixes: &["AMQP_", "RABBITMQ_"],
    },
];

/// The files that list the direct dependencies of an application.
const DEPENDENCIES: [&str; 6] =
    ["requirements.txt", "pyproject.toml", "Pipfile", "package.json", "Gemfile", "go.mod"];

/// The installed servers whose drivers the application depends on. A file of `sqlite` may take the place of one.
pub(super) fn used(
    repository: &Repository,
    sqlite: Option<&str>,
    notes: &mut Vec<String>,
) -> Vec<&'static Server> {
    let lists = DEPENDENCIES.iter().flat_map(|name| {
        repository.folders_with(name).map(move |folder| format!("{folder}{name}"))
    });
    let lists = Vec::from_iter(lists.map(|file| (dependencies(repository, &file), file)));
    let mut used: Vec<&Server> = Vec::new();
    for server in &SERVERS {
        let Server { ready_made: ReadyMade { name, .. }, variable, drivers, .. } = server;
        let Some((driver, file)) = lists.iter().find_map(|(names, file)| {
            Some((names.iter().find(|it| drivers.contains(&it.as_str()))?, file))
        }) else {
            continue;
        };
        let reason = format!("{file} has {driver}");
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

/// Notes on the servers whose addresses the code takes from other variables than those of the draft.
pub(super) fn other_variables(repository: &Repository, servers: &[&Server]) -> Vec<String> {
    const CODE: [&str; 7] = [".py", ".js", ".mjs", ".ts", ".rb", ".go", "database.yml"];
    const LARGEST: usize = 64 << 10;
    let mut names = BTreeSet::new();
    let files = repository.files.iter().filter(|file| CODE.iter().any(|end| file.ends_with(end)));
    for file in files.filter(|_| !servers.is_empty()) {
        let code = repository.read_start(file, LARGEST);
        let lines =
            code.lines().filter(|line| ["env", "Env", "ENV"].iter().any(|it| line.contains(it)));
        let words =
            lines.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && it != '_'));
        names.extend(words.filter(|word| word.contains('_')).map(str::to_owned));
    }
    let unread = servers.iter().filter(|server| !names.contains(server.variable));
    Vec::from_iter(unread.filter_map(|Server { ready_made: ReadyMade { name, .. }, variable, prefixes, .. }| {
        let others = names.iter().filter(|it| prefixes.iter().any(|start| it.starts_with(start)));
        let others = Vec::from_iter(others.take(12).map(String::as_str)).join(", ");
        (!others.is_empty()).then(|| {
            format!("your code does not name {variable}; to reach the host {name}, set what it needs of {others} in [env]")
        })
    }))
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
    if let Ok(package) = serde_json::from_str::<serde_json::Value>(&text) {
        return package["dependencies"]
            .as_object()
            .into_iter()
            .flat_map(|it| it.keys().cloned())
            .collect();
    }
    let is_prose = |line: &str| {
        ["description", "keywords", "name", "module"].iter().any(|it| line.starts_with(it))
    };
    let lines = text.lines().filter(|line| !is_prose(line) && !line.ends_with("// indirect"));
    let code = lines.filter_map(|line| line.split('#').next());
    let words =
        code.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && !"-_".contains(it)));
    words.map(|word| word.replace('_', "-")).collect()
}

impl Server {
    pub(super) fn is_sql(&self) -> bool {
        self.variable == "DATABASE_URL"
    }

    /// Its table, if it is installed.
    pub(super) fn table(&self) -> Result<String, String> {
        let Server { ready_made: ReadyMade { name, .. }, about, .. } = self;
        self.ready_made
            .check_installed()
            .map(|_| format!("# {about}\n[nodes.{name}]\nserver = \"{name}\"\n"))
    }
}
