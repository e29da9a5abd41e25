use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};

use stormglass_machine::{AfterGap, Env, Gap, Input, Machine, NodeId, RequestId, flawed_by};
use stormglass_raft::{Raft, ReadError, Request, Response, Role};

use super::options::FabricOptions;
use super::parts::Buffers;
use super::protocol::{FabricMessage, FabricRecord, FabricRequest, FabricResponse, FabricTimer};
use super::reconcile::{Purpose, wall_ms};
use crate::attestation::{Head, Ledger, Seal, Verifier};
use crate::content::Content;
use crate::member::MemberId;
use crate::membership::Membership;
use crate::reconciliation::Controller;
use crate::roles::{Command, MeshShape, Proposal, RoleMachine};

/// Default number of the latest blocks that a snapshot leaves in the chain.
const KEPT_BLOCKS: usize = 4_096;

/// One node of a fabric.
#[derive(Clone, Debug)]
pub struct FabricNode {
    pub(crate) options: FabricOptions,
    pub(crate) membership: Membership,
    pub(crate) raft: Raft<RoleMachine>,
    pub(crate) content: Content,
    pub(super) ledger: Ledger,
    pub(crate) controller: Controller,
    /// Index of the last command that this process has attested.
    pub(super) attested: u64,
    /// Index of the last command when the content references were updated.
    pub(super) references_at: Option<u64>,
    /// Pending requests of this node to its own consensus.
    pub(super) pending: BTreeMap<u64, Purpose>,
    pub(super) next_request: u64,
    /// The revision of the view and the commit index when it last looked for missing learners.
    pub(super) admitted_at: (u64, u64),
    /// Number of the latest blocks that a snapshot leaves in the chain.
    pub(crate) kept_blocks: usize,
    /// The longest head seen of each other member's chain.
    heads: BTreeMap<MemberId, Head>,
    pub(super) buffers: Buffers,
    #[cfg(feature = "first-release")]
    pub(crate) imitates_first_release: bool,
}

impl FabricNode {
    /// A node before its start.
    ///
    /// # Panics
    ///
    /// If the strategy leads to options that the consensus refuses: see
    /// [`FabricOptions::consensus`].
    pub fn new(options: FabricOptions) -> FabricNode {
        let planted = options.planted;
        FabricNode {
            membership: Membership::new(options.membership()),
            raft: Raft::new(options.consensus(), RoleMachine::new(planted)),
            content: Content::new(options.content()),
            ledger: Ledger::new(options.signer.clone(), options.seals(), planted),
            controller: Controller::new(options.controller()),
            attested: 0,
            references_at: None,
            pending: BTreeMap::new(),
            next_request: 0,
            admitted_at: (0, 0),
            kept_blocks: KEPT_BLOCKS,
            heads: BTreeMap::new(),
            buffers: Buffers::default(),
            #[cfg(feature = "first-release")]
            imitates_first_release: false,
            options,
        }
    }

    /// Sets the number of the latest blocks that a snapshot leaves in the chain: see
    /// [`Ledger::truncate`]. The default is 4,096, and `usize::MAX` keeps the whole chain.
    /// Releases before 0.1.2 panic at a truncated chain, so keep it whole while you may downgrade.
    #[must_use]
    pub fn with_kept_blocks(self, kept_blocks: usize) -> FabricNode {
        FabricNode { kept_blocks, ..self }
    }

    /// Makes it safe to start this node with an empty disk in place of its former one. Call it
    /// before the records are restored.
    ///
    /// Such a node neither votes nor counts until a leader has brought it up to date: see
    /// [`Raft::with_empty_disk_check`]. So a new cluster starts only once all its voters are up. The
    /// node fetches its blobs again, and begins a new chain.
    #[must_use]
    pub fn with_empty_disk_check(self) -> FabricNode {
        FabricNode { raft: self.raft.with_empty_disk_check(), ..self }
    }

    /// Number of the latest blocks that a snapshot leaves in the chain.
    pub fn kept_blocks(&self) -> usize {
        self.kept_blocks
    }

    /// The options.
    pub fn options(&self) -> &FabricOptions {
        &self.options
    }

    /// The membership plane.
    pub fn membership(&self) -> &Membership {
        &self.membership
    }

    /// The consensus.
    pub fn raft(&self) -> &Raft<RoleMachine> {
        &self.raft
    }

    /// The committed state, as far as this node has applied it.
    pub fn shape(&self) -> &MeshShape {
        self.raft.state_machine().shape()
    }

    /// The content plane.
    pub fn content(&self) -> &Content {
        &self.content
    }

    /// The chain of this node.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// The controller of reconciliation.
    pub fn controller(&self) -> &Controller {
        &self.controller
    }

    /// A verifier for the chain of a member, with all that this node knows beforehand.
    pub fn verifier(&self, owner: MemberId) -> Verifier {
        let trusted: BTreeSet<_> = self.options.directory.values().copied().collect();
        let seen = self.heads.get(&owner).copied().unwrap_or_default();
        Verifier { seen, planted: self.options.planted, ..Verifier::new(owner, trusted) }
    }

