//! The tables and the keys of single statements.

use stormglass_simulator::internal::steps::Change;

use crate::support::Server::{self, MySql, Postgres};
use crate::support::describe;
use crate::victims::after;

/// Each line has a meaning, and after `<=` a statement with that meaning.
fn check(server: Server, cases: &str) {
    let cases = cases.lines().filter_map(|line| line.trim().split_once(" <= "));
    cases.clone().for_each(|(_, text)| check_victim(server, text));
    let found = cases.map(|(expected, text)| (describe(&server.ask(text)), expected, text));
    let wrong = Vec::from_iter(found.filter(|it| it.0 != it.1));
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// Victims are chosen without the parser, and must be the statements in which the parser finds a pending write.
fn check_victim(server: Server, text: &str) {
    let bytes = server.query(text);
    let message = after(server, "BEGIN").read(&bytes, false);
    let meaning = message.meaning();
    let is_pending_write = !meaning.writes.is_empty() && meaning.change != Change::Durable;
    // The first are several statements, and the second ends the transaction.
    if !text.starts_with("BEGIN;") && !text.starts_with("LOCK TABLES") {
        assert_eq!(message.as_victim(&bytes).is_some(), is_pending_write, "{text}");
    }
}

#[test]
fn statements_of_postgres_have_their_tables() {
    check(
        Postgres,
        r#"
        Nothing reads a b <= SELECT * FROM ONLY "A" JOIN public.b USING (id) WHERE x IN (SELECT max(y) FROM b)
        Nothing reads shop.a <= SELECT count(*) FILTER (WHERE b) FROM shop.a -- ; DELETE FROM a
        Nothing reads a <= SELECT $x$;DELETE$x$, E'\';', 'a\', /* /* ; */ ; */ 1 FROM a
        Nothing reads a <= WITH a AS (SELECT * FROM a), b AS (SELECT * FROM a) SELECT * FROM b
        Nothing reads a <= WITH RECURSIVE t AS (SELECT 1 FROM a UNION ALL SELECT n + 1 FROM t) SELECT * FROM t
        Nothing reads a <= DECLARE "_django_curs_1" NO SCROLL CURSOR WITH HOLD FOR SELECT * FROM a
        Nothing reads a <= COPY (SELECT x FROM a) TO STDOUT
        Nothing reads a <= COPY a (x, y) TO STDOUT WITH CSV
        Nothing reads pg_class <= SELECT 1 FROM pg_catalog.pg_class c WHERE c.relname OPERATOR(pg_catalog.~) '^a' COLLATE pg_catalog.default
        Nothing <= SELECT pg_catalog.version(), current_schema(), set_config('TimeZone', 'UTC', false)
        Nothing <= EXPLAIN DELETE FROM a
        Nothing <= SET search_path = a; SHOW ALL; DISCARD ALL; DEALLOCATE ALL; LISTEN a; ;
        Nothing <= -- ping
        Nothing reads a writes a <= SELECT * FROM a FOR NO KEY UPDATE OF a, public.a SKIP LOCKED
        Nothing writes a_id_seq <= SELECT nextval('public."a_id_seq"'::regclass)
        Nothing writes advisory locks blocks <= SELECT pg_advisory_lock(1)
        Nothing writes advisory locks <= SELECT pg_try_advisory_xact_lock(1)
        Pending #1 reads a b writes b <= BEGIN; SELECT * FROM a, (SELECT * FROM b LIMIT 1 FOR KEY SHARE) c
        Pending #1 writes a b <= BEGIN; LOCK TABLE a, ONLY public.b IN SHARE MODE
        Pending writes a <= COPY a (x, y) FROM STDIN
        Durable writes a <= INSERT INTO a VALUES (1, '{}'::jsonb), (-2, NULL) ON CONFLICT (x) DO UPDATE SET y = excluded.y RETURNING x
        Durable writes a <= INSERT INTO a (x) VALUES (1) ON CONFLICT (x) WHERE y IS NULL DO UPDATE SET y = excluded.y
        Durable writes a <= INSERT INTO a (x) VALUES (1) ON CONFLICT (lower(x))DO NOTHING
        Durable writes a <= INSERT INTO a DEFAULT VALUES
        Durable writes a <= INSERT INTO a (x) OVERRIDING SYSTEM VALUE VALUES (1)
        Durable reads b writes a <= INSERT INTO a SELECT * FROM b
        Durable reads a b writes a <= UPDATE ONLY a SET x = b.x FROM b WHERE a.id = b.id
        Durable reads a b writes a <= DELETE FROM a USING b WHERE a.id = b.id
        Durable reads a writes a b <= WITH gone AS (DELETE FROM a RETURNING *) INSERT INTO b SELECT * FROM gone
        Durable reads a writes a <= WITH c AS MATERIALIZED (UPDATE a SET x = 1 RETURNING x) SELECT * FROM c
        Durable reads a b writes a <= MERGE INTO a USING b ON a.id = b.id WHEN MATCHED THEN DELETE
        Durable writes channel job_# <= NOTIFY Job_7, 'done'
        Durable writes channel jobs <= SELECT pg_notify('jobs', 'done')
        Durable writes a <= CREATE TABLE a (id bigserial PRIMARY KEY, x numeric(9, 2) NOT NULL DEFAULT 0, y timestamptz DEFAULT now())
        Durable writes a <= CREATE UNIQUE INDEX CONCURRENTLY i ON a (lower(x))
        Durable writes a <= ALTER TABLE a ADD COLUMN x varchar(9) NULL
        Durable writes a b <= DROP TABLE IF EXISTS a, b CASCADE
        Durable writes a <= TRUNCATE a RESTART IDENTITY
        Nothing reads a <= SELECT json_agg(x), array_agg(y), jsonb_build_object('z', z) FROM a
        Unknown <= SELECT transfer(1, 2)
        Unknown <= SELECT json_add_order(1)
        Unknown <= SELECT st_book(1), array_store(2), ts_touch(3)
        Unknown <= SELECT * FROM jobs.take()
        Unknown reads a <= SELECT process(id) FROM a
        Unknown <= SELECT * INTO b FROM a
        Unknown <= CALL p()
        Unknown <= DO $$ BEGIN COMMIT; END $$
        Unknown <= EXPLAIN (ANALYZE) DELETE FROM a
        Unknown <= CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; END
        Unknown <= EXECUTE never_prepared(1)
        Unknown <= SELECT 'unclosed
        Unknown <= SELEKT
        "#,
    );
}

#[test]
fn statements_of_mysql_have_their_tables() {
    check(
        MySql,
        r#"
        Nothing reads a <= SELECT 'it\'s;', "x;" FROM `shop`.`A` USE INDEX (i) LIMIT 0, 10 # ; DELETE FROM a
        Nothing reads information_schema.tables <= SELECT 1 FROM information_schema.TABLES WHERE table_schema = DATABASE()
        Nothing <= SELECT @@SESSION.sql_mode, FOUND_ROWS() FROM DUAL
        Nothing <= /*!40101 SET NAMES utf8mb4 */; USE shop; SHOW FULL COLUMNS FROM a
        Nothing reads a writes a <= SELECT * FROM a LOCK IN SHARE MODE
        Nothing writes a b <= LOCK TABLES a WRITE, b READ
        Nothing writes advisory locks blocks <= SELECT GET_LOCK('a', 10)
        Durable writes a <= INSERT IGNORE INTO a (x) VALUES (_binary'\0'), (X'00') ON DUPLICATE KEY UPDATE x = VALUES(x)
        Durable writes a <= REPLACE INTO a SET x = 1
        Durable reads a writes a <= /*!50000 DELETE FROM a ORDER BY x LIMIT 1 */
        Durable reads a b writes a b <= UPDATE a JOIN b ON a.id = b.id SET b.x = 1
        Durable reads a b writes a b <= UPDATE a, b SET a.x = b.x, a.y = 1 WHERE a.id = b.id
        Durable reads a writes a <= UPDATE IGNORE a SET x = 1
        Durable reads a writes a <= UPDATE LOW_PRIORITY IGNORE a SET x = 1
        Durable writes a <= CREATE TABLE a (id bigint(20) unsigned NOT NULL auto_increment, KEY k (id)) DEFAULT CHARSET=utf8mb4
        Unknown <= SET GLOBAL read_only = 1
        Unknown <= SET @a = transfer(1)
        Unknown <= CALL p()
        Unknown <= CREATE TRIGGER t BEFORE INSERT ON a FOR EACH ROW BEGIN SET @a = 1; COMMIT; END
        "#,
    );
}

/// Most of these statements were captured from the frameworks, and then shortened.
#[test]
fn statements_of_frameworks_have_their_tables() {
    check(Postgres, include_str!("statements/postgres.txt"));
    check(MySql, include_str!("statements/mysql.txt"));
}

#[test]
fn a_key_tells_statements_apart_but_not_their_values() {
    let groups: &[&[&str]] = &[
        &[
            "SELECT x FROM a WHERE y = 1",
            "select x /* 7 */ from a where y = -2.5e-3;",
            "SELECT x FROM a WHERE y=$1::int",
        ],
        &["SELECT x FROM a WHERE y > 1"],
        &["SELECT x FROM a1 WHERE y = 1"],
        &["SELECT x FROM a2 WHERE y = 1"],
        &["SELECT x FROM a WHERE y IS NULL"],
        &["SELECT x FROM a WHERE y IS NOT NULL"],
        &["SELECT x FROM a WHERE y IN (1)", "SELECT x FROM a WHERE y IN ('a', 'b', $3)"],
        &["UPDATE a SET x = x + 1"],
        &["UPDATE a SET x = x - 1"],
        &[
            "UPDATE a SET x = true",
            "UPDATE a SET x = NULL",
            "UPDATE a SET x = '1'::timestamp(3) with time zone",
        ],
        &[
            "INSERT INTO a VALUES (1, now(), 'a')",
            "INSERT INTO a VALUES (2, now(), NULL), (-3, now(), DEFAULT)",
        ],
        &["SAVEPOINT \"s140_x1\"", "SAVEPOINT sa_savepoint_2"],
        &["RELEASE SAVEPOINT s1", "RELEASE SAVEPOINT s2"],
        &["ROLLBACK TO SAVEPOINT s1"],
        &["ROLLBACK"],
        &["DEALLOCATE _pg3_0", "DEALLOCATE other"],
        &["DEALLOCATE ALL"],
    ];
    let mut keys = Vec::new();
    for group in groups {
        let key = Postgres.ask(group[0]).operation().key;
        assert!(!keys.contains(&key), "{}", group[0]);
        group.iter().for_each(|text| assert_eq!(Postgres.ask(text).operation().key, key, "{text}"));
        keys.push(key);
    }
}
