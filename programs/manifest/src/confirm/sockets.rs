//! Requests and readings over real connections.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{TcpStream, ToSocketAddrs as _};
use std::time::{Duration, Instant};

use stormglass_decoders::secrets::masked;
use stormglass_http::{Response, ResponseReader};
use stormglass_process::internal::{Failure, HttpRequest, Url};
use stormglass_stores::{Address, Cell, Contents, Read, Reader};

use crate::flows::stores::Stores;
use stormglass_oracle::data::snapshot::Snapshot;

pub(super) const POLL: Duration = Duration::from_millis(200);
/// The time for a connection, and for each answer of a database.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Most bytes of an answer.
const LARGEST: usize = 16 << 20;

pub(super) fn connect(host: &str, port: u16) -> io::Result<TcpStream> {
    let mut result = Err(ErrorKind::AddrNotAvailable.into());
    for address in (host.trim_matches(['[', ']']), port).to_socket_addrs()? {
        result = result.or_else(|_| TcpStream::connect_timeout(&address, TIMEOUT));
    }
    result.and_then(|it| it.set_nodelay(true).map(|()| it))
}

/// Waits for an application, which may start only now that its database is there.
pub(super) fn await_server(url: &Url, wait: Duration) -> Result<(), String> {
    let start = Instant::now();
    while let Err(error) = connect(&url.host, url.port) {
        if start.elapsed() > wait {
            return Err(format!(
                "--url: {}: {error}; start the application, or raise --wait",
                url.authority()
            ));
        }
        std::thread::sleep(POLL);
    }
    Ok(())
}

pub(super) fn send(request: &HttpRequest, wait: Duration) -> Result<Response, Failure> {
    let start = Instant::now();
    let failure = |error: io::Error| match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut => Failure::TimedOut,
        _ => Failure::Broken(error.to_string()),
    };
    let mut stream = connect(&request.url.host, request.url.port)
        .map_err(|it| Failure::NotSent(it.to_string()))?;
    stream
        .set_write_timeout(Some(wait))
        .and_then(|()| stream.write_all(&request.bytes()))
        .map_err(failure)?;
    let (mut reader, mut bytes, mut block) = (ResponseReader::default(), Vec::new(), [0; 1 << 14]);
    while let Some(left) = wait.checked_sub(start.elapsed()).filter(|it| !it.is_zero()) {
        let count = stream
            .set_read_timeout(Some(left))
            .and_then(|()| stream.read(&mut block))
            .map_err(failure)?;
        bytes.extend(&block[..count]);
        match reader.read(&bytes, request.method == "HEAD", count == 0).map_err(Failure::Broken)? {
            Some(response) => return Ok(response),
            None if count == 0 || bytes.len() > LARGEST => {
                return Err(Failure::Broken("the answer is incomplete".to_owned()));
            }
            None => {}
        }
    }
    Err(Failure::TimedOut)
}

/// A text without digits may count as a state. The kept study has such a state masked if it is a secret.
fn with_masked_states(mut contents: Contents) -> Contents {
    for cell in contents.tables.values_mut().flat_map(|it| &mut it.rows).flatten() {
        if let Cell::Text(text) = cell
            && !text.contains(|it: char| it.is_ascii_digit())
        {
            *text = masked(text);
        }
    }
    contents
}

/// Reads all data of a database, past the proxy. The tables of a finding get its `names`.
pub(super) fn read_data(
    address: &Address,
    stores: &Stores,
    names: &BTreeSet<String>,
) -> Result<Snapshot, String> {
    let read = || -> Result<_, Box<dyn std::error::Error>> {
        let (mut stream, mut reader, mut block) = (
            connect(&address.host, address.port)?,
            Reader::new(address, &stores.counted),
            [0; 1 << 14],
        );
        stream.set_read_timeout(Some(TIMEOUT))?;
        loop {
            stream.write_all(reader.to_send())?;
            reader.sent(reader.to_send().len());
            let count = Some(stream.read(&mut block)?)
                .filter(|it| *it > 0)
                .ok_or("the server has closed the connection")?;
            match reader.receive(&block[..count]).map_err(|it| it.to_string())? {
                Some(Read::Contents(mut contents)) => {
                    contents.adopt_names(names);
                    return Ok(with_masked_states(contents));
                }
                Some(_) => return Err("the URL names no database".into()),
                None => {}
            }
        }
    };
    let mut snapshot = Snapshot::default();
    stores.add_server(
        &mut snapshot,
        address,
        read().map_err(|error| {
            format!("--database: {address}: {error}; check the address and the login")
        })?,
    );
    Ok(snapshot)
}
