//! Runs the nodes of an example as real processes. The examples of replica and workflow use it, too.
//!
//! The program starts itself once for each node. Parent and child exchange lines of text, and the
//! child runs until its standard input ends.

use std::collections::{BTreeMap, VecDeque};
use std::error::Error;
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::ops::RangeBounds;
use std::path::PathBuf;
use std::process::{Child, Command, ExitCode, ExitStatus, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

use stormglass_machine::NodeId;
use tempfile::TempDir;

/// The time limit of each wait. Long enough for a busy computer.
pub const TIME_LIMIT: Duration = Duration::from_secs(60);

pub type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The arguments of a child.
pub struct NodeArguments {
    pub id: NodeId,
    /// The data file, which survives a restart.
    pub data: PathBuf,
    /// The address that the parent has given to [`Processes::start`].
    pub address: SocketAddr,
}

/// Runs this process as the parent or as a child.
pub fn main(parent: fn(&[&str]) -> Result<()>, child: fn(NodeArguments) -> Result<()>) -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let result = match arguments[..] {
        ["node", id, data, address] => parse(id, data, address).and_then(child),
        _ => parent(&arguments),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn parse(id: &str, data: &str, address: &str) -> Result<NodeArguments> {
    Ok(NodeArguments { id: NodeId(id.parse()?), data: data.into(), address: address.parse()? })
}

/// The children. Dropping it kills them, and removes their data files.
pub struct Processes {
    children: BTreeMap<u32, Child>,
    folder: TempDir,
    sender: Sender<(u32, Option<String>)>,
    /// The lines of all children. `None` is the end of a child's output.
    output: Receiver<(u32, Option<String>)>,
    /// Lines that arrived while the parent waited for another child.
    unread: VecDeque<(u32, String)>,
}

impl Processes {
    pub fn new() -> Result<Processes> {
        let (sender, output) = mpsc::channel();
        let (children, unread) = (BTreeMap::new(), VecDeque::new());
        Ok(Processes { children, folder: tempfile::tempdir()?, sender, output, unread })
    }

    /// Starts a node, or starts it again with its data file.
    pub fn start(&mut self, id: u32, address: SocketAddr) -> Result<()> {
        let mut child = Command::new(std::env::current_exe()?)
            .args(["node", &id.to_string()])
            .arg(self.folder.path().join(format!("node-{id}.data")))
            .arg(address.to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = child.stdout.take().ok_or("a child has no standard output")?;
        self.children.insert(id, child);
        let sender = self.sender.clone();
        thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(io::Result::ok) {
                // Fails only when the parent is about to end.
                let _ = sender.send((id, Some(line)));
            }
            let _ = sender.send((id, None));
        });
        Ok(())
    }

    pub fn write_line(&mut self, id: u32, line: &str) -> Result<()> {
        let input = self.child(id)?.stdin.as_mut().ok_or("a child has no standard input")?;
        Ok(writeln!(input, "{line}")?)
    }

    /// Reads the next line of any of these nodes, which must begin with `word`. Returns the node and
    /// the rest of the line.
    pub fn read_line(&mut self, ids: impl RangeBounds<u32>, word: &str) -> Result<(u32, String)> {
        loop {
            let first = self.unread.iter().position(|(id, _)| ids.contains(id));
            if let Some((id, line)) = first.and_then(|index| self.unread.remove(index)) {
                return match line.strip_prefix(word) {
                    Some(rest) => Ok((id, rest.trim().to_owned())),
                    None => Err(format!("node {id} says {line:?}, not {word:?}").into()),
                };
            }
            if let Some(id) = self.receive(&format!("the line {word:?}"))? {
                return Err(format!("node {id} has ended by itself").into());
            }
        }
    }

    /// Kills a node without a clean shutdown.
    pub fn kill(&mut self, id: u32) -> Result<()> {
        self.child(id)?.kill()?;
        self.wait_for_end(id)?;
        Ok(())
    }

    /// Closes the standard input of each node, and waits until it has ended cleanly.
    pub fn stop(mut self) -> Result<()> {
        while let Some(&id) = self.children.keys().next() {
            drop(self.child(id)?.stdin.take());
            let status = self.wait_for_end(id)?;
            if !status.success() {
                return Err(format!("node {id} has ended with {status}").into());
            }
        }
        Ok(())
    }

    fn child(&mut self, id: u32) -> Result<&mut Child> {
        Ok(self.children.get_mut(&id).ok_or_else(|| format!("node {id} does not run"))?)
    }

    /// Waits until this node has ended, and drops its unread lines. No other node may end.
    fn wait_for_end(&mut self, id: u32) -> Result<ExitStatus> {
        loop {
            match self.receive(&format!("the end of node {id}"))? {
                None => {}
                Some(ended) if ended == id => break,
                Some(other) => return Err(format!("node {other} has ended by itself").into()),
            }
        }
        self.unread.retain(|(author, _)| *author != id);
        let status = self.child(id)?.wait()?;
        self.children.remove(&id);
        Ok(status)
    }

    /// Waits for a line and keeps it, or returns a node whose output has ended.
    fn receive(&mut self, awaited: &str) -> Result<Option<u32>> {
        match self.output.recv_timeout(TIME_LIMIT) {
            Ok((id, Some(line))) => self.unread.push_back((id, line)),
            Ok((id, None)) => return Ok(Some(id)),
            Err(_) => return Err(format!("waited {TIME_LIMIT:?} for {awaited}").into()),
        }
        Ok(None)
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        for child in self.children.values_mut() {
            // It may have ended by itself.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
