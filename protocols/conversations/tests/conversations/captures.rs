//! Traffic between real servers and drivers.
//!
//! In a capture, `>` begins a segment of the client and `<` one of the server. The indented line after a segment is
//! generated, and describes it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use stormglass_conversations::{Conversation, Message};
use stormglass_decoders::protocols::{is_greeting, readable};
use stormglass_machine::Rng;
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol};

use crate::support::describe;

/// The bytes of a segment, and whether the server has written them.
type Segment = (Vec<u8>, bool);

fn captures() -> Vec<(PathBuf, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conversations/captures");
    let paths = BTreeSet::from_iter(folder.read_dir().unwrap().map(|entry| entry.unwrap().path()));
    paths.into_iter().map(|path| (path.clone(), fs::read_to_string(path).unwrap())).collect()
}

fn segment(line: &str) -> Option<Segment> {
    let (mut rest, mut bytes) = (line.strip_prefix(['<', '>'])?.as_bytes().get(1..)?, Vec::new());
    while !rest.is_empty() {
        let (byte, length) = match rest {
            [b'\\', b'x', digits @ ..] => {
                (u8::from_str_radix(str::from_utf8(&digits[..2]).unwrap(), 16).unwrap(), 4)
            }
            [b'\\', b'0', ..] => (0, 2),
            [b'\\', b'n', ..] => (b'\n', 2),
            [b'\\', b'r', ..] => (b'\r', 2),
            [b'\\', ..] => (b'\\', 2),
            _ => (rest[0], 1),
        };
        bytes.push(byte);
        rest = &rest[length..];
    }
    Some((bytes, line.starts_with('<')))
}

#[test]
fn each_segment_has_its_meaning() {
    for (path, text) in captures() {
        let (mut conversation, mut described) = (Conversation::default(), String::new());
        for line in text.lines().filter(|line| !line.starts_with(' ')) {
            described += &format!("{line}\n");
            let Some((bytes, is_reply)) = segment(line) else { continue };
            let message = conversation.read(&bytes, is_reply);
            let words = message.operation().words.unwrap_or("-".to_owned());
            let open = if conversation.is_in_transaction() { " (in transaction)" } else { "" };
            let protocol = message.meaning().protocol;
            described += &format!("    {protocol:?} | {words} | {}{open}\n", describe(&message));
        }
        stormglass_generated::check(path, &described);
    }
}

/// All that the parts of one segment say together.
#[derive(Debug, Default, PartialEq)]
struct Effects {
    is_durable: bool,
    is_unknown: bool,
    is_blocking: bool,
    has_status: bool,
    reads: BTreeSet<String>,
    writes: BTreeSet<String>,
    /// The transactions that it commits.
    commits: BTreeSet<u32>,
    is_in_transaction: bool,
}

impl Effects {
    fn of<'p>(
        conversation: &mut Conversation,
        parts: impl Iterator<Item = &'p [u8]>,
        is_reply: bool,
    ) -> Effects {
        let mut effects = Effects::default();
        for part in parts {
            let meaning = conversation.read(part, is_reply).meaning();
            // The first bytes of a connection do not show its protocol.
            if meaning.protocol != Protocol::Unknown && !meaning.is_continuation {
                effects.add(meaning, is_reply);
            }
        }
        Effects { is_in_transaction: conversation.is_in_transaction(), ..effects }
    }

    /// The meaning of a reply depends on the cuts of its requests, so only its status counts.
    fn add(&mut self, meaning: Meaning, is_reply: bool) {
        self.has_status |= meaning.status.is_some();
        if !is_reply {
            self.is_durable |= meaning.change == Change::Durable;
            self.is_unknown |= meaning.change == Change::Unknown;
            self.is_blocking |= meaning.is_blocking;
            self.commits.extend(meaning.transaction.filter(|_| meaning.is_effect()));
            self.reads.extend(meaning.reads);
            self.writes.extend(meaning.writes);
        }
    }
}

