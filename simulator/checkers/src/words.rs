//! Requests and answers in stories, with the words of the clients' protocol and no syntax of Rust.

use std::fmt::{self, Debug, Formatter};

use stormglass_history::isolation::Step;

use crate::requests::{Answer, Request, Text};

impl Debug for Request {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Request::Read { key } => write!(out, "read key {key}"),
            Request::Write { key, value } => write!(out, "write {value} to key {key}"),
            Request::Delete { key } => write!(out, "delete key {key}"),
            Request::CompareAndSet { key, from, to } => {
                write!(out, "cas key {key} from {from} to {to}")
            }
            Request::Add { delta } => write!(out, "add {delta}"),
            Request::Insert { element } => write!(out, "add {element}"),
            Request::ReadCounter | Request::ReadSet | Request::ReadAccounts => {
                out.write_str("read")
            }
            Request::Generate => out.write_str("generate"),
            Request::Transaction { steps } => {
                write!(out, "txn [{}]", Vec::from_iter(steps.iter().map(step)).join(", "))
            }
            Request::Transfer { from, to, amount } => {
                write!(out, "transfer {amount} from account {from} to {to}")
            }
            Request::Publish { value } => write!(out, "publish {value}"),
            Request::Watch { from } => write!(out, "watch from {from}"),
            Request::Listed(Text(json)) => out.write_str(json),
            Request::Operator(Text(name)) | Request::Command(Text(name)) => {
                write!(out, "run `{name}`")
            }
            Request::Deploy(None) => out.write_str("a rolling deploy"),
            Request::Deploy(Some(Text(kind))) => {
                write!(out, "a rolling deploy under `{kind}` requests")
            }
            Request::Failover(Text(group)) => write!(out, "a failover of {group}"),
            Request::Step(Text(words)) => out.write_str(words),
            Request::Health => out.write_str("run the health check"),
            Request::Compare => out.write_str("run `equal`"),
            Request::Check | Request::EarlyCheck => out.write_str("check"),
        }
    }
}

fn step(step: &Step) -> String {
    match step {
        Step::Read(key) => format!("read key {key}"),
        Step::Append(key, value) => format!("append {value} to key {key}"),
        Step::Write(key, value) => format!("write {value} to key {key}"),
    }
}

impl Debug for Answer {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Answer::Done => out.write_str("ok"),
            Answer::Value(None) => out.write_str("no value"),
            Answer::Value(Some(number)) | Answer::Count(number) => write!(out, "{number}"),
            Answer::Elements(elements) => write!(out, "{elements:?}"),
            Answer::Balances(balances) => write!(out, "{balances:?}"),
            Answer::Events(events) => write!(out, "events {events:?}"),
            Answer::Committed(reads) => write!(out, "committed, with the reads {reads:?}"),
            Answer::Finding(finding) => finding.fmt(out),
            Answer::Mismatch => out.write_str("the comparison has failed"),
            Answer::Compacted(first) => write!(out, "the events before {first} are discarded"),
            Answer::Answered(text) | Answer::Identifier(text) | Answer::Objection(text) => {
                text.fmt(out)
            }
            Answer::Failed(Text(text)) | Answer::Declined(Text(text)) => {
                write!(out, "{text} (no effect)")
            }
            Answer::Unknown(Text(text)) => write!(out, "{text} (may have taken effect)"),
        }
    }
}
