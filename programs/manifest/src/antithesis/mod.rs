//! Set-ups for Antithesis: test templates whose commands seeds draw as requests, and run inside the servers' nodes.

mod draw;
mod files;
mod pacing;
mod templates;
mod timeline;

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::NodeId;

pub(crate) use self::templates::{TEMPLATES, find_commands, has_conventions};
pub(crate) use self::timeline::{SUCCEED, Timeline};

/// The table `[antithesis]`, and the commands that the nodes have.
#[derive(Clone, Debug, Hash)]
pub(crate) struct SetUp {
    /// In the order of their names.
    pub(crate) commands: Vec<TestCommand>,
    /// Most starts of drivers in a run.
    pub(crate) drivers: u32,
    /// Time for which commands may go on after the faults. The last command has as long again.
    pub(crate) within: Duration,
    /// A last command that takes longer fails the run.
    pub(crate) must_end: bool,
}

/// An executable file of a template.
#[derive(Clone, Debug, Hash)]
pub(crate) struct TestCommand {
    /// `TEMPLATE/FILE`.
    pub(crate) name: String,
    pub(crate) kind: Kind,
    /// The nodes that have it, each with its position among their inner commands.
    pub(crate) nodes: BTreeMap<NodeId, usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    First,
    Parallel,
    Serial,
    Singleton,
    Anytime,
    Eventually,
    Finally,
}

impl Kind {
    fn is_driver(self) -> bool {
        matches!(self, Kind::Parallel | Kind::Serial | Kind::Singleton)
    }

    fn meets_faults(self) -> bool {
        self.is_driver() || self == Kind::Anytime
    }

    fn is_last(self) -> bool {
        matches!(self, Kind::Eventually | Kind::Finally)
    }
}

impl TestCommand {
    pub(crate) fn template(&self) -> &str {
        self.name.split('/').next().unwrap_or_default()
    }
}

/// The commands of each template.
fn templates(commands: &[TestCommand]) -> impl Iterator<Item = &[TestCommand]> {
    commands.chunk_by(|one, next| one.template() == next.template())
}
