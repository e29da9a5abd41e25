//! Reads MySQL and MariaDB with two queries in one snapshot: the list of the tables, and then all their rows.

mod login;

use std::collections::{BTreeSet, VecDeque};
use std::mem::{replace, take};

use self::login::UNEXPECTED;
use crate::bytes::{Bytes, lossy};
use crate::contents::Budget;
use crate::step::Step;
use crate::{Address, Cell, Contents, Counted, Error, Identity, Kind, Read, Table};

const TABLES: &str = "SET NAMES utf8mb4, SESSION lock_wait_timeout = 2, time_zone = '+00:00', \
    sql_select_limit = 18446744073709551615; \
    SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; \
    START TRANSACTION READ ONLY, WITH CONSISTENT SNAPSHOT; \
    SELECT table_schema, table_name, NULL FROM information_schema.tables \
    WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND table_schema ";
/// Adds a row for each column of a foreign key to the list of tables.
const FOREIGN_KEYS: &str = " UNION ALL \
    SELECT table_schema, table_name, column_name FROM information_schema.key_column_usage \
    WHERE referenced_table_name IS NOT NULL AND table_schema ";
const OF_USERS: &str = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";

/// A packet of this length continues in the next one.
const FULL: usize = 0xff_ffff;
const MORE_RESULTS: usize = 8;
const COM_QUIT: u8 = 1;
const COM_QUERY: u8 = 3;

/// The packet that the reader waits for.
#[derive(Clone)]
enum Stage {
    Greeting,
    /// Holds the server's nonce.
    Login(Vec<u8>),
    /// The start of a statement's result.
    Result,
    Columns,
    Rows,
}

#[derive(Clone, Copy)]
enum Type {
    Number,
    /// `TINYINT(1)` or `BIT(1)`.
    Boolean,
    Other,
}

#[derive(Clone)]
pub struct Mysql {
    address: Address,
    stage: Stage,
    /// The earlier parts of a packet of 16 MiB or more.
    parts: Vec<u8>,
    /// True once the list of tables is complete.
    is_listed: bool,
    /// The name and the query of each table whose rows have not arrived in full.
    awaited: VecDeque<(String, String)>,
    /// The names of the table and the column, for each column of a foreign key.
    foreign_keys: BTreeSet<(String, String)>,
    table: Table,
    types: Vec<Type>,
    contents: Contents,
    counted: Counted,
    pub budget: Budget,
    /// The statement that it sends in place of its queries.
    pub statement: Option<String>,
    asks_identity: bool,
}

impl Mysql {
    pub fn new(address: &Address, counted: &Counted) -> Self {
        Self {
            address: address.clone(),
            stage: Stage::Greeting,
            parts: Vec::new(),
            is_listed: false,
            awaited: VecDeque::new(),
            foreign_keys: BTreeSet::new(),
            table: Table::default(),
            types: Vec::new(),
            contents: Contents::default(),
            counted: counted.clone(),
            budget: Budget::default(),
            statement: None,
            asks_identity: false,
        }
    }

    pub fn ask_identity(&mut self, number: usize) {
        let lock = |number| format!("'stormglass identity {number}'");
        let case = |it| format!("WHEN IS_USED_LOCK({}) IS NOT NULL THEN '{it}' ", lock(it));
        let (own, cases) = (lock(number), String::from_iter((0..=number).map(case)));
        self.statement =
            Some(format!("DO GET_LOCK({own}, 0); SELECT CASE {cases}END, IFNULL(DATABASE(), '')"));
        self.asks_identity = true;
        self.awaited.push_back(Default::default());
    }

