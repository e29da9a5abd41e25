"""Writes databases into the current directory, each with the text of the data that SQLite reads from it."""

import hashlib
import random
import shutil
import sqlite3
from decimal import Decimal
from pathlib import Path

SCHEMA = """
CREATE TABLE plain (id INTEGER PRIMARY KEY AUTOINCREMENT, n DECIMAL(10, 2) CHECK (n NOT IN (7, ')')), body);
CREATE INDEX by_n ON plain (n);
CREATE VIEW seen AS SELECT 1;
CREATE TABLE keyed (body, n, id INT, PRIMARY KEY (ID DESC, "n")) WITHOUT ROWID;
CREATE TABLE "odd (name" ( -- a comment, with 'signs
    [a b] "integer", `c``` /* , */ REAL, twice AS (`c``` * 2), kept INT GENERATED ALWAYS AS (`c``` + 1) STORED,
    'primary' REFERENCES plain ON DELETE SET DEFAULT, CONSTRAINT k PRIMARY KEY ([a b]) UNIQUE ('primary'));
INSERT INTO "odd (name" VALUES (-5, 2, 'é'), (9223372036854775807, -0.125, NULL);
CREATE TABLE descending (id INTEGER PRIMARY KEY DESC, done BOOLEAN, at DATETIME);
INSERT INTO descending VALUES (70, 1, 1700000000), (NULL, 0, '2020-01-01');
CREATE TABLE links (id INTEGER PRIMARY KEY, up references links, "A, b", [c`], É, é, Last, unstored AS (up),
    "references" DEFAULT 'REFERENCES' /* REFERENCES plain */, "foreign" KEY (1), n,
    CONSTRAINT "foreign" FOREIGN KEY ([a, B], `C```) REFERENCES keyed (id, n) foreign key ('É') REFERENCES links,
    UNIQUE (n) FOREIGN KEY (lAST) REFERENCES links (n), FOREIGN KEY (unstored) REFERENCES plain);
"""
ADDED = ["DEFAULT -1.5e-2", "TEXT DEFAULT 5", "INT NOT NULL DEFAULT '6'", "DEFAULT 'it''s'", "DEFAULT x'ff00'",
         "BOOL DEFAULT TRUE", "DEFAULT (+3)", "DEFAULT '4'", "REFERENCES plain ON DELETE SET DEFAULT"]


def show(value, declared):
    if value is None:
        return "NULL"
    if isinstance(value, (int, float)):
        if "BOOL" in declared:
            return "'true'" if value else "'false'"
        return f"'{value}'" if "TIME" in declared else f"{Decimal(str(value)).normalize():f}"
    if isinstance(value, bytes):
        return f"'\\x{value.hex()}'"
    if len(value) > 4096:
        value = f"{value[:100]}… sha256:{hashlib.sha256(value.encode()).hexdigest()[:24]}"
    return f"'{value}'"


def save(name):
    """Copies the files as they are now, and lets SQLite recover a second copy."""
    for path in list(Path().glob("live*")):
        for copy in (f"{name}.db", "recovered"):
            shutil.copy(path, path.name.replace("live", copy))
    Path("recovered-shm").unlink(missing_ok=True)
    db, lines = sqlite3.connect("recovered"), []
    for (table,) in db.execute("SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite%'"):
        columns = [column for column in db.execute(f'PRAGMA table_xinfo("{table}")') if column[6] != 2]
        marks = {key[3]: "->" for key in db.execute(f'PRAGMA foreign_key_list("{table}")')}
        lines.append(f"{table}: " + ", ".join(column[1] + marks.get(column[1], "") for column in columns))
        names = ", ".join(f'"{column[1]}"' for column in columns)
        for row in db.execute(f'SELECT {names} FROM "{table}"'):
            lines.append("  " + ", ".join(show(value, column[2]) for value, column in zip(row, columns)))
    db.close()
    Path(f"{name}.txt").write_text("".join(line + "\n" for line in lines), encoding="utf-8")
    for path in list(Path().glob("recovered*")):
        path.unlink()


def start(pragmas):
    for path in list(Path().glob("live*")):
        path.unlink()
    db = sqlite3.connect("live", isolation_level=None)
    db.executescript(f"PRAGMA synchronous = OFF; {pragmas}; PRAGMA cache_size = 1")
    return db


def change(db, rows):
    """Leaves a transaction open, with more pages than the cache holds."""
    db.execute("BEGIN")
    for _ in range(rows):
        n = random.choice([0, 1, 0.5, random.getrandbits(random.randrange(8, 63)) * random.choice([-1, 1])])
        size = random.choice([0, 5, 5, random.randrange(90, 110), random.randrange(465, 485), random.randrange(4500)])
        body = "".join(random.choices("abc", k=size))
        db.execute("INSERT INTO plain (n, body) VALUES (?, ?)", (n, body))
        db.execute("INSERT INTO keyed (body, n, id) VALUES (?, ?, ?)", (body, n, random.getrandbits(40)))
    db.execute("DELETE FROM plain WHERE id % 7 = ?", (random.randrange(7),))
    db.execute("UPDATE keyed SET body = 'new' WHERE id % 5 = ?", (random.randrange(5),))


random.seed(0)
for name, pragmas in {
    "journal": "PRAGMA page_size = 512; PRAGMA synchronous = NORMAL",
    "unflushed": "PRAGMA page_size = 1024; PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = PERSIST",
    "wal": "PRAGMA page_size = 512; PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0",
    "large": "PRAGMA page_size = 65536",
}.items():
    db = start(pragmas)
    db.executescript(SCHEMA)
    change(db, 25)
    for number, column in enumerate(ADDED):
        for table in ("plain", "keyed", '"odd (name"'):
            db.execute(f"ALTER TABLE {table} ADD added{number} {column}")
    db.execute("COMMIT")
    save(f"{name}-committed")
    db.execute("PRAGMA wal_checkpoint")
    change(db, 2)
    db.execute("COMMIT")
    change(db, 25)
    save(f"{name}-open")
    db.close()

db = start("PRAGMA page_size = 512; BEGIN")
db.execute("CREATE TABLE first AS SELECT zeroblob(50000)")
save("first-open")
db.close()

sqlite3.connect("utf16").executescript("PRAGMA encoding = 'UTF-16'; CREATE TABLE t (a)")
sqlite3.connect("unread").executescript("""
    PRAGMA synchronous = OFF; CREATE VIRTUAL TABLE search USING fts5(a); INSERT INTO search VALUES ('x'), ('y');
    CREATE TABLE computed AS SELECT 1; ALTER TABLE computed ADD b DEFAULT (CAST(1 AS TEXT))""")
sqlite3.connect("many").executescript("""
    PRAGMA synchronous = OFF;
    CREATE TABLE t AS WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT 250001) SELECT 1 FROM n""")
