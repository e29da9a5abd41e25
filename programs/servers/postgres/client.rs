//! A client for the simple queries of PostgreSQL's protocol, with a pool of connections.

use std::cell::RefCell;
use std::io::{self, ErrorKind};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Longest time for a connection or a query.
const TIMEOUT: Duration = Duration::from_secs(1);
const VERSION: u32 = 3 << 16;

thread_local! {
    static IDLE: RefCell<Vec<Connection>> = const { RefCell::new(Vec::new()) };
}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    /// Takes an idle connection to `db-0`, or opens one.
    pub async fn get() -> io::Result<Connection> {
        if let Some(idle) = IDLE.with_borrow_mut(Vec::pop) {
            return Ok(idle);
        }
        let stream = timeout(TIMEOUT, TcpStream::connect("db-0:5432")).await??;
        let mut connection = Connection(BufReader::new(stream));
        let startup = [&VERSION.to_be_bytes()[..], b"user\0postgres\0\0"].concat();
        connection.exchange(b"", &startup).await?;
        Ok(connection)
    }

    /// Returns a connection without an open transaction to the pool.
    pub fn release(self) {
        IDLE.with_borrow_mut(|idle| idle.push(self));
    }

    /// Runs statements. Returns the first column of their rows.
    ///
    /// After an error of the kind `Deadlock` the transaction has been rolled back. After any other, its outcome
    /// is unknown.
    pub async fn query(&mut self, statements: &str) -> io::Result<Vec<String>> {
        self.exchange(b"Q", &[statements.as_bytes(), b"\0"].concat()).await
    }

    async fn exchange(&mut self, kind: &[u8], body: &[u8]) -> io::Result<Vec<String>> {
        let message = [kind, &(body.len() as u32 + 4).to_be_bytes(), body].concat();
        let rows = timeout(TIMEOUT, async {
            self.0.write_all(&message).await?;
            self.rows().await
        });
        let rows = rows.await.unwrap_or_else(|elapsed| Err(elapsed.into()));
        // The other connections are probably broken, too.
        if rows.as_ref().is_err_and(|error| error.kind() != ErrorKind::Deadlock) {
            IDLE.take();
        }
        rows
    }

    /// Reads messages until the server is ready for the next query.
    async fn rows(&mut self) -> io::Result<Vec<String>> {
        let mut rows = Ok(Vec::new());
        loop {
            let kind = self.0.read_u8().await?;
            let mut body = vec![0; self.0.read_u32().await? as usize - 4];
            self.0.read_exact(&mut body).await?;
            match (kind, &mut rows) {
                // The number of columns and the length of the only one precede its text.
                (b'D', Ok(rows)) => rows.push(String::from_utf8_lossy(&body[6..]).into_owned()),
                (b'E', _) => rows = Err(error_of(&String::from_utf8_lossy(&body))),
                (b'Z', _) => return rows,
                _ => {}
            }
        }
    }
}

fn error_of(fields: &str) -> io::Error {
    // These codes are a serialization failure and a deadlock.
    let is_conflict = fields.split('\0').any(|field| ["C40001", "C40P01"].contains(&field));
    io::Error::new(if is_conflict { ErrorKind::Deadlock } else { ErrorKind::Other }, fields)
}
