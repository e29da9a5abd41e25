//! Real servers, and connections to them.

use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use stormglass_stores::{Address, Cell, Contents, Counted, Error, Read, Reader};

/// A process that ends with its test, and the name of the signal that ends it.
pub struct Server(Child, &'static str);

impl Server {
    /// Starts the command, and waits until the server at the URL gives a final answer.
    #[allow(clippy::disallowed_methods, reason = "waits for a real server")]
    pub fn start(command: &mut Command, url: &str, signal: &'static str) -> Self {
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let mut server = Self(child.expect("the server is installed"), signal);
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
        let _ =
            Command::new("sh").arg("-c").arg(format!("kill -{} {}", self.1, self.0.id())).status();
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
    talk_with(address, &Counted::new())
}

/// The number of rows in a table that is only counted.
pub fn count(url: &str, table: &str) -> u64 {
    match talk_with(&Address::parse(url).unwrap(), &[table.to_owned()].into()).unwrap().0 {
        Ok(Read::Contents(contents)) => contents.counts[table],
        other => panic!("{other:?}"),
    }
}

fn talk_with(address: &Address, counted: &Counted) -> Option<(Result<Read, Error>, Vec<u8>)> {
    let mut stream = TcpStream::connect((&*address.host, address.port)).ok()?;
    let (mut reader, mut received, mut buffer) =
        (Reader::new(address, counted), Vec::new(), vec![0; 65536]);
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

/// Prints each table as its name and columns, and then its rows. Texts are in quotes. `->` marks foreign keys.
pub fn print(contents: &Contents) -> String {
    let mut text = String::new();
    for (name, table) in &contents.tables {
        assert!(table.foreign_keys.iter().all(|key| table.columns.contains(key)));
        let mark = |column| if table.foreign_keys.contains(column) { "->" } else { "" };
        let columns = Vec::from_iter(table.columns.iter().map(|name| name.clone() + mark(name)));
        writeln!(text, "{name}: {}", columns.join(", ")).unwrap();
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

/// Passes recorded bytes to a reader in pieces. Returns the result and the reader's bytes.
pub fn replay(
    address: &Address,
    received: &[u8],
    piece: usize,
) -> (Option<Result<Read, Error>>, Vec<u8>) {
    let mut reader = Reader::new(address, &Counted::new());
    let result = received.chunks(piece).find_map(|piece| reader.receive(piece).transpose());
    (result, reader.to_send().into())
}

/// Asserts that the splitting of the bytes does not matter, and that damaged bytes cause no panic.
pub fn assert_robust(address: &Address, received: &[u8]) {
    let whole = replay(address, received, usize::MAX);
    assert!(matches!(whole.0, Some(Ok(_))));
    for piece in [1, 7] {
        assert_eq!(replay(address, received, piece), whole);
    }
    assert_eq!(replay(address, &received[..received.len() - 1], 100).0, None);
    let is_rejected = |seed: &u64| {
        matches!(replay(address, &damaged(received, *seed), 100).0, Some(Err(Error::Broken(_))))
    };
    assert!((0..SEEDS).filter(is_rejected).count() > 0);
}

/// Number of damaged copies of each input.
pub const SEEDS: u64 = 200;

/// A generator of numbers below a bound.
pub fn rng(mut state: u64) -> impl FnMut(usize) -> usize {
    move |bound| {
        state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (state ^ state >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        ((mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb) >> 33) as usize % bound
    }
}

/// Changes, overwrites or removes bytes in a few places.
pub fn damaged(bytes: &[u8], seed: u64) -> Vec<u8> {
    let (mut bytes, mut below) = (bytes.to_vec(), rng(seed));
    for _ in 0..=below(4) {
        if bytes.is_empty() {
            break;
        }
        // Pages and files start with their headers.
        let at = match (below(bytes.len()), below(3)) {
            (at, 0) => (at / 512 * 512 + below(32)).min(at),
            (at, _) => at,
        };
        let end = bytes.len().min(at + 1 + below(9));
        match below(12) {
            0 => _ = bytes.drain(at..end),
            1 | 2 => bytes[at..end].fill(0xff),
            3 => bytes[at..end].fill(0),
            4..8 => bytes[at] ^= 1 << below(8),
            _ => bytes[at] = below(256) as u8,
        }
    }
    bytes
}
