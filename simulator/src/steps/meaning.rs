//! The meaning of a message for the application. The decoders of protocols give it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The part of a message that stays the same in other runs, such as a statement without its values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Operation {
    /// Tells it from all other operations. A reply has a key of its own, which depends on its request.
    pub key: u64,
    /// Its first words, such as `INSERT INTO orders` or `reply to COMMIT`. Replay logs store them, since they survive
    /// most changes of the code. Binary data of an unknown protocol has none.
    pub words: Option<String>,
}

/// The work that a message asks for. A reply has the meaning of its request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Meaning {
    /// The protocol of its connection.
    pub protocol: Protocol,
    /// The change that it makes.
    pub change: Change,
    /// The number of its transaction on its connection, from `BEGIN` up to and including `COMMIT`.
    pub transaction: Option<u32>,
    /// The tables, keys or topics that it reads.
    pub reads: BTreeSet<String>,
    /// The tables, keys or topics that it writes or locks. A commit has those of its whole transaction.
    pub writes: BTreeSet<String>,
    /// The result, if this message is the beginning of a reply.
    pub status: Option<Status>,
    /// This reply says that its last statement has matched no row, or no record of Kafka. The replies of MongoDB never say so.
    pub has_no_rows: bool,
    /// The server may wait for other clients before it replies, as with `BLPOP`.
    pub is_blocking: bool,
    /// It marks messages of a broker as consumed, as `OffsetCommit` of Kafka does.
    pub is_acknowledgement: bool,
    /// It only continues the previous message of its sender, as the rest of a long body does.
    pub is_continuation: bool,
    /// The method and the pattern of the path, such as `POST /orders/{id}`, if its sender is a client that knows them.
    pub route: Option<String>,
}

/// A protocol that the decoders know.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Protocol {
    /// Any other protocol, or an encrypted connection.
    #[default]
    Unknown,
    /// HTTP/1.
    Http,
    /// PostgreSQL.
    Postgres,
    /// MySQL and MariaDB.
    MySql,
    /// Redis and Valkey.
    Redis,
    /// The files of an embedded SQLite.
    Sqlite,
    /// MongoDB.
    MongoDb,
    /// HTTP/2, and so gRPC.
    Http2,
    /// Kafka.
    Kafka,
}

impl Protocol {
    /// True if most of its reads look like writes. Each call of gRPC is a `POST`.
    pub fn is_opaque(self) -> bool {
        matches!(self, Protocol::Unknown | Protocol::Http2)
    }
}

/// The change that a message makes to stored data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Change {
    /// It changes nothing: a read, a login, a setting of its session, a rollback, or a commit without writes.
    Nothing,
    /// It writes or locks within a transaction, which may still be undone.
    Pending,
    /// It makes a change durable and visible to others: a commit, or a write without a transaction.
    Durable,
    /// The decoders do not understand it. It counts as a durable change that conflicts with all others.
    #[default]
    Unknown,
}

/// The result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Status {
    /// A database has carried it out.
    Done,
    /// A database has refused it.
    Refused,
    /// The status code of HTTP.
    Http(u16),
}

impl Meaning {
    /// True if other clients may see a change after it, and a crash may keep that change.
    pub fn is_effect(&self) -> bool {
        matches!(self.change, Change::Durable | Change::Unknown)
    }

    /// True if the order of two messages may matter.
    pub fn conflicts_with(&self, other: &Meaning) -> bool {
        let overwrites = |one: &Meaning, other: &Meaning| {
            one.change == Change::Unknown
                || !one.writes.is_disjoint(&other.reads)
                || !one.writes.is_disjoint(&other.writes)
        };
        overwrites(self, other) || overwrites(other, self)
    }
}
