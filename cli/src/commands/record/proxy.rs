//! Forwards the requests of clients to one application, and records them as the application sees them.

use std::collections::BTreeSet;
use std::io::{self, BufReader, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream, ToSocketAddrs};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, SystemTime};

use super::archive::{self, Archive};
use super::message::{Answer, Message, Request};
use crate::problem::Problem;

pub(super) const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const MOST_NOTES: usize = 10;

/// The only server to which the proxy connects.
pub(super) struct Application {
    /// The host, with the port if the user has given one.
    authority: String,
    address: SocketAddr,
}

/// Splits an authority into its host and its port.
fn split_port(authority: &str) -> (&str, Option<u16>) {
    match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
        Some((host, port)) => (host, port.parse().ok()),
        None => (authority, Some(80)),
    }
}

impl Application {
    /// Checks that the application accepts connections.
    pub(super) fn at(url: &str) -> Result<Application, Problem> {
        let refused = |problem: &str| Problem::new(format!("--url {url}: {problem}"));
        if url.starts_with("https://") {
            return Err(refused(
                "the recorder speaks only plain HTTP; give the application's own port, or save a HAR file in the browser",
            ));
        }
        let authority = url.strip_prefix("http://").unwrap_or(url).trim_end_matches('/');
        let (host, port) = split_port(authority);
        let Some(port) = port.filter(|_| !host.is_empty() && !host.contains(['/', '@', '?']))
        else {
            return Err(refused("write only a host and a port, such as http://localhost:8000"));
        };
        let addresses = (host.trim_matches(['[', ']']), port).to_socket_addrs();
        let mut addresses = addresses.map_err(|it| refused(&format!("{it}; correct the host")))?;
        let address = addresses
            .find(|address| TcpStream::connect_timeout(address, CONNECT_TIMEOUT).is_ok())
            .ok_or_else(|| refused("nothing listens there; start the application first"))?;
        Ok(Application { authority: authority.to_owned(), address })
    }

    pub(super) fn host(&self) -> &str {
        split_port(&self.authority).0
    }

    fn is_called(&self, authority: &str) -> bool {
        let (host, port) = split_port(authority);
        let is_alias = LOOPBACK.contains(&host) && self.address.ip().is_loopback();
        port == Some(self.address.port()) && (is_alias || host.eq_ignore_ascii_case(self.host()))
    }
}

pub(super) struct Proxy {
    pub(super) application: Application,
    port: u16,
    state: Mutex<State>,
}

struct State {
    /// `None` after the end of the recording.
    archive: Option<Archive>,
    /// The error that has ended the recording.
    error: Option<io::Error>,
    notes: BTreeSet<String>,
}

type Connection = BufReader<TcpStream>;

impl Proxy {
    pub(super) fn new(application: Application, port: u16, archive: Archive) -> Proxy {
        let state = State { archive: Some(archive), error: None, notes: BTreeSet::new() };
        Proxy { application, port, state: Mutex::new(state) }
    }

