//! Names the operations of NATS, between clients and servers and among servers.

use stormglass_machine::internal::is_number;

use super::name::Name;

/// True if these are the first bytes of either side.
pub(super) fn begins(bytes: &[u8]) -> bool {
    bytes.starts_with(b"INFO {") || bytes.starts_with(b"CONNECT {")
}

/// `PING`, `PUB orders` or `RMSG $NRG.AE`. Of a subject only the beginning is kept, since the rest has identifiers.
pub(super) fn operation(bytes: &[u8]) -> Option<Name> {
    let line = bytes.split(|byte| *byte == b'\r').next()?;
    let mut words = line.split(|byte| *byte == b' ');
    let operation = words.next()?;
    let subject = match operation {
        b"PUB" | b"HPUB" | b"SUB" | b"MSG" => words.next()?,
        b"RMSG" => words.nth(1)?,
        // Among servers the account comes first. For clients the second word is a number.
        b"HMSG" => {
            let (first, second) = (words.next()?, words.next()?);
            if second.iter().all(u8::is_ascii_digit) { first } else { second }
        }
        b"INFO" | b"CONNECT" | b"PING" | b"PONG" | b"UNSUB" | b"+OK" | b"-ERR" | b"RS+"
        | b"RS-" => {
            return Some(Name::new(operation));
        }
        _ => return None,
    };
    let mut tokens = subject.split(|byte| *byte == b'.');
    let first = tokens.next()?;
    let is_identifier = is_number(first) || !first.iter().all(u8::is_ascii_graphic);
    let name = Name::new(operation).and(b" ").and(if is_identifier { b"#" } else { first });
    let is_verb = |token: &&[u8]| token.len() <= 3 && token.iter().all(u8::is_ascii_uppercase);
    Some(match tokens.next().filter(is_verb) {
        Some(verb) if first.starts_with(b"$") => name.and(b".").and(verb),
        _ => name,
    })
}
