//! Pulls from servers on loopback.

mod real;
mod scripted;

use std::io::{self, BufRead as _, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};

/// `me:secret` in base64.
const LOGIN: &str = "bWU6c2VjcmV0";

/// Passes each connection to a function. Returns the address.
fn listen(mut serve: impl FnMut(TcpStream) -> io::Result<()> + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || listener.incoming().flatten().for_each(|it| drop(serve(it))));
    address
}

/// Answers one request of HTTP, which the function gets as a whole.
fn answer(stream: impl Read + Write, respond: impl FnOnce(&str) -> Vec<u8>) -> io::Result<()> {
    let (mut stream, mut request) = (BufReader::new(stream), String::new());
    if !stream.fill_buf()?.first().is_some_and(u8::is_ascii_uppercase) {
        return Ok(());
    }
    while stream.read_line(&mut request)? > 2 {}
    let length = number_after(&request, "content-length: ");
    stream.by_ref().take(length as u64).read_to_string(&mut request)?;
    stream.get_mut().write_all(&respond(&request))?;
    stream.get_mut().flush()
}

/// 0 if the request lacks the text.
fn number_after(request: &str, text: &str) -> usize {
    request
        .split_once(text)
        .map_or(0, |it| it.1.split(['-', '\r']).next().unwrap().parse().unwrap())
}

/// `head` is the status, and further lines.
fn response(head: &str, body: &[u8]) -> Vec<u8> {
    let length = body.len();
    [
        format!("HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n")
            .as_bytes(),
        body,
    ]
    .concat()
}
