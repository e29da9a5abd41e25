//! Compact JSON for signed payloads. The bytes are those of `serde_json`, which is several times
//! slower for the lists of 32 numbers that payloads mostly consist of.

use alloc::vec::Vec;

use serde::Serialize;

/// Enough for most payloads.
const CAPACITY: usize = 768;

/// The digits of each byte with a comma, and their length.
static ELEMENTS: [([u8; 4], u8); 256] = {
    let mut all = [([0; 4], 0); 256];
    let mut byte = 0;
    while byte < 256 {
        let [hundreds, tens, ones] = [digit(byte / 100), digit(byte / 10), digit(byte)];
        all[byte as usize] = match byte {
            0..10 => ([ones, b',', 0, 0], 2),
            10..100 => ([tens, ones, b',', 0], 3),
            _ => ([hundreds, tens, ones, b','], 4),
        };
        byte += 1;
    }
    all
};

/// The last decimal digit.
const fn digit(number: u64) -> u8 {
    b'0' + (number % 10) as u8
}

/// An object with at least one field. Each value is followed by a comma until the object is finished.
pub(crate) struct Object(Vec<u8>);

impl Object {
    pub(crate) fn new() -> Object {
        let mut text = Vec::with_capacity(CAPACITY);
        text.push(b'{');
        Object(text)
    }

    /// Starts a field. Its name must need no escapes.
    #[inline]
    pub(crate) fn field(&mut self, name: &str) -> &mut Object {
        self.0.push(b'"');
        self.0.extend_from_slice(name.as_bytes());
        self.0.extend_from_slice(b"\":");
        self
    }

    pub(crate) fn number(&mut self, mut number: u64) {
        let mut text = [b','; 21];
        let mut start = text.len() - 1;
        loop {
            start -= 1;
            text[start] = digit(number);
            number /= 10;
            if number == 0 {
                break;
            }
        }
        self.0.extend_from_slice(&text[start..]);
    }

    /// Writes a hash or a key.
    pub(crate) fn bytes(&mut self, bytes: &[u8; 32]) {
        let mut text = [b'['; 1 + 32 * 4];
        let mut end = 1;
        for byte in bytes {
            let (element, length) = &ELEMENTS[usize::from(*byte)];
            text[end..end + 4].copy_from_slice(element);
            end += usize::from(*length);
        }
        self.0.extend_from_slice(&text[..end - 1]);
        self.0.extend_from_slice(b"],");
    }

    pub(crate) fn value(&mut self, value: &impl Serialize) {
        let text = serde_json::to_vec(value).expect("numbers, names and lists can be serialised");
        self.0.extend_from_slice(&text);
        self.0.push(b',');
    }

    pub(crate) fn finish(mut self) -> Vec<u8> {
        self.0.pop();
        self.0.push(b'}');
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agrees_with_serde_json() {
        let numbers = (0..=255).chain([1_000, u64::MAX]);
        for (number, step) in numbers.flat_map(|number| [(number, 0), (number, 37)]) {
            let bytes = core::array::from_fn(|at| (number as u8).wrapping_add((at * step) as u8));
            let mut object = Object::new();
            object.field("a").number(number);
            object.field("b").bytes(&bytes);
            object.field("c").value(&"\"");
            let expected = serde_json::json!({ "a": number, "b": bytes, "c": "\"" });
            assert_eq!(Some(object.finish()), serde_json::to_vec(&expected).ok());
        }
    }
}
