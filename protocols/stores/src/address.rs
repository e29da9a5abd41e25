//! The address of a database, and its URL.

use std::fmt;

use percent_encoding::percent_decode_str;

/// The protocol of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Kind {
    /// PostgreSQL.
    Postgres,
    /// MySQL or MariaDB.
    Mysql,
    /// Redis or Valkey.
    Redis,
    /// MongoDB.
    MongoDb,
}

impl Kind {
    /// The port on which such a server listens by default.
    pub fn port(self) -> u16 {
        match self {
            Self::Postgres => 5432,
            Self::Mysql => 3306,
            Self::Redis => 6379,
            Self::MongoDb => 27017,
        }
    }

    /// The default superuser. Redis and MongoDB need no name for it.
    pub(crate) fn superuser(self) -> &'static str {
        match self {
            Self::Postgres => "postgres",
            Self::Mysql => "root",
            Self::Redis | Self::MongoDb => "",
        }
    }
}

/// A server, a login and a database. `Display` and `Debug` omit the password.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Address {
    /// The protocol of the server.
    pub kind: Kind,
    /// A name or an IP address, without brackets.
    pub host: String,
    /// The TCP port.
    pub port: u16,
    /// Empty for the default user of Redis, and for MongoDB without a login.
    pub user: String,
    /// Empty if there is none.
    pub password: String,
    /// Empty for all databases. Of Redis, all databases are always read.
    pub database: String,
    /// The database of MongoDB in which the user is defined, in place of `admin`.
    pub login_database: Option<String>,
}

impl Address {
    /// The default superuser without a password, for all databases.
    pub(crate) fn superuser(kind: Kind, host: &str, port: u16) -> Self {
        let (host, user) = (host.into(), kind.superuser().into());
        Self {
            kind,
            host,
            port,
            user,
            password: String::new(),
            database: String::new(),
            login_database: None,
        }
    }

    /// Parses a URL such as `postgresql+asyncpg://user:password@host/shop` or `jdbc:mysql://host/shop?user=app`.
    ///
    /// The user defaults to the superuser, and the host to `localhost`. Of several hosts, the first counts.
    pub fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) = text.trim().split_once("://")?;
        let scheme = scheme.to_ascii_lowercase();
        let kind = match scheme.trim_start_matches("jdbc:").split('+').next()? {
            "postgres" | "postgresql" | "postgis" | "pgsql" => Kind::Postgres,
            "mysql" | "mysql2" | "mariadb" | "trilogy" => Kind::Mysql,
            "redis" | "valkey" => Kind::Redis,
            "mongodb" => Kind::MongoDb,
            _ => return None,
        };
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        // Many libraries accept an unencoded `@` or `/` in a password.
        let (login, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let (servers, database) = rest.split_once('/').unwrap_or((rest, ""));
        let server = servers.split(',').next()?;
        let (host, port) = match server.rsplit_once(':') {
            Some((host, port)) if !port.ends_with(']') => (host, port.parse().ok()?),
            _ => (server, kind.port()),
        };
        let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let mut address = Self {
            kind,
            host: decode(host.trim_matches(['[', ']'])),
            port,
            user: decode(user),
            password: decode(password),
            database: decode(database.trim_end_matches('/')),
            login_database: None,
        };
        if kind == Kind::MongoDb && !address.database.is_empty() {
            address.login_database = Some(address.database.clone());
        }
        for (key, value) in query.split('&').filter_map(|pair| pair.split_once('=')) {
            match key {
                "user" | "username" => address.user = decode(value),
                "password" => address.password = decode(value),
                "dbname" | "database" | "db" => address.database = decode(value),
                "authSource" | "authsource" => address.login_database = Some(decode(value)),
                "host" => address.host = decode(value),
                "port" => address.port = value.parse().ok()?,
                _ => {}
            }
        }
        if kind == Kind::Redis && !login.contains(':') && address.password.is_empty() {
            // As `redis-cli` reads `redis://secret@host`.
            address.password = std::mem::take(&mut address.user);
        }
        if address.user.is_empty() {
            address.user = kind.superuser().into();
        }
        if address.host.is_empty() {
            address.host = "localhost".into();
        }
        Some(address)
    }
}

impl fmt::Display for Address {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, host, port, user, database, .. } = self;
        let scheme = match kind {
            Kind::Postgres => "postgres",
            Kind::Mysql => "mysql",
            Kind::Redis => "redis",
            Kind::MongoDb => "mongodb",
        };
        let at = if user.is_empty() { "" } else { "@" };
        let (open, close) = if host.contains(':') { ("[", "]") } else { ("", "") };
        let slash = if database.is_empty() { "" } else { "/" };
        write!(out, "{scheme}://{user}{at}{open}{host}{close}:{port}{slash}{database}")
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}
