//! A database counts once, however many addresses lead to it. Two databases count twice, even if their contents are equal.

use stormglass_simulator::internal::ScopePart;

use crate::Project;
use crate::written::request;

/// The stores whose tables a run compares.
fn stores(project: &Project) -> Vec<String> {
    let scope = project.scope_of_run(&[request("buy")]);
    let is_gap = |part| matches!(part, &ScopePart::Gap(_));
    assert!(!scope.0.iter().any(|(part, ..)| is_gap(part)), "{:?}", scope.0);
    scope.of(ScopePart::Compared).iter().map(|(name, store)| format!("{name} in {store}")).collect()
}

/// A service that writes a line to each of its arguments, which are commands, for each request.
const WEB: &str = r#"import os, socket, sys
listener = socket.create_server(("", 80))
sessions = [os.popen(it, "w") for it in sys.argv[2:]]
while client := listener.accept()[0]:
    if client.recv(999):
        for session in sessions:
            print(sys.argv[1], file=session, flush=True)
        client.sendall(b"HTTP/1.0 204 X\r\n\r\n")
    client.close()"#;

const CLIENTS: &str =
    "clients = { url = 'http://web', flow.buy = ['POST /'], operations = 1, count = 1 }
    faults = { only = [], lasts = '1s' }";

#[test]
#[ignore = "slow"]
fn postgres_counts_once_behind_a_pooler_that_renames_it() {
    let settings = "[databases]\nalias = host=db dbname=postgres user=postgres\n\
        [pgbouncer]\nlisten_addr = 0.0.0.0\nunix_socket_dir =\nauth_type = any\npool_mode = transaction";
    let psql = "$(ls /usr/lib/postgresql/*/bin/psql | tail -1) -qU postgres";
    let project = Project::new(&format!(
        "name = 'shop'
        env.URL = 'postgres://postgres@pool:6432/alias'
        nodes.db.server = 'postgres'
        nodes.twin.server = 'postgres'
        nodes.migrate = {{ run = 'sh migrate.sh', once = true, cache = true, depends_on = ['db', 'twin'] }}
        nodes.pool = {{ run = '/usr/sbin/pgbouncer pool.ini', ready.port = 6432, depends_on = 'migrate' }}
        nodes.web.run = ['/usr/bin/python3', '-S', 'web.py', 'insert into orders values (1);', '{psql} -h pool -p 6432 alias', '{psql} -h twin']
        nodes.web.depends_on = 'pool'
        {CLIENTS}"
    ))
    .with("migrate.sh", format!("for host in db twin; do {psql} -h $host -c 'create table orders(n int)'; done"))
    .with("pool.ini", settings)
    .with("web.py", WEB);
    let expected =
        ["db", "twin"].map(|it| format!("orders in postgres://postgres@{it}-0:5432/postgres"));
    assert_eq!(stores(&project), expected);
}

#[test]
#[ignore = "slow"]
fn redis_counts_once_behind_a_proxy() {
    let proxy = r#"import socket, threading
def copy(source, target):
    while data := source.recv(65536):
        target.sendall(data)
    target.shutdown(socket.SHUT_WR)
listener = socket.create_server(("", 7000))
while True:
    ends = listener.accept()[0], socket.create_connection(("db", 6379))
    for pair in ends, ends[::-1]:
        threading.Thread(target=copy, args=pair).start()"#;
    let project = Project::new(&format!(
        "name = 'shop'
        env.URL = 'redis://proxy:7000'
        nodes.db.server = 'redis'
        nodes.twin.server = 'redis'
        nodes.proxy = {{ run = '/usr/bin/python3 -S proxy.py', ready.port = 7000, depends_on = 'db' }}
        nodes.web.run = ['/usr/bin/python3', '-S', 'web.py', 'rpush orders 1', 'redis-cli -h proxy -p 7000', 'redis-cli -h twin']
        nodes.web.depends_on = ['proxy', 'twin']
        {CLIENTS}"
    ))
    .with("proxy.py", proxy)
    .with("web.py", WEB);
    assert_eq!(
        stores(&project),
        ["db", "twin"].map(|it| format!("orders (list) in redis://{it}-0:6379"))
    );
}
