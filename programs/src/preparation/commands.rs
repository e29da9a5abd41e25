//! Runs the commands of [`Executable::prepare`], or takes their files from the cache.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt as _;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_kernel::files::{Files, Layout};
use stormglass_machine::Rng;

use super::archive::Archive;
use super::rehearsal::{Actor, Rehearsal, elsewhere};
use super::{Stage, decode, encode, state_of};
use crate::boot::Boot;
use crate::cache::{Entry, stamp};
use crate::installed::{bytes, reason};
use crate::program::Code;
use crate::running::End;
use crate::{Executable, Node};

/// Virtual time within which a command must end.
const LIMIT: Duration = Duration::from_secs(600);

/// The result of the commands of a node.
#[derive(Serialize, Deserialize)]
struct Product {
    sources: Vec<Source>,
    files: Archive,
}

/// A real file that the commands have looked at.
#[derive(Serialize, Deserialize)]
struct Source {
    path: Vec<u8>,
    is_listed: bool,
    stamp: String,
}

impl Source {
    fn is_unchanged(&self) -> bool {
        stamp(OsStr::from_bytes(&self.path).as_ref(), self.is_listed) == self.stamp
    }
}

impl Stage<'_> {
    /// Adds the files of a node's commands to its layout.
    pub(super) fn run_commands(
        &self,
        node: Node,
        program: &Executable,
        layout: Layout,
    ) -> Result<Layout, String> {
        if program.commands.is_empty() {
            return Ok(layout);
        }
        let entry = Entry::of("prepared", &self.description(node, program, &layout));
        let lock = entry.lock();
        let cached = entry.read().and_then(|bytes| decode::<Product>(&bytes));
        let product = match cached.filter(|it| it.sources.iter().all(Source::is_unchanged)) {
            Some(product) => product,
            None => {
                let product = elsewhere(|| self.produce(node, program, &layout))?;
                entry.write(&encode(&product));
                product
            }
        };
        drop(lock);
        // Also new files take this way, so that no run depends on the state of the cache.
        let mut files = layout.files();
        let unpacked = product.files.unpack(&mut files);
        unpacked
            .map_err(|error| format!("the prepared files cannot be stored: {}", reason(error)))?;
        Ok(layout.prepared(&files))
    }

    /// All that the commands depend on, except for the contents of real files.
    fn description(&self, node: Node, program: &Executable, layout: &Layout) -> String {
        let files = layout.files();
        // A command that an earlier one creates is not found yet.
        let launch = |command: &Vec<OsString>| program.launch_command(command, node, &files).ok();
        let launches: Vec<_> = program.commands.iter().map(launch).collect();
        let given: Vec<_> = files
            .all()
            .into_iter()
            .map(|(path, _)| {
                let hash = files.load((&path).into()).map(|content| blake3::hash(&content));
                (path, hash)
            })
            .collect();
        let Executable { commands, environment, mounts, root, .. } = program;
        let Stage { nodes, names, date, latency, .. } = self;
        let folder = std::env::current_dir().ok();
        format!(
            "{:?}",
            (
                (node.id, nodes, names, date, latency),
                (commands, launches, environment),
                (given, mounts, root, folder)
            )
        )
    }

    fn produce(&self, node: Node, program: &Executable, given: &Layout) -> Result<Product, String> {
        let mut layout = given.clone();
        for (command, nth) in program.commands.iter().zip(0..) {
            let rng = Rng::new(node.id().into(), "preparation", nth);
            let files =
                self.run_command(node, program, command, &layout, rng).map_err(|problem| {
                    let words = command.join(OsStr::new(" "));
                    format!("the preparation `{}` has failed: {problem}", words.display())
                })?;
            layout = layout.prepared(&files);
        }
        let source = |(path, is_listed): (std::path::PathBuf, bool)| Source {
            stamp: stamp(&path, is_listed),
            path: bytes(&path).to_owned(),
            is_listed,
        };
        let sources = layout.consulted().into_iter().map(source).collect();
        let files = Archive::of(&given.files(), &layout.files());
        let files = files
            .map_err(|error| format!("the prepared files cannot be read: {}", reason(error)))?;
        Ok(Product { sources, files })
    }

    /// Returns the files that a command leaves.
    fn run_command(
        &self,
        node: Node,
        program: &Executable,
        command: &[OsString],
        layout: &Layout,
        rng: Rng,
    ) -> Result<Files, String> {
        let launch = program.launch_command(command, node, &layout.files())?;
        let boot =
            Boot::new((node.id, self.nodes), self.names, self.common, launch, layout.clone());
        let actor = Actor::new(Boot { is_command: true, ..boot }, Code::File);
        let mut rehearsal = Rehearsal::new([(node.id, actor)].into(), self.date, self.latency, rng);
        loop {
            let stepped = rehearsal.step(LIMIT).map_err(|(_, message)| message)?;
            let actor = rehearsal.nodes.get_mut(&node.id).expect("it takes part");
            let problem = match actor.end.clone() {
                Some(End::Exited(0)) => return Ok(actor.kernel().files(|files| files.clone())),
                Some(end) => format!("it {end}"),
                None if stepped.is_none() => {
                    format!("it has not ended after {LIMIT:?} of virtual time")
                }
                None => continue,
            };
            return Err(format!("{problem}{}", state_of(actor)));
        }
    }
}
