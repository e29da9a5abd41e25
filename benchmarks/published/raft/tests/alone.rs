//! The bug of benchmarks/published/README.md, with the crate and its own storage alone. The test fails once it is
//! mended.

use raft::eraftpb::{Entry, Message, MessageType};
use raft::storage::MemStorage;
use raft::{Config, RawNode};

fn server(storage: &MemStorage) -> RawNode<MemStorage> {
    let config = Config { id: 1, pre_vote: true, ..Config::default() };
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    RawNode::new(&config, storage.clone(), &logger).expect("the configuration is valid")
}

fn message(kind: MessageType, from: u64) -> Message {
    let mut message = Message::default();
    (message.msg_type, message.from, message.to, message.term) = (kind, from, 1, 1);
    message
}

#[test]
#[should_panic(expected = "term should be set when sending")]
fn a_server_panics_after_a_crash_between_its_entries_and_its_hard_state() {
    let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    let mut one = server(&storage);
    let mut append = message(MessageType::MsgAppend, 2);
    append.entries = vec![Entry { term: 1, index: 1, ..Entry::default() }].into();
    one.step(append).expect("server 2 leads the first term");
    let ready = one.ready();
    assert_eq!(ready.hs().map(|state| state.term), Some(1));
    storage.wl().append(ready.entries()).expect("it is the first entry");
    // The process is killed before it writes the hard state, which comes next in the documentation.
    let mut one = server(&storage);
    // Server 3 has no entry.
    let _ = one.step(message(MessageType::MsgRequestPreVote, 3));
}
