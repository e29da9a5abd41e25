//! The databases and brokers that a draft can add.

use crate::servers::{MONGODB, MYSQL, POSTGRES, RABBITMQ, REDIS, ReadyMade};

pub(super) struct Server {
    /// Its name is also the name of its host.
    pub(super) ready_made: &'static ReadyMade,
    /// The comment above its table.
    about: &'static str,
    /// The variable from which applications usually take its address.
    pub(super) variable: &'static str,
    /// The starts of its names in schemes and variables. The first name is its usual scheme.
    pub(super) names: &'static [&'static str],
    pub(super) port: u16,
    /// Empty if it needs no login.
    pub(super) user: &'static str,
    pub(super) password: &'static str,
    pub(super) database: &'static str,
    /// The libraries with which applications reach it.
    pub(super) drivers: &'static [&'static str],
    /// The starts of the names of other variables that may hold its address.
    pub(super) prefixes: &'static [&'static str],
}

pub(super) static SERVERS: [Server; 5] = [
    Server {
        ready_made: &POSTGRES,
        about: "PostgreSQL, with the user and the database `postgres`. It takes any password.",
        variable: "DATABASE_URL",
        names: &["postgresql", "postgres", "pg"],
        port: 5432,
        user: "postgres",
        password: "",
        database: "postgres",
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
            "pgsql",
            "ext-pdo_pgsql",
        ],
        prefixes: &["DB_", "DATABASE_", "POSTGRES_"],
    },
    Server {
        ready_made: &MYSQL,
        about: "MySQL or MariaDB, with the database `app`, and the user `app` without a password.",
        variable: "DATABASE_URL",
        names: &["mysql", "maria", "trilogy"],
        port: 3306,
        user: "app",
        password: "",
        database: "app",
        drivers: &[
            "mysqlclient",
            "pymysql",
            "aiomysql",
            "asyncmy",
            "mysql-connector-python",
            "mysql",
            "mysql2",
            "mysqli",
            "trilogy",
            "ext-mysqli",
            "ext-pdo_mysql",
        ],
        prefixes: &["DB_", "DATABASE_", "MYSQL_"],
    },
    Server {
        ready_made: &MONGODB,
        about: "MongoDB, as a replica set of one member, without a login.",
        variable: "MONGODB_URI",
        names: &["mongodb", "mongo"],
        port: 27017,
        user: "",
        password: "",
        database: "app",
        drivers: &[
            "mongodb",
            "mongoose",
            "pymongo",
            "motor",
            "mongoengine",
            "beanie",
            "mongoid",
            "mongo-driver",
            "mongodb/mongodb",
        ],
        prefixes: &["MONGO"],
    },
    Server {
        ready_made: &REDIS,
        about: "Redis, which syncs each change. If yours does not, add: server_options = \"--appendfsync everysec\"",
        variable: "REDIS_URL",
        names: &["redis", "valkey"],
        port: 6379,
        user: "",
        password: "",
        database: "0",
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
        names: &["amqp", "rabbit"],
        port: 5672,
        user: "guest",
        password: "guest",
        database: "",
        drivers: &["pika", "aio-pika", "amqplib", "bunny", "amqp091-go"],
        prefixes: &["AMQP_", "RABBITMQ_"],
    },
];

impl Server {
    pub(super) fn is_sql(&self) -> bool {
        self.variable == "DATABASE_URL"
    }

    pub(super) fn is_database(&self) -> bool {
        self.is_sql() || self.ready_made.name == MONGODB.name
    }

    pub(super) fn is(&self, other: &Server) -> bool {
        self.ready_made.name == other.ready_made.name
    }

    /// The URL of its node.
    pub(super) fn url(&self, scheme: &str, database: &str) -> String {
        let login = match (self.user, self.password) {
            ("", _) => String::new(),
            (user, "") => format!("{user}@"),
            (user, password) => format!("{user}:{password}@"),
        };
        let slash = if database.is_empty() { "" } else { "/" };
        format!("{scheme}://{login}{}:{}{slash}{database}", self.ready_made.name, self.port)
    }

    /// Its table, if it is installed.
    pub(super) fn table(&self) -> Result<String, String> {
        let Server { ready_made: ReadyMade { name, .. }, about, .. } = self;
        self.ready_made
            .check_installed()
            .map(|()| format!("# {about}\n[nodes.{name}]\nserver = \"{name}\"\n"))
    }
}
