//! Reads PostgreSQL with two queries in one snapshot: the list of the tables, and then all their rows.

use std::collections::{BTreeSet, VecDeque};
use std::mem::take;

use md5::{Digest as _, Md5};

use crate::bytes::{Bytes, hex, lossy};
use crate::contents::Budget;
use crate::limits::MAX_BYTES;
use crate::step::Step;
use crate::{Address, Cell, Contents, Counted, Error, Identity, Kind, Read, Table, scram};

const DATABASES: &str = "SELECT datname FROM pg_catalog.pg_database \
    WHERE datallowconn AND NOT datistemplate";

/// Returns for each table its name, and its query if the user may read all rows. Then returns the foreign keys.
///
/// A partitioned table includes its partitions. A parent by inheritance excludes its children. The objects of users
/// have identifiers from 16384. Unlike UTC, GMT needs no files of time zones. A join with the foreign keys would
/// be slower than the separate statement.
const TABLES: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;\
    SET LOCAL lock_timeout = '2s'; SET LOCAL statement_timeout = 0; \
    SET LOCAL search_path = pg_catalog; SET LOCAL max_parallel_workers_per_gather = 0; \
    SET LOCAL TimeZone = 'GMT'; SET LOCAL DateStyle = ISO; SET LOCAL lc_monetary = 'C';\
    SELECT CASE nspname WHEN 'public' THEN '' ELSE nspname END, relname, \
      CASE WHEN has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE') \
        AND NOT row_security_active(c.oid) \
      THEN format('SELECT * FROM %s%I.%I;', CASE relkind WHEN 'r' THEN 'ONLY ' END, nspname, relname) END \
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace \
    WHERE c.oid >= 16384 AND relkind IN ('r', 'p') AND NOT relispartition AND relpersistence <> 't' \
    ORDER BY c.oid;\
    SELECT conrelid, conkey FROM pg_constraint WHERE contype = 'f'";

/// The first key of the advisory locks that identify a server.
const LOCK_CLASS: u32 = u32::from_be_bytes(*b"Stgl");

const UNEXPECTED: Error = Error::Broken("the server does not follow the protocol of PostgreSQL");

/// The answer that the reader waits for.
#[derive(Clone)]
enum Stage {
    Login,
    Databases(Vec<String>),
    /// Holds the queries for the rows.
    Tables(Vec<u8>),
    Rows,
}

#[derive(Clone)]
pub struct Postgres {
    address: Address,
    stage: Stage,
    /// Names of the tables whose rows have not arrived in full.
    awaited: VecDeque<String>,
    /// The table's identifier and the column's number, for each column of a foreign key.
    foreign_keys: BTreeSet<(usize, usize)>,
    /// The table whose rows are arriving, and the identifiers of its types.
    table: Option<(Table, Vec<usize>)>,
    contents: Contents,
    counted: Counted,
    pub budget: Budget,
    /// The statement that it sends in place of its queries.
    pub statement: Option<String>,
    asks_identity: bool,
}

impl Postgres {
    pub fn new(address: &Address, counted: &Counted, output: &mut Vec<u8>) -> Self {
        let Address { user, database, .. } = address;
        let database = if database.is_empty() { "postgres" } else { database };
        let startup = format!(
            "\0\x03\0\0user\0{user}\0database\0{database}\0application_name\0stormglass\0\0"
        );
        send(output, b"", &[startup.as_bytes()]);
        Self {
            address: address.clone(),
            stage: Stage::Login,
            awaited: VecDeque::new(),
            foreign_keys: BTreeSet::new(),
            table: None,
            contents: Contents::default(),
            counted: counted.clone(),
            budget: Budget::default(),
            statement: None,
            asks_identity: false,
        }
    }

    pub fn ask_identity(&mut self, number: usize) {
        self.statement = Some(format!(
            "BEGIN; SELECT pg_catalog.pg_advisory_xact_lock_shared({LOCK_CLASS}, {number}); \
             SELECT min(objid::bigint)::text, pg_catalog.current_database() FROM pg_catalog.pg_locks \
             WHERE locktype = 'advisory' AND classid = {LOCK_CLASS}"
        ));
        // The second result replaces the first one.
        self.awaited = [String::new(), String::new()].into();
        self.asks_identity = true;
    }

