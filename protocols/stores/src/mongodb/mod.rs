//! Reads MongoDB: the list of the databases, the lists of their collections, and then all documents.

mod command;
mod rows;

use std::collections::VecDeque;
use std::mem::take;

use stormglass_decoders::bson::{Document, Value};
use stormglass_decoders::protocols::mongodb::{HEADER, Message, content_length};

use self::command::Command;
use self::rows::Row;
use crate::bytes::hex;
use crate::contents::Budget;
use crate::limits::{MAX_BYTES, MAX_ROWS};
use crate::step::Step;
use crate::{Address, Contents, Counted, Error, Identity, Kind, Read, scram};

const UNEXPECTED: Error = Error::Broken("the server does not follow the protocol of MongoDB");

const ADMIN: &str = "admin";
/// The server's own databases.
const INTERNAL: [&str; 3] = [ADMIN, "config", "local"];
const UNAUTHORIZED: i64 = 13;
/// The reader waits so many milliseconds for a query, which may need a lock.
const TIMEOUT: i32 = 10_000;

/// A reply that the reader waits for.
#[derive(Clone)]
enum Awaited {
    Hello,
    Challenge,
    Login,
    Databases,
    /// The collections of this database.
    Collections(String),
    /// The size of this table.
    Count(String),
    /// Documents of this table, with those of its earlier replies.
    Rows(String, Vec<Row>),
}

#[derive(Clone)]
pub struct MongoDb {
    address: Address,
    /// The server answers in the order of the commands.
    awaited: VecDeque<Awaited>,
    output: Vec<u8>,
    contents: Contents,
    counted: Counted,
    pub budget: Budget,
    pub asks_identity: bool,
}

impl MongoDb {
    pub fn new(address: &Address, counted: &Counted, output: &mut Vec<u8>) -> Self {
        output.extend(Command::new("isMaster").message(ADMIN));
        Self {
            address: address.clone(),
            awaited: [Awaited::Hello].into(),
            output: Vec::new(),
            contents: Contents::default(),
            counted: counted.clone(),
            budget: Budget::default(),
            asks_identity: false,
        }
    }

