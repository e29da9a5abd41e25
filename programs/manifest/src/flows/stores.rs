//! Finds the databases of a system, and reads them: servers over the network, and SQLite from the disks.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_kernel::files::{Files, S_IFMT, S_IFREG};
use stormglass_kernel::internal::Dialed;
use stormglass_kernel::{Errno, Kernel};
use stormglass_machine::NodeId;
use stormglass_process::internal::Peers;
use stormglass_simulator::internal::strategy::NamedData;
use stormglass_stores::{
    Address, Contents, Counted, Error, Identity, Kind, Read, Reader, is_sqlite, read_sqlite,
};

use crate::Manifest;
use crate::manifest::{Node, Role};
use stormglass_oracle::data::census::Column;
use stormglass_oracle::data::files::{FileNames, Stored};
use stormglass_oracle::data::snapshot::Snapshot;

/// The smallest page of SQLite. The size of each database is a multiple of it.
const SMALLEST_PAGE: u64 = 512;
/// Each reading loads the whole file.
const LARGEST_FILE: usize = 1 << 30;

/// The databases that a study has found.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Stores {
    pub(crate) servers: Vec<Server>,
    /// The node and the path of each database of SQLite, by its name in a report.
    pub(crate) files: BTreeMap<String, (u32, Vec<u8>)>,
    /// The large tables.
    pub(crate) counted: Counted,
    /// The names of the tables that the manifest ignores.
    pub(crate) ignored: Vec<String>,
}

/// A database that is read over the network.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Server {
    /// The position of a [login](Manifest::logins), so that no cache has its password.
    login: usize,
    database: String,
    /// The fields of its [`Identity`]. It is only needed beside other servers of its kind.
    identity: Option<(String, String)>,
}

impl Server {
    pub(crate) fn new(login: usize, database: String, identity: Option<Identity>) -> Server {
        Server { login, database, identity: identity.map(|it| (it.server, it.database)) }
    }

    fn address(&self, logins: &[Address]) -> Address {
        Address { database: self.database.clone(), ..logins[self.login].clone() }
    }
}

impl Manifest {
    /// True if the messages between two nodes are replication. Without `replica_of`, one node must name both as databases
    /// on the same port, and neither may name only the other, as a pooler does.
    pub(crate) fn replicates(&self, both: [NodeId; 2]) -> bool {
        let port = |node: &Node, of: NodeId| {
            let mut named =
                node.env.iter().chain(&node.secrets.0).filter_map(|it| Address::parse(&it.1));
            Some(
                named
                    .find(|it| it.host == self.host(of) || it.host == self.group_of(of).name)?
                    .port,
            )
        };
        let names_both =
            |node: &Node| port(node, both[0]).is_some_and(|it| port(node, both[1]) == Some(it));
        let is_pooler = |nth: usize| {
            let node = self.node(both[nth]).1;
            port(node, both[1 - nth]).is_some() && !names_both(node)
        };
        self.replicas.get(&both[1]) == Some(&both[0])
            || self.nodes().any(|it| names_both(it.1)) && !is_pooler(0) && !is_pooler(1)
    }

    /// The key `checks.ignore`. A name stands for a table unless a group of servers has it.
    pub(crate) fn ignored_data(&self) -> NamedData {
        let (mut tables, mut nodes) = (self.checks.ignored.clone(), self.nodes_of(Role::Server));
        nodes.retain(|node| tables.contains(&self.group_of(*node).name));
        tables.retain(|name| nodes.iter().all(|node| self.group_of(*node).name != *name));
        NamedData { tables, nodes }
    }

    /// The logins to try. Those of `checks.stores` come first, and then those at the addresses that variables name.
    pub(crate) fn logins(&self) -> Vec<Address> {
        if let Some(listed @ [_, ..]) = self.checks.stores.as_deref() {
            return listed.to_vec();
        }
        let nodes = self.nodes().flat_map(|(_, node)| node.env.iter().chain(&node.secrets.0));
        let mut variables = Vec::from_iter(nodes.cloned());
        variables.extend(self.nodes().map(|(_, node)| (String::new(), node.run.words.join(" "))));
        let named = variables.iter().filter_map(|(_, value)| Address::parse(value));
        let mut servers = Vec::from_iter(named.map(|it| (it.kind, it.host, it.port)));
        for node in self.nodes_of(Role::Server) {
            // The name of the group follows the primary.
            let failover =
                self.operators.platform.failovers.iter().find(|it| it.nodes.contains(&node));
            let host = failover.map_or_else(|| self.host(node), |it| it.group.clone());
            let kinds = [Kind::Postgres, Kind::Mysql, Kind::Redis];
            servers.extend(kinds.map(|kind| (kind, host.clone(), kind.port())));
            if host.contains("mongo") || self.node(node).1.run.words.concat().contains("mongo") {
                servers.push((Kind::MongoDb, host, Kind::MongoDb.port()));
            }
        }
        let mut seen = BTreeSet::new();
        servers.retain(|server| seen.insert(server.clone()));
        let guesses =
            servers.iter().map(|(kind, host, port)| Address::guess(*kind, host, *port, &variables));
        guesses.flatten().collect()
    }
}

