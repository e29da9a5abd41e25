//! Answers to requests for entries: only a leader sends entries, it sends those that it holds, and
//! it refuses only ranges that it does not hold.

use stormglass_machine::{Effect, NodeId, Time};
use stormglass_replica::constants::{
    BACKGROUND_RESPONSE_BYTES_MAX, ENTRY_OVERHEAD_BYTES, RESPONSE_HEADER_ESTIMATE_BYTES,
};
use stormglass_replica::{
    BandwidthClass, Config, Hardening, Message, NackCode, Replica, Role, SyncNack, SyncResponse,
};

use super::budget::Budget;
use super::entries::Entries;
use super::handling::{Handling, Heard, Question};
use super::history::digest;
use super::step::Step;
use crate::plan::entries_in_words;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Only a leader answers; all other nodes refuse because they do not lead.
    Role,
    /// A leader sends the requested entries, as many as the limits allow.
    Content,
    /// A leader refuses only a range of which it holds nothing, and names the beginning of its log.
    Refusal,
    /// The budget admits all responses that it can pay for, and charges only for these.
    Budget,
    /// Class Background leaves a reserve to the other classes.
    Reserve,
}

/// Checks the answers of one node, with a model of its budget.
#[derive(Clone, Debug, Default)]
pub struct Answers {
    pub budget: Budget,
    pub refused_for_budget: u64,
    pub findings: Findings<Rule>,
}

/// The part of its log that a leader must send.
struct Slice {
    first: u64,
    count: u64,
    cost: u64,
}

impl Answers {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self, machine: &Replica, clock: Time) {
        self.budget = Budget::new(machine.config(), clock);
    }

    /// `log` is the model of the node's log.
    #[inline]
    pub fn step(&mut self, step: &Step<'_>, log: &Entries) {
        match *step.handling {
            Handling::Message(from, Heard::Request(question)) => {
                self.request(step, from, question, log);
            }
            _ => self.unasked(step),
        }
    }

    fn request(&mut self, step: &Step<'_>, from: NodeId, question: Question, log: &Entries) {
        let old = step.before.metrics.sync_bytes;
        let (mut charged, mut answers) = (0, 0);
        for effect in step.effects {
            let Effect::Send { to, message } = effect else { continue };
            let request_id = match message {
                Message::SyncResponse(response) => {
                    charged = self.response(step, question, response, log);
                    response.request_id
                }
                Message::SyncNack(nack) => {
                    self.nack(step, question, nack, log);
                    nack.request_id
                }
                Message::Heartbeat(_) | Message::SyncRequest(_) => continue,
            };
            answers += 1;
            let address = (*to, message.channel(), request_id);
            let wanted = (from, step.config().channel, question.request_id);
            self.findings.expect(Rule::Content, address == wanted, || {
                format!("node {} answers {address:?} instead of {wanted:?}", step.node)
            });
        }
        self.findings.expect(Rule::Content, answers == 1, || {
            format!("node {} sends {answers} answers to {}", step.node, step.handling)
        });
        let counted = step.machine.metrics().sync_bytes - old;
        let (available, left) = (step.machine.budget().available(), self.budget.bytes());
        self.findings.expect(Rule::Budget, counted == charged && available == left, || {
            format!(
                "node {} answers with {charged} bytes, counts {counted}, and has a budget of \
                 {available} instead of {left}",
                step.node
            )
        });
        let (bucket, debt) = (step.machine.budget(), self.budget.debt());
        self.findings.expect(Rule::Budget, bucket.balances() && bucket.debt() == debt, || {
            format!("node {} has a debt of {debt} bytes, but its budget is {bucket:?}", step.node)
        });
    }

    /// Steps without a request must not send answers.
    fn unasked(&mut self, step: &Step<'_>) {
        let answers = |effect: &Effect<Replica>| {
            matches!(
                effect,
                Effect::Send { message: Message::SyncResponse(_) | Message::SyncNack(_), .. }
            )
        };
        self.findings.expect(Rule::Role, !step.effects.iter().any(answers), || {
            format!("node {} answers what nobody has asked", step.node)
        });
    }

    fn response(
        &mut self,
        step: &Step<'_>,
        question: Question,
        response: &SyncResponse,
        log: &Entries,
    ) -> u64 {
        self.findings.expect(Rule::Role, step.before.role == Role::Leader, || {
            format!("node {} answers as {:?}", step.node, step.before.role)
        });
        let slice = slice(step, question, log);
        let held = |(seq, entry)| log.get(seq).is_some_and(|held| held.digest == digest(entry));
        let right = response.first_seq == slice.first
            && response.entries.len() as u64 == slice.count
            && (slice.first..).zip(&response.entries).all(held);
        self.findings.expect(Rule::Content, right, || {
            format!(
                "node {} gives {} entries from {}, not {} from {}",
                step.node,
                response.entries.len(),
                response.first_seq,
                slice.count,
                slice.first
            )
        });
        let said = (response.previous, response.leader_first_retained);
        let wanted = (log.stamp_before(slice.first).unwrap_or_default(), floor(step, log));
        self.findings.expect(Rule::Content, said == wanted, || {
            format!("a response of node {} begins with {said:?} instead of {wanted:?}", step.node)
        });
        let must_refuse = step.before.role == Role::Leader
            && (step.fixes.prefix_check && differs(question, log)
                || is_out_of_range(question, log, step.fixes, step.config()));
        self.findings.expect(Rule::Refusal, !must_refuse, || {
            format!("node {} holds {}, and does not refuse {question:?}", step.node, log.describe())
        });
        let admitted = self.budget.admit(question.class, slice.cost, step.clock);
        let rule = match question.class {
            BandwidthClass::Background => Rule::Reserve,
            _ => Rule::Budget,
        };
        self.findings.expect(rule, admitted || step.before.role != Role::Leader, || {
            let budget = self.budget.describe(question.class, self.budget.bytes());
            format!("node {} sends {} bytes that it must refuse: {budget}", step.node, slice.cost)
        });
        slice.cost
    }

    fn nack(&mut self, step: &Step<'_>, question: Question, nack: &SyncNack, log: &Entries) {
        let leads = step.before.role == Role::Leader;
        let says_so = nack.code == NackCode::NotLeader;
        self.findings.expect(Rule::Role, leads != says_so, || {
            format!("node {}, {:?}, refuses by {:?}", step.node, step.before.role, nack.code)
        });
        self.findings.expect(Rule::Refusal, nack.since_seq == question.since, || {
            format!("node {} refuses {question:?} with {nack:?}", step.node)
        });
        match nack.code {
            NackCode::BadRange => {
                let floor = floor(step, log);
                let nothing = is_out_of_range(question, log, step.intended(), step.config());
                self.findings.expect(Rule::Refusal, nothing && nack.floor == floor, || {
                    wrong_refusal(step, question.since, nack.floor, floor)
                });
                let base = log.stamp_before(floor).unwrap_or_default();
                self.findings.expect(Rule::Refusal, nack.base == base, || {
                    format!("node {} names {:?} instead of {base:?}", step.node, nack.base)
                });
            }
            NackCode::PrefixMismatch => {
                let right = step.intended().prefix_check
                    && differs(question, log)
                    && nack.floor < question.since
                    && (!log.is_sorted() || nack.floor == common_end(question, log));
                self.findings.expect(Rule::Refusal, right, || {
                    format!(
                        "node {} holds {}, and answers {question:?} with a truncation to {}",
                        step.node,
                        log.describe(),
                        nack.floor
                    )
                });
            }
            NackCode::Backpressure => {
                self.refused_for_budget += 1;
                let cost = slice(step, question, log).cost;
                let admitted = self.budget.admit(question.class, cost, step.clock);
                self.findings.expect(Rule::Budget, !admitted, || {
                    let available = step.machine.budget().available();
                    let budget = self.budget.describe(question.class, available);
                    format!(
                        "node {} refuses a response of {cost} bytes that it must admit: {budget}",
                        step.node
                    )
                });
            }
            NackCode::ChannelClosed => self.findings.add(Rule::Role, "", || {
                format!("node {} is open, and says that the channel is closed", step.node)
            }),
            NackCode::NotLeader => {}
        }
    }
}