    pub fn step(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<Step, Error> {
        let mut input = Bytes(input);
        let (Ok(length), Ok(number)) = (input.little(3), input.byte()) else {
            return Ok(Step::Incomplete);
        };
        if matches!(self.stage, Stage::Greeting) && (number != 0 || length > 1024) {
            return Err(UNEXPECTED);
        }
        let Ok(part) = input.take(length) else { return Ok(Step::Incomplete) };
        self.parts.extend_from_slice(part);
        if length < FULL {
            let packet = take(&mut self.parts);
            if self.handle(&packet, number.wrapping_add(1), output)? {
                if !self.asks_identity {
                    send(output, 0, &[COM_QUIT]);
                }
                return Ok(Step::Done(match self.asks_identity {
                    true => Read::Identity(Identity::of_result(Kind::Mysql, &self.contents)?),
                    false => Read::Contents(take(&mut self.contents).sorted()),
                }));
            }
        }
        Ok(Step::Handled(4 + length))
    }

    /// Returns true after the last packet. `next` is the sequence number for an answer.
    fn handle(&mut self, packet: &[u8], next: u8, output: &mut Vec<u8>) -> Result<bool, Error> {
        let is_end = packet.len() < 9 && packet.first() == Some(&0xfe);
        match (&mut self.stage, packet) {
            (_, [0xff, error @ ..]) => self.handle_error(Bytes(error), output)?,
            (Stage::Greeting, _) => {
                let (nonce, answer) = login::greet(&self.address, Bytes(packet))?;
                send(output, next, &answer);
                self.stage = Stage::Login(nonce);
            }
            (Stage::Login(_), [0, ..]) if let Some(statement) = self.statement.take() => {
                self.is_listed = true;
                self.query(&format!("{statement}; COMMIT"), output);
            }
            (Stage::Login(_), [0, ..]) => {
                let schemas =
                    if self.address.database.is_empty() { OF_USERS } else { "= DATABASE()" };
                self.query(&[TABLES, schemas, FOREIGN_KEYS, schemas].concat(), output);
            }
            (Stage::Login(nonce), _) => {
                if let Some(answer) = login::proceed(&self.address.password, nonce, packet)? {
                    send(output, next, &answer);
                }
            }
            (Stage::Result, [0, status @ ..]) => {
                let mut status = Bytes(status);
                let (_rows, _last_id) = (length(&mut status)?, length(&mut status)?);
                let is_last = status.little(2)? & MORE_RESULTS == 0;
                if is_last && !(self.is_listed && self.awaited.is_empty()) {
                    return Err(UNEXPECTED);
                }
                return Ok(is_last);
            }
            (Stage::Result, _) => {
                self.awaited.front().inspect(|(name, _)| self.budget.begin(name));
                self.stage = Stage::Columns;
            }
            (Stage::Columns, _) if is_end => self.stage = Stage::Rows,
            (Stage::Columns, _) => self.add_column(Bytes(packet))?,
            (Stage::Rows, _) if is_end => self.end_table(output)?,
            (Stage::Rows, _) => self.add_row(Bytes(packet))?,
        }
        Ok(false)
    }

    fn query(&mut self, query: &str, output: &mut Vec<u8>) {
        send(output, 0, &[&[COM_QUERY], query.as_bytes()].concat());
        self.stage = Stage::Result;
    }

    fn query_awaited(&mut self, output: &mut Vec<u8>) {
        let queries: String = self.awaited.iter().map(|(_, query)| &**query).collect();
        self.query(&(queries + "ROLLBACK"), output);
    }

    fn add_column(&mut self, mut packet: Bytes) -> Result<(), Error> {
        // The catalog, the schema, and two names of the table.
        for _ in 0..4 {
            value(&mut packet)?;
        }
        let name = lossy(value(&mut packet)?.ok_or(UNEXPECTED)?);
        if let Some((table, _)) = self.awaited.front()
            && self.foreign_keys.contains(&(table.clone(), name.clone()))
        {
            self.table.foreign_keys.insert(name.clone());
        }
        self.table.columns.push(name);
        value(&mut packet)?;
        packet.take(3)?;
        self.types.push(match (packet.little(4)?, packet.byte()?) {
            (1, 1 | 16) => Type::Boolean,
            // Decimal, floating-point and integer types.
            (_, 0..=5 | 8 | 9 | 246) => Type::Number,
            _ => Type::Other,
        });
        Ok(())
    }

    fn add_row(&mut self, mut packet: Bytes) -> Result<(), Error> {
        let values = self.types.iter().map(|_| value(&mut packet));
        let values: Vec<_> = values.collect::<Result<_, _>>()?;
        if !packet.0.is_empty() {
            return Err(UNEXPECTED);
        }
        if self.is_listed {
            self.budget
                .add_row(values.len(), values.iter().flatten().map(|value| value.len()).sum())?;
            self.table.rows.push(values.into_iter().zip(&self.types).map(cell).collect());
            return Ok(());
        }
        let [Some(schema), Some(table), column] = values[..] else { return Err(UNEXPECTED) };
        let (schema, table) = (lossy(schema), lossy(table));
        let shown = if self.address.database.is_empty() { &schema } else { "" };
        let name = Contents::table_name(shown, &table);
        if let Some(column) = column {
            self.foreign_keys.insert((name, lossy(column)));
            return Ok(());
        }
        self.contents.databases.extend((!shown.is_empty()).then(|| schema.clone()));
        let query = format!(
            "SELECT {} FROM `{}`.`{}`;",
            if self.counted.contains(&name) { "count(*)" } else { "*" },
            schema.replace('`', "``"),
            table.replace('`', "``")
        );
        self.awaited.push_back((name, query));
        Ok(())
    }

    fn end_table(&mut self, output: &mut Vec<u8>) -> Result<(), Error> {
        let table = take(&mut self.table);
        self.types.clear();
        self.stage = Stage::Result;
        if replace(&mut self.is_listed, true) {
            self.contents.add(self.awaited.pop_front().ok_or(UNEXPECTED)?.0, table, &self.counted);
        } else {
            self.awaited.make_contiguous().sort();
            self.query_awaited(output);
        }
        Ok(())
    }

    fn handle_error(&mut self, mut packet: Bytes, output: &mut Vec<u8>) -> Result<(), Error> {
        let code = packet.little(2)?;
        if packet.0.starts_with(b"#") {
            packet.take(6)?;
        }
        let message = lossy(packet.0);
        Err(match (code, &self.stage) {
            // The user may not read this table. The server has skipped the later queries.
            (1142 | 1143, Stage::Result) if self.is_listed => {
                self.contents.unread.insert(self.awaited.pop_front().ok_or(UNEXPECTED)?.0);
                self.query_awaited(output);
                return Ok(());
            }
            // A timeout, a deadlock, or a table that was altered after the snapshot.
            (1205 | 1213 | 1412, _) => Error::Locked(message),
            // Too many connections, a shutdown, a Galera node without its cluster, or the offline mode.
            (1040 | 1203 | 1226 | 1053 | 1047 | 3032, _) => Error::NotReady(message),
            (_, Stage::Greeting | Stage::Login(_)) => Error::Refused(message),
            _ => Error::Failed(message),
        })
    }
}

fn send(output: &mut Vec<u8>, mut number: u8, packet: &[u8]) {
    let empty_end = packet.len().is_multiple_of(FULL).then_some(&[][..]);
    for part in packet.chunks(FULL).chain(empty_end) {
        output.extend([&part.len().to_le_bytes()[..3], &[number], part].concat());
        number = number.wrapping_add(1);
    }
}

/// Reads a length-encoded integer. `None` stands for `NULL`.
fn length(packet: &mut Bytes) -> Result<Option<usize>, Error> {
    match packet.byte()? {
        0xfb => Ok(None),
        0xfc => packet.little(2).map(Some),
        0xfd => packet.little(3).map(Some),
        0xfe => packet.little(8).map(Some),
        small => Ok(Some(small.into())),
    }
}

fn value<'a>(packet: &mut Bytes<'a>) -> Result<Option<&'a [u8]>, Error> {
    length(packet)?.map(|length| packet.take(length)).transpose()
}

fn cell((value, column): (Option<&[u8]>, &Type)) -> Cell {
    match (value, column) {
        (None, _) => Cell::Null,
        (Some(b"0" | [0]), Type::Boolean) => Cell::boolean(false),
        (Some(b"1" | [1]), Type::Boolean) => Cell::boolean(true),
        (Some(value), Type::Number) => Cell::number(value),
        (Some(value), _) => Cell::text(value),
    }
}
