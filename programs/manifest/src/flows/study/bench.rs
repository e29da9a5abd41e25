//! Sends the requests of the study, and measures the changes of the data. Each call waits for its result.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_flows::{Progress, Replay};
use stormglass_kernel::files::Files;
use stormglass_machine::{NodeId, Time};
use stormglass_process::internal::{Exchange, Laboratory, Response};
use stormglass_stores::{Address, Error, Read};

use crate::Manifest;
use crate::automatic::footprint::census::{Census, Quantity};
use crate::automatic::footprint::stores::{Session, Stores, Unread, sqlite, sqlite_paths};
use crate::error::excerpt;
use crate::flows::Flows;
use crate::http::content;
use crate::manifest::Role;

/// Time within which a server must answer.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The time after a read in which its background work must begin.
const GLANCE: Duration = Duration::from_millis(500);
/// The data have settled if they rest for so long. Workers commonly poll each second, or each five.
const QUIET: Duration = Duration::from_secs(6);
/// Most such pauses after one step.
const MOST_PAUSES: usize = 5;
/// Most tries to read a server that is busy.
const TRIES: usize = 10;

/// A step that has not succeeded.
pub(super) struct Stuck {
    pub(super) problem: String,
    /// The server has probably printed the cause.
    pub(super) is_error_of_server: bool,
}

pub(super) struct Bench<'s, 'l> {
    manifest: &'s Manifest,
    flows: &'s Flows,
    laboratory: &'s mut Laboratory<'l>,
    logins: Vec<Address>,
    stores: Stores,
    /// The files of each server at the start. A database of SQLite shows only once it is written.
    first_files: Vec<(NodeId, Files)>,
    base: Census,
    /// The changes from the start to the latest census.
    latest: Census,
    /// The quantities that change without a request.
    restless: BTreeSet<Quantity>,
    gaps: BTreeSet<String>,
}

impl<'s, 'l> Bench<'s, 'l> {
    pub(super) fn new(
        manifest: &'s Manifest,
        flows: &'s Flows,
        laboratory: &'s mut Laboratory<'l>,
    ) -> Result<Self, String> {
        let (logins, stores, first_files, base, latest, restless, gaps) = Default::default();
        let mut bench = Bench {
            manifest,
            flows,
            laboratory,
            logins,
            stores,
            first_files,
            base,
            latest,
            restless,
            gaps,
        };
        if manifest.compares_data() {
            let (peers, servers) = (bench.laboratory.peers(), manifest.nodes_of(Role::Server));
            bench
                .first_files
                .extend(servers.into_iter().filter_map(|it| Some((it, peers.files(it)?))));
            bench.logins = manifest.logins();
            bench.find_servers()?;
            for node in manifest.nodes_of(Role::Outside) {
                bench.base.add_calls(bench.laboratory.peers(), node);
            }
        }
        Ok(bench)
    }

    /// The data before the first request.
    pub(super) fn base(&self) -> &Census {
        &self.base
    }

    /// The databases that it reads, and the reasons why it does not read the others.
    pub(super) fn into_stores(self) -> (Stores, Vec<String>) {
        (self.stores, self.gaps.into_iter().collect())
    }

    pub(super) fn now(&mut self) -> Time {
        self.laboratory.kernel().now()
    }

    fn sleep(&mut self, duration: Duration) -> Result<(), String> {
        let end = self.now() + duration;
        while self.now() < end {
            self.laboratory.wait(end)?;
        }
        Ok(())
    }

    /// Sends the request of a replay's current step.
    pub(super) fn ask(&mut self, replay: &Replay) -> Result<Result<Response, Stuck>, String> {
        let mut exchange = Exchange::new(self.flows.request(0, replay), self.now() + TIMEOUT);
        loop {
            let now = self.now();
            if let Some(ended) = exchange.advance(self.laboratory.kernel(), now) {
                let stuck =
                    |failure| Stuck { problem: format!("{failure}"), is_error_of_server: true };
                return Ok(ended.map(content::decompressed).map_err(stuck));
            }
            self.laboratory.wait(exchange.deadline())?;
        }
    }