    /// Serves each connection in a thread, until the process ends.
    pub(super) fn serve(self: &Arc<Self>, listener: TcpListener) {
        let proxy = Arc::clone(self);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let proxy = Arc::clone(&proxy);
                // An error means that the client has gone.
                thread::spawn(move || proxy.converse(BufReader::new(client)).ok());
            }
        });
    }

    /// Ends the recording. Returns whether it has entries, and notes on the requests that it lacks.
    pub(super) fn finish(&self) -> io::Result<(bool, Vec<String>)> {
        let mut state = self.state();
        let has_entries = state.archive.take().is_some_and(|archive| archive.has_entries());
        state.error.take().map_or(Ok((has_entries, state.notes.iter().cloned().collect())), Err)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_called(&self, authority: &str) -> bool {
        matches!(split_port(authority), (host, port) if LOOPBACK.contains(&host) && port == Some(self.port))
    }

    /// Tells the client and the user why a request is not recorded. The connection must end then.
    fn refuse(&self, client: &mut Connection, status: u16, problem: String) -> io::Result<()> {
        let mut answer = Answer::own(status, &problem);
        answer.message.set("Connection", "close");
        let mut state = self.state();
        if state.notes.len() < MOST_NOTES {
            state.notes.insert(format!("not recorded: {problem}"));
        }
        drop(state);
        answer.write(client.get_mut())
    }

    fn converse(&self, mut client: Connection) -> io::Result<()> {
        client.get_ref().set_nodelay(true)?;
        loop {
            let mut request = match Request::read_head(&mut client) {
                Ok(Some(request)) => request,
                Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                    return self.refuse(&mut client, 400, error.to_string());
                }
                end => return end.map(drop),
            };
            if let Some(other) = self.other_host(&mut request) {
                let problem = format!(
                    "{other} is not the application; to reach it directly, add it to NO_PROXY"
                );
                return self.refuse(&mut client, 403, problem);
            }
            // Some clients open a tunnel even for plain HTTP. The proxy reads the requests in it.
            if request.method == "CONNECT" {
                client.get_mut().write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
                continue;
            }
            if request.message.has("expect", "100-continue") {
                client.get_mut().write_all(b"HTTP/1.1 100 Continue\r\n\r\n")?;
            }
            let path = request.target.split('?').next().unwrap_or_default();
            let (name, is_last) = (format!("{} {path}", request.method), request.is_last);
            if let Err(error) = request.message.read_body(&mut client, false) {
                return self.refuse(&mut client, 400, format!("{name}: {error}"));
            }
            let (mut answer, stream) = match self.forward(request) {
                Ok(forwarded) => forwarded,
                Err(error) => return self.refuse(&mut client, 502, format!("{name}: {error}")),
            };
            if let Some(server) = stream {
                answer.write(client.get_mut())?;
                return join(client, server);
            }
            answer.message.remove(&["keep-alive"]);
            answer.message.set("Connection", if is_last { "close" } else { "keep-alive" });
            answer.write(client.get_mut())?;
            if is_last {
                return Ok(());
            }
        }
    }

    /// Takes the host out of a request to a proxy. Returns it if it is neither the application nor the recorder.
    fn other_host(&self, request: &mut Request) -> Option<String> {
        let rest = request.target.split_once("://").map_or(&*request.target, |(_, rest)| rest);
        if request.target.starts_with(['/', '*']) {
            return None;
        }
        let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        if !self.is_called(authority) && !self.application.is_called(authority) {
            return Some(authority.to_owned());
        }
        request.target = format!("/{}", target.strip_prefix('/').unwrap_or(target));
        None
    }

    /// Returns the answer, with the connection to the application if a stream follows it.
    #[expect(clippy::disallowed_methods, reason = "a recording has real times")]
    fn forward(&self, mut request: Request) -> io::Result<(Answer, Option<Connection>)> {
        let (started, authority) = (SystemTime::now(), &self.application.authority);
        let origin = format!("http://{authority}");
        let sent = &mut request.message;
        // Any other name stays, so that the application still refuses the hosts that it does not know.
        let own = sent.get("host").filter(|it| self.is_called(it)).map(|it| format!("http://{it}"));
        if own.is_some() || sent.get("host").is_none() {
            sent.set("Host", authority);
        }
        if let Some(own) = &own {
            move_links(sent, own, &origin);
            // Forms and queries send the links of a page back in this encoding.
            let [own, origin] = [own, &origin].map(|it| it.replace(':', "%3A").replace('/', "%2F"));
            move_links(sent, &own, &origin);
            request.target = request.target.replace(&own, &origin);
        }
        sent.remove(&["expect", "keep-alive", "proxy-connection", "proxy-authorization"]);
        if !sent.has("upgrade", "websocket") {
            sent.remove(&["upgrade", "http2-settings"]);
            sent.set("Connection", "close");
        }
        // Answers must have bodies, and these must be readable.
        sent.set("Accept-Encoding", "identity");
        if request.method == "GET" {
            sent.remove(&["if-none-match", "if-modified-since"]);
        }

        let server = TcpStream::connect_timeout(&self.application.address, CONNECT_TIMEOUT)?;
        let mut server = BufReader::new(server);
        // A server may answer and close before it has read a large body.
        let written = request.write(server.get_mut());
        let mut answer =
            Answer::read_head(&mut server).map_err(|it| written.err().unwrap_or(it))?;
        if answer.status == 101 || answer.message.has("content-type", "event-stream") {
            return Ok((answer, Some(server)));
        }
        if request.method != "HEAD" && ![204, 304].contains(&answer.status) {
            answer.message.read_body(&mut server, true)?;
        }
        let entry = archive::entry(started, &origin, &request, &answer);
        let mut state = self.state();
        if let Some(Err(error)) = state.archive.as_mut().map(|archive| archive.add(&entry)) {
            (state.archive, state.error) = (None, Some(error));
        }
        drop(state);
        if let Some(own) = &own {
            move_links(&mut answer.message, &origin, own);
            free_cookies(&mut answer.message);
        }
        Ok((answer, None))
    }
}

/// Replaces an origin in the headers and the text of a message, so that a browser stays with the recorder.
fn move_links(message: &mut Message, from: &str, to: &str) {
    let moved = |text: &str| {
        let mut parts = text.split(from);
        let mut moved = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            // `http://localhost:80` is also the start of `http://localhost:8025`.
            let continues =
                part.starts_with(|c: char| c.is_ascii_alphanumeric() || ":-".contains(c));
            moved.extend([if continues { from } else { to }, part]);
        }
        moved
    };
    message.headers.iter_mut().for_each(|(_, value)| *value = moved(value));
    if let Some(text) = message.text().filter(|text| text.contains(from)) {
        message.set_body(moved(text).into_bytes());
    }
}

/// Removes the domain of cookies, for which the client would refuse them.
fn free_cookies(message: &mut Message) {
    for (_, cookie) in
        message.headers.iter_mut().filter(|it| it.0.eq_ignore_ascii_case("set-cookie"))
    {
        let is_domain = |part: &str| part.trim().to_ascii_lowercase().starts_with("domain=");
        let parts =
            cookie.split(';').enumerate().filter(|(nth, part)| *nth == 0 || !is_domain(part));
        *cookie = Vec::from_iter(parts.map(|(_, part)| part)).join(";");
    }
}

/// Passes the bytes of a WebSocket or an event stream in both directions, unrecorded.
fn join(mut client: Connection, mut server: Connection) -> io::Result<()> {
    let (mut to_client, mut to_server) =
        (client.get_ref().try_clone()?, server.get_ref().try_clone()?);
    thread::spawn(move || {
        io::copy(&mut client, &mut to_server).ok();
        to_server.shutdown(Shutdown::Both)
    });
    io::copy(&mut server, &mut to_client).ok();
    to_client.shutdown(Shutdown::Both)
}
