//! Reads all data of a database, so that a checker can compare it with the data of a fault-free run.
//!
//! The crate does no I/O and uses no clock or random number: equal input gives equal output. A `Reader` speaks the
//! protocol of a server over a connection that the caller owns, and `read_sqlite` parses files. Only the other crates
//! of Stormglass use this crate, and its items may change in any release.
//!
//! # Limits
//!
//! A database may have 250,000 rows and 64 MiB, apart from the tables that are only counted.
//! Numbers are rounded to millionths. A value of more than 4,096 bytes
//! becomes a prefix and a digest. Views, materialized views and sequences are not read.
//!
//! There is no TLS, the nonces of logins are fixed, and the server is not authenticated. So the crate is for servers
//! inside a simulation only.
//!
//! | database | logins | round trips after the login |
//! |---|---|---|
//! | PostgreSQL 10 and later | trust, password, MD5, SCRAM-SHA-256 without Unicode normalisation | 2 |
//! | MySQL, MariaDB | `mysql_native_password`, `caching_sha2_password`, `sha256_password` | 2, and 1 for each forbidden table |
//! | MongoDB 4 and later | none, SCRAM-SHA-256 without Unicode normalisation | 3, and 1 for each 16 MB of a collection |
//! | Redis, Valkey | none, password, user and password | 4 with the login |
//!
//! **PostgreSQL.** All tables come from one snapshot. A partitioned table includes its partitions. A table is named
//! as unread if the user may not read it, or if row security applies. Foreign tables and large objects are not read.
//! A foreign key that only a partition declares is left out. The reader waits two seconds for a lock.
//!
//! **MySQL.** The tables of InnoDB come from one snapshot. If the address names no database, the names of tables
//! include theirs. The server hides tables on which the user has no right at all, and invisible columns.
//! `TINYINT(1)` and `BIT(1)` are booleans. The reader waits two seconds for a lock.
//!
//! **MongoDB.** Each collection is a table, and is read by itself, without a common snapshot. If the address names no
//! database, the names of tables include theirs, and only the first member of a replica set has tables. The fields of
//! embedded documents are columns such as `address.city`. An array is one cell, with a further column `items.length`.
//!
//! **Redis.** Keys with the same pattern, type and database form a table, such as `user:* (hash)` or
//! `session:* (string, database 2, expiring)`. The fields of hashes and streams are columns, so the columns depend on
//! the data. A field of a hash whose name has a number or a token is a row of `user:* (hash entries)` instead. All
//! values come from one transaction. If keys were added or removed just before it, the reader starts again, at most
//! twice, and then omits the newest keys. Types of modules are named as unread. Consumer groups, the expiry of single
//! fields and Redis Cluster are not supported. Before Redis 7.2, reading a key counts as a use for eviction.
//!
//! **SQLite.** The rows of a full-text index or an R-tree are counted, and its shadow tables are left out. Other
//! virtual tables are named as unread.
//! Virtual generated columns and hidden rowids are left out. UTF-16, encryption, and the journal of a transaction
//! across several databases give an error. Pages have no checksums, so damage inside a value goes unnoticed.
#![forbid(unsafe_code)]

mod address;
mod bytes;
mod contents;
mod error;
mod guess;
mod identity;
mod limits;
mod mongodb;
mod mysql;
mod postgres;
mod reader;
mod redis;
mod scram;
mod sqlite;
mod step;

#[doc(hidden)]
pub use crate::{
    address::{Address, Kind},
    contents::{Cell, Contents, Counted, Table},
    error::Error,
    identity::Identity,
    limits::{MAX_BYTES, MAX_ROWS},
    reader::Reader,
    sqlite::pages::is_sqlite,
    sqlite::read_sqlite,
    step::Read,
};
