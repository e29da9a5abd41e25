//! Runs the commands of [`Executable::prepare`], or takes their files from the cache.

use std::ffi::{OsStr, OsString};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_kernel::files::{Files, Layout};
use stormglass_machine::{Rng, Time};

use super::actor::{Actor, state_of};
use super::archive::Archive;
use super::rehearsal::{Rehearsal, elsewhere};
use super::{Inputs, Unprepared};
use crate::boot::{Boot, Common};
use crate::cache::{Moment, Sources};
use crate::ends::Rules;
use crate::files::reason;
use crate::groups::Names;
use crate::isolation::Mix;
use crate::program::Code;
use crate::running::End;
use crate::{Executable, Node, NodeLimits};

/// Virtual time within which a command must end.
const LIMIT: Duration = Duration::from_secs(600);

/// Latency of the packets of a preparation.
pub(super) const LATENCY: Duration = Duration::from_millis(1);

/// The result of the commands of a node.
#[derive(Serialize, Deserialize)]
struct Product {
    files: Archive,
    /// The lines of their SDKs.
    reports: String,
}

/// The commands of a node. They know no other node, so that scenarios can share their result.
pub(super) struct Commands<'c> {
    pub(super) node: Node,
    pub(super) program: &'c Executable,
    pub(super) date: Time,
    pub(super) limits: NodeLimits,
    pub(super) common: &'c Common,
}

impl Commands<'_> {
    /// Adds their files to a layout. Also returns the lines of their SDKs.
    pub(super) fn apply(&self, layout: Layout) -> Result<(Layout, String), Unprepared> {
        if self.program.commands.is_empty() {
            return Ok((layout, String::new()));
        }
        let (entry, given) =
            (Inputs::entry_of_commands(self, &layout.files()), layout.clone().preparing());
        let (product, _) = entry.read_or_compute(|| {
            let activity = format!("prepares the files of {}", self.node.name());
            elsewhere(Mix::Executables, activity, |_| self.produce(&given))
        })?;
        // Also new files take this way, so that no run depends on the state of the cache.
        let mut files = given.files();
        match product.files.unpack(&mut files) {
            Ok(()) => Ok((layout.prepared(&files), product.reports)),
            Err(error) => {
                Err(format!("the prepared files cannot be stored: {}", reason(error)).into())
            }
        }
    }

    /// The rules of the node that also hold for its commands.
    pub(super) fn rules(&self) -> Rules {
        let Rules { table, allows_unsimulated_calls, .. } =
            self.program.rules.as_ref().unwrap_or(&self.common.rules).clone();
        Rules { table, allows_unsimulated_calls, ..Rules::default() }
    }

    fn produce(&self, given: &Layout) -> Result<(Product, Sources), Unprepared> {
        let (mut layout, mut reports, began) = (given.clone(), String::new(), Moment::now());
        for (command, nth) in self.program.commands.iter().zip(0..) {
            let rng = Rng::new(self.node.id().into(), "preparation", nth);
            let files = self.run(command, &layout, rng, &mut reports).map_err(|error| {
                let words = command.join(OsStr::new(" "));
                let problem =
                    format!("the preparation `{}` has failed: {}", words.display(), error.problem);
                Unprepared { problem, ..error }
            })?;
            layout = layout.prepared(&files);
        }
        let sources = Sources::of(std::slice::from_ref(&layout), began);
        match Archive::of(&given.files(), &layout.files()) {
            Ok(files) => Ok((Product { files, reports }, sources)),
            Err(error) => {
                Err(format!("the prepared files cannot be read: {}", reason(error)).into())
            }
        }
    }

    /// Returns the files that a command leaves, and adds the lines of its SDKs to `reports`.
    fn run(
        &self,
        command: &[OsString],
        layout: &Layout,
        rng: Rng,
        reports: &mut String,
    ) -> Result<Files, Unprepared> {
        let (id, launch) =
            (self.node.id, self.program.launch_command(command, self.node, &layout.files())?);
        let mut names = Names::default();
        names.add(self.node, std::slice::from_ref(self.program))?;
        let common = Common {
            limits: self.limits,
            shows_calls: self.common.shows_calls,
            rules: self.rules(),
            ..Common::default()
        };
        let boot = Boot::new((id, id.0 + 1), &names, &common, launch, layout.clone());
        let actor = Actor::new(Boot { is_command: true, ..boot }, Code::File);
        let mut rehearsal = Rehearsal::new([(id, actor)].into(), self.date, LATENCY, rng);
        loop {
            let stepped =
                rehearsal.step(LIMIT).map_err(|it| rehearsal.trace.add_to(it.to_string()))?;
            reports.extend(rehearsal.reports.remove(&id));
            let actor = rehearsal.actor(id);
            let problem = match actor.end.clone() {
                Some(End::Exited(0)) => return Ok(actor.kernel().copy_files()),
                Some(end) => format!("it {end}"),
                None if stepped.is_some() => continue,
                None => format!("it has not ended after {LIMIT:?} of virtual time"),
            };
            let problem = problem + &state_of(actor);
            return Err(rehearsal.trace.add_to(problem));
        }
    }
}
