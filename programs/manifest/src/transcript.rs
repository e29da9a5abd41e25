//! Follows the fault-free run of a manifest's first node, for `stormglass test`: its output, its threads and its duration.

use std::time::Duration;

use stormglass_decoders::secrets::masked;
use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::{CounterKind, ScopePart};
use stormglass_simulator::{Cluster, Counters, Event, GapKind, Scenario as _, Watch, World};

use crate::requests::Node;
use crate::{Error, Manifest};

/// Least number of bytes that are kept of the end of the output.
const KEPT_OUTPUT: usize = 1 << 20;

/// The activities of a node that faults can reorder or delay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Concurrency {
    /// Number of the threads and processes that it has started, beside its first one.
    pub threads: usize,
    /// It has sent data over a TCP connection. That shows only without the key `loopback`.
    pub has_traffic: bool,
}

/// The observations of one run.
#[derive(Debug, Default)]
pub struct Transcript {
    /// The end of the node's output, without secrets.
    pub output: String,
    /// Its concurrency in the whole run.
    pub concurrency: Concurrency,
    /// Its concurrency up to the step in which it has printed the mark, if it has.
    pub before_mark: Option<Concurrency>,
    /// The virtual time of its last step.
    pub duration: Duration,
    /// The signature and the detail of its failure.
    pub failure: Option<String>,
    /// The kinds and the texts of its gaps.
    pub gaps: Vec<(GapKind, String)>,
}

struct Recorder<'m> {
    transcript: Transcript,
    mark: &'m str,
    /// If a step fails, the run ends without [`Event::Stepped`].
    is_stepping: bool,
}

impl Recorder<'_> {
    fn end_step(&mut self, cluster: &Cluster<Node>) {
        let is_stepping = std::mem::take(&mut self.is_stepping);
        let Some(node) = cluster.get(NodeId(0)).filter(|_| is_stepping) else { return };
        let transcript = &mut self.transcript;
        transcript.duration = cluster.now().since(Time::ZERO);
        if let Some(kernel) = node.kernel_of_executable() {
            transcript.concurrency.threads = kernel.created_threads().saturating_sub(1);
            transcript.concurrency.has_traffic |= kernel.has_unfaulted_loopback();
        }
        if node.new_output().is_empty() {
            return;
        }
        if node.printed().contains(self.mark) {
            transcript.before_mark.get_or_insert(transcript.concurrency);
        }
        let output = &mut transcript.output;
        if output.len() > 2 * KEPT_OUTPUT {
            output.drain(..output.floor_char_boundary(KEPT_OUTPUT));
        }
        output.push_str(node.printed());
    }
}

impl Watch<Node> for Recorder<'_> {
    fn event(&mut self, cluster: &Cluster<Node>, event: Event<'_, Node>) {
        match event {
            Event::Input { node, .. } => self.is_stepping = node == NodeId(0),
            Event::Stepped { .. } => self.end_step(cluster),
            _ => {}
        }
    }
}

impl Manifest {
    /// Makes the fault-free run in this process.
    ///
    /// # Errors
    ///
    /// Those of [`scenario`](Manifest::scenario).
    #[doc(hidden)]
    pub fn transcript(&self, mark: &str) -> Result<Transcript, Error> {
        let scenario = self.prepared(self.programs())?;
        let (mut world, mut counters) = (World::new(&scenario), Counters::default());
        let mut recorder = Recorder { transcript: Transcript::default(), mark, is_stepping: false };
        world.replay_plan_watched(0, &[], u64::MAX, &mut recorder);
        recorder.end_step(&world);
        scenario.counters(&world, &mut counters);
        let gaps = counters.iter().filter_map(|(name, _)| match CounterKind::of(name) {
            CounterKind::Scope { part: ScopePart::Gap(kind), name, .. } => {
                Some((kind, name.to_owned()))
            }
            _ => None,
        });
        let failure = world.outcome().failure;
        Ok(Transcript {
            output: masked(&recorder.transcript.output),
            failure: failure.map(|it| format!("{}: {}", it.signature(), it.violation.detail)),
            gaps: gaps.collect(),
            ..recorder.transcript
        })
    }
}
