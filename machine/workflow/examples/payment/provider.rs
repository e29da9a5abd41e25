//! A small payment provider on the loopback interface, which charges each idempotency key once.
//!
//! It never answers its first call, so that the caller can be killed after the charge and before its
//! record.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;

use crate::processes::{Result, TIME_LIMIT};

/// The receipt of the first charge.
const FIRST_RECEIPT: usize = 1001;
const MAX_REQUEST_BYTES: u64 = 4_096;

/// A call that the provider has carried out.
pub struct Call {
    pub key: String,
    pub cents: u64,
    pub receipt: usize,
    /// False if the key was charged before.
    pub is_new: bool,
}

/// Starts the provider. Returns its address, and its calls.
pub fn start() -> Result<(SocketAddr, Receiver<Call>)> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?;
    let (calls, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut provider = Provider { charged: Vec::new(), unanswered: None, calls };
        for stream in listener.incoming().flatten() {
            if let Err(error) = provider.serve(stream) {
                eprintln!("the provider has dropped a call: {error}");
            }
        }
    });
    Ok((address, receiver))
}

struct Provider {
    /// The key of each charge, in the order of the receipts.
    charged: Vec<String>,
    /// The connection of the first call, which stays open.
    unanswered: Option<TcpStream>,
    calls: Sender<Call>,
}

impl Provider {
    fn serve(&mut self, mut stream: TcpStream) -> Result<()> {
        let (key, cents) = read_request(&stream)?;
        let known = self.charged.iter().position(|charged| *charged == key);
        let receipt = FIRST_RECEIPT + known.unwrap_or(self.charged.len());
        if known.is_none() {
            self.charged.push(key.clone());
        }
        self.calls.send(Call { key, cents, receipt, is_new: known.is_none() })?;

        if self.unanswered.is_none() {
            self.unanswered = Some(stream);
            return Ok(());
        }
        let body = receipt.to_string();
        let head =
            format!("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {}", body.len());
        Ok(stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())?)
    }
}

/// Reads the idempotency key and the cents of a request.
fn read_request(stream: &TcpStream) -> Result<(String, u64)> {
    stream.set_read_timeout(Some(TIME_LIMIT))?;
    let mut reader = BufReader::new(stream.take(MAX_REQUEST_BYTES));
    let (mut key, mut length) = (None, 0);
    for line in reader.by_ref().lines().skip(1) {
        let line = line?;
        let Some((name, value)) = line.split_once(':') else { break };
        if name.eq_ignore_ascii_case("Idempotency-Key") {
            key = Some(value.trim().to_owned());
        } else if name.eq_ignore_ascii_case("Content-Length") {
            length = value.trim().parse()?;
        }
    }
    let mut body = String::new();
    reader.take(length).read_to_string(&mut body)?;
    Ok((key.ok_or("the request has no Idempotency-Key")?, body.parse()?))
}
