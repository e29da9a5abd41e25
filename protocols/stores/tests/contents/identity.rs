//! The identities in recorded answers, and the tables that two readings share. The tests of manifests ask PostgreSQL and Redis.

use stormglass_stores::{Address, Contents, Identity, Read, Reader};

fn identity(url: &str, received: &[u8]) -> Identity {
    match Reader::identifying(&Address::parse(url).unwrap(), 0).receive(received) {
        Ok(Some(Read::Identity(identity))) => identity,
        other => panic!("{other:?}"),
    }
}

fn at(server: &str, database: &str) -> Identity {
    Identity { server: server.to_owned(), database: database.to_owned() }
}

#[test]
fn mongodb_is_known_by_its_process_and_not_by_its_address() {
    let mut received = include_bytes!("mongodb.bin").to_vec();
    let direct = identity("mongodb://db", &received);
    assert!(direct.overlaps(&identity("mongodb://proxy:7000/shop", &received)));
    let id = received.windows(10).position(|it| it == b"processId\0").unwrap() + 10;
    received[id] ^= 1;
    assert!(!direct.overlaps(&identity("mongodb://db", &received)));
}

/// MariaDB 10.11 has sent these bytes to connection 1, while connection 0 was open.
#[test]
fn mysql_is_known_by_a_held_lock_and_not_by_its_host_name() {
    let mut reader = Reader::identifying(&Address::parse("mysql://proxy:6033/alias").unwrap(), 1);
    let read = reader.receive(include_bytes!("mariadb-identity.bin"));
    assert_eq!(read, Ok(Some(Read::Identity(at("Mysql 0", "shop")))));
    // A further command would end the connection, and release its lock.
    let query = "DO GET_LOCK('stormglass identity 1', 0); SELECT CASE \
        WHEN IS_USED_LOCK('stormglass identity 0') IS NOT NULL THEN '0' \
        WHEN IS_USED_LOCK('stormglass identity 1') IS NOT NULL THEN '1' \
        END, IFNULL(DATABASE(), ''); COMMIT";
    assert!(reader.to_send().ends_with(query.as_bytes()));
}

#[test]
fn a_reading_of_all_databases_shares_tables_with_that_of_one() {
    let with = |names: &[&str]| Contents {
        tables: names.iter().map(|name| (name.to_string(), Default::default())).collect(),
        ..Contents::default()
    };
    let (mut all, one) = (with(&["mail.orders", "shop.orders", "shop.users"]), with(&["orders"]));
    all.remove_shared(&at("db", ""), (&one, &at("db", "shop")));
    assert_eq!(all, with(&["mail.orders", "shop.users"]));
    assert!(!at("db", "shop").overlaps(&at("db", "mail")));
}
