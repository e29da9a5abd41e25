//! Lists the system calls of a run.

use stormglass_machine::NodeId;
use stormglass_replay::RawLog;
use stormglass_simulator::{Cluster, Event, Watch, World};

use crate::logs::Replay;
use crate::requests::Node;
use crate::scenario::Simulated;
use crate::{Error, Manifest};

/// Gets a line for each call or signal.
type Each<'e> = &'e mut dyn FnMut(&str);

struct Tracer<'e> {
    hosts: Vec<String>,
    each: Each<'e>,
    /// The node of the current step. If that step fails, the run ends without [`Event::Stepped`].
    stepping: Option<NodeId>,
}

impl<'e> Tracer<'e> {
    fn new(manifest: &Manifest, each: Each<'e>) -> Self {
        Tracer { hosts: manifest.hosts(), each, stepping: None }
    }

    /// Lists the calls of the current step, if there is one.
    fn end_step(&mut self, cluster: &Cluster<Node>) {
        let Some(node) = self.stepping.take() else { return };
        for call in cluster.get(node).map(Node::calls).unwrap_or_default().lines() {
            let seconds = cluster.now().as_nanos() as f64 / 1e9;
            (self.each)(&format!("{seconds:.6} {} {call}", self.hosts[node.index()]));
        }
    }
}

impl Watch<Node> for Tracer<'_> {
    fn event(&mut self, cluster: &Cluster<Node>, event: Event<'_, Node>) {
        match event {
            Event::Input { node, .. } => self.stepping = Some(node),
            Event::Stepped { .. } => self.end_step(cluster),
            _ => {}
        }
    }
}

impl Manifest {
    /// The scenario that shows its calls. If a preparation or a start fails, the function gets the calls of that.
    fn traced(&self, each: Each<'_>) -> Result<Simulated, Error> {
        let programs = self.programs().show_calls();
        programs.unprepared().iter().flat_map(|error| &error.calls).for_each(|call| each(call));
        self.prepared(programs)
    }

    /// Runs a seed, and passes a line for each system call and signal to a function: the virtual time in seconds, the
    /// host, and the call as `strace` shows it.
    ///
    /// # Errors
    ///
    /// Those of [`scenario`](Manifest::scenario). The function then gets the calls of the preparation or the start that has failed.
    pub fn calls_of_seed(&self, seed: u64, each: Each<'_>) -> Result<(), Error> {
        let scenario = self.traced(each)?;
        let (mut world, mut tracer) = (World::new(&scenario), Tracer::new(self, each));
        world.watch(seed, &mut tracer);
        tracer.end_step(&world);
        Ok(())
    }

    /// Like [`calls_of_seed`](Manifest::calls_of_seed), for the run of a log.
    ///
    /// # Errors
    ///
    /// Also if the log is invalid.
    pub fn calls_of_log(&self, log: &RawLog, each: Each<'_>) -> Result<(), Error> {
        let scenario = self.traced(each)?;
        let (mut replay, mut tracer) = (Replay::new(&scenario, log)?, Tracer::new(self, each));
        let cluster = replay.run(&mut tracer);
        tracer.end_step(cluster);
        Ok(())
    }
}