    pub fn step(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<Step, Error> {
        let mut input = Bytes(input);
        let (Ok(tag), Ok(length)) = (input.byte(), input.big(4)) else {
            return Ok(Step::Incomplete);
        };
        let is_login = matches!(self.stage, Stage::Login);
        if !b"RENSKZTDC".contains(&tag) || length < 4 || is_login && length > 1 << 16 {
            return Err(UNEXPECTED);
        } else if length > MAX_BYTES {
            return Err(Error::TooMuch);
        }
        let Ok(body) = input.take(length - 4).map(Bytes) else { return Ok(Step::Incomplete) };
        match (tag, &mut self.stage) {
            (b'E', _) => return Err(error(body, is_login)?),
            (b'R', Stage::Login) => self.authenticate(body, output)?,
            (b'Z', _) => {
                if let Some(read) = self.next_query(output)? {
                    if !self.asks_identity {
                        send(output, b"X", &[]);
                    }
                    return Ok(Step::Done(read));
                }
            }
            (b'D', Stage::Databases(names)) => {
                let [Some(name)] = values(body)?[..] else { return Err(UNEXPECTED) };
                names.push(lossy(name));
            }
            (b'D', Stage::Tables(queries)) => match values(body)?[..] {
                [Some(schema), Some(name), query] => {
                    let name = Contents::table_name(&lossy(schema), &lossy(name));
                    match query {
                        Some(query) => {
                            match query
                                .strip_prefix(b"SELECT *")
                                .filter(|_| self.counted.contains(&name))
                            {
                                Some(rest) => queries.extend([b"SELECT count(*)", rest].concat()),
                                None => queries.extend(query),
                            }
                            self.awaited.push_back(name);
                        }
                        None => _ = self.contents.unread.insert(name),
                    }
                }
                [Some(table), Some([b'{', columns @ .., b'}'])] => {
                    let number = |digits| lossy(digits).parse().map_err(|_| UNEXPECTED);
                    for column in columns.split(|byte| *byte == b',') {
                        self.foreign_keys.insert((number(table)?, number(column)?));
                    }
                }
                _ => return Err(UNEXPECTED),
            },
            (b'T', Stage::Rows) => {
                self.budget.begin(self.awaited.front().ok_or(UNEXPECTED)?);
                self.table = Some(description(body, &self.foreign_keys)?);
            }
            (b'D', Stage::Rows) => self.add_row(body)?,
            (b'C', Stage::Rows) => {
                if let Some((table, _)) = self.table.take() {
                    self.contents.add(
                        self.awaited.pop_front().ok_or(UNEXPECTED)?,
                        table,
                        &self.counted,
                    );
                }
            }
            _ => {}
        }
        Ok(Step::Handled(1 + length))
    }

    fn authenticate(&self, mut body: Bytes, output: &mut Vec<u8>) -> Result<(), Error> {
        let Address { user, password, .. } = &self.address;
        match body.big(4)? {
            // Success, and the server's proof, which a reader inside a simulation need not check.
            0 | 12 => {}
            3 | 5 | 10 if password.is_empty() => {
                return Err(Error::Refused(format!("user \"{user}\" needs a password")));
            }
            3 => send(output, b"p", &[password.as_bytes(), b"\0"]),
            5 => {
                let stored = hex(&Md5::digest(format!("{password}{user}")));
                let salted = hex(&Md5::digest([stored.as_bytes(), body.take(4)?].concat()));
                send(output, b"p", &[b"md5", salted.as_bytes(), b"\0"]);
            }
            10 if body.0.split(|byte| *byte == 0).any(|name| name == b"SCRAM-SHA-256") => {
                let first = scram::first("");
                let length = (first.len() as u32).to_be_bytes();
                send(output, b"p", &[b"SCRAM-SHA-256\0", &length, first.as_bytes()]);
            }
            11 => send(output, b"p", &[scram::answer("", password, body.0)?.as_bytes()]),
            _ => return Err(Error::Unsupported("logins by GSSAPI, SSPI or OAuth".into())),
        }
        Ok(())
    }

    /// Sends the next query, or returns the result.
    fn next_query(&mut self, output: &mut Vec<u8>) -> Result<Option<Read>, Error> {
        let (query, stage) = match &mut self.stage {
            Stage::Login if let Some(statement) = self.statement.take() => {
                (statement.into(), Stage::Rows)
            }
            Stage::Login if self.address.database.is_empty() => {
                (DATABASES.into(), Stage::Databases(Vec::new()))
            }
            Stage::Login => (TABLES.into(), Stage::Tables(Vec::new())),
            Stage::Tables(queries) => ([queries, &b"ROLLBACK"[..]].concat(), Stage::Rows),
            Stage::Databases(names) => {
                names.sort();
                return Ok(Some(Read::Databases(take(names))));
            }
            Stage::Rows if !self.awaited.is_empty() => return Err(UNEXPECTED),
            Stage::Rows if self.asks_identity => {
                return Ok(Some(Read::Identity(Identity::of_result(
                    Kind::Postgres,
                    &self.contents,
                )?)));
            }
            Stage::Rows => return Ok(Some(Read::Contents(take(&mut self.contents).sorted()))),
        };
        send(output, b"Q", &[&query, b"\0"]);
        self.stage = stage;
        Ok(None)
    }

    fn add_row(&mut self, body: Bytes) -> Result<(), Error> {
        let (table, types) = self.table.as_mut().ok_or(UNEXPECTED)?;
        let values = values(body)?;
        if values.len() != types.len() {
            return Err(UNEXPECTED);
        }
        self.budget
            .add_row(values.len(), values.iter().flatten().map(|value| value.len()).sum())?;
        table
            .rows
            .push(values.into_iter().zip(types).map(|(value, id)| cell(value, *id)).collect());
        Ok(())
    }
}

fn send(output: &mut Vec<u8>, tag: &[u8], parts: &[&[u8]]) {
    let body = parts.concat();
    output.extend([tag, &(body.len() as u32 + 4).to_be_bytes(), &body].concat());
}

fn cell(value: Option<&[u8]>, type_id: usize) -> Cell {
    let Some(value) = value else { return Cell::Null };
    match type_id {
        // boolean
        16 => Cell::boolean(value == b"t"),
        // bigint, smallint, integer, real, double precision, numeric
        20 | 21 | 23 | 700 | 701 | 1700 => Cell::number(value),
        // money
        790 => Cell::number(lossy(value).replace(['$', ','], "").as_bytes()),
        _ => Cell::text(value),
    }
}

/// Parses a `RowDescription` into an empty table and the identifiers of its types.
fn description(
    mut body: Bytes,
    foreign_keys: &BTreeSet<(usize, usize)>,
) -> Result<(Table, Vec<usize>), Error> {
    let (mut table, mut types) = (Table::default(), Vec::new());
    for _ in 0..body.big(2)? {
        let name = lossy(body.terminated()?);
        if foreign_keys.contains(&(body.big(4)?, body.big(2)?)) {
            table.foreign_keys.insert(name.clone());
        }
        table.columns.push(name);
        types.push(Bytes(body.take(12)?).big(4)?);
    }
    Ok((table, types))
}

/// Parses a `DataRow`.
fn values(mut body: Bytes<'_>) -> Result<Vec<Option<&[u8]>>, Error> {
    let count = body.big(2)?;
    let value = |_| match body.big(4)? {
        0xffff_ffff => Ok(None),
        length => body.take(length).map(Some),
    };
    (0..count).map(value).collect()
}

/// Parses an `ErrorResponse`.
fn error(mut body: Bytes, is_login: bool) -> Result<Error, Error> {
    let (mut code, mut message) = (&[][..], String::new());
    loop {
        match body.byte()? {
            0 => break,
            b'C' => code = body.terminated()?,
            b'M' => message = lossy(body.terminated()?),
            _ => _ = body.terminated()?,
        }
    }
    Ok(match code {
        b"55P03" | b"40P01" => Error::Locked(message),
        // Insufficient resources, an operator's intervention, and a standby's conflict with recovery.
        [b'5', b'3' | b'7', ..] | b"40001" => Error::NotReady(message),
        _ if is_login => Error::Refused(message),
        _ => Error::Failed(message),
    })
}
