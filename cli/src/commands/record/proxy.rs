//! Forwards the requests of clients to one application, and records them as the application sees them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufReader, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream, ToSocketAddrs};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, SystemTime};

use serde_json::Value;
use stormglass_http::body::{self, Framing};
use stormglass_http::url::{self, Absolute};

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
    pub(super) host: String,
    address: SocketAddr,
}

/// True if an authority has this port, and one of these hosts.
fn is_at(authority: &str, hosts: &[&str], port: u16) -> bool {
    Absolute::parse(authority).is_some_and(|it| {
        !it.has_user && hosts.contains(&&*it.host) && it.port.unwrap_or(80) == port
    })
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
        let is_bare = |it: &Absolute| !it.has_user && it.target.trim_matches('/').is_empty();
        let Some(Absolute { host, port, .. }) = Absolute::parse(url).filter(is_bare) else {
            return Err(refused("write only a host and a port, such as http://localhost:8000"));
        };
        let addresses = (host.trim_matches(['[', ']']), port.unwrap_or(80)).to_socket_addrs();
        let mut addresses = addresses.map_err(|it| refused(&format!("{it}; correct the host")))?;
        let address = addresses
            .find(|address| TcpStream::connect_timeout(address, CONNECT_TIMEOUT).is_ok())
            .ok_or_else(|| refused("nothing listens there; start the application first"))?;
        let authority = port.map_or(host.clone(), |port| format!("{host}:{port}"));
        Ok(Application { authority, host, address })
    }

    /// Its host, and the other names of that host.
    fn hosts(&self) -> Vec<&str> {
        let aliases =
            LOOPBACK.into_iter().filter(|it| self.address.ip().is_loopback() && *it != self.host);
        aliases.chain([&*self.host]).collect()
    }

    fn is_called(&self, authority: &str) -> bool {
        is_at(authority, &self.hosts(), self.address.port())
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
    /// The entries of the requests whose streamed answers have not ended, by their times. They have the status 0.
    unanswered: BTreeMap<SystemTime, Value>,
}

type Connection = BufReader<TcpStream>;

/// The answer of the application.
enum Forwarded {
    Whole(Answer),
    /// The client has got it line by line, and its connection must end.
    Sent,
    /// The head of a WebSocket or an event stream, and the connection with the rest.
    Stream(Answer, Connection),
}

