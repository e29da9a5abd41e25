//! Runs the commands of a transcript on a group, and prints the changes. Messages arrive and timers
//! fire only on command. The oracle checks every step.

use std::fmt::Write as _;

use stormglass_machine::{Kind, Machine, NodeId};
use stormglass_raft::{
    ConfigurationChange, Entry, LogIndex, Message, Options, Payload, PreVoteResponse, Record,
    Request, RequestVoteResponse, Response, Role, Term, Timer,
};

use super::cluster::{MILLISECOND, Output};
use super::group::{Group, Node, ids};

type RaftMessage = <Node as Machine>::Message;

/// The reason why a command is invalid.
pub type Invalid = String;

/// A message that is not delivered yet.
struct InFlight {
    from: usize,
    to: usize,
    message: RaftMessage,
}

/// The printed state of a node.
#[derive(Clone, PartialEq, Default)]
struct Seen {
    is_up: bool,
    role: &'static str,
    term: Term,
    leader: Option<NodeId>,
    commit: LogIndex,
    base: LogIndex,
    terms: Vec<Term>,
    members: String,
}

/// Interpreter of transcripts. Nodes are numbered from one.
#[derive(Default)]
pub struct Interpreter {
    group: Option<Group>,
    in_flight: Vec<InFlight>,
    seen: Vec<Seen>,
    output: String,
}

fn name(node: usize) -> String {
    (node + 1).to_string()
}

fn names(nodes: &[NodeId]) -> String {
    nodes.iter().map(|node| name(node.index())).collect::<Vec<_>>().join(" ")
}

fn number<N: std::str::FromStr>(word: &str) -> Result<N, Invalid> {
    word.parse().map_err(|_| format!("{word:?} is not a number"))
}

fn members(raft: &Node) -> String {
    let configuration = raft.configuration();
    let mut text = format!("voters {}", names(configuration.voters()));
    for (what, nodes) in [
        ("before", configuration.outgoing()),
        ("learners", configuration.learners()),
        ("joining", configuration.joining()),
    ] {
        if !nodes.is_empty() {
            let _ = write!(text, ", {what} {}", names(nodes));
        }
    }
    text
}

