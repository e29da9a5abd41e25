//! Finds the databases of a system and the logins that read most of them, and takes snapshots for the study.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use stormglass_kernel::files::Files;
use stormglass_machine::NodeId;
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::gaps::Gap;
use stormglass_oracle::thresholds::{LARGE_TABLE, LATE, PAUSE, QUIET};
use stormglass_process::internal::Laboratory;
use stormglass_stores::{Address, Contents, Error, Kind, MAX_ROWS, Read};

use super::found::{Found, is_read_elsewhere};
use super::reason::Reason;
use super::waiting::Waiting as _;
use crate::Manifest;
use crate::flows::stores::{Session, Stores, Unread, sqlite, sqlite_paths};
use crate::manifest::Role;

/// The other nodes wait for at most so many latencies of a reading, which takes about ten round trips.
const HELD_LATENCIES: u32 = 60;
/// Most rows of a database that are read. The rest of the reader's limit is room for the rows that runs add.
const MOST_ROWS: usize = MAX_ROWS / 5 * 4;

#[derive(Default)]
pub(super) struct Survey {
    pub(super) stores: Stores,
    /// The data before the first request.
    pub(super) base: Snapshot,
    /// The databases that cannot be read.
    pub(super) unread: BTreeMap<String, Reason>,
    /// The other nodes have gone on during a reading, as they must if the server is a proxy.
    pub(super) has_thawed: bool,
    pub(super) gaps: BTreeSet<Gap>,
    /// The names of `checks.ignore` that no table has had so far.
    pub(super) unmatched: BTreeSet<String>,
    longest_hold: Duration,
    pub(super) logins: Vec<Address>,
    outside: Option<NodeId>,
    /// The name and the first files of each server. A database of SQLite shows only once it is written.
    first_files: Vec<(NodeId, String, Files)>,
    /// The names of those databases by node and path, also for the further nodes that share one.
    names: BTreeMap<(NodeId, Vec<u8>), String>,
}

/// The best reading of each database of one server so far, with the position of its login.
type Readings = BTreeMap<String, (usize, Result<Contents, Unread>)>;

impl Survey {
    pub(super) fn new(
        manifest: &Manifest,
        laboratory: &mut Laboratory<'_>,
    ) -> Result<Survey, String> {
        let ignored = manifest.ignored_data();
        let servers = manifest.nodes_of(Role::Server).into_iter();
        let servers = servers.filter(|node| !ignored.nodes.contains(node));
        let first_files =
            servers.filter_map(|it| Some((it, manifest.host(it), laboratory.peers().files(it)?)));
        let (first_files, logins) = (first_files.collect(), manifest.logins());
        let outside = manifest.nodes_of(Role::Outside).pop();
        let mut survey = Survey {
            stores: Stores { ignored: ignored.tables.clone(), ..Stores::default() },
            unmatched: ignored.tables.into_iter().collect(),
            longest_hold: manifest.phases.latency * HELD_LATENCIES,
            first_files,
            logins,
            outside,
            ..Survey::default()
        };
        survey.find_servers(laboratory, manifest)?;
        survey.base.calls = survey.calls(laboratory);
        Ok(survey)
    }

    pub(super) fn calls(&self, laboratory: &Laboratory<'_>) -> Vec<stormglass_outside::Effect> {
        self.outside.map(|it| crate::outside::effects(laboratory.peers(), it)).unwrap_or_default()
    }

    /// The nodes that have a database of SQLite.
    pub(super) fn nodes_with_files(&self) -> Vec<NodeId> {
        self.names.keys().map(|(node, _)| *node).collect()
    }

