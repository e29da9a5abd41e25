//! A database that grows. It opens after each restart, and has no gaps.

use redb::{Database, Error, ReadableTable as _, ReadableTableMetadata as _, TableDefinition};
use users::rounds;

const TABLE: TableDefinition<u64, &[u8]> = TableDefinition::new("records");

/// A new database gets its name once it is complete.
fn open() -> Result<Database, Error> {
    if std::fs::exists("/records")? {
        return Ok(Database::open("/records")?);
    }
    let _ = std::fs::remove_file("/new");
    let database = Database::create("/new")?;
    append(&database)?;
    std::fs::rename("/new", "/records")?;
    std::fs::File::open("/")?.sync_all()?;
    Ok(database)
}

/// The records are so large that the rounds outgrow the first length of the file.
fn append(database: &Database) -> Result<(), Error> {
    let transaction = database.begin_write()?;
    let mut table = transaction.open_table(TABLE)?;
    let next = table.last()?.map_or(0, |(key, _)| key.value() + 1);
    assert_eq!(table.len()?, next, "a record is missing");
    table.insert(next, &[7; 30_000][..])?;
    drop(table);
    Ok(transaction.commit()?)
}

fn main() {
    let database = open().unwrap();
    rounds(|| append(&database).unwrap())
}
