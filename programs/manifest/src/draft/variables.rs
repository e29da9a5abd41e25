//! Points the variables of an application from `localhost` at the nodes of its servers.
//!
//! The new values have the logins of the ready-made servers, so no secret of `.env` gets into the manifest.

use std::collections::{BTreeMap, BTreeSet};

use super::repository::Repository;
use super::servers::{SERVERS, Server};
use crate::servers::POSTGRES;

/// The ends of the names of variables with a host, which may have a port.
pub(super) const HOSTS: [&str; 5] = ["HOST", "HOSTNAME", "ADDR", "ADDRESS", "SERVER"];
/// The ends of the names of variables that choose a kind of server, as `DB_CONNECTION=pgsql` does.
const CHOICES: [&str; 6] = ["CONNECTION", "DRIVER", "DIALECT", "CLIENT", "STORE", "TYPE"];

/// The simulated outside world takes mail at any name.
const MAIL_HOST: &str = "mail.example.com";

pub(super) struct Variables {
    /// The variables of `.env`.
    given: BTreeMap<String, String>,
    /// The words of the code that may be names of variables.
    read: BTreeSet<String>,
}

/// A URL of a server on the application's own host.
struct LocalUrl<'u> {
    server: &'static Server,
    scheme: &'u str,
    database: &'u str,
    query: &'u str,
}

pub(super) fn is_local(address: &str) -> bool {
    let rests = ["localhost", "127.0.0.1", "[::1]"].map(|it| address.strip_prefix(it));
    rests.iter().flatten().any(|rest| rest.is_empty() || rest.starts_with(':'))
}

fn is_plain(text: &str) -> bool {
    text.chars().all(|it| it.is_ascii_alphanumeric() || "_-+".contains(it))
}

/// The server that a scheme, a driver or the name of a variable mentions.
fn mentioned(text: &str) -> Option<&'static Server> {
    let text = text.to_lowercase();
    let words = || text.split(['_', '+']);
    SERVERS.iter().find(|it| words().any(|word| it.names.iter().any(|name| word.starts_with(name))))
}

/// The new value of a variable that names a local mail server.
fn outside_mail(name: &str, value: &str) -> Option<String> {
    let (scheme, address) = match value.split_once("://") {
        Some((scheme @ ("smtp" | "smtps"), rest)) => {
            (format!("{scheme}://"), rest.rsplit('@').next()?.split(['/', '?']).next()?)
        }
        None if name.contains("SMTP") || name.ends_with("MAIL_HOST") => (String::new(), value),
        _ => return None,
    };
    let port = address.rsplit(':').next()?.parse::<u16>().map(|it| format!(":{it}"));
    is_local(address).then(|| format!("{scheme}{MAIL_HOST}{}", port.unwrap_or_default()))
}

impl<'u> LocalUrl<'u> {
    fn parse(text: &'u str) -> Option<Self> {
        let (scheme, rest) = text.split_once("://")?;
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let rest = rest.rsplit('@').next()?;
        let (host, database) = rest.split_once('/').unwrap_or((rest, ""));
        let server = mentioned(scheme).filter(|_| is_local(host) && is_plain(scheme))?;
        Some(LocalUrl { server, scheme, database, query })
    }

    fn at_node(&self) -> String {
        let LocalUrl { server, scheme, database, query } = *self;
        // Redis and MongoDB have any database that a client names.
        let is_kept = server.user.is_empty() && is_plain(database);
        let url = server.url(scheme, if is_kept { database } else { server.database });
        url + if query.contains("sslmode=") { "?sslmode=disable" } else { "" }
    }
}

impl Variables {
    pub(super) fn of(repository: &Repository) -> Variables {
        const CODE: [&str; 8] = [".py", ".js", ".mjs", ".ts", ".rb", ".go", ".php", "database.yml"];
        const LARGEST: usize = 64 << 10;
        let mut read = BTreeSet::new();
        for file in repository.files.iter().filter(|it| CODE.iter().any(|end| it.ends_with(end))) {
            let code = repository.read_start(file, LARGEST);
            let lines = code
                .lines()
                .filter(|line| ["env", "Env", "ENV"].iter().any(|it| line.contains(it)));
            let words = lines
                .flat_map(|line| line.split(|it: char| !it.is_ascii_alphanumeric() && it != '_'));
            read.extend(words.filter(|word| word.contains('_')).map(str::to_owned));
        }
        let mut given = repository.variables("");
        given.retain(|name, _| is_plain(name));
        Variables { given, read }
    }

