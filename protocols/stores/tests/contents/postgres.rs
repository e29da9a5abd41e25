use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::fs::{MetadataExt as _, chown};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};

use stormglass_stores::{Address, Error, Read};

use crate::support::{Server, assert_robust, contents, free_port, print, read, replay, run, talk};

const NOBODY: u32 = 65534;
const METHODS: &str = "host all postgres 127.0.0.1/32 trust\nhost all plain 127.0.0.1/32 password\n\
    host all old 127.0.0.1/32 md5\nhost all all 127.0.0.1/32 scram-sha-256\n";

const SCHEMA: &str = r#"
CREATE ROLE app LOGIN PASSWORD 'p@ss'; CREATE ROLE plain LOGIN PASSWORD 'a';
SET password_encryption = md5; CREATE ROLE old LOGIN PASSWORD 'b';
CREATE DOMAIN price AS numeric;
CREATE TABLE kinds (id bigint, a price, b float8, c money, d bool, e timestamptz, f bytea, g text);
INSERT INTO kinds VALUES (9223372036854775807, 'NaN', 1e300, NULL, false, NULL, '', repeat('é', 3000)),
  (-1, 19.9900005, 1.5e-5, -1234.5, true, '2020-01-01 12:00+02', '\x00ff', '42');
CREATE SCHEMA "Odd"; CREATE TABLE "Odd"."a"";b" ("select" int); CREATE TABLE "Odd.x" ();
CREATE TABLE events (n int) PARTITION BY RANGE (n);
CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (10); INSERT INTO events VALUES (2), (1);
CREATE TABLE parent (n int); CREATE TABLE child () INHERITS (parent); INSERT INTO child VALUES (3);
CREATE VIEW seen AS SELECT 1; ALTER TABLE parent ENABLE ROW LEVEL SECURITY;
CREATE TABLE links (dropped int, id int PRIMARY KEY, n int, "Up" int REFERENCES links, up int CHECK (up > 0),
  "a"",{é}" int, b int, UNIQUE (id, n), FOREIGN KEY (b, "a"",{é}") REFERENCES links (id, n));
ALTER TABLE links DROP dropped; ALTER TABLE "Odd"."a"";b" ADD FOREIGN KEY ("select") REFERENCES links;
GRANT SELECT ON events, links, parent, "Odd"."a"";b" TO app"#;
const LINKS: &str = r#"links: id, n, Up->, up, a",{é}->, b->"#;

#[test]
#[ignore = "slow"]
fn postgres_is_read_with_each_kind_of_login() {
    let directory = tempfile::tempdir().unwrap();
    let is_root = directory.path().metadata().unwrap().uid() == 0;
    if is_root {
        chown(&directory, Some(NOBODY), Some(NOBODY)).unwrap();
    }
    let releases = fs::read_dir("/usr/lib/postgresql").expect("PostgreSQL is installed");
    let programs = releases.map(|entry| entry.unwrap().path().join("bin")).max().unwrap();
    let command = |name| {
        let mut command = Command::new(programs.join(name));
        command.current_dir(&directory);
        if is_root {
            command.uid(NOBODY).gid(NOBODY);
        }
        command
    };
    run(command("initdb").args(["-Ddata", "-Upostgres", "-EUTF8", "--no-locale", "--no-sync"]));
    fs::write(directory.path().join("data/pg_hba.conf"), METHODS).unwrap();
    let port = free_port().to_string();
    let url =
        |login: &str, database: &str| format!("postgres://{login}@127.0.0.1:{port}/{database}");
    let all = url("postgres", "postgres");
    let arguments = ["-Ddata", "-F", "-h127.0.0.1", "-k", "", "-p", &port];
    let _server = Server::start(command("postgres").args(arguments), &all, "QUIT");
    let execute = |sql| run(command("psql").args(["-X", &all, "-c", sql]));
    execute(SCHEMA);

    let expected = format!(
        r#""Odd.x": 
Odd."a"";b": select->
child: n
  3
events: n
  1
  2
kinds: id, a, b, c, d, e, f, g
  -1, 19.990001, 0.000015, -1234.5, 'true', '2020-01-01 10:00:00+00', '\x00ff', '42'
  9223372036854775807, 'NaN', '1e+300', NULL, 'false', NULL, '\x', '{}… sha256:557bf944b8c2f7b5ac98cd98'
{LINKS}
parent: n
"#,
        "é".repeat(100)
    );
    assert_eq!(print(&contents(read(&all))), expected);

    let login = Address::parse(&url("old:b", "postgres")).unwrap();
    assert_robust(&login, &talk(&login).unwrap().1);
    let login = Address::parse(&all).unwrap();
    assert_robust(&login, &talk(&login).unwrap().1);

    let limited = contents(read(&url("app:p%40ss", "postgres")));
    assert_eq!(print(&limited), format!("events: n\n  1\n  2\n{LINKS}\n"));
    let unread = [r#""Odd.x""#, r#"Odd."a"";b""#, "child", "kinds", "parent"];
    assert_eq!(Vec::from_iter(limited.unread), unread);
    for login in ["plain:a", "old:b"] {
        assert_eq!(read(&url(login, "")), Ok(Read::Databases(vec!["postgres".into()])));
    }
    for wrong in [url("app:x", ""), url("app", ""), url("old:x", ""), url("postgres", "none")] {
        assert!(matches!(read(&wrong), Err(Error::Refused(_))), "{wrong}");
    }

    let mut session = command("psql");
    session.args(["-XqAt", &all]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut session = session.spawn().unwrap();
    let mut output = BufReader::new(session.stdout.take().unwrap());
    let mut keep_open = |sql| {
        writeln!(session.stdin.as_ref().unwrap(), "{sql}; SELECT 1;").unwrap();
        output.read_line(&mut String::new()).unwrap();
    };
    keep_open("BEGIN; INSERT INTO child VALUES (4)");
    assert_eq!(print(&contents(read(&all))), expected);
    keep_open("LOCK child");
    assert!(matches!(read(&all), Err(Error::Locked(_))));
    session.wait().unwrap();

    execute("TRUNCATE child; INSERT INTO child SELECT generate_series(1, 250000)");
    assert_eq!(read(&all), Err(Error::LargeTable("child".into())));
    assert_eq!(crate::support::count(&all, "child"), 250_000);
}

#[test]
fn a_starting_postgres_is_not_ready() {
    let address = Address::parse("postgres://db").unwrap();
    let (result, _) = replay(&address, b"E\0\0\0\x12C57P03\0Mwait\0\0", 1);
    assert_eq!(result, Some(Err(Error::NotReady("wait".into()))));
}
