//! Keeps the branch of a command in a process that outlives it, so that the user's next command only needs a copy.
//!
//! A user has one such process for each working directory. Each connection begins with the key of the branch that it
//! wants. Another key ends the process, so no outdated run holds memory.

use std::cell::RefCell;
use std::fmt::Debug;
use std::hash::Hash;
use std::io::{BufReader, Read, Write};
use std::mem::ManuallyDrop;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use stormglass_machine::internal::hash_of;
use stormglass_machine::{Kind, NodeId};
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::execution::Branch;
use stormglass_simulator::{Checker, LoggedRequest};
use stormglass_symbols::internal::{Connection, ForkServer, Listener};

use super::{Console, Exec};
use crate::cache::{Key, Moment, Sources, encode};
use crate::isolation::{Mix, fork_for_each};
use crate::running::Running;
use crate::{Program, Programs};

/// Makes a branch. It may come with a note for the user.
type Maker<'m, 's, S> = &'m dyn Fn() -> Option<(Branch<'s, S>, Option<&'static str>)>;

/// The node, the words, the input and the time of a command.
type Order = (u32, Vec<String>, Option<ByteBuf>, Duration);

/// The calls of the [`Console`] of a copy, and the result of its command.
#[derive(Serialize, Deserialize)]
enum Message {
    Print(ByteBuf, ByteBuf),
    Read,
    Note(String),
    End(Result<i32, String>),
}

/// One end of the connection between a command and its copy.
struct Peer<S>(BufReader<S>);

impl<S: Read + Write> Peer<S> {
    /// If it fails, the next read fails, too.
    fn send(&mut self, message: &impl Serialize) {
        let _ = self.0.get_mut().write_all(&encode(message));
    }

    fn receive<T: DeserializeOwned>(&mut self) -> Option<T> {
        bincode::serde::decode_from_std_read(&mut self.0, bincode::config::standard()).ok()
    }
}

impl Console for Peer<UnixStream> {
    fn print(&mut self, output: &[u8], errors: &[u8]) {
        self.send(&Message::Print(ByteBuf::from(output), ByteBuf::from(errors)));
    }

    fn read(&mut self) -> Vec<u8> {
        self.send(&Message::Read);
        self.receive().unwrap_or_default()
    }

    fn note(&mut self, text: &str) {
        self.send(&Message::Note(text.to_owned()));
    }
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// [Runs](Exec::run) a command in a copy of a kept branch. The `key` must change with the branch, and with each option
    /// of the scenario. Returns nothing if the caller must make the branch itself.
    #[doc(hidden)]
    pub fn exec_in_kept<'s>(
        &'s self,
        (key, make): (Key, Maker<'_, 's, Self>),
        (command, node): (&Exec, NodeId),
        console: &mut dyn Console,
    ) -> Option<Result<i32, String>> {
        self.shared_state()?;
        let state = Key::of((key, command.keep, self.system()?.key_of_checkout()?));
        let (user, folder) = (rustix::process::geteuid().as_raw(), std::env::current_dir().ok()?);
        let name = &format!("stormglass-exec-{user}-{:x}", hash_of(folder));
        let copy = connect(name, state).or_else(|| {
            (!command.keep.is_zero()).then_some(())?;
            let mut life = |listener: &mut Listener| {
                Mix::Executables.prepare_process();
                Self::serve_commands(listener, make, state, command.keep);
                stormglass_host::end_all();
            };
            ForkServer::start_independent(name, &mut life).ok().and_then(|()| connect(name, state))
        });
        Some(relay(copy?, command, node, console))
    }

    /// The life of the kept process, and of its copies.
    fn serve_commands(
        listener: &mut Listener,
        make: Maker<'_, '_, Self>,
        state: Key,
        keep: Duration,
    ) -> Option<()> {
        let (began, mut layouts) = (Moment::now(), Vec::new());
        let (branch, note) = make()?;
        // The frozen original must not run its destructors.
        let branch = RefCell::new(ManuallyDrop::new(branch));
        let all_nodes = |work: &mut dyn FnMut(&mut Program<Q, A>) -> bool| {
            let mut branch = branch.borrow_mut();
            (0..branch.cluster().count())
                .all(|it| branch.machine(NodeId(it)).is_none_or(&mut *work))
        };
        all_nodes(&mut |program| {
            program.running.iter_mut().for_each(Running::freeze);
            layouts.push(program.boot.layout.clone());
            true
        });
        let sources = Sources::of(&layouts, began);
        let is_outdated = |mut stream: &UnixStream| {
            let mut wanted = *state.as_bytes();
            stream.read_exact(&mut wanted).is_err()
                || *state.as_bytes() != wanted
                || !sources.are_unchanged()
        };
        let detach = || all_nodes(&mut |it| it.running.as_mut().is_none_or(Running::detach));
        listener.linger(keep);
        let mut user = Peer(BufReader::new(fork_for_each(listener, &is_outdated, &detach)?));
        user.send(&true);
        let (node, words, input, within): Order = user.receive()?;
        note.inspect(|it| user.note(it));
        let command = Exec { words: &words, input: input.as_ref().map(|it| &it[..]), within, keep };
        let branch = ManuallyDrop::into_inner(branch.into_inner());
        let result = command.run(branch, NodeId(node), &mut user);
        user.send(&Message::End(result));
        Some(())
    }
}

/// The connection to a new copy, if the kept branch has this state.
fn connect(name: &str, state: Key) -> Option<Peer<Connection>> {
    let mut connection = Connection::open(name, cancel::is_due)?;
    connection.write_all(state.as_bytes()).ok()?;
    let mut copy = Peer(BufReader::new(connection));
    let is_ready = copy.receive() == Some(true);
    cancel::check();
    is_ready.then_some(copy)
}

/// Lets a copy run a command with the user's console.
fn relay(
    mut copy: Peer<Connection>,
    command: &Exec,
    node: NodeId,
    console: &mut dyn Console,
) -> Result<i32, String> {
    let order: Order =
        (node.0, command.words.to_vec(), command.input.map(ByteBuf::from), command.within);
    copy.send(&order);
    while let Some(message) = copy.receive() {
        match message {
            Message::Print(output, errors) => console.print(&output, &errors),
            Message::Read => copy.send(&console.read()),
            Message::Note(text) => console.note(&text),
            Message::End(result) => return result,
        }
    }
    cancel::check();
    Err("the copy of the kept run has ended; try again with --keep 0s".to_owned())
}
