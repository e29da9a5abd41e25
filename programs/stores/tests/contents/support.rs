//! Real servers, and connections to them.

use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use stormglass_stores::{Address, Cell, Contents, Error, Read, Reader};

/// A process that ends with its test.
pub struct Server(pub Child);

impl Server {
    /// Starts the command, and waits until the server at the URL gives a final answer.
    #[allow(clippy::disallowed_methods, reason = "waits for a real server")]
    pub fn start(command: &mut Command, url: &str) -> Self {
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let mut server = Self(child.expect("the server is installed"));
        let address = Address::parse(url).unwrap();
        while talk(&address).is_none_or(|(read, _)| matches!(read, Err(Error::NotReady(_)))) {
            assert_eq!(server.0.try_wait().unwrap(), None, "{command:?} has ended");
            std::thread::sleep(Duration::from_millis(50));
        }
        server
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // PostgreSQL ends its children on SIGQUIT, and Redis has none.
        let _ = Command::new("sh").arg("-c").arg(format!("kill -QUIT {}", self.0.id())).status();
        let _ = self.0.wait();
    }
}

pub fn free_port() -> u16 {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port()
}

/// Runs a command to its successful end, and returns its output.
pub fn run(command: &mut Command) -> String {
    let output = command.output().expect("the program is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the result and the server's bytes, or nothing if the connection fails.
pub fn talk(address: &Address) -> Option<(Result<Read, Error>, Vec<u8>)> {
    let mut stream = TcpStream::connect((&*address.host, address.port)).ok()?;
    let (mut reader, mut received, mut buffer) = (Reader::new(address), Vec::new(), vec![0; 65536]);
    loop {
        stream.write_all(reader.to_send()).ok()?;
        reader.sent(reader.to_send().len());
        let count = stream.read(&mut buffer).ok().filter(|count| *count > 0)?;
        received.extend(&buffer[..count]);
        if let Some(result) = reader.receive(&buffer[..count]).transpose() {
            let _ = stream.write_all(reader.to_send());
            return Some((result, received));
        }
    }
}

pub fn read(url: &str) -> Result<Read, Error> {
    talk(&Address::parse(url).unwrap()).expect("the server answers").0
}

/// Prints each table as its name and columns, and then its rows. Texts are in quotes.
pub fn print(contents: &Contents) -> String {
    let mut text = String::new();
    for (name, table) in &contents.tables {
        writeln!(text, "{name}: {}", table.columns.join(", ")).unwrap();
        for row in &table.rows {
            assert_eq!(row.len(), table.columns.len());
            let quoted = |cell: &Cell| match cell {
                Cell::Text(text) => format!("'{text}'"),
                _ => cell.to_string(),
            };
            writeln!(text, "  {}", row.iter().map(quoted).collect::<Vec<_>>().join(", ")).unwrap();
        }
    }
    text
}

#[track_caller]
pub fn contents(read: Result<Read, Error>) -> Contents {
    match read {
        Ok(Read::Contents(contents)) => contents,
        other => panic!("{other:?}"),
    }
}
