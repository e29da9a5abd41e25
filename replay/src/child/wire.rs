//! Messages between processes: each is a line of JSON after a mark.
//!
//! Other lines are output of the machine under test, which may share the stream.

use std::io::{self, BufRead, BufReader, Read, Write};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::child::events::{Reported, SentEvent};

const MARK: &str = "stormglass-message ";

/// A message of a child to its parent.
#[derive(Serialize, Deserialize)]
pub(crate) enum FromChild<A> {
    Event(SentEvent),
    Answer(A),
    /// A line that is no message.
    Printed(String),
}

/// Sends an answer to the parent.
pub fn send_answer(answer: &impl Serialize, to: &mut dyn Write) {
    send(&FromChild::Answer(answer), to);
}

/// Sends an event of a run to the parent.
pub fn send_event(event: Reported<'_>, to: &mut dyn Write) {
    send(&FromChild::<()>::Event(SentEvent::of(event)), to);
}

/// The orders on standard input, until the parent closes it or ends.
pub fn receive_orders<O: DeserializeOwned>() -> impl Iterator<Item = O> {
    receive(io::stdin(), |_| {})
}

/// Sends a message at once, since there may be no next one.
pub(crate) fn send(message: &impl Serialize, to: &mut dyn Write) {
    let json = serde_json::to_string(message).expect("a message is JSON");
    // The machine may have printed a part of a line. Errors mean that the other process has ended.
    let _ = to.write_all(format!("\n{MARK}{json}\n").as_bytes()).and_then(|()| to.flush());
}

/// The messages in a stream. Passes other lines to `output`.
pub(crate) fn receive<T: DeserializeOwned>(
    from: impl Read,
    output: impl Fn(&str),
) -> impl Iterator<Item = T> {
    lines(from).filter_map(move |line| {
        let message = line.strip_prefix(MARK).and_then(|json| serde_json::from_str(json).ok());
        if message.is_none() {
            output(&line);
        }
        message
    })
}

/// The lines of a stream that are not blank.
pub(crate) fn lines(from: impl Read) -> impl Iterator<Item = String> {
    let lines = BufReader::new(from).split(b'\n').map_while(Result::ok);
    let lines = lines.map(|line| String::from_utf8_lossy(&line).into_owned());
    lines.filter(|line| !line.trim().is_empty())
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn messages_are_separated_from_output_and_from_a_torn_message() {
        let mut stream = b"half a line \xff".to_vec();
        send(&"two\nlines", &mut stream);
        send(&"torn", &mut stream);
        let (torn, output) = (&stream[..stream.len() - 3], RefCell::new(Vec::new()));
        let messages: Vec<String> =
            receive(torn, |line| output.borrow_mut().push(line.to_owned())).collect();
        assert_eq!(messages, ["two\nlines"]);
        assert_eq!(output.take(), ["half a line \u{fffd}", &format!("{MARK}\"tor")]);
    }
}
