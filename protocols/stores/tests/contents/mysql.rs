//! Replays the bytes that MySQL 9.6 and MariaDB 10.11 sent to the reader after these statements:
//!
//! ```sql
//! CREATE DATABASE shop; USE shop;
//! CREATE TABLE orders (id BIGINT UNSIGNED, total DECIMAL(9,2), rate DOUBLE, paid BOOL, sent BIT(1),
//!     at DATETIME, token BLOB, note TEXT);
//! INSERT INTO orders VALUES (18446744073709551615, -19.90, 1e-3, 1, 0, '2020-01-01', x'00ff', 'é'),
//!     (1, NULL, 1e300, 0, 1, NULL, '', '42');
//! CREATE TABLE `a``;b` (n INT); CREATE TABLE hidden (n INT); CREATE VIEW seen AS SELECT 1 AS n;
//! CREATE TABLE links (id INT PRIMARY KEY, n INT, Up INT, `a``,é` INT, total INT, unseen INT INVISIBLE,
//!     UNIQUE (id, n), FOREIGN KEY (uP) REFERENCES links (id), FOREIGN KEY (unseen) REFERENCES links (id),
//!     FOREIGN KEY (total, `A``,é`) REFERENCES links (id, n));
//! ALTER TABLE `a``;b` ADD FOREIGN KEY (n) REFERENCES links (id);
//! ALTER TABLE hidden ADD FOREIGN KEY (n) REFERENCES links (id);
//! CREATE USER app IDENTIFIED BY 'secret'; GRANT SELECT ON links TO app;
//! GRANT SELECT ON orders TO app; GRANT SELECT ON `a``;b` TO app; GRANT INSERT ON hidden TO app;
//! ```

use sha2::{Digest as _, Sha256};
use stormglass_stores::{Address, Error};

use crate::support::{assert_robust, contents, print, replay};

const LINKS: &str = "links: id, n, Up->, a`,é->, total->";
const ORDERS: &str = r"orders: id, total, rate, paid, sent, at, token, note
  1, NULL, '1e300', 'false', 'true', NULL, '', '42'
  18446744073709551615, -19.9, 0.001, 'true', 'false', '2020-01-01 00:00:00', '\x00ff', 'é'
";

/// `login` is the start of the digest of the login that the server accepted.
fn assert_replays(url: &str, received: &[u8], schema: &str, login: [u8; 4]) {
    let address = Address::parse(url).unwrap();
    let (result, sent) = replay(&address, received, usize::MAX);
    let contents = contents(result.unwrap());
    assert_eq!(print(&contents), format!("{schema}a`;b: n->\n{schema}{LINKS}\n{schema}{ORDERS}"));
    assert_eq!(Vec::from_iter(contents.unread), [format!("{schema}hidden")]);
    assert!(String::from_utf8_lossy(&sent).contains("SELECT * FROM `shop`.`a``;b`;"));
    let first_query = sent.windows(4).position(|bytes| bytes == b"\x03SET").unwrap() - 4;
    assert_eq!(Sha256::digest(&sent[..first_query])[..4], login);
    assert_robust(&address, received);
}

#[test]
#[ignore = "slow"]
fn mysql_is_read_after_a_login_by_rsa() {
    assert_replays(
        "mysql://app:secret@db/shop",
        include_bytes!("mysql.bin"),
        "",
        [155, 182, 96, 38],
    );
}

#[test]
fn all_databases_of_mariadb_are_read() {
    assert_replays(
        "mysql://app:secret@db",
        include_bytes!("mariadb.bin"),
        "shop.",
        [231, 113, 144, 221],
    );
}

#[test]
fn errors_of_mysql_are_told_apart() {
    let answer = |bytes| replay(&Address::parse("mysql://db").unwrap(), bytes, 1).0.unwrap();
    assert_eq!(answer(b"\x07\0\0\0\xff\x10\x04full"), Err(Error::NotReady("full".into())));
    assert_eq!(answer(b"\x0b\0\0\0\xff\x15\x04#28000no"), Err(Error::Refused("no".into())));
    assert!(matches!(answer(b"HTTP/1.1 400"), Err(Error::Broken(_))));
}

#[test]
fn a_table_takes_its_name_with_or_without_a_database() {
    let adopted = |own: &[&str], databases: &[&str], name: &str| {
        let mut contents = stormglass_stores::Contents {
            tables: own.iter().map(|it| (it.to_string(), Default::default())).collect(),
            databases: databases.iter().map(|it| it.to_string()).collect(),
            ..Default::default()
        };
        contents.adopt_names(&[name.to_owned()].into());
        Vec::from_iter(contents.tables.into_keys())
    };
    assert_eq!(adopted(&["orders", "users"], &[], "shop.orders"), ["shop.orders", "users"]);
    assert_eq!(adopted(&["shop.orders"], &["shop"], "orders"), ["orders"]);
    assert_eq!(adopted(&["old.orders", "orders"], &[], "old.orders"), ["old.orders", "orders"]);
}
