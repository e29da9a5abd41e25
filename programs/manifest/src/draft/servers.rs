//! The ready-made nodes of databases and brokers.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::{env, fs};

use stormglass_kernel::internal::Installed;

use super::repository::Repository;

/// Has a folder for each version, in Debian.
const POSTGRES: &str = "/usr/lib/postgresql";

pub(super) struct Server {
    /// Also the name of its host.
    pub(super) name: &'static str,
    /// The variable from which applications usually take its address, and the value.
    pub(super) variable: &'static str,
    pub(super) url: &'static str,
    /// The libraries with which applications reach it.
    drivers: &'static [&'static str],
    /// The starts of the names of other variables that may hold its address.
    prefixes: &'static [&'static str],
    /// Its package in Debian.
    package: &'static str,
    /// Tables with their programs, which they have in angle brackets. The first that is installed counts.
    tables: &'static [(&'static str, &'static [&'static str])],
}

pub(super) static SERVERS: [Server; 4] = [
    Server {
        name: "postgres",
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
            "pgx",
            "pq",
        ],
        prefixes: &["DB_", "DATABASE_", "POSTGRES_"],
        package: "postgresql",
        tables: &[(include_str!("postgres.toml"), &["initdb", "postgres"])],
    },
    Server {
        name: "mysql",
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
        package: "default-mysql-server",
        tables: &[
            (include_str!("mysql.toml"), &["mysqld"]),
            (include_str!("mariadb.toml"), &["mariadb-install-db", "mariadbd"]),
        ],
    },
    Server {
        name: "redis",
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
        package: "redis-server",
        tables: &[(include_str!("redis.toml"), &["redis-check-aof", "redis-server"])],
    },
    Server {
        name: "rabbitmq",
        variable: "AMQP_URL",
        url: "amqp://guest:guest@rabbitmq:5672",
        drivers: &["pika", "aio-pika", "amqplib", "bunny", "amqp091-go"],
        prefixes: &["AMQP_", "RABBITMQ_"],
        package: "rabbitmq-server",
        tables: &[(include_str!("rabbitmq.toml"), &["rabbitmq-server"])],
    },
];

/// The files that list the direct dependencies of an application.
const DEPENDENCIES: [&str; 6] =
    ["requirements.txt", "pyproject.toml", "Pipfile", "package.json", "Gemfile", "go.mod"];

/// The installed servers whose drivers the application depends on.
pub(super) fn used(repository: &Repository, notes: &mut Vec<String>) -> Vec<&'static Server> {
    let lists = DEPENDENCIES.iter().flat_map(|name| {
        repository.folders_with(name).map(move |folder| format!("{folder}{name}"))
    });
    let lists = Vec::from_iter(lists.map(|file| (dependencies(repository, &file), file)));
    let mut used: Vec<&Server> = Vec::new();
    for server in &SERVERS {
        let Server { name, variable, drivers, .. } = server;
        let Some((driver, file)) = lists.iter().find_map(|(names, file)| {
            Some((names.iter().find(|it| drivers.contains(&it.as_str()))?, file))
        }) else {
            continue;
        };
        let reason = format!("{file} has {driver}");
        notes.push(match (used.iter().find(|it| it.variable == *variable), server.table()) {
            (Some(other), _) => {
                format!("{reason}; to use {name} in place of {}, give --with {name}", other.name)
            }
            (None, Err(problem)) => format!("{reason}, but {problem}"),
            (None, Ok(_)) => {
                used.push(server);
                format!("added {name}, since {reason}")
            }
        });
    }
    used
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
    Vec::from_iter(unread.filter_map(|Server { name, variable, prefixes, .. }| {
        let others = names.iter().filter(|it| prefixes.iter().any(|start| it.starts_with(start)));
        let others = Vec::from_iter(others.take(12).map(String::as_str)).join(", ");
        (!others.is_empty()).then(|| {
            format!("your code does not name {variable}; to reach the host {name}, set what it needs of {others} in [env]")
        })
    }))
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
    /// Its table, with the programs of this computer.
    pub(super) fn table(&self) -> Result<String, String> {
        let filled = self.tables.iter().find_map(|(table, programs)| {
            programs.iter().try_fold((*table).to_owned(), |table, name| {
                Some(table.replace(&format!("<{name}>"), &word_for(name)?))
            })
        });
        let Server { name, package, .. } = self;
        filled.ok_or_else(|| {
            format!("{name} is not on the PATH; install it, for example by `apt install {package}`")
        })
    }
}

/// The word that starts a program: its name if the `PATH` has it, and otherwise its path.
fn word_for(name: &str) -> Option<String> {
    let path = env::var("PATH").unwrap_or_default() + ":" + Installed::USUAL_PATH;
    let is_program = |path: &PathBuf| Installed::is_program(path);
    let found = env::split_paths(&path).map(|folder| folder.join(name)).find(is_program);
    let private = private_folders().map(|folder| folder.join(name)).find(is_program);
    match (found, private) {
        // Distributions have a wrapper there, which works only for root.
        (Some(found), Some(real)) if found.starts_with("/usr/sbin") => {
            Some(real.display().to_string())
        }
        (Some(found), _) => {
            let is_alias = name == "mysqld" && fs::canonicalize(found).ok()?.ends_with("mariadbd");
            (!is_alias).then(|| name.to_owned())
        }
        (None, real) => {
            let real = real?;
            // A pattern also fits a computer with another version, such as that of CI.
            let is_only = real.starts_with(POSTGRES) && postgres_versions().count() == 1;
            Some(if is_only {
                format!("{POSTGRES}/*/bin/{name}")
            } else {
                real.display().to_string()
            })
        }
    }
}

/// The folders in which Debian keeps servers off the `PATH`. Of several versions, the newest counts.
fn private_folders() -> impl Iterator<Item = PathBuf> {
    let newest =
        postgres_versions().max().map(|version| format!("{POSTGRES}/{version}/bin").into());
    newest.into_iter().chain(["/usr/lib/rabbitmq/bin".into()])
}

fn postgres_versions() -> impl Iterator<Item = u32> {
    let folders = fs::read_dir(POSTGRES).into_iter().flatten().flatten();
    let with_server = folders.filter(|it| it.path().join("bin/postgres").exists());
    with_server.filter_map(|it| it.file_name().to_str()?.parse().ok())
}