impl Proxy {
    pub(super) fn new(application: Application, port: u16, archive: Archive) -> Proxy {
        let state = State {
            archive: Some(archive),
            error: None,
            notes: BTreeSet::new(),
            unanswered: BTreeMap::new(),
        };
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
        let unanswered = std::mem::take(&mut self.state().unanswered);
        unanswered.values().for_each(|entry| self.record(entry));
        let mut state = self.state();
        let has_entries = state.archive.take().is_some_and(|archive| archive.has_entries());
        state.error.take().map_or(Ok((has_entries, state.notes.iter().cloned().collect())), Err)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_called(&self, authority: &str) -> bool {
        is_at(authority, &LOOPBACK, self.port)
    }

    /// Tells the client and the user why a request is not recorded. The connection must end then.
    fn refuse(&self, client: &mut Connection, status: u16, problem: String) -> io::Result<()> {
        let mut answer = Answer::own(status, &problem);
        answer.message.set("Connection", "close");
        self.note(&problem);
        answer.write(client.get_mut())
    }

    fn note(&self, problem: &str) {
        let mut state = self.state();
        if state.notes.len() < MOST_NOTES {
            state.notes.insert(format!("not recorded: {problem}"));
        }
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
            let (name, is_last) = (request.name(), request.is_last);
            let framing = Framing::of_request(&request.message.headers);
            if let Err(error) = request.message.read_body(framing, &mut client, &mut io::sink()) {
                return self.refuse(&mut client, 400, format!("{name}: {error}"));
            }
            let mut answer = match self.forward(request, client.get_mut()) {
                Ok(Forwarded::Whole(answer)) => answer,
                Ok(Forwarded::Sent) => return Ok(()),
                Ok(Forwarded::Stream(head, server)) => {
                    head.write(client.get_mut())?;
                    return join(client, server);
                }
                Err(error) => return self.refuse(&mut client, 502, format!("{name}: {error}")),
            };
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

    #[expect(clippy::disallowed_methods, reason = "a recording has real times")]
    fn forward(&self, mut request: Request, client: &mut TcpStream) -> io::Result<Forwarded> {
        let (started, origin) =
            (SystemTime::now(), format!("http://{}", self.application.authority));
        let own = self.redirect(&mut request, &origin);

        let server = TcpStream::connect_timeout(&self.application.address, CONNECT_TIMEOUT)?;
        let mut server = BufReader::new(server);
        // A server may answer and close before it has read a large body.
        let written = request.write(server.get_mut());
        let mut answer =
            Answer::read_head(&mut server).map_err(|it| written.err().unwrap_or(it))?;
        let record =
            |answer: &Answer| self.record(&archive::entry(started, &origin, &request, answer));
        let received = &answer.message;
        if answer.status == 101
            || request.method == "GET" && received.has("content-type", "event-stream")
        {
            // With its head in the recording, each report can name the request as dropped.
            record(&answer);
            return Ok(Forwarded::Stream(answer, server));
        }
        let framing =
            Framing::of_response(request.method == "HEAD", answer.status, &received.headers);
        let has_lines = received.get("content-type").is_some_and(body::has_lines);
        if has_lines {
            answer.message.set("Connection", "close");
            free_cookies(&mut answer.message);
            let entry = archive::entry(
                started,
                &origin,
                &request,
                &Answer::own(0, "the answer has not ended"),
            );
            self.state().unanswered.insert(started, entry);
            if answer
                .write(client)
                .and_then(|()| answer.message.read_body(framing, &mut server, client))
                .is_err()
            {
                return Ok(Forwarded::Sent);
            }
            self.state().unanswered.remove(&started);
        } else {
            answer.message.read_body(framing, &mut server, &mut io::sink())?;
        }
        if !answer.message.decompress() {
            self.note(&format!("the answer to {} cannot be decompressed", request.name()));
        }
        record(&answer);
        if let Some(own) = &own {
            self.lead_back(&mut answer.message, own);
        }
        Ok(if has_lines { Forwarded::Sent } else { Forwarded::Whole(answer) })
    }

    /// Addresses a request to the application at this origin. Returns the origin of the recorder, if it was sent there.
    fn redirect(&self, request: &mut Request, origin: &str) -> Option<String> {
        let sent = &mut request.message;
        // Any other name stays, so that the application still refuses the hosts that it does not know.
        let own = sent.get("host").filter(|it| self.is_called(it)).map(|it| format!("http://{it}"));
        if own.is_some() || sent.get("host").is_none() {
            sent.set("Host", &self.application.authority);
        }
        if let Some(own) = &own {
            move_links(sent, own, origin);
            // Forms and queries send the links of a page back in this encoding.
            let [own, origin] = [own.as_str(), origin].map(url::encode);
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
        own
    }

    /// Lets the links and cookies of an answer lead to the recorder at its `own` origin.
    fn lead_back(&self, answer: &mut Message, own: &str) {
        for host in self.application.hosts() {
            let origin = format!(
                "http://{host}{}",
                &self.application.authority[self.application.host.len()..]
            );
            move_links(answer, &origin, own);
            // PHP escapes each slash in JSON, and also each colon in a pattern.
            let both = [&*origin, own].map(|it| it.replace('/', "\\/"));
            for [origin, own] in [both.clone().map(|it| it.replace(':', "\\:")), both] {
                move_links(answer, &origin, &own);
            }
        }
        free_cookies(answer);
    }

    fn record(&self, entry: &Value) {
        let mut state = self.state();
        if let Some(Err(error)) = state.archive.as_mut().map(|archive| archive.add(entry)) {
            (state.archive, state.error) = (None, Some(error));
        }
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
