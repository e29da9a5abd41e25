//! Guesses the login of a server from environment variables.

use crate::{Address, Kind};

/// Maximum number of guesses before the default superuser. Each wrong guess costs a connection.
const MAX_GUESSES: usize = 16;

const USERS: &[&str] = &["USER", "USERNAME"];
const PASSWORDS: &[&str] = &["PASSWORD", "PASS", "PASSWD", "PWD"];
const DATABASES: &[&str] = &["DATABASE", "DB", "DBNAME", "DB_NAME", "DATABASE_NAME", "NAME"];
const HOSTS: &[&str] = &["HOST", "HOSTNAME"];

impl Address {
    /// Returns the logins to try at a server, the likeliest first. All have the given kind, host and port.
    ///
    /// The order is: URLs and families of variables (`DB_USER`, `DB_PASSWORD`, `DB_NAME`) that name the host; other
    /// URLs; other families; the same logins for all databases; the default superuser without a password.
    pub fn guess(kind: Kind, host: &str, port: u16, variables: &[(String, String)]) -> Vec<Self> {
        let superuser = Self::superuser(kind, host, port);
        let variables: Vec<_> =
            variables.iter().map(|(name, value)| (name.to_ascii_uppercase(), &**value)).collect();
        let mut ranked = Vec::new();
        for (name, value) in &variables {
            if let Some(url) = Self::parse(value).filter(|url| url.kind == kind) {
                let rank = if url.host == host && url.port == port { 0 } else { 2 };
                ranked.push((rank, Self { host: host.into(), port, ..url }));
            }
            let mut words = value.split_whitespace().skip_while(|word| *word != "--requirepass");
            if let Some(password) = words.nth(1).filter(|_| kind == Kind::Redis) {
                let password = password.trim_matches(['"', '\'']).into();
                ranked.push((3, Self { password, ..superuser.clone() }));
            }
            for prefix in USERS.iter().chain(PASSWORDS).filter_map(|end| name.strip_suffix(end)) {
                ranked.extend(Family { prefix, variables: &variables }.logins(&superuser));
            }
        }
        ranked.sort_by_key(|(rank, _)| *rank);
        // A database of MongoDB exists only from its first write on, so each reading looks for all of them.
        let is_sql = matches!(kind, Kind::Postgres | Kind::Mysql);
        let named = ranked.iter().filter(|_| is_sql).map(|(_, login)| login.clone());
        let all = ranked.iter().map(|(_, login)| Self { database: String::new(), ..login.clone() });
        let mut guesses = Vec::new();
        for guess in named.chain(all) {
            if guesses.len() < MAX_GUESSES && !guesses.contains(&guess) {
                guesses.push(guess);
            }
        }
        if !guesses.contains(&superuser) {
            guesses.push(superuser);
        }
        guesses
    }
}

/// The variables whose names have one prefix, such as `PG` or `APP_DB_`.
struct Family<'a> {
    prefix: &'a str,
    variables: &'a [(String, &'a str)],
}

impl Family<'_> {
    /// The distinct values of the variables with one of these endings, or else the default. Nodes may disagree.
    fn values(&self, endings: &[&str], default: &str) -> Vec<String> {
        let mut values = Vec::<String>::new();
        for (name, value) in self.variables {
            let belongs = name.strip_prefix(self.prefix).is_some_and(|end| endings.contains(&end));
            if belongs && !value.is_empty() && !values.iter().any(|known| known == value) {
                values.push((*value).into());
            }
        }
        values.truncate(4);
        if values.is_empty() { vec![default.into()] } else { values }
    }

    /// Lower is likelier. A family that seems to be for another service, such as `SMTP_`, has no rank.
    fn rank(&self, server: &Address) -> Option<u8> {
        let has = |parts: &[&str]| parts.iter().any(|part| self.prefix.contains(part));
        let named = match () {
            () if has(&["POSTGRES", "PG"]) => Some(Kind::Postgres),
            () if has(&["MYSQL", "MARIA"]) => Some(Kind::Mysql),
            () if has(&["REDIS", "VALKEY"]) => Some(Kind::Redis),
            () if has(&["MONGO"]) => Some(Kind::MongoDb),
            () => None,
        };
        let hosts = self.values(HOSTS, "");
        let is_general =
            server.kind != Kind::Redis && has(&["DB", "DATABASE", "DATASOURCE", "SQL"]);
        match named {
            Some(kind) if kind != server.kind => None,
            _ if hosts.iter().any(|host| host.split(':').next() == Some(&server.host)) => Some(1),
            Some(_) if has(&["ROOT"]) => Some(5),
            Some(_) => Some(3),
            None => is_general.then_some(4),
        }
    }

    fn logins(&self, superuser: &Address) -> Vec<(u8, Address)> {
        let Some(rank) = self.rank(superuser) else { return Vec::new() };
        let mut logins = Vec::new();
        for user in self.values(USERS, &superuser.user) {
            for password in self.values(PASSWORDS, "") {
                for database in self.values(DATABASES, "") {
                    let (user, password) = (user.clone(), password.clone());
                    logins.push((rank, Address { user, password, database, ..superuser.clone() }));
                }
            }
        }
        logins
    }
}
