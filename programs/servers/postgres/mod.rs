//! PostgreSQL: its commits are durable, and its transactions are isolated as its manual says.

mod client;
mod durability;
mod isolation;

use std::path::PathBuf;

use stormglass_process::Executable;

const TABLES: &str = "\
create table registers (key bigint primary key, value bigint not null);
create table lists (key bigint primary key, value text not null);
";

/// The executable of a version that Debian has installed.
fn installed() -> PathBuf {
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let found =
        versions.map(|version| version.path().join("bin/postgres")).filter(|it| it.exists());
    found.max().expect("the package postgresql is installed")
}

/// A server with empty tables, and with further settings.
fn postgres(settings: &[&str]) -> Executable {
    let server = installed();
    let create = format!("{} --single -D /data postgres < /etc/tables.sql", server.display());
    let usual = [
        "listen_addresses=0.0.0.0",
        "hba_file=/etc/clients.conf",
        "unix_socket_directories=/tmp",
        "shared_buffers=4MB",
        "max_connections=40",
        "deadlock_timeout=100ms",
        // A client that vanishes must not keep its locks and its place.
        "idle_in_transaction_session_timeout=1s",
        "idle_session_timeout=5s",
    ];
    Executable::new(server)
        .args(["-D", "/data"])
        .args(usual.iter().chain(settings).flat_map(|setting| ["-c", setting]))
        .file("/etc/clients.conf", "host all all all trust\n")
        .file("/etc/tables.sql", TABLES)
        .prepare(["initdb", "-D", "/data", "-U", "postgres", "--no-locale", "--wal-segsize=1"])
        .prepare(["sh", "-c", &create])
        .ready_after("ready to accept connections")
        // It exits if its recovery meets a full disk.
        .restart(true)
}