    /// The variable of `.env` which shows that the application uses a server. A host alone does not show that, since
    /// templates have the hosts of all servers.
    pub(super) fn naming(&self, server: &Server) -> Option<&str> {
        let names = |(name, value): &(&String, &String)| {
            let is_choice = CHOICES.iter().any(|it| name.ends_with(it)) && is_plain(value);
            let chosen = mentioned(value).filter(|_| is_choice && mentioned(name).is_none());
            chosen.or_else(|| Some(LocalUrl::parse(value)?.server)).is_some_and(|it| it.is(server))
        };
        self.given.iter().find(names).map(|it| &**it.0)
    }

    /// The variables of `.env` whose names and schemes mention no ready-made server.
    pub(super) fn of_no_server(&self) -> impl Iterator<Item = (&str, &str)> {
        let all = self.given.iter().map(|(name, value)| (&**name, &**value));
        all.filter(|(name, value)| mentioned(name).is_none() && LocalUrl::parse(value).is_none())
    }

    /// The new values of the variables that must lead to these servers.
    pub(super) fn redirected(
        &self,
        servers: &[&Server],
        notes: &mut Vec<String>,
    ) -> BTreeMap<String, String> {
        let mut all = BTreeMap::new();
        let database = servers.iter().copied().find(|it| it.is_database());
        for server in servers {
            let own = self.leading_to(server, database);
            let (host, names) = (server.ready_made.name, Vec::from_iter(own.keys().cloned()));
            match names.is_empty() {
                true => notes.extend(self.advice(server)),
                false => notes.push(format!("set {} for the node {host}", names.join(", "))),
            }
            all.extend(own);
        }
        for (name, value) in &self.given {
            if let Some(outside) = outside_mail(name, value) {
                notes.push(format!("set {name} for the simulated mail server"));
                all.insert(name.clone(), outside);
            }
        }
        let is_set =
            |name: &str| all.contains_key(name) || servers.iter().any(|it| it.variable == name);
        for (name, value) in self.given.iter().filter(|it| !is_set(it.0)) {
            let is_host = HOSTS.iter().any(|it| name.ends_with(it)) && mentioned(name).is_some();
            if LocalUrl::parse(value).is_some()
                || (is_host || name.starts_with("DB_")) && is_local(value)
            {
                notes.push(format!(
                    "{name} of .env names localhost, where no server listens; name that server with --with, or add its node and set {name} in [env]"
                ));
            }
        }
        all
    }

    /// `database` is the server of variables such as `DB_HOST`.
    fn leading_to(&self, server: &Server, database: Option<&Server>) -> BTreeMap<String, String> {
        let (mut all, host, port) =
            (BTreeMap::new(), server.ready_made.name, server.port.to_string());
        let unset =
            self.read.iter().filter(|it| it.ends_with("_HOST") && !self.given.contains_key(*it));
        let given = self.given.iter().map(|(name, value)| (name, &**value));
        for (name, value) in given.chain(unset.map(|it| (it, "localhost"))) {
            if let Some(url) = LocalUrl::parse(value).filter(|it| it.server.is(server)) {
                all.insert(name.clone(), url.at_node());
            }
            let Some(prefix) = HOSTS.iter().find_map(|it| name.strip_suffix(it)) else { continue };
            let is_general = prefix.split('_').any(|it| ["DB", "DATABASE", "SQL"].contains(&it));
            let meant = mentioned(prefix).or(database.filter(|_| is_general));
            if !is_local(value) || !meant.is_some_and(|it| it.is(server)) {
                continue;
            }
            let has_port = value.contains(':') && !value.ends_with(']');
            all.insert(name.clone(), if has_port { format!("{host}:{port}") } else { host.into() });
            let schema: &[_] = if server.is_sql() { &["DATABASE", "DB", "NAME"] } else { &[] };
            // PostgreSQL takes any password, and settings often refuse an empty one.
            let password = if host == POSTGRES.name { server.user } else { server.password };
            for (ends, value) in [
                (&["PORT"][..], &*port),
                (&["USER", "USERNAME"], server.user),
                (&["PASSWORD", "PASS"], password),
                (schema, server.database),
            ] {
                let names = ends.iter().map(|end| format!("{prefix}{end}"));
                let used = names.filter(|it| self.given.contains_key(it) || self.read.contains(it));
                all.extend(used.map(|name| (name, value.to_owned())));
            }
        }
        all
    }

    /// A note on a server whose address the code takes from unknown variables.
    fn advice(&self, Server { ready_made, variable, prefixes, .. }: &Server) -> Option<String> {
        let others =
            self.read.iter().filter(|it| prefixes.iter().any(|start| it.starts_with(start)));
        let others = Vec::from_iter(others.take(12).map(String::as_str)).join(", ");
        let host = ready_made.name;
        (!others.is_empty() && !self.read.contains(*variable)).then(|| {
            format!("your code does not name {variable}; to reach the host {host}, set what it needs of {others} in [env]")
        })
    }
}