    /// Makes the current step of a replay, and returns its answer.
    pub(super) fn step(&mut self, replay: &mut Replay) -> Result<Result<Response, Stuck>, String> {
        loop {
            let response = match self.ask(replay)? {
                Ok(response) => response,
                stuck => return Ok(stuck),
            };
            match replay.answer(response.status, &response.headers, &response.body) {
                Progress::Next => return Ok(Ok(response)),
                Progress::Again(pause) => self.sleep(pause)?,
                Progress::Differs(difference) => {
                    let page = String::from_utf8_lossy(&response.body);
                    let news = replay.unrecorded_texts(&page).join(" | ");
                    let problem = match page.trim_start().starts_with('<') && !news.is_empty() {
                        true => format!("{difference}. The page says: {}", excerpt(&news, 300)),
                        false => format!("{difference}. The answer is {response}"),
                    };
                    return Ok(Err(Stuck { problem, is_error_of_server: response.status >= 500 }));
                }
            }
        }
    }

    /// The output of the server that has failed a step, on further lines of an error.
    pub(super) fn state_of_server(&mut self, stuck: &Stuck) -> String {
        let (host, servers) = (&self.flows.site.hosts[0], self.manifest.nodes_of(Role::Server));
        let is_asked = |it: &NodeId| {
            [&self.manifest.host(*it), &self.manifest.group_of(*it).name].contains(&host)
        };
        let server = servers.into_iter().find(is_asked).filter(|_| stuck.is_error_of_server);
        server.map(|node| self.laboratory.state_of(node)).unwrap_or_default()
    }

    /// Waits without a request, and returns the changes of that time.
    pub(super) fn idle(&mut self, duration: Duration) -> Result<Census, String> {
        self.sleep(duration)?;
        let change = self.measure()?;
        self.restless.extend(change.quantities().cloned());
        Ok(change)
    }

    /// True if the idle system does not make such a change.
    pub(super) fn is_significant(&self, change: &Census) -> bool {
        let sums = Vec::from_iter(change.updated_columns().cloned().map(Quantity::Sum));
        change.quantities().chain(&sums).any(|it| !self.restless.contains(it))
    }

    /// Waits until the data rest, and returns their changes since the last such call.
    pub(super) fn settle(&mut self, expects_change: bool) -> Result<Census, String> {
        let before = self.latest.clone();
        for pause in 0..MOST_PAUSES {
            self.sleep(if pause == 0 && !expects_change { GLANCE } else { QUIET })?;
            let change = self.measure()?;
            if !self.is_significant(&change) {
                break;
            }
        }
        Ok(self.latest.since(&before))
    }

    /// Takes a census, and returns the changes since the one before.
    fn measure(&mut self) -> Result<Census, String> {
        let mut census = Census::default();
        for node in self.manifest.nodes_of(Role::Outside) {
            census.add_calls(self.laboratory.peers(), node);
        }
        self.find_files();
        self.stores.count_files(self.laboratory.peers(), &mut census).map_err(unreadable)?;
        for address in self.stores.addresses(&self.logins) {
            match self.read(&address)? {
                Ok(Read::Contents(contents)) => census.add(&contents),
                Ok(Read::Databases(_)) => unreachable!("the address names a database"),
                Err(error) => return Err(unreadable(error.describe(&address))),
            }
        }
        let before = std::mem::replace(&mut self.latest, census.since(&self.base));
        Ok(self.latest.since(&before))
    }

    /// Adds the databases of SQLite that the servers have written since the last call.
    fn find_files(&mut self) {
        for (node, first) in &self.first_files {
            let Some(files) = self.laboratory.peers().files(*node) else { continue };
            for path in sqlite_paths(&files) {
                if self.stores.files.contains(&(node.0, path.clone())) {
                    continue;
                }
                // A file that several nodes share counts once.
                let is_shared = |(other, its): &(u32, Vec<u8>)| {
                    let theirs = self.laboratory.peers().files(NodeId(*other));
                    *other != node.0
                        && theirs.is_some_and(|it| sqlite(&it, its) == sqlite(&files, &path))
                };
                match sqlite(&files, &path).and_then(|_| sqlite(first, &path)) {
                    Ok(_) if self.stores.files.iter().any(is_shared) => {}
                    Ok(contents) => {
                        self.base.add(&contents);
                        self.stores.files.insert((node.0, path));
                    }
                    Err(error) => {
                        let path = String::from_utf8_lossy(&path);
                        self.gaps.insert(format!("the data of {path} are not compared: {error}"));
                    }
                }
            }
        }
    }