    fn start(&mut self, env: &mut Env<'_, Self>) {
        self.step_membership(Input::Start, env);
        self.step_content(Input::Start, env);
        self.step_consensus(Input::Start, env);
        env.set_timer(FabricTimer::Reconcile, self.options.cadence());
        env.set_timer(FabricTimer::Seal, self.options.seal_interval());
    }

    fn receive(&mut self, from: NodeId, message: FabricMessage, env: &mut Env<'_, Self>) {
        match message {
            FabricMessage::Membership(message) => {
                self.step_membership(Input::Message { from, message }, env);
            }
            FabricMessage::Content(message) => {
                self.step_content(Input::Message { from, message }, env);
            }
            FabricMessage::Consensus(message) => {
                self.step_consensus(Input::Message { from, message }, env);
            }
            FabricMessage::Sealed(seal) => self.receive_seal(&seal),
        }
    }

    fn receive_seal(&mut self, seal: &Seal) {
        let is_member = self.options.directory.values().any(|member| *member == seal.node);
        let known = self.heads.get(&seal.node).map_or(0, |head| head.length);
        if is_member && seal.count > known && seal.is_genuine() {
            self.heads.insert(seal.node, seal.head());
        }
    }

    fn answer(&mut self, id: RequestId, request: FabricRequest, env: &mut Env<'_, Self>) {
        match request {
            FabricRequest::Propose(command) => self.propose(id, command, env),
            FabricRequest::Read(query) => {
                let request = Request::Read(query);
                self.step_consensus(Input::Request { id, request }, env);
            }
            FabricRequest::Membership(request) => {
                self.step_membership(Input::Request { id, request }, env);
            }
            FabricRequest::Content(request) => {
                self.step_content(Input::Request { id, request }, env);
            }
            FabricRequest::Unplaceable => env.respond(id, self.unplaceable()),
            FabricRequest::Countersign { seal, operator, signature } => {
                let response = match self.ledger.countersign(seal, operator, signature) {
                    Ok(record) => {
                        env.persist(FabricRecord::Ledger(record));
                        FabricResponse::Countersigned
                    }
                    Err(_) => FabricResponse::NotCountersigned,
                };
                env.respond(id, response);
            }
        }
    }

    #[flawed_by(AnswersWhenProposed)]
    pub(crate) fn propose(&mut self, id: RequestId, command: Command, env: &mut Env<'_, Self>) {
        let command = Proposal { command, expected: None, at_ms: wall_ms(env) };
        let request = Request::ClientCommand { command, session: None };
        self.step_consensus(Input::Request { id, request }, env);
    }

    fn unplaceable(&self) -> FabricResponse {
        if self.raft.role() != Role::Leader {
            let leader_hint = self.raft.current_leader();
            let error = ReadError::NotLeader { leader_hint };
            return FabricResponse::Consensus(Response::ReadRefused(error));
        }
        let all = self.controller.unplaceable().iter();
        FabricResponse::Unplaceable(all.map(|(workload, why)| (*workload, *why)).collect())
    }

    /// Seals new blocks, and sends the last seal to the others once it is durable.
    fn seal(&mut self, env: &mut Env<'_, Self>) {
        env.set_timer(FabricTimer::Seal, self.options.seal_interval());
        if let Some(record) = self.ledger.seal() {
            env.persist(FabricRecord::Ledger(record));
        }
        // Repeated in each interval, for those that have missed it.
        let Some(seal) = self.ledger.seals().all().last() else { return };
        for peer in self.peers() {
            env.send(peer, FabricMessage::Sealed(Box::new(seal.clone())));
        }
    }
}

impl Machine for FabricNode {
    type Message = FabricMessage;
    type Request = FabricRequest;
    type Response = FabricResponse;
    type Timer = FabricTimer;
    type Record = FabricRecord;

    fn restore(&mut self, record: FabricRecord) {
        self.restore_record(record);
    }

    /// The missing records may belong to any part, so each part has to cope with the gap.
    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        let of_parts = [
            self.membership.restore_gap(gap),
            self.content.restore_gap(gap),
            self.raft.restore_gap(gap),
        ];
        match of_parts.contains(&AfterGap::Refuse) {
            true => AfterGap::Refuse,
            false => AfterGap::Continue,
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => self.start(env),
            Input::Message { from, message } => self.receive(from, message, env),
            Input::Request { id, request } => self.answer(id, request, env),
            Input::Timer(FabricTimer::Membership(timer)) => {
                self.step_membership(Input::Timer(timer), env);
            }
            Input::Timer(FabricTimer::Content(timer)) => {
                self.step_content(Input::Timer(timer), env);
            }
            Input::Timer(FabricTimer::Consensus(timer)) => {
                self.step_consensus(Input::Timer(timer), env);
            }
            Input::Timer(FabricTimer::Reconcile) => self.reconcile(env),
            Input::Timer(FabricTimer::Seal) => self.seal(env),
        }
        self.admit_after_changes(env);
    }

    #[inline]
    fn state(&self) -> &'static str {
        self.raft.state()
    }
}