impl Interpreter {
    /// Runs one command. Returns the changes, one per line.
    pub fn run(&mut self, line: &str) -> Result<String, Invalid> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let (verb, rest) = words.split_first().ok_or("an empty line")?;
        self.output.clear();
        if *verb == "nodes" {
            self.create(rest)?;
        } else {
            self.act(verb, rest)?;
        }
        let violations = &self.group()?.oracle.violations;
        if violations.is_empty() { Ok(self.output.clone()) } else { Err(violations.join("; ")) }
    }

    fn group(&mut self) -> Result<&mut Group, Invalid> {
        self.group.as_mut().ok_or_else(|| "say first how many nodes there are".to_owned())
    }

    fn node(&mut self, words: &[&str]) -> Result<usize, Invalid> {
        let node: usize = number(words.first().ok_or("which node?")?)?;
        let count = self.group()?.cluster.len();
        if (1..=count).contains(&node) { Ok(node - 1) } else { Err(format!("no node {node}")) }
    }

    fn nodes(&mut self, words: &[&str]) -> Result<Vec<usize>, Invalid> {
        words.iter().map(|word| self.node(&[word])).collect()
    }

    fn live_node(&mut self, words: &[&str]) -> Result<usize, Invalid> {
        let node = self.node(words)?;
        let is_up = self.group()?.cluster.is_up(node);
        if is_up { Ok(node) } else { Err(format!("node {} is down", name(node))) }
    }

    /// Creates the group: `nodes 5` or `nodes 5 voters 3`, with any of `pre-vote`, `entries 1` and
    /// `snapshot 4`.
    fn create(&mut self, words: &[&str]) -> Result<(), Invalid> {
        let (nodes, mut rest) = words.split_first().ok_or("how many nodes?")?;
        let nodes: u32 = number(nodes)?;
        let (mut voters, mut pre_vote, mut entries, mut snapshot) = (nodes, false, 64, 1_000);
        while let [word, more @ ..] = rest {
            rest = more;
            if *word == "pre-vote" {
                pre_vote = true;
                continue;
            }
            let (value, more) = more.split_first().ok_or_else(|| format!("{word} what?"))?;
            rest = more;
            match *word {
                "voters" => voters = number(value)?,
                "entries" => entries = number(value)?,
                "snapshot" => snapshot = number(value)?,
                _ => return Err(format!("{word:?} is no option")),
            }
        }
        let adjust = move |options: Options| Options {
            pre_vote,
            entries_per_message: entries,
            snapshot_threshold: snapshot,
            initial_voters: ids(0..voters),
            ..options
        };
        self.group = Some(Group::new(nodes as usize, voters, 1, adjust));
        self.in_flight.clear();
        self.seen = vec![Seen::default(); nodes as usize];
        (0..nodes as usize).for_each(|node| self.look(node));
        self.output.clear();
        Ok(())
    }

    fn act(&mut self, verb: &str, rest: &[&str]) -> Result<(), Invalid> {
        match verb {
            "log" => self.preset(rest)?,
            "timeout" | "beat" => {
                let node = self.live_node(rest)?;
                let timer = if verb == "beat" { Timer::Heartbeat } else { Timer::Election };
                let outputs = self.group()?.cluster.fire(node, timer);
                self.after(node, outputs);
            }
            "elect" => {
                self.live_node(rest)?;
                self.wait(300)?;
                self.act("timeout", rest)?;
                self.deliver(&[], false)?;
            }
            "propose" | "read" | "change" | "transfer" => self.ask(verb, rest)?,
            "deliver" => self.deliver(rest, false)?,
            "drop" => self.deliver(rest, true)?,
            "cut" => self.cut(rest)?,
            "heal" => self.group()?.cluster.cut.clear(),
            "crash" => {
                let node = self.live_node(rest)?;
                self.group()?.crash(node);
                self.look(node);
            }
            "restart" => {
                let node = self.node(rest)?;
                if self.group()?.cluster.is_up(node) {
                    return Err(format!("node {} is up", name(node)));
                }
                let outputs = self.group()?.cluster.boot(node);
                self.after(node, outputs);
            }
            "wait" => self.wait(number(rest.first().ok_or("how many milliseconds?")?)?)?,
            "show" => self.show(rest.first().ok_or("show what?")?)?,
            _ => return Err(format!("{verb:?} is nothing that can be played")),
        }
        Ok(())
    }

    fn wait(&mut self, milliseconds: u64) -> Result<(), Invalid> {
        self.group()?.cluster.now += milliseconds * MILLISECOND;
        Ok(())
    }

    /// `log 2 term 7 : 1 1 4` writes entries of these terms to the disk of node 2 and restarts it.
    fn preset(&mut self, words: &[&str]) -> Result<(), Invalid> {
        let node = self.live_node(words)?;
        let ["term", term, ":", terms @ ..] = &words[1..] else {
            return Err("log NODE term TERM : TERM TERM ..".to_owned());
        };
        let ballot = Record::Ballot { term: number(term)?, voted_for: None };
        let mut entries = Vec::new();
        for (index, term) in (1..).zip(terms) {
            let term: Term = number(term)?;
            let command = std::sync::Arc::new(term * 100 + index);
            entries.push(Entry { term, payload: Payload::Command { command, session: None } });
        }
        let group = self.group()?;
        group.crash(node);
        let append = Record::Append { first: 1, entries: entries.into() };
        group.cluster.preset(node, vec![ballot, append]);
        let outputs = group.cluster.boot(node);
        self.after(node, outputs);
        Ok(())
    }

    fn ask(&mut self, verb: &str, rest: &[&str]) -> Result<(), Invalid> {
        let node = self.live_node(rest)?;
        // The oracle identifies a command by the number of its request.
        let id = self.group()?.cluster.request_id();
        let request = match (verb, &rest[1..]) {
            ("propose", []) => Request::ClientCommand { command: id, session: None },
            ("read", []) => Request::Read(()),
            ("transfer", ["to", to]) => {
                Request::TransferLeadership { to: Some(NodeId(self.node(&[*to])? as u32)) }
            }
            ("change", [what, nodes @ ..]) => Request::ConfigChange(self.change(what, nodes)?),
            _ => return Err(format!("{verb} what?")),
        };
        let group = self.group()?;
        if request == Request::Read(()) {
            group.oracle.read_asked(id);
        }
        let outputs = group.cluster.ask_as(id, node, request);
        self.after(node, outputs);
        Ok(())
    }

    fn change(&mut self, what: &str, nodes: &[&str]) -> Result<ConfigurationChange, Invalid> {
        let named: Vec<_> = self.nodes(nodes)?.into_iter().map(|one| NodeId(one as u32)).collect();
        match (what, named.as_slice()) {
            ("add", [node]) => Ok(ConfigurationChange::AddServer(*node)),
            ("learner", [node]) => Ok(ConfigurationChange::AddLearner(*node)),
            ("remove", [node]) => Ok(ConfigurationChange::RemoveServer(*node)),
            ("voters", nodes) => Ok(ConfigurationChange::ReplaceVoters(nodes.to_vec())),
            _ => Err("add NODE, learner NODE, remove NODE, or voters NODE NODE ..".to_owned()),
        }
    }

    /// `deliver` delivers all messages and the answers to them, until none is left. `deliver
    /// RequestVote`, `deliver from 1`, `deliver to 2` and combinations select messages. `once`
    /// delivers only the present messages. `drop` loses the selected messages instead.
    fn deliver(&mut self, words: &[&str], lost: bool) -> Result<(), Invalid> {
        let (mut kind, mut from, mut to, mut once) = (None, None, None, false);
        let mut rest = words;
        while let [word, more @ ..] = rest {
            rest = more;
            match *word {
                "once" => once = true,
                "from" | "to" => {
                    let node = Some(self.node(more)?);
                    rest = &more[1..];
                    if *word == "from" { from = node } else { to = node }
                }
                word => kind = Some(word.to_owned()),
            }
        }
        let named = |message: &InFlight| {
            kind.as_ref().is_none_or(|kind| message.message.kind() == kind)
                && from.is_none_or(|from| message.from == from)
                && to.is_none_or(|to| message.to == to)
        };
        // The limit ends an endless exchange of messages.
        for _ in 0..100 {
            let (now, later) = std::mem::take(&mut self.in_flight).into_iter().partition(named);
            self.in_flight = later;
            let arriving: Vec<InFlight> = now;
            if arriving.is_empty() {
                return Ok(());
            }
            for message in arriving.into_iter().filter(|_| !lost) {
                self.arrive(message)?;
            }
            if once {
                return Ok(());
            }
        }
        Err("they never stop talking".to_owned())
    }

    fn arrive(&mut self, message: InFlight) -> Result<(), Invalid> {
        let InFlight { from, to, message } = message;
        let cluster = &mut self.group()?.cluster;
        if cluster.cut.contains(&(from, to)) || to >= cluster.len() || !cluster.is_up(to) {
            return Ok(());
        }
        let outputs = cluster.deliver(from, to, message);
        self.after(to, outputs);
        Ok(())
    }

    /// `cut 1 2 | 3 4 5`
    fn cut(&mut self, words: &[&str]) -> Result<(), Invalid> {
        let sides = words.split(|word| *word == "|").map(|side| self.nodes(side));
        let sides = sides.collect::<Result<Vec<_>, _>>()?;
        let cluster = &mut self.group()?.cluster;
        for (position, left) in sides.iter().enumerate() {
            sides[position + 1..].iter().for_each(|right| cluster.split(left, right));
        }
        Ok(())
    }

    fn show(&mut self, what: &str) -> Result<(), Invalid> {
        let mut text = String::new();
        match what {
            "mail" => {
                for InFlight { from, to, message } in &self.in_flight {
                    let (from, to) = (name(*from), name(*to));
                    let _ = writeln!(text, "{from} -> {to}: {}", message_text(message));
                }
            }
            "logs" | "members" | "lists" => {
                for (node, raft) in self.group()?.cluster.live() {
                    let line = match what {
                        "logs" => log(raft),
                        "members" => format!(" {}", members(raft)),
                        _ => format!(" {:?}", raft.state_machine().elements),
                    };
                    let _ = writeln!(text, "{}:{line}", name(node));
                }
            }
            _ => return Err("show logs, members, lists or mail".to_owned()),
        }
        self.output += if text.is_empty() { "nothing\n" } else { &text };
        Ok(())
    }

    /// Collects the messages of a step and prints the changes.
    fn after(&mut self, node: usize, outputs: Vec<Output<Node>>) {
        if let Some(group) = &mut self.group {
            group.check(node, &outputs);
        }
        self.look(node);
        for one in outputs {
            match one {
                Output::Sent { to, message } => {
                    self.in_flight.push(InFlight { from: node, to: to.index(), message });
                }
                Output::Answered { response, .. } => {
                    let _ = writeln!(self.output, "{} answers: {}", name(node), answer(&response));
                }
                Output::Flushed => {}
            }
        }
    }

    /// Prints the changes of a node since the last call.
    fn look(&mut self, node: usize) {
        let Some(group) = &self.group else { return };
        let now = match group.cluster.is_up(node) {
            true => Seen::of(group.node(node)),
            false => Seen { is_up: false, ..self.seen[node].clone() },
        };
        let before = std::mem::replace(&mut self.seen[node], now);
        for change in self.seen[node].changes(&before) {
            let _ = writeln!(self.output, "{} {change}", name(node));
        }
    }
}

