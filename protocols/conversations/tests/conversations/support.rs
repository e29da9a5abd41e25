//! Writes messages of the protocols, and describes their meanings.

use std::collections::BTreeSet;
use std::hint::black_box;

use stormglass_conversations::{Conversation, Message};
use stormglass_decoders::protocols::readable;
use stormglass_machine::Rng;

/// A meaning in one line: `Pending #1 reads a b writes c Done`.
pub fn describe(message: &Message) -> String {
    let meaning = message.meaning();
    let names = |verb: &str, names: &BTreeSet<String>| {
        (!names.is_empty()).then(|| names.iter().fold(verb.to_owned(), |all, it| all + " " + it))
    };
    let parts = [
        Some(format!("{:?}", meaning.change)),
        meaning.transaction.map(|number| format!("#{number}")),
        names("reads", &meaning.reads),
        names("writes", &meaning.writes),
        meaning.is_blocking.then(|| "blocks".to_owned()),
        meaning.status.map(|status| format!("{status:?}")),
        meaning.is_continuation.then(|| "continues".to_owned()),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(" ")
}

/// Messages of PostgreSQL, each given by its type and then its content.
pub fn postgres(messages: &[&str]) -> Vec<u8> {
    let framed = |it: &&str| {
        let (kind, content) = it.as_bytes().split_at(1);
        [kind, &(content.len() as u32 + 4).to_be_bytes(), content].concat()
    };
    messages.iter().flat_map(framed).collect()
}

pub fn mysql(sequence: u8, content: &[u8]) -> Vec<u8> {
    [&(content.len() as u32).to_le_bytes()[..3], &[sequence], content].concat()
}

/// Commands of Redis. Semicolons separate them, and spaces their arguments.
pub fn redis(commands: &str) -> Vec<u8> {
    let command = |text: &str| {
        let words = Vec::from_iter(text.split(' ').map(|it| format!("${}\r\n{it}\r\n", it.len())));
        format!("*{}\r\n{}", words.len(), words.concat()).into_bytes()
    };
    commands.split("; ").flat_map(command).collect()
}

#[derive(Clone, Copy, Debug)]
pub enum Server {
    Postgres,
    MySql,
}

impl Server {
    /// A connection after its login.
    pub fn connect(self) -> Conversation {
        let mut conversation = Conversation::default();
        match self {
            Server::Postgres => {
                conversation.read(b"\0\0\0\x10\0\x03\0\0user\0a\0\0", false);
                conversation.read(&postgres(&["R\0\0\0\0", "ZI"]), true);
            }
            Server::MySql => {
                conversation.read(&mysql_greeting(), true);
                conversation.read(&mysql_login(0x201), false);
                conversation.read(&mysql(2, b"\0\0\0\x02\0\0\0"), true);
            }
        }
        conversation
    }

    pub fn query(self, text: &str) -> Vec<u8> {
        match self {
            Server::Postgres => postgres(&[&format!("Q{text}\0")]),
            Server::MySql => mysql(0, format!("\x03{text}").as_bytes()),
        }
    }

    /// The first query of a connection.
    pub fn ask(self, text: &str) -> Message {
        self.connect().read(&self.query(text), false)
    }
}

/// The greeting of a server with all capabilities.
pub fn mysql_greeting() -> Vec<u8> {
    mysql(0, &[&b"\x0a8.4.0\0"[..], &[0; 13], b"\xff\xff\0\x02\0\xff\xff", &[0; 24]].concat())
}

pub fn mysql_login(capabilities: u32) -> Vec<u8> {
    mysql(1, &[&capabilities.to_le_bytes()[..], &[0; 28]].concat())
}

/// A message's name, the numbers of its calls, and its meaning.
pub fn describe_call(message: &Message) -> String {
    format!("{} {:?} {}", message.name().unwrap_or_default(), message.calls(), describe(message))
}

/// Reads a connection many times, each time with some wrong bytes.
pub fn read_damaged(segments: &[(Vec<u8>, bool)]) {
    let mut rng = Rng::new(0, "damage", 0);
    for _ in 0..2000 {
        let mut conversation = Conversation::default();
        for (mut bytes, is_reply) in segments.iter().cloned() {
            for _ in 0..rng.below(3) {
                let position = rng.below(bytes.len() as u64) as usize;
                bytes[position] = *rng.pick(&[0, 1, 0x20, 0x3f, 0x7f, 0x80, 0xff]);
            }
            let message = conversation.read(&bytes, is_reply);
            black_box((message.operation(), describe_call(&message), readable(&bytes, is_reply)));
        }
    }
}