/// Cuts bytes into parts of random lengths.
fn cut<'b>(mut bytes: &'b [u8], longest: u64, rng: &mut Rng) -> impl Iterator<Item = &'b [u8]> {
    std::iter::from_fn(move || {
        let length = bytes.len().min(rng.within(1..=longest) as usize);
        bytes.split_off(..length).filter(|part| !part.is_empty())
    })
}

#[test]
fn any_cut_of_a_stream_has_the_same_effects() {
    for (path, text) in captures() {
        let segments = Vec::from_iter(text.lines().filter_map(segment));
        let mut whole = Conversation::default();
        let expected = segments
            .iter()
            .map(|(bytes, is_reply)| Effects::of(&mut whole, [&**bytes].into_iter(), *is_reply));
        let expected = Vec::from_iter(expected);
        for longest in [1, 7, 60] {
            let (mut conversation, mut rng) =
                (Conversation::default(), Rng::new(longest, "cuts", 0));
            for ((bytes, is_reply), expected) in segments.iter().zip(&expected) {
                let mut effects =
                    Effects::of(&mut conversation, cut(bytes, longest, &mut rng), *is_reply);
                // A whole segment has only its strongest change. A part of a reply may begin the reply to a part of a request.
                effects.is_durable &= !effects.is_unknown;
                effects.has_status &= expected.has_status;
                assert_eq!(effects, *expected, "{}: {}", path.display(), bytes.escape_ascii());
            }
        }
    }
}

#[test]
fn damaged_traffic_causes_no_panic() {
    let look_at = |message: Message| (message.operation(), message.meaning());
    for (nth, (_, text)) in captures().into_iter().enumerate() {
        let segments = Vec::from_iter(text.lines().filter_map(segment));
        for seed in 0..5 {
            let (mut conversation, mut rng) =
                (Conversation::default(), Rng::new(seed, "damage", nth as u64));
            for (bytes, is_reply) in &segments {
                let mut bytes = bytes.clone();
                match rng.below(20) {
                    0 => bytes.fill_with(|| rng.below(256) as u8),
                    1 => bytes = rng.pick(&segments).0.clone(),
                    2..6 => {
                        let position = rng.below(bytes.len() as u64) as usize;
                        bytes[position] = *rng.pick(b"\0\x01\xfe\xff'\"`$*(),;-/\\ \n9");
                    }
                    6 => continue,
                    _ => {
                        conversation.read(&bytes, *is_reply);
                        continue;
                    }
                }
                readable(&bytes, *is_reply);
                look_at(Message::alone(&bytes, *is_reply));
                cut(&bytes, 400, &mut rng)
                    .for_each(|part| _ = look_at(conversation.read(part, *is_reply)));
            }
        }
    }
}

#[test]
fn messages_of_mongodb_are_readable() {
    let text =
        concat!(include_str!("captures/node-mongodb.txt"), include_str!("captures/pymongo.txt"));
    let segments = text.lines().filter_map(segment).filter(|it| !is_greeting(&it.0, it.1));
    let texts = Vec::from_iter(segments.map(|it| readable(&it.0, it.1).unwrap()));
    assert_eq!(texts[0], "update stock updates: [{q: {_id: 1}, u: {$inc: {n: -2}}}]");
    for start in ["ok n: 1", "[{_id: 1", "insert orders documents: {_id: 1}", "error 11000: E11000"]
    {
        assert!(texts.iter().any(|it| it.starts_with(start)), "{start}: {texts:#?}");
    }
}

#[test]
fn the_key_of_a_command_of_mongodb_has_its_operators_but_no_values() {
    let text = include_str!("captures/node-mongodb.txt");
    let update = text.lines().find(|it| it.contains("$inc")).unwrap();
    let key = |line: &str| Message::alone(&segment(line).unwrap().0, false).operation().key;
    assert!(update.contains(r"\xfe\xff"));
    assert_eq!(key(update), key(&update.replace(r"\xfe\xff", r"\xf0\xff")));
    assert_ne!(key(update), key(&update.replace("$inc", "$set")));
}