impl Seen {
    fn of(raft: &Node) -> Seen {
        let log = raft.log();
        Seen {
            is_up: true,
            role: raft.role().name(),
            term: raft.current_term(),
            leader: raft.current_leader().filter(|_| raft.role() == Role::Follower),
            commit: raft.commit_index(),
            base: log.base(),
            terms: log.entries().iter().map(|entry| entry.term).collect(),
            members: members(raft),
        }
    }

    fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.terms.get(index.checked_sub(self.base + 1)? as usize).copied()
    }

    fn last(&self) -> LogIndex {
        self.base + self.terms.len() as u64
    }

    fn changes(&self, before: &Seen) -> Vec<String> {
        let mut changes = Vec::new();
        if self.is_up != before.is_up {
            changes.push(if self.is_up { "is up" } else { "is down" }.to_owned());
        }
        let standing = |seen: &Seen| (seen.role, seen.term, seen.leader);
        if self.is_up && standing(self) != standing(before) {
            let follows = self
                .leader
                .map_or(String::new(), |node| format!(", follows {}", name(node.index())));
            changes.push(format!("is {} in term {}{follows}", self.role, self.term));
        }
        let mut common = self.base.max(before.base) + 1..=before.last();
        if let Some(first) = common.find(|index| self.term_at(*index) != before.term_at(*index)) {
            changes.push(format!("drops {first} to {}", before.last()));
        }
        if self.base > before.base {
            changes.push(format!("has a snapshot up to {}", self.base));
        }
        if self.members != before.members {
            changes.push(format!("goes by {}", self.members));
        }
        if self.is_up && self.commit > before.commit {
            changes.push(format!("commits {}", self.commit));
        }
        changes
    }
}

