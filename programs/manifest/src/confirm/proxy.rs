//! A proxy before a database, which breaks or holds one statement.

use std::collections::VecDeque;
use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use rustix::net::sockopt::set_socket_linger;
use stormglass_conversations::{Conversation, Message};
use stormglass_findings::Break;
use stormglass_stores::Address;

use super::sockets::connect;

/// It serves until its process ends. Clones refer to the same one.
#[derive(Clone, Default)]
pub(super) struct Proxy(Arc<(Mutex<State>, Condvar)>);

#[derive(Default)]
pub(super) struct State {
    /// The keys of the statements that are still to come, and the fault of the last one.
    trap: Option<(VecDeque<u64>, Break)>,
    /// Number of the statements of the latest trap that have come.
    pub(super) passed: usize,
    pub(super) is_sprung: bool,
    is_released: bool,
    /// Number of all messages of the application, and of those that it has understood.
    pub(super) messages: u64,
    pub(super) understood: u64,
}

/// One connection of the application.
#[derive(Default)]
struct Line {
    conversation: Conversation,
    /// The fault that takes the place of the next answer.
    fault: Option<Break>,
    /// The bytes that take the place of the next answer.
    replacement: Option<Vec<u8>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Proxy {
    pub(super) fn start(listen: SocketAddr, database: &Address) -> Result<Proxy, String> {
        // This comes first, so that the proxy cannot be its own database.
        let server = connect(&database.host, database.port).and_then(|it| it.peer_addr());
        let server = server
            .map_err(|error| format!("--database: {database}: {error}; start the database"))?;
        let listener = TcpListener::bind(listen)
            .map_err(|error| format!("--listen {listen}: {error}; name a free port"))?;
        let proxy = Proxy::default();
        let own = proxy.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let proxy = own.clone();
                thread::spawn(move || proxy.relay(&client, &TcpStream::connect(server)?));
            }
        });
        Ok(proxy)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.0.0)
    }

    /// Awaits the statements with these keys, and gives the last one a fault.
    pub(super) fn arm(&self, keys: &[u64], fault: &Break) {
        self.state().trap = Some((keys.iter().copied().collect(), fault.clone()));
    }

    /// Forgets the earlier trap.
    pub(super) fn reset(&self) {
        let mut state = self.state();
        (state.passed, state.is_sprung, state.is_released) = (0, false, false);
    }

    /// Waits for the statement. False if it does not come in time, or if the trap is released before.
    pub(super) fn await_statement(&self, wait: Duration) -> bool {
        let waited =
            self.0.1.wait_timeout_while(self.state(), wait, |it| !it.is_sprung && !it.is_released);
        waited.unwrap_or_else(PoisonError::into_inner).0.is_sprung
    }

    /// Removes the trap, and lets a held statement go on.
    pub(super) fn release(&self) {
        let mut state = self.state();
        (state.trap, state.is_released) = (None, true);
        self.0.1.notify_all();
    }

    fn fault_of(&self, message: &Message) -> Option<Break> {
        let (key, meaning, mut state) = (message.operation().key, message.meaning(), self.state());
        state.messages += 1;
        state.understood += u64::from(!meaning.reads.is_empty() || !meaning.writes.is_empty());
        let (keys, _) = state.trap.as_mut()?;
        keys.pop_front_if(|it| *it == key)?;
        state.passed += 1;
        let (_, fault) = state.trap.take_if(|(keys, _)| keys.is_empty())?;
        state.is_sprung = true;
        self.0.1.notify_all();
        Some(fault)
    }

    fn relay(&self, client: &TcpStream, server: &TcpStream) -> io::Result<()> {
        [client, server].iter().try_for_each(|it| it.set_nodelay(true))?;
        let line = &Mutex::new(Line::default());
        let pump = |mut from: &TcpStream,
                    mut to: &TcpStream,
                    pass: &dyn Fn(&[u8]) -> Option<Vec<u8>>| {
            let mut block = vec![0; 1 << 16];
            while let Ok(count @ 1..) = from.read(&mut block)
                && pass(&block[..count]).is_some_and(|it| to.write_all(&it).is_ok())
            {}
            // A socket that does not linger sends a reset when it is dropped. An end of file must not come before that.
            let resets = matches!(lock(line).fault, Some(Break::Reset | Break::LostAnswer))
                && set_socket_linger(client, Some(Duration::ZERO)).is_ok();
            // The other direction may have ended them already.
            let _ = client.shutdown(if resets { Shutdown::Read } else { Shutdown::Both });
            let _ = server.shutdown(Shutdown::Both);
        };
        thread::scope(|scope| {
            scope.spawn(|| pump(server, client, &|bytes| lock(line).pass_answer(bytes)));
            pump(client, server, &|bytes| self.pass_request(line, bytes));
        });
        Ok(())
    }

    /// The bytes for the server. `None` breaks the connection.
    fn pass_request(&self, line: &Mutex<Line>, bytes: &[u8]) -> Option<Vec<u8>> {
        let message = lock(line).conversation.read(bytes, false);
        match self.fault_of(&message) {
            Some(Break::Reset) => {
                lock(line).fault = Some(Break::Reset);
                return None;
            }
            Some(Break::Victim) => {
                let victim = message.as_victim(bytes)?;
                lock(line).replacement = victim.reply;
                return Some(victim.request);
            }
            Some(Break::DoubleClick | Break::SecondUser(_)) => {
                drop(self.0.1.wait_while(self.state(), |it| !it.is_released))
            }
            Some(fault) => lock(line).fault = Some(fault),
            None => {}
        }
        Some(bytes.to_vec())
    }
}

impl Line {
    /// The bytes for the application. `None` breaks the connection.
    fn pass_answer(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        self.conversation.read(bytes, true);
        match self.fault {
            Some(Break::Silence) => Some(Vec::new()),
            Some(_) => None,
            None => Some(self.replacement.take().unwrap_or_else(|| bytes.to_vec())),
        }
    }
}
