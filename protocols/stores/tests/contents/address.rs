use stormglass_stores::{Address, Kind};

fn with_password(address: &Address) -> String {
    format!("{address} {}", address.password).trim_end().into()
}

#[test]
fn urls_of_applications_are_parsed() {
    for (url, expected) in [
        (
            "postgres://app:p%40ss@db/my%20shop?sslmode=disable",
            "postgres://app@db:5432/my shop p@ss",
        ),
        ("postgresql+asyncpg://app:a@b/c@db:6432/shop", "postgres://app@db:6432/shop a@b/c"),
        ("jdbc:postgresql://a:1,b:2/shop?user=u@x&password=p", "postgres://u@x@a:1/shop p"),
        ("postgresql:///shop", "postgres://postgres@localhost:5432/shop"),
        ("mysql2://root@[::1]/shop", "mysql://root@[::1]:3306/shop"),
        ("jdbc:mariadb://[::1]:7", "mysql://root@[::1]:7"),
        ("redis://:secret@cache/2", "redis://cache:6379/2 secret"),
        ("redis://secret@cache", "redis://cache:6379 secret"),
        ("redis://app:secret@cache:1/", "redis://app@cache:1 secret"),
    ] {
        let address = Address::parse(url).unwrap();
        assert_eq!(with_password(&address), expected);
        assert_eq!(format!("{address:?}"), address.to_string());
    }
    for other in ["", "db:5432", "http://db", "sqlite:///a.db", "postgres://db:port", "rediss://a"]
    {
        assert_eq!(Address::parse(other), None, "{other}");
    }
}

#[test]
fn guesses_are_ordered_and_omit_other_services() {
    let variables = [
        ("SMTP_PASSWORD", "mail"),
        ("PWD", "/app"),
        ("POSTGRES_PASSWORD", "super"),
        ("REPORTS_URL", "postgres://reports:r@other/reports"),
        ("DATABASE_URL", "postgres://app:a@db/shop"),
        ("MYSQL_ROOT_PASSWORD", "top"),
        ("MYSQL_USER", "blog"),
        ("MYSQL_PASSWORD", "b"),
        ("MYSQL_DATABASE", "posts"),
        ("CELERY_BROKER", "redis://:queue@cache/1"),
        ("REDIS_ARGS", "--save 1 1 --requirepass 'flag'"),
    ];
    let guess = |kind: Kind, host, variables: &[(&str, &str)]| -> Vec<_> {
        let variables: Vec<_> =
            variables.iter().map(|&(name, value)| (name.into(), value.into())).collect();
        Address::guess(kind, host, kind.port(), &variables).iter().map(with_password).collect()
    };
    let postgres = [
        "postgres://app@db:5432/shop a",
        "postgres://reports@db:5432/reports r",
        "postgres://postgres@db:5432 super",
        "postgres://app@db:5432 a",
        "postgres://reports@db:5432 r",
        "postgres://postgres@db:5432",
    ];
    assert_eq!(guess(Kind::Postgres, "db", &variables), postgres);
    let mysql = [
        "mysql://blog@m:3306/posts b",
        "mysql://root@m:3306 top",
        "mysql://blog@m:3306 b",
        "mysql://root@m:3306",
    ];
    assert_eq!(guess(Kind::Mysql, "m", &variables), mysql);
    let redis = ["redis://cache:6379 queue", "redis://cache:6379 flag", "redis://cache:6379"];
    assert_eq!(guess(Kind::Redis, "cache", &variables), redis);

    let families = [
        ("PGUSER", "admin"),
        ("DB_USERNAME", "app"),
        ("DB_PASS", "a"),
        ("DB_NAME", "shop"),
        ("DB_HOST", "db"),
    ];
    let first = ["postgres://app@db:5432/shop a", "postgres://admin@db:5432"];
    assert_eq!(guess(Kind::Postgres, "db", &families)[..2], first);
}