impl Stores {
    pub(crate) fn addresses(&self, logins: &[Address]) -> Vec<Address> {
        self.servers.iter().map(|server| server.address(logins)).collect()
    }

    /// Adds a database of SQLite to a snapshot.
    pub(crate) fn add_file(&self, snapshot: &mut Snapshot, name: String, contents: Contents) {
        snapshot.add(name, self.without_ignored(contents), true);
    }

    /// Adds a database of a server to a snapshot.
    pub(crate) fn add_server(
        &self,
        snapshot: &mut Snapshot,
        address: &Address,
        contents: Contents,
    ) {
        snapshot.add(
            address.to_string(),
            self.without_ignored(contents),
            address.kind != Kind::Redis,
        );
    }

    pub(crate) fn ignored(&self) -> NamedData {
        NamedData { tables: self.ignored.clone(), nodes: Vec::new() }
    }

    fn without_ignored(&self, mut contents: Contents) -> Contents {
        let ignored = self.ignored();
        let stays = |table: &String| ignored.name_of(table).is_none();
        contents.tables.retain(|table, _| stays(table));
        contents.counts.retain(|table, _| stays(table));
        contents.unread.retain(stays);
        contents.expiring.retain(stays);
        contents
    }

    /// Lets each table of a snapshot count once, although several of its servers have read it.
    pub(crate) fn count_once(&self, snapshot: &mut Snapshot, logins: &[Address]) {
        let mut earlier = Vec::<(&mut Arc<Contents>, Identity)>::new();
        for (name, store) in &mut snapshot.stores {
            let server = self.servers.iter().find(|it| it.address(logins).to_string() == *name);
            let Some((server, database)) = server.and_then(|it| it.identity.clone()) else {
                continue;
            };
            let own = Identity { server, database };
            for (contents, its) in earlier.iter_mut().filter(|(_, its)| its.overlaps(&own)) {
                Arc::make_mut(&mut store.contents).remove_shared(&own, (contents, its));
                // One login may read the tables that are forbidden to the other.
                Arc::make_mut(contents).remove_shared(its, (&store.contents, &own));
            }
            earlier.push((&mut store.contents, own));
        }
    }

    /// Adds the databases of SQLite to a snapshot.
    pub(super) fn read_files(
        &self,
        peers: &dyn Peers,
        snapshot: &mut Snapshot,
    ) -> Result<(), String> {
        for (name, (node, path)) in &self.files {
            let files =
                peers.files(NodeId(*node)).ok_or_else(|| format!("{name}: the node is down"))?;
            let contents =
                sqlite(&files, path, &self.counted).map_err(|error| format!("{name}: {error}"))?;
            self.add_file(snapshot, name.clone(), contents);
        }
        Ok(())
    }
}

/// The paths of the databases of SQLite that a node has written, also if only to their write-ahead logs.
pub(crate) fn sqlite_paths(files: &Files) -> Vec<Vec<u8>> {
    let regular = files.all().into_iter().filter(|(_, it)| it.attributes.mode & S_IFMT == S_IFREG);
    let candidates = regular.filter_map(|(path, stat)| match path.strip_suffix(b"-wal") {
        Some(database) => Some(database.to_vec()),
        None => (stat.length > 0 && stat.length.is_multiple_of(SMALLEST_PAGE)).then_some(path),
    });
    let mut files = files.clone();
    let is_database = |path: &Vec<u8>| {
        files.unchecked(|files| {
            let (file, mut head) = (files.open(path.into(), 0, 0), [0; 16]);
            file.and_then(|file| files.pread(file, &mut head, 0)).is_ok() && is_sqlite(&head)
        })
    };
    candidates.filter(is_database).collect()
}