    pub fn step(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<Step, Error> {
        let Some(header) = input.get(..HEADER) else { return Ok(Step::Incomplete) };
        let length = HEADER + content_length(header).ok_or(UNEXPECTED)?;
        let Some(bytes) = input.get(..length) else { return Ok(Step::Incomplete) };
        let reply = Message::parse(bytes).filter(|it| it.body.is_whole()).ok_or(UNEXPECTED)?;
        match (self.awaited.pop_front().ok_or(UNEXPECTED)?, reply.refusal()) {
            (Awaited::Rows(name, _) | Awaited::Count(name), Some(refusal))
                if refusal.integer("code") == Some(UNAUTHORIZED) =>
            {
                self.contents.unread.insert(name);
            }
            (_, Some(refusal)) => return Err(error(&refusal)),
            (Awaited::Rows(name, rows), None) => self.add_rows(name, rows, &reply, length)?,
            (Awaited::Hello, None) if self.asks_identity => {
                return Ok(Step::Done(Read::Identity(self.identity(&reply.body)?)));
            }
            (Awaited::Hello, None) => self.greet(&reply.body),
            (Awaited::Challenge, None) => self.answer_challenge(&reply.body)?,
            (Awaited::Login, None) if reply.body.get("done") == Some(Value::Boolean(true)) => {
                self.list_databases();
            }
            (Awaited::Login, None) => self.continue_login(&reply.body, "")?,
            (Awaited::Databases, None) => {
                let all = reply.body.inner("databases").ok_or(UNEXPECTED)?.documents();
                let names = all.filter_map(|it| it.text("name"));
                names.filter(|it| !INTERNAL.contains(it)).for_each(|it| self.list_collections(it));
            }
            (Awaited::Collections(database), None) => self.query(&database, &reply)?,
            (Awaited::Count(name), None) => {
                let count = reply.body.integer("n").ok_or(UNEXPECTED)?;
                self.contents.counts.insert(name, count.unsigned_abs());
            }
        }
        output.append(&mut self.output);
        Ok(match self.awaited.is_empty() {
            true => Step::Done(Read::Contents(take(&mut self.contents).sorted())),
            false => Step::Handled(length),
        })
    }

    fn send(&mut self, command: Command, database: &str, awaited: Awaited) {
        self.output.extend(command.message(database));
        self.awaited.push_back(awaited);
    }

    /// The greeting has the id of the process since MongoDB 4.4.
    fn identity(&self, hello: &Document) -> Result<Identity, Error> {
        match hello.inner("topologyVersion").and_then(|it| it.get("processId")) {
            Some(Value::Bytes(id)) => {
                Ok(Identity::new(Kind::MongoDb, &hex(id), &self.address.database))
            }
            _ => Err(Identity::UNTOLD),
        }
    }

    fn greet(&mut self, hello: &Document) {
        // The members of a replica set have the same data, which count only at the first member.
        let first = hello.inner("hosts").and_then(|it| it.text("0"));
        if self.address.database.is_empty() && first != hello.text("me") {
            return;
        }
        if self.address.user.is_empty() {
            return self.list_databases();
        }
        let command = Command::new("saslStart").text("mechanism", "SCRAM-SHA-256");
        let command = command.binary("payload", scram::first(&self.address.user).as_bytes());
        self.send(command, &self.login_database(), Awaited::Challenge);
    }

    fn login_database(&self) -> String {
        self.address.login_database.as_deref().unwrap_or(ADMIN).to_owned()
    }

    fn answer_challenge(&mut self, reply: &Document) -> Result<(), Error> {
        let Some(Value::Bytes(challenge)) = reply.get("payload") else { return Err(UNEXPECTED) };
        let answer = scram::answer(&self.address.user, &self.address.password, challenge)?;
        self.continue_login(reply, &answer)
    }

    fn continue_login(&mut self, reply: &Document, payload: &str) -> Result<(), Error> {
        let id = reply.integer("conversationId").ok_or(UNEXPECTED)?;
        let command = Command::new("saslContinue").integer("conversationId", id as i32);
        let command = command.binary("payload", payload.as_bytes());
        self.send(command, &self.login_database(), Awaited::Login);
        Ok(())
    }

    fn list_databases(&mut self) {
        match &*self.address.database.clone() {
            "" => {
                self.send(Command::new("listDatabases").flag("nameOnly"), ADMIN, Awaited::Databases)
            }
            database => self.list_collections(database),
        }
    }

    fn list_collections(&mut self, database: &str) {
        let command =
            Command::new("listCollections").flag("nameOnly").flag("authorizedCollections");
        self.send(command, database, Awaited::Collections(database.to_owned()));
    }

    /// Asks for the documents of the collections in a list.
    fn query(&mut self, database: &str, list: &Message) -> Result<(), Error> {
        let schema = if self.address.database.is_empty() { database } else { "" };
        let all = list.batch().ok_or(UNEXPECTED)?.documents();
        let names =
            all.filter(|it| it.text("type") != Some("view")).filter_map(|it| it.text("name"));
        for collection in names.filter(|it| !it.starts_with("system.")) {
            let (name, command) = (Contents::table_name(schema, collection), Command::default());
            let (command, awaited) = match self.counted.contains(&name) {
                // Without a query, the count is an estimate, which is wrong after a crash.
                true => {
                    let all = Command::default().inner("_id", Command::default().flag("$exists"));
                    (command.text("count", collection).inner("query", all), Awaited::Count(name))
                }
                false => (
                    command.text("find", collection).integer("batchSize", MAX_ROWS as i32),
                    Awaited::Rows(name, Vec::new()),
                ),
            };
            self.send(command.integer("maxTimeMS", TIMEOUT), database, awaited);
            if self.output.len() > MAX_BYTES {
                return Err(Error::TooMuch);
            }
        }
        Ok(())
    }

    /// Adds the documents in a reply of `length` bytes, and asks for the rest of them.
    fn add_rows(
        &mut self,
        name: String,
        mut rows: Vec<Row>,
        reply: &Message,
        length: usize,
    ) -> Result<(), Error> {
        self.budget.begin(&name);
        self.budget.add_row(0, length)?;
        rows.extend(reply.batch().ok_or(UNEXPECTED)?.documents().map(rows::row));
        let cursor = reply.body.inner("cursor").ok_or(UNEXPECTED)?;
        let place = cursor.text("ns").and_then(|it| it.split_once('.'));
        match cursor.integer("id").zip(place).ok_or(UNEXPECTED)? {
            _ if rows.len() >= MAX_ROWS => return Err(Error::LargeTable(name)),
            (0, _) => _ = self.contents.tables.insert(name, rows::table(rows, &mut self.budget)?),
            (id, (database, collection)) => {
                let command = Command::default().long("getMore", id);
                self.send(
                    command.text("collection", collection),
                    database,
                    Awaited::Rows(name, rows),
                );
            }
        }
        Ok(())
    }
}

fn error(refusal: &Document) -> Error {
    let message = refusal.text("errmsg").unwrap_or_default().to_owned();
    match refusal.integer("code").unwrap_or_default() {
        // A wrong password, or a user without SCRAM-SHA-256.
        UNAUTHORIZED | 18 | 334 => Error::Refused(message),
        // Timeouts.
        24 | 50 => Error::Locked(message),
        // A shutdown, or a member of a replica set that has no role yet, or changes its role.
        91 | 94 | 189 | 10107 | 11600 | 11602 | 13435 | 13436 => Error::NotReady(message),
        _ => Error::Failed(message),
    }
}