    /// Reads all data.
    pub(super) fn snapshot(&mut self, laboratory: &mut Laboratory<'_>) -> Result<Snapshot, String> {
        let mut snapshot = Snapshot { calls: self.calls(laboratory), ..Snapshot::default() };
        self.find_files(laboratory);
        for (name, (node, path)) in self.stores.files.clone() {
            let files = laboratory
                .peers()
                .files(NodeId(node))
                .ok_or_else(|| unreadable(&name, &"the node is down"))?;
            let contents =
                self.read_file(&files, &path).map_err(|error| unreadable(&name, &error))?;
            self.match_names(&contents);
            self.stores.add_file(&mut snapshot, name, contents);
        }
        for address in self.stores.addresses(&self.logins) {
            match self.read(laboratory, &address, QUIET)? {
                Ok(Read::Contents(contents)) => {
                    self.match_names(&contents);
                    self.stores.add_server(&mut snapshot, &address, contents);
                }
                Ok(_) => unreachable!("the address names a database"),
                Err(error) => return Err(unreadable(&address.to_string(), &error)),
            }
        }
        self.stores.count_once(&mut snapshot, &self.logins);
        Ok(snapshot)
    }

    fn match_names(&mut self, contents: &Contents) {
        let ignored = self.stores.ignored();
        let tables = contents.tables.keys().chain(contents.counts.keys()).chain(&contents.unread);
        for name in tables.filter_map(|table| ignored.name_of(table)) {
            self.unmatched.remove(name);
        }
    }

    /// Renews the servers in a snapshot. Returns false if one is busy.
    pub(super) fn renew_servers(
        &mut self,
        laboratory: &mut Laboratory<'_>,
        snapshot: &mut Snapshot,
    ) -> Result<bool, String> {
        for address in self.stores.addresses(&self.logins) {
            let Ok(Read::Contents(contents)) = self.read(laboratory, &address, Duration::ZERO)?
            else {
                return Ok(false);
            };
            self.stores.add_server(snapshot, &address, contents);
        }
        self.stores.count_once(snapshot, &self.logins);
        Ok(true)
    }

    /// Renews the databases of a node in a snapshot, from these files.
    pub(super) fn renew_files(&self, node: NodeId, files: &Files, snapshot: &mut Snapshot) {
        for ((_, path), name) in self.names.iter().filter(|((its, _), _)| *its == node) {
            if let Ok(contents) = sqlite(files, path, &self.stores.counted) {
                self.stores.add_file(snapshot, name.clone(), contents);
            }
        }
    }

    /// Only counts the large tables from now on. Those that have changed stay, as far as the limit allows.
    pub(super) fn count_large_tables(&mut self, latest: &Snapshot, changed: &BTreeSet<String>) {
        for store in latest.stores.values().filter(|it| it.has_commits) {
            let mut room = MOST_ROWS;
            for (size, name) in
                BTreeSet::from_iter(store.tables().map(|(name, it)| (it.rows.len(), name)))
            {
                match room
                    .checked_sub(size)
                    .filter(|_| size <= LARGE_TABLE || changed.contains(name))
                {
                    Some(left) => room = left,
                    None => drop(self.stores.counted.insert(name.to_owned())),
                }
            }
        }
    }

    /// Adds the databases of SQLite that the servers have written since the last call.
    fn find_files(&mut self, laboratory: &Laboratory<'_>) {
        let first_files = std::mem::take(&mut self.first_files);
        for (node, host, first) in &first_files {
            let Some(files) = laboratory.peers().files(*node) else { continue };
            for path in sqlite_paths(&files) {
                let name = format!("{} of {host}", String::from_utf8_lossy(&path));
                if self.stores.files.contains_key(&name) {
                    continue;
                }
                let both = self
                    .read_file(&files, &path)
                    .and_then(|now| Ok((now, self.read_file(first, &path)?)));
                let Ok((now, base)) = both
                    .map_err(|it| self.unread.insert(name.clone(), Reason::Error(it.to_string())))
                else {
                    continue;
                };
                // A file that several nodes share counts once.
                let shared = self.stores.files.iter().find(|(_, (other, its))| {
                    let theirs = (*other != node.0)
                        .then(|| laboratory.peers().files(NodeId(*other)))
                        .flatten();
                    theirs.is_some_and(|it| {
                        sqlite(&it, its, &self.stores.counted).as_ref() == Ok(&now)
                    })
                });
                self.unread.remove(&name);
                self.names.insert((*node, path.clone()), shared.map_or(&name, |it| it.0).clone());
                if shared.is_none() {
                    self.stores.add_file(&mut self.base, name.clone(), base);
                    self.stores.files.insert(name, (node.0, path));
                }
            }
        }
        self.first_files = first_files;
    }