/// The terms of a log, with a bar after the committed entries.
fn log(raft: &Node) -> String {
    let log = raft.log();
    let mut text = match log.base() {
        0 => String::new(),
        base => format!(" [snapshot up to {base}]"),
    };
    for (index, entry) in (log.first_index()..).zip(log.entries()) {
        if index == raft.commit_index() + 1 {
            text += " |";
        }
        let _ = write!(text, " {}", entry.term);
    }
    text
}

fn message_text(message: &RaftMessage) -> String {
    let (kind, term) = (message.kind(), message.term());
    match message {
        Message::AppendEntries(append) => {
            let (before, count) = (append.prev_log_index, append.entries.len());
            format!("{kind} of term {term}, {count} behind {before}")
        }
        Message::RequestVoteResponse(RequestVoteResponse { vote_granted, .. })
        | Message::PreVoteResponse(PreVoteResponse { vote_granted, .. }) => {
            format!("{kind} of term {term}, {}", if *vote_granted { "yes" } else { "no" })
        }
        Message::AppendEntriesResponse(response) => {
            format!("{kind} of term {term}, {:?}", response.outcome)
        }
        _ => format!("{kind} of term {term}"),
    }
}

fn answer(response: &Response<(u64, Option<u64>)>) -> String {
    match response {
        Response::Applied { index, .. } => format!("applied at {index}"),
        Response::Read { index, response } => format!("{} elements at {index}", response.0),
        Response::ConfigChanged { index } => format!("changed at {index}"),
        Response::CommandRefused(error) => refused(error),
        Response::ReadRefused(error) => refused(error),
        Response::ConfigRefused(error) => refused(error),
        Response::TransferRefused(error) => refused(error),
        other => format!("{other:?}"),
    }
}

fn refused(error: &impl std::fmt::Debug) -> String {
    let text = format!("refused, {error:?}").replace(" { leader_hint: None }", "");
    (0..9).fold(text, |text, node| {
        let hint = format!(" {{ leader_hint: Some(NodeId({node})) }}");
        text.replace(&hint, &format!(", {} leads", name(node)))
    })
}