/// The beginning of its log that a leader must name.
fn floor(step: &Step<'_>, log: &Entries) -> u64 {
    if log.held.is_empty() && !step.intended().empty_floor { 0 } else { log.first }
}

/// True if the leader can see that the replica's log is no prefix of its own.
fn differs(question: Question, log: &Entries) -> bool {
    question.since > log.tail()
        || question.since > 0
            && log.stamp_before(question.since).is_some_and(|stamp| stamp != question.last)
}

/// The end of those entries of the replica's last run that the leader has, too.
fn common_end(question: Question, log: &Entries) -> u64 {
    let end = log.run(question.last).last().map(|seq| seq + 1);
    end.filter(|end| (question.run_start..question.since).contains(end))
        .unwrap_or(question.run_start)
}

/// True if the leader has had the requested entries, but can send none of them.
fn is_out_of_range(question: Question, log: &Entries, fixes: &Hardening, config: &Config) -> bool {
    let fits =
        |bytes| fixes.entry_bound || ENTRY_OVERHEAD_BYTES + bytes <= config.response_bytes_max;
    let first = log.get(question.since.max(log.first));
    question.since < log.tail() && !first.is_some_and(|held| fits(held.bytes))
}

/// Describes a wrong `BadRange` refusal of the entries from `since` on.
fn wrong_refusal(step: &Step<'_>, since: u64, said: u64, floor: u64) -> String {
    let (node, log, config) = (step.node, step.machine.log(), step.machine.config());
    let held = entries_in_words(log.first_seq(), log.next_seq());
    match log.get(since) {
        Some(entry) => format!(
            "node {node} refuses entry {since} as out of range, but holds it; the entry has {} \
             bytes, and the limit for an append is {} bytes, so that it fits a response of {}",
            entry.bytes.len(),
            config.entry_bytes_max(),
            config.response_bytes_max
        ),
        None if said != floor => format!(
            "node {node} refuses entry {since} and says that its log begins at {said} instead of \
             {floor}; it holds {held}"
        ),
        None => format!(
            "node {node} refuses the entries from {since} on instead of responding; it holds {held}"
        ),
    }
}

fn slice(step: &Step<'_>, question: Question, log: &Entries) -> Slice {
    let most = step.config().response_bytes_max;
    let asked = match question.chunk_max {
        0 => most,
        bytes => bytes.min(most),
    };
    let limit = match question.class {
        BandwidthClass::Background => asked.min(BACKGROUND_RESPONSE_BYTES_MAX),
        _ => asked,
    };
    let first = match question.since < log.tail() {
        true => question.since.max(log.first),
        false => question.since,
    };
    let (mut count, mut bytes) = (0, 0);
    while let Some(entry) = log.get(first + count) {
        let cost = ENTRY_OVERHEAD_BYTES + entry.bytes;
        if count > 0 && bytes + cost > limit {
            break;
        }
        bytes += cost;
        count += 1;
    }
    Slice { first, count, cost: RESPONSE_HEADER_ESTIMATE_BYTES + bytes }
}
