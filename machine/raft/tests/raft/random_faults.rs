//! Random requests and faults, followed by a recovery phase in which the group must work again.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_raft::{ClientId, ConfigurationChange, Options, Request, Response};

use super::cluster::MILLISECOND;
use super::group::{Group, ids};

pub struct RandomFaults {
    pub group: Group,
    chance: Rng,
    /// The last sequence number and command of each client.
    clients: Vec<(u64, u64)>,
    /// Each request with its node, and the number of starts of that node.
    asked: Vec<(u64, usize, u32)>,
}

impl RandomFaults {
    pub fn new(seed: u64, adjust: impl Fn(Options) -> Options + 'static) -> RandomFaults {
        let mut chance = Rng::new(seed, "weather", 0);
        let voters = chance.within(1..=5) as u32;
        let nodes = voters as usize + chance.below(3) as usize;
        let threshold = *chance.pick(&[3, 10, 1_000]);
        let trailing = chance.below(4);
        let chunk = *chance.pick(&[8, 24, 65_536]);
        let leases = chance.per_million(500_000);
        let window = *chance.pick(&[1, 3, 16]);
        let per_message = *chance.pick(&[1, 3, 64]);
        let batch_delay = *chance.pick(&[0, 0, 5, 60]);
        let follower_reads = chance.per_million(500_000);
        let pre_vote = chance.per_million(800_000);
        let all = move |mut options: Options| {
            options.snapshot_threshold = threshold;
            options.trailing_entries = trailing;
            options.snapshot_chunk_bytes = chunk;
            options.in_flight_messages = window;
            options.entries_per_message = per_message;
            options.batch_delay = Duration::from_millis(batch_delay);
            options.follower_reads = follower_reads;
            options.pre_vote = pre_vote;
            options.lease_duration = leases.then(|| options.lease_duration_max());
            adjust(options)
        };
        let mut group = Group::new(nodes, voters, seed, all);
        group.cluster.loss_per_million = *chance.pick(&[0, 10_000, 100_000]);
        group.cluster.duplicate_per_million = *chance.pick(&[0, 10_000, 200_000]);
        group.cluster.delay_max = *chance.pick(&[2, 10, 60, 140]) * MILLISECOND;
        for process in &mut group.cluster.processes[..nodes] {
            process.fast_per_million = chance.below(20_000) as i64 - 10_000;
        }
        RandomFaults { group, chance, clients: vec![(0, 0); 3], asked: Vec::new() }
    }

    fn any_node(&mut self) -> usize {
        self.chance.below(self.group.cluster.len() as u64) as usize
    }

    /// Usually a leader.
    fn server(&mut self) -> usize {
        match self.group.leader() {
            Some(leader) if self.chance.per_million(700_000) => leader,
            _ => self.any_node(),
        }
    }

    pub fn run_faults(&mut self, milliseconds: u64) {
        let end = self.group.cluster.now + milliseconds * MILLISECOND;
        while self.group.cluster.now < end && self.group.oracle.violations.is_empty() {
            let pause = self.chance.within(1..=25);
            self.group.run(pause);
            match self.chance.below(100) {
                0..60 => self.ask(),
                60..66 => self.go_down(),
                66..84 => self.come_up(),
                84..85 => self.jump(),
                85..92 => self.cut(),
                92..96 => self.group.cluster.cut.clear(),
                _ => self.operate(),
            }
        }
    }

    fn boot(&self, node: usize) -> u32 {
        self.group.cluster.processes[node].boot
    }

    fn ask(&mut self) {
        let node = self.server();
        if !self.group.cluster.is_up(node) {
            return;
        }
        let boot = self.boot(node);
        let id = match self.chance.below(4) {
            0 => self.group.ask(node, Request::Read(())),
            1 => self.ask_with_session(node),
            _ => self.group.append(node),
        };
        self.asked.push((id, node, boot));
    }

    /// Sends a new command of a client, or repeats the last one.
    fn ask_with_session(&mut self, node: usize) -> u64 {
        let client = self.chance.below(3);
        let (sequence, command) = self.clients[client as usize];
        if self.chance.per_million(200_000) {
            return self.group.ask(node, Request::Register { client: ClientId(client) });
        }
        if self.chance.per_million(400_000) && sequence > 0 {
            return self.group.append_once(node, client, sequence, command);
        }
        // Unique for the client and its sequence number.
        let command = 1_000_000_000 * (client + 1) + 1_000_000 * (sequence + 1);
        self.clients[client as usize] = (sequence + 1, command);
        self.group.append_once(node, client, sequence + 1, command)
    }

    fn go_down(&mut self) {
        let node = self.any_node();
        if !self.group.cluster.is_up(node) {
            return;
        }
        if self.chance.per_million(500_000) {
            self.group.crash(node);
        } else {
            let after = self.chance.below(8) as usize;
            self.group.cluster.processes[node].crash_after = Some(after);
        }
    }

    /// Sets a wall clock.
    fn jump(&mut self) {
        let (node, ahead) = (self.any_node(), self.chance.below(2_000) * MILLISECOND);
        self.group.cluster.processes[node].wall_ahead = ahead;
    }

    fn come_up(&mut self) {
        let node = self.any_node();
        if !self.group.cluster.is_up(node) {
            self.group.boot(node);
        }
    }