    fn find_servers(
        &mut self,
        laboratory: &mut Laboratory<'_>,
        manifest: &Manifest,
    ) -> Result<(), String> {
        let is_listed = manifest.checks.stores.as_ref().is_some_and(|it| !it.is_empty());
        let mut address = |node: &NodeId| laboratory.kernel().look_up(&manifest.host(*node));
        let replicas = Vec::from_iter(manifest.replicas.keys().map(&mut address));
        let ignored = Vec::from_iter(manifest.ignored_data().nodes.iter().map(address));
        let (logins, mut seen, mut first) = (self.logins.clone(), BTreeSet::new(), 0);
        let (mut found, mut unread) = (Vec::new(), Vec::new());
        for group in logins
            .chunk_by(|one, next| !is_listed && (&one.host, one.port) == (&next.host, next.port))
        {
            let server = (laboratory.kernel().look_up(&group[0].host), group[0].port);
            let positions = first..first + group.len();
            first = positions.end;
            let is_copy = !seen.insert(server) || replicas.contains(&server.0);
            if is_copy && !is_listed || ignored.contains(&server.0) {
                continue;
            }
            for (database, (position, reading)) in self.read_server(laboratory, positions)? {
                let is_named = group.iter().any(|it| it.database == database);
                let address = Address { database, ..logins[position].clone() };
                match reading {
                    // Such as `postgres`, which each server has.
                    Ok(contents)
                        if !is_named
                            && contents == Contents::default()
                            && address.database == "postgres" => {}
                    Ok(contents) => found.push(Found {
                        login: position,
                        address,
                        contents,
                        identity: None,
                        is_proxy: false,
                    }),
                    Err(error) if is_listed && is_named => {
                        return Err(format!(
                            "{address}: {error}; correct its URL in `checks.stores`"
                        ));
                    }
                    Err(Unread::Unreachable) if is_named => {}
                    Err(Unread::Server(Error::Refused(text))) => {
                        unread.push((address, Reason::Refused(text)))
                    }
                    Err(error) => unread.push((address, Reason::Error(error.to_string()))),
                }
            }
        }
        self.identify(laboratory, &mut found)?;
        unread.retain(|(address, _)| !is_read_elsewhere(address, &found));
        self.unread
            .extend(unread.into_iter().map(|(address, reason)| (address.to_string(), reason)));
        self.keep_distinct(found);
        Ok(())
    }