/// The data of a database of SQLite. A file that does not exist has none.
pub(crate) fn sqlite(files: &Files, path: &[u8], counted: &Counted) -> Result<Contents, Error> {
    let load = |suffix: &[u8]| files.load((&[path, suffix].concat()).into()).ok();
    match load(b"") {
        Some(database) if database.len() > LARGEST_FILE => {
            Err(Error::Unsupported("files of over 1 GiB".to_owned()))
        }
        Some(database) if !database.is_empty() => {
            read_sqlite(&database, load(b"-wal").as_deref(), load(b"-journal").as_deref(), counted)
        }
        _ => Ok(Contents::default()),
    }
}

/// The reason why a server was not read.
#[derive(Debug)]
pub(crate) enum Unread {
    /// No connection has come about, or it has ended early.
    Unreachable,
    Server(Error),
}

impl fmt::Display for Unread {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unread::Unreachable => out.write_str("the server does not answer"),
            Unread::Server(error) => error.fmt(out),
        }
    }
}

/// The files that servers have made, and the objects in S3. `None` if a server is down.
pub(super) fn file_names(
    peers: &dyn Peers,
    servers: &[NodeId],
    outside: Option<NodeId>,
) -> Option<FileNames> {
    let objects = outside.into_iter().flat_map(|it| crate::outside::objects(peers, it));
    let mut paths = Vec::from_iter(objects.map(|it| (Stored::Filled, it)));
    for node in servers {
        paths.extend(peers.files(*node)?.all().iter().map(|(path, stat)| {
            let state = if stat.length == 0 { Stored::Empty } else { Stored::Filled };
            (state, String::from_utf8_lossy(path).into_owned())
        }));
    }
    // Of several files with one name, a filled one counts.
    paths.sort();
    paths.iter().map(|(state, it)| Some((it.rsplit('/').next()?.to_owned(), *state))).collect()
}

/// A column of the seed data that limits the number of replays.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Limit {
    /// The position of its database among the servers.
    pub(super) server: usize,
    pub(super) column: Column,
    /// The number that is enough for one replay.
    pub(super) last_unit: i128,
    pub(super) seeded: i128,
}

/// A connection that reads one database.
pub(crate) struct Session {
    /// It has none once it is closed.
    connection: Option<Dialed>,
    reader: Reader,
}

impl Session {
    pub(crate) fn open(
        address: &Address,
        counted: &Counted,
        kernel: &mut Kernel,
    ) -> Result<Session, Unread> {
        let host = kernel.look_up(&address.host).ok_or(Unread::Unreachable)?;
        let connection = Dialed::open(kernel, SocketAddr::new(host, address.port));
        Ok(Session {
            connection: Some(connection.or(Err(Unread::Unreachable))?),
            reader: Reader::new(address, counted),
        })
    }

    /// Opens a connection that asks for the [`Identity`] of a database. See [`Reader::identifying`] for the number.
    pub(crate) fn identifying(
        address: &Address,
        number: usize,
        kernel: &mut Kernel,
    ) -> Result<Session, Unread> {
        let reader = Reader::identifying(address, number);
        Ok(Session { reader, ..Session::open(address, &Counted::new(), kernel)? })
    }

    /// Opens a connection that sets a column in all its rows.
    pub(crate) fn setting(
        address: &Address,
        column: &Column,
        number: i128,
        kernel: &mut Kernel,
    ) -> Option<Session> {
        let reader =
            Reader::new(address, &Counted::new()).setting((&column.table, &column.name), number)?;
        Some(Session { reader, ..Session::open(address, &Counted::new(), kernel).ok()? })
    }

    /// Sends and receives without waiting.
    pub(crate) fn advance(&mut self, kernel: &mut Kernel) -> Result<Option<Read>, Unread> {
        let connection = self.connection.as_mut().ok_or(Unread::Unreachable)?;
        let (mut block, mut read) = ([0; 4096], None);
        while read.is_none() {
            match connection.read(kernel, &mut block) {
                Ok(count @ 1..) => {
                    read = self.reader.receive(&block[..count]).map_err(Unread::Server)?
                }
                Err(Errno::EAGAIN) => break,
                Ok(0) | Err(_) => return Err(Unread::Unreachable),
            }
        }
        while !self.reader.to_send().is_empty()
            && let Ok(count) = connection.write(kernel, self.reader.to_send())
        {
            self.reader.sent(count);
        }
        Ok(read)
    }

    pub(crate) fn close(&mut self, kernel: &mut Kernel) {
        self.connection.take().into_iter().for_each(|connection| connection.close(kernel));
    }
}