    fn cut(&mut self) {
        let (from, to) = (self.any_node(), self.any_node());
        match self.chance.below(3) {
            0 => self.group.cluster.cut.push((from, to)),
            1 => self.group.cluster.cut_off(from),
            _ => {
                let all = 0..self.group.cluster.len();
                let (left, right): (Vec<_>, Vec<_>) =
                    all.partition(|_| self.chance.per_million(500_000));
                self.group.cluster.split(&left, &right);
            }
        }
    }

    fn operate(&mut self) {
        let node = self.server();
        if !self.group.cluster.is_up(node) {
            return;
        }
        let boot = self.boot(node);
        let other = NodeId(self.any_node() as u32);
        let nodes = self.group.cluster.len() as u32;
        let change = match self.chance.below(6) {
            0 | 1 => ConfigurationChange::AddServer(other),
            2 => ConfigurationChange::RemoveServer(other),
            3 => ConfigurationChange::AddLearner(other),
            4 => {
                let some = ids((0..nodes).filter(|_| self.chance.per_million(500_000)));
                ConfigurationChange::ReplaceVoters(some)
            }
            _ => {
                let to = self.chance.per_million(500_000).then_some(other);
                let id = self.group.ask(node, Request::TransferLeadership { to });
                self.asked.push((id, node, boot));
                return;
            }
        };
        let id = self.group.ask(node, Request::ConfigChange(change));
        self.asked.push((id, node, boot));
    }

    /// Ends all faults and checks that the group works again.
    pub fn recover(&mut self) {
        let cluster = &mut self.group.cluster;
        cluster.cut.clear();
        (cluster.loss_per_million, cluster.duplicate_per_million) = (0, 0);
        cluster.delay_max = 5 * MILLISECOND;
        for node in 0..cluster.len() {
            self.group.cluster.processes[node].crash_after = None;
            if !self.group.cluster.is_up(node) {
                self.group.boot(node);
            }
        }
        self.group.run(4_000);
        if !self.group.oracle.violations.is_empty() {
            return;
        }
        let Some(leader) = self.group.leader() else {
            let state = self.group.describe();
            self.group.oracle.report("leader-elected", state);
            return;
        };
        let write = self.group.append(leader);
        self.group.run(500);
        let read = self.group.ask(leader, Request::Read(()));
        self.group.run(500);
        if !matches!(self.group.response(write), Some(Response::Applied { .. })) {
            let details = (leader, self.group.response(write).cloned(), self.group.describe());
            self.group.oracle.report("commit-in-time", details);
        }
        if !matches!(self.group.response(read), Some(Response::Read { .. })) {
            let details = (leader, self.group.response(read).cloned());
            self.group.oracle.report("read-answered", details);
        }
        if !self.group.has_converged() {
            let state = self.group.describe();
            self.group.oracle.report("follower-catches-up", state);
        }
        let raft = self.group.node(leader);
        if raft.configuration().is_joint() || !raft.configuration().joining().is_empty() {
            let state = self.group.describe();
            self.group.oracle.report("change-in-time", state);
        }
        self.check_exactly_once(leader);
        self.check_answers();
    }

    /// Each request has a response, unless its node has crashed since.
    fn check_answers(&mut self) {
        for (id, node, boot) in std::mem::take(&mut self.asked) {
            if self.boot(node) == boot && self.group.response(id).is_none() {
                self.group.oracle.report("answered", (id, node));
            }
        }
    }

    fn check_exactly_once(&mut self, leader: usize) {
        let mut seen = std::collections::BTreeSet::new();
        let twice = self.group.elements(leader).iter().find(|element| !seen.insert(**element));
        if let Some(element) = twice.copied() {
            self.group.oracle.report("exactly-once", element);
        }
    }
}

pub fn run_seed(seed: u64, adjust: impl Fn(Options) -> Options + 'static) -> Vec<String> {
    let mut run = RandomFaults::new(seed, adjust);
    run.run_faults(6_000);
    if run.group.oracle.violations.is_empty() {
        run.recover();
    }
    run.group.oracle.violations
}

#[test]
#[ignore = "slow"]
fn random_faults_violate_nothing() {
    for seed in 0..300 {
        let violations = run_seed(seed, |options| options);
        assert!(violations.is_empty(), "seed {seed}: {}", violations.join("\n"));
    }
}

/// Checks the coverage of the random faults: without it, their test could pass for no reason.
#[test]
#[ignore = "slow"]
fn random_faults_cover_all_messages_and_changes() {
    let mut sent = std::collections::BTreeMap::new();
    let (mut committed, mut joint, mut learners, mut again) = (0, 0, 0, 0);
    for seed in 0..60 {
        let mut run = RandomFaults::new(seed, |options| options);
        run.run_faults(6_000);
        for (kind, count) in &run.group.cluster.sent {
            *sent.entry(*kind).or_insert(0) += count;
        }
        for (_, payload) in run.group.oracle.committed.values() {
            committed += 1;
            if let stormglass_raft::Payload::Configuration(configuration) = payload {
                joint += u64::from(configuration.is_joint());
                learners += u64::from(!configuration.learners().is_empty());
            }
        }
        let sessions = |response: &&Response<_>| matches!(response, Response::Registered { .. });
        again += run.group.cluster.responses.values().filter(sessions).count();
    }
    assert_eq!(sent.len(), 12, "every kind of message: {sent:?}");
    assert!(sent.values().all(|count| *count >= 20), "{sent:?}");
    assert!(committed > 60 * 20 && joint > 10 && learners > 10 && again > 10);
}
