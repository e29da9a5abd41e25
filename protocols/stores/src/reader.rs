//! The buffers between a connection and the protocol of a server.

use crate::limits::MAX_BYTES;
use crate::mongodb::MongoDb;
use crate::mysql::Mysql;
use crate::postgres::Postgres;
use crate::redis::Redis;
use crate::step::{Read, Step};
use crate::{Address, Counted, Error, Kind};

#[derive(Clone)]
enum Protocol {
    Postgres(Postgres),
    Mysql(Mysql),
    Redis(Redis),
    MongoDb(MongoDb),
    Ended(Error),
}

/// The client's side of one connection that reads a database.
///
/// Send [`to_send`](Self::to_send), and pass the server's bytes to [`receive`](Self::receive), until it returns a
/// result or an error. After a result, `to_send` may hold a goodbye, which keeps a warning out of the server's log.
#[derive(Clone)]
pub struct Reader {
    protocol: Protocol,
    /// The start of an incomplete message.
    input: Vec<u8>,
    received: usize,
    output: Vec<u8>,
    sent: usize,
}

impl Reader {
    /// Starts the login on a new connection.
    pub fn new(address: &Address, counted: &Counted) -> Self {
        let mut output = Vec::new();
        let protocol = match address.kind {
            Kind::Postgres => Protocol::Postgres(Postgres::new(address, counted, &mut output)),
            Kind::Mysql => Protocol::Mysql(Mysql::new(address, counted)),
            Kind::MongoDb => Protocol::MongoDb(MongoDb::new(address, counted, &mut output)),
            Kind::Redis => Protocol::Redis(Redis::new(address, &mut output)),
        };
        Self { protocol, input: Vec::new(), received: 0, output, sent: 0 }
    }

    /// Starts a connection that only asks for the [`Identity`](crate::Identity) of a database.
    ///
    /// Two servers of PostgreSQL or MySQL may agree in all that a user can query. So the connection takes a lock with its `number`, and
    /// names the server by the lowest such lock. Ask in the order of the numbers, and keep the connections open until all have answered.
    pub fn identifying(address: &Address, number: usize) -> Self {
        let mut reader = Self::new(address, &Counted::new());
        match &mut reader.protocol {
            Protocol::Postgres(it) => it.ask_identity(number),
            Protocol::Mysql(it) => it.ask_identity(number),
            Protocol::MongoDb(it) => it.asks_identity = true,
            Protocol::Redis(it) => it.ask_identity(&mut reader.output),
            Protocol::Ended(_) => {}
        }
        reader
    }

    /// Lets it set a column to a number in all rows of a table, and read nothing. Only PostgreSQL and MySQL can do that.
    pub fn setting(mut self, (table, column): (&str, &str), number: i128) -> Option<Self> {
        let (statement, quote) = match &mut self.protocol {
            Protocol::Postgres(it) => (&mut it.statement, "\""),
            Protocol::Mysql(it) => (&mut it.statement, "`"),
            _ => return None,
        };
        let quoted = |name: &str| [quote, &name.replace(quote, &quote.repeat(2)), quote].concat();
        let table =
            Vec::from_iter(Some(table).filter(|it| !it.contains('"'))?.split('.').map(quoted))
                .join(".");
        *statement = Some(format!(
            "UPDATE {table} SET {} = {}",
            quoted(column),
            crate::Cell::Number(number)
        ));
        Some(self)
    }

    /// The bytes that wait to be sent. Empty while the reader waits for the server.
    pub fn to_send(&self) -> &[u8] {
        &self.output[self.sent..]
    }

    /// Notes that the first `count` bytes of [`to_send`](Self::to_send) were sent.
    pub fn sent(&mut self, count: usize) {
        self.sent += count.min(self.to_send().len());
        if self.sent == self.output.len() {
            (self.output, self.sent) = (Vec::new(), 0);
        }
    }

    /// Handles bytes from the server, which may be split anywhere. Returns `None` if it needs more.
    ///
    /// After a result or an error, each further call returns an error.
    pub fn receive(&mut self, bytes: &[u8]) -> Result<Option<Read>, Error> {
        let result = self.handle(bytes).map_err(|error| match &self.protocol {
            Protocol::Postgres(Postgres { budget, .. })
            | Protocol::Mysql(Mysql { budget, .. })
            | Protocol::MongoDb(MongoDb { budget, .. }) => budget.blame(error),
            _ => error,
        });
        self.protocol = Protocol::Ended(match &result {
            Ok(None) => return result,
            Ok(Some(_)) => Error::Broken("the server sent more after its last answer"),
            Err(error) => error.clone(),
        });
        result
    }

    fn handle(&mut self, bytes: &[u8]) -> Result<Option<Read>, Error> {
        self.received += bytes.len();
        if self.received > MAX_BYTES {
            return Err(Error::TooMuch);
        }
        self.input.extend_from_slice(bytes);
        let mut handled = 0;
        loop {
            let (input, output) = (&self.input[handled..], &mut self.output);
            let step = match &mut self.protocol {
                Protocol::Postgres(postgres) => postgres.step(input, output)?,
                Protocol::Mysql(mysql) => mysql.step(input, output)?,
                Protocol::Redis(redis) => redis.step(input, output)?,
                Protocol::MongoDb(mongodb) => mongodb.step(input, output)?,
                Protocol::Ended(error) => return Err(error.clone()),
            };
            match step {
                Step::Handled(length) => handled += length,
                Step::Done(read) => return Ok(Some(read)),
                Step::Incomplete => break,
            }
        }
        self.input.drain(..handled);
        Ok(None)
    }
}
