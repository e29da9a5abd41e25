//! Reads Redis and Valkey in four round trips: the databases, their keys, the types, and the values.

mod key;
mod pattern;
mod reply;
mod tables;

use std::collections::BTreeSet;
use std::mem::take;

use self::key::{Key, Type};
use self::reply::{Parser, Reply, UNEXPECTED};
use self::tables::Tables;
use crate::bytes::lossy;
use crate::step::Step;
use crate::{Address, Contents, Error, Identity, Kind, MAX_ROWS, Read};

/// Maximum number of transactions for the values. Another one follows if the keys have changed before one.
const ATTEMPTS: u8 = 3;

/// The replies that the reader waits for.
#[derive(Clone, Copy)]
enum Stage {
    Databases,
    Keys,
    Types,
    Values,
}

/// The replies to one batch of commands.
struct Replies<'a>(&'a [Reply]);

impl<'a> Replies<'a> {
    fn next(&mut self) -> Result<&'a Reply, Error> {
        self.0.split_off_first().ok_or(UNEXPECTED)
    }
}

/// Commands that are sent together.
#[derive(Default)]
struct Batch {
    bytes: Vec<u8>,
    commands: usize,
}

impl Batch {
    fn add(&mut self, command: &[&[u8]]) {
        self.bytes.extend(format!("*{}\r\n", command.len()).bytes());
        for word in command {
            self.bytes.extend([format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"].concat());
        }
        self.commands += 1;
    }

    fn select(&mut self, database: u32) {
        self.add(&[b"SELECT", database.to_string().as_bytes()]);
    }
}

#[derive(Clone)]
pub struct Redis {
    stage: Stage,
    parser: Parser,
    replies: Vec<Reply>,
    /// Number of commands in the current batch.
    awaited: usize,
    /// The databases that have keys.
    databases: Vec<u32>,
    /// Sorted by database and name.
    keys: Vec<Key>,
    attempts: u8,
    asks_identity: bool,
}

impl Redis {
    pub fn new(address: &Address, output: &mut Vec<u8>) -> Self {
        let mut batch = Batch::default();
        match (address.user.as_bytes(), address.password.as_bytes()) {
            (b"" | b"default", b"") => {}
            (b"" | b"default", password) => batch.add(&[b"AUTH", password]),
            (user, password) => batch.add(&[b"AUTH", user, password]),
        }
        // Keeps the order of eviction, since Redis 7.2.
        batch.add(&[b"CLIENT", b"NO-TOUCH", b"ON"]);
        // Unlike `INFO`, this fails while the server loads its data.
        batch.add(&[b"DBSIZE"]);
        batch.add(&[b"INFO", b"keyspace"]);
        output.extend(batch.bytes);
        Self {
            stage: Stage::Databases,
            parser: Parser::default(),
            replies: Vec::new(),
            awaited: batch.commands,
            databases: Vec::new(),
            keys: Vec::new(),
            attempts: 0,
            asks_identity: false,
        }
    }

    /// Adds a command to the first batch.
    pub fn ask_identity(&mut self, output: &mut Vec<u8>) {
        let mut batch = Batch::default();
        batch.add(&[b"INFO", b"server"]);
        output.extend(batch.bytes);
        (self.awaited, self.asks_identity) = (self.awaited + batch.commands, true);
    }

    pub fn step(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<Step, Error> {
        let Some((used, reply)) = self.parser.step(input)? else { return Ok(Step::Incomplete) };
        // The first two commands may fail: the server may need no password, or lack `NO-TOUCH`. But a server that
        // rejects the connection sends only one error.
        if let Some(reply @ Reply::Error(message)) = &reply {
            let is_optional =
                matches!(self.stage, Stage::Databases) && self.replies.len() + 2 < self.awaited;
            if !is_optional
                || message.starts_with("DENIED")
                || matches!(reply.error(), Error::NotReady(_))
            {
                return Err(reply.error());
            }
        }
        self.replies.extend(reply);
        if self.replies.len() == self.awaited {
            let (replies, mut batch) = (take(&mut self.replies), Batch::default());
            if let Some(info) = replies.last().filter(|_| self.asks_identity) {
                return Ok(Step::Done(Read::Identity(identity(&lossy(info.bytes()?))?)));
            }
            if let Some(contents) = self.proceed(&replies, &mut batch)? {
                return Ok(Step::Done(Read::Contents(contents)));
            }
            output.extend(batch.bytes);
            self.awaited = batch.commands;
        }
        Ok(Step::Handled(used))
    }

    /// Handles the replies to a batch. Fills the next batch, or returns the result.
    fn proceed(&mut self, replies: &[Reply], batch: &mut Batch) -> Result<Option<Contents>, Error> {
        let last = replies.last().ok_or(UNEXPECTED)?;
        match self.stage {
            Stage::Databases => {
                self.databases = databases(&lossy(last.bytes()?))?;
                if self.databases.is_empty() {
                    return Ok(Some(Contents::default()));
                }
                self.ask_keys(batch);
                self.stage = Stage::Keys;
            }
            Stage::Keys => self.ask_types(self.names(&mut Replies(replies))?, batch),
            Stage::Types => {
                self.note_types(Replies(replies))?;
                self.ask_values(batch);
            }
            Stage::Values => {
                let mut replies = Replies(last.list()?);
                let names = self.names(&mut replies)?;
                let known = self.keys.iter().filter(|key| !matches!(key.of_type, Type::Gone));
                let is_current =
                    known.map(|key| (key.database, &*key.name)).eq(names.iter().copied());
                if is_current || self.attempts == ATTEMPTS {
                    return self.contents(replies).map(Some);
                }
                self.ask_types(names, batch);
            }
        }
        Ok(None)
    }

    /// The keys of each database.
    fn by_database(&self) -> impl Iterator<Item = &[Key]> {
        self.keys.chunk_by(|one, next| one.database == next.database)
    }

    fn ask_keys(&self, batch: &mut Batch) {
        for database in &self.databases {
            batch.select(*database);
            batch.add(&[b"KEYS", b"*"]);
        }
    }

    fn names<'a>(&self, replies: &mut Replies<'a>) -> Result<BTreeSet<(u32, &'a [u8])>, Error> {
        let mut names = BTreeSet::new();
        for database in &self.databases {
            replies.next()?.bytes()?;
            for name in replies.next()?.list()? {
                names.insert((*database, name.bytes()?));
            }
        }
        Ok(names)
    }

    fn ask_types(&mut self, names: BTreeSet<(u32, &[u8])>, batch: &mut Batch) {
        let key = |(database, name): (_, &[u8])| Key {
            database,
            name: name.into(),
            of_type: Type::Gone,
            expires: false,
        };
        self.keys = names.into_iter().map(key).collect();
        for keys in self.by_database() {
            batch.select(keys[0].database);
            for key in keys {
                batch.add(&[b"TYPE", &key.name]);
                batch.add(&[b"PTTL", &key.name]);
            }
        }
        self.stage = Stage::Types;
        if self.keys.is_empty() {
            self.ask_values(batch);
        }
    }

    fn note_types(&mut self, mut replies: Replies) -> Result<(), Error> {
        for keys in self.keys.chunk_by_mut(|one, next| one.database == next.database) {
            replies.next()?;
            for key in keys {
                key.of_type = match replies.next()?.bytes()? {
                    b"string" => Type::String,
                    b"hash" => Type::Hash,
                    b"list" => Type::List,
                    b"set" => Type::Set,
                    b"zset" => Type::SortedSet,
                    b"stream" => Type::Stream,
                    b"none" => Type::Gone,
                    other => Type::Other(lossy(other)),
                };
                key.expires = replies.next()?.bytes()? != b"-1";
            }
        }
        Ok(())
    }

    /// Asks in one transaction for all values, and for the keys again.
    fn ask_values(&mut self, batch: &mut Batch) {
        batch.add(&[b"MULTI"]);
        self.ask_keys(batch);
        for keys in self.by_database() {
            batch.select(keys[0].database);
            keys.iter().filter_map(Key::command).for_each(|command| batch.add(&command));
        }
        batch.add(&[b"EXEC"]);
        self.stage = Stage::Values;
        self.attempts += 1;
    }

    fn contents(&self, mut replies: Replies) -> Result<Contents, Error> {
        let mut tables = Tables::default();
        for keys in self.by_database() {
            replies.next()?.bytes()?;
            for key in keys {
                match &key.of_type {
                    Type::Gone => {}
                    Type::Other(name) => tables.add_unread(key, name),
                    _ => tables.add(key, replies.next()?)?,
                }
            }
        }
        tables.finish()
    }
}

/// Finds the id of the process in the lines of `INFO server`.
fn identity(info: &str) -> Result<Identity, Error> {
    let id = info.lines().find_map(|line| line.strip_prefix("run_id:"));
    Ok(Identity::new(Kind::Redis, id.ok_or(Identity::UNTOLD)?, ""))
}

/// Parses the lines of `INFO keyspace`, such as `db0:keys=2,expires=0`.
fn databases(info: &str) -> Result<Vec<u32>, Error> {
    let (mut databases, mut total) = (Vec::new(), 0_usize);
    for line in info.lines().filter_map(|line| line.strip_prefix("db")) {
        let (number, counts) = line.split_once(":keys=").ok_or(UNEXPECTED)?;
        let keys = counts.split(',').next().and_then(|keys| keys.parse().ok()).ok_or(UNEXPECTED)?;
        databases.push(number.parse().map_err(|_| UNEXPECTED)?);
        total = total.saturating_add(keys);
    }
    if total > MAX_ROWS { Err(Error::TooMuch) } else { Ok(databases) }
}