    /// Takes the first login that works at each server.
    fn find_servers(&mut self) -> Result<(), String> {
        let (logins, is_listed) = (self.logins.clone(), !self.manifest.checks.stores.is_empty());
        let (mut seen, mut first) = (BTreeSet::new(), 0);
        for group in logins
            .chunk_by(|one, next| !is_listed && (&one.host, one.port) == (&next.host, next.port))
        {
            let server = (self.laboratory.kernel().look_up(&group[0].host), group[0].port);
            let positions = first..first + group.len();
            first = positions.end;
            if !seen.insert(server) && !is_listed {
                continue;
            }
            match self.log_in(positions)? {
                None => {}
                Some(Unread::Unreachable) if !is_listed => {}
                Some(error) if is_listed => {
                    return Err(format!(
                        "{}; correct its URL in `checks.stores`",
                        error.describe(&group[0])
                    ));
                }
                Some(error) => {
                    let remedy = if matches!(error, Unread::Server(Error::Refused(_))) {
                        " (add its URL to `checks.stores`)"
                    } else {
                        ""
                    };
                    self.gaps.insert(format!(
                        "no data are compared of {}{remedy}",
                        error.describe(&group[0])
                    ));
                }
            }
        }
        Ok(())
    }

    /// Tries the logins of one server, and adds its databases. Returns the problem of the first login if all fail.
    fn log_in(&mut self, positions: std::ops::Range<usize>) -> Result<Option<Unread>, String> {
        let mut problem = None;
        for position in positions {
            let mut databases = vec![self.logins[position].database.clone()];
            let known = self.stores.servers.len();
            while let Some(database) = databases.pop() {
                let address = Address { database, ..self.logins[position].clone() };
                match self.read(&address)? {
                    Ok(Read::Databases(all)) => databases = all,
                    Ok(Read::Contents(contents)) => {
                        self.base.add(&contents);
                        self.stores.servers.push((position, address.database));
                        let unread = contents.unread.iter();
                        self.gaps.extend(unread.map(|it| {
                            format!("the table {it} is not compared, since it cannot be read")
                        }));
                    }
                    Err(error @ Unread::Server(Error::Refused(_) | Error::Unsupported(_))) => {
                        problem = problem.or(Some(error));
                    }
                    Err(error) => return Ok(Some(error)),
                }
            }
            if self.stores.servers.len() > known {
                return Ok(None);
            }
        }
        Ok(problem)
    }

    fn read(&mut self, address: &Address) -> Result<Result<Read, Unread>, String> {
        for _ in 1..TRIES {
            match self.read_once(address)? {
                Err(Unread::Server(Error::NotReady(_) | Error::Locked(_))) => self.sleep(GLANCE)?,
                result => return Ok(result),
            }
        }
        self.read_once(address)
    }

    fn read_once(&mut self, address: &Address) -> Result<Result<Read, Unread>, String> {
        let deadline = self.now() + TIMEOUT;
        let mut session = match Session::open(address, self.laboratory.kernel()) {
            Ok(session) => session,
            Err(error) => return Ok(Err(error)),
        };
        let result = loop {
            match session.advance(self.laboratory.kernel()).transpose() {
                Some(result) => break result,
                None if self.now() >= deadline => break Err(Unread::Unreachable),
                None => self.laboratory.wait(deadline)?,
            }
        };
        session.close(self.laboratory.kernel());
        Ok(result)
    }
}

fn unreadable(problem: String) -> String {
    format!("the data cannot be read without any fault: {problem}; set `checks.automatic` to false")
}