    /// Tries the logins of one server, until each of its databases is read whole.
    fn read_server(
        &mut self,
        laboratory: &mut Laboratory<'_>,
        positions: Range<usize>,
    ) -> Result<Readings, String> {
        let (mut best, mut existing) = (Readings::new(), BTreeSet::new());
        let rank = |it: &Result<Contents, _>| it.as_ref().ok().map(Contents::table_count);
        for position in positions {
            let login = self.logins[position].clone();
            let mut databases = vec![login.database.clone()];
            while let Some(database) = databases.pop() {
                // MySQL hides the tables that a user may not read.
                let is_whole =
                    matches!(best.get(&database), Some((_, Ok(it))) if it.unread.is_empty());
                if is_whole && login.kind != Kind::Mysql {
                    continue;
                }
                let has_named = best.iter().any(|(name, (_, it))| !name.is_empty() && it.is_ok());
                let reading = match self.read(
                    laboratory,
                    &Address { database: database.clone(), ..login.clone() },
                    QUIET,
                )? {
                    Ok(Read::Contents(all)) if database.is_empty() && has_named => {
                        Err(Vec::from_iter(all.databases))
                    }
                    Ok(Read::Databases(names)) => Err(names),
                    Ok(Read::Contents(contents)) => Ok(Ok(contents)),
                    Ok(Read::Identity(_)) => unreachable!("the reader asks for data"),
                    Err(error) => Ok(Err(error)),
                };
                match reading {
                    Err(names) => {
                        existing.extend(names.clone());
                        databases = names;
                    }
                    Ok(Err(error @ (Unread::Unreachable | Unread::Server(Error::Broken(_)))))
                        if best.is_empty() =>
                    {
                        return Ok([(database, (position, Err(error)))].into());
                    }
                    Ok(reading)
                        if best
                            .get(&database)
                            .is_none_or(|(_, old)| rank(old) < rank(&reading)) =>
                    {
                        best.insert(database, (position, reading));
                    }
                    Ok(_) => {}
                }
            }
        }
        // The other failures are wrong guesses.
        let first =
            best.values().map(|it| it.0).min().filter(|_| best.values().all(|it| it.1.is_err()));
        best.retain(|name, (position, it)| {
            it.is_ok() || existing.contains(name) || first == Some(*position)
        });
        Ok(best)
    }

    fn read_file(&mut self, files: &Files, path: &[u8]) -> Result<Contents, Error> {
        loop {
            match sqlite(files, path, &self.stores.counted) {
                Err(Error::LargeTable(name)) if self.stores.counted.insert(name.clone()) => {}
                result => return result,
            }
        }
    }

    fn read(
        &mut self,
        laboratory: &mut Laboratory<'_>,
        address: &Address,
        mut patience: Duration,
    ) -> Result<Result<Read, Unread>, String> {
        loop {
            match self.read_once(laboratory, address)? {
                Err(Unread::Server(Error::LargeTable(name)))
                    if self.stores.counted.insert(name.clone()) => {}
                Err(Unread::Server(Error::NotReady(_) | Error::Locked(_)))
                    if !patience.is_zero() =>
                {
                    laboratory.sleep(PAUSE)?;
                    patience = patience.saturating_sub(PAUSE);
                }
                result => return Ok(result),
            }
        }
    }

    fn read_once(
        &mut self,
        laboratory: &mut Laboratory<'_>,
        address: &Address,
    ) -> Result<Result<Read, Unread>, String> {
        let mut session = match Session::open(address, &self.stores.counted, laboratory.kernel()) {
            Ok(session) => session,
            Err(error) => return Ok(Err(error)),
        };
        let result = self.finish(laboratory, &mut session)?;
        session.close(laboratory.kernel());
        Ok(result)
    }

    /// Waits for the result of a session, while the other nodes wait.
    pub(super) fn finish(
        &mut self,
        laboratory: &mut Laboratory<'_>,
        session: &mut Session,
    ) -> Result<Result<Read, Unread>, String> {
        let (deadline, thaws) = (laboratory.now() + LATE, laboratory.now() + self.longest_hold);
        laboratory.hold_packets();
        let result = loop {
            match session.advance(laboratory.kernel()).transpose() {
                Some(result) => break result,
                None if laboratory.now() >= deadline => break Err(Unread::Unreachable),
                None if laboratory.now() < thaws => laboratory.wait(thaws)?,
                None => {
                    self.has_thawed |= laboratory.release_packets();
                    laboratory.wait(deadline)?;
                }
            }
        };
        laboratory.release_packets();
        Ok(result)
    }
}

pub(super) fn has_large_table(snapshot: &Snapshot) -> bool {
    snapshot.stores.values().flat_map(|it| it.tables()).any(|(_, it)| it.rows.len() > LARGE_TABLE)
}

fn unreadable(name: &str, problem: &dyn std::fmt::Display) -> String {
    format!(
        "the data cannot be read without any fault: {name}: {problem}; set `checks.automatic` to false"
    )
}
