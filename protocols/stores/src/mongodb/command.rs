//! Writes the commands of MongoDB.

use stormglass_decoders::protocols::mongodb::{HEADER, OP_MSG};

/// The fields of a document of BSON. The first field names the command.
#[derive(Default)]
pub(super) struct Command(Vec<u8>);

fn length(count: usize) -> [u8; 4] {
    (count as u32).to_le_bytes()
}

impl Command {
    /// A command without a collection.
    pub(super) fn new(name: &str) -> Self {
        Self::default().integer(name, 1)
    }

    fn field(mut self, kind: u8, name: &str, parts: &[&[u8]]) -> Self {
        self.0.extend([&[kind], name.as_bytes(), b"\0", &parts.concat()].concat());
        self
    }

    pub(super) fn text(self, name: &str, text: &str) -> Self {
        self.field(2, name, &[&length(text.len() + 1), text.as_bytes(), b"\0"])
    }

    pub(super) fn binary(self, name: &str, bytes: &[u8]) -> Self {
        self.field(5, name, &[&length(bytes.len()), b"\0", bytes])
    }

    pub(super) fn flag(self, name: &str) -> Self {
        self.field(8, name, &[&[1]])
    }

    pub(super) fn integer(self, name: &str, number: i32) -> Self {
        self.field(16, name, &[&number.to_le_bytes()])
    }

    pub(super) fn long(self, name: &str, number: i64) -> Self {
        self.field(18, name, &[&number.to_le_bytes()])
    }

    pub(super) fn inner(self, name: &str, fields: Self) -> Self {
        self.field(3, name, &[&fields.document()])
    }

    fn document(self) -> Vec<u8> {
        [&length(self.0.len() + 5), &self.0[..], b"\0"].concat()
    }

    /// The whole message. A secondary answers it, too.
    pub(super) fn message(self, database: &str) -> Vec<u8> {
        let preference = Self::default().text("mode", "primaryPreferred");
        let body = self.text("$db", database).inner("$readPreference", preference).document();
        let length = length(HEADER + 5 + body.len());
        [&length[..], &[0; 8], &OP_MSG.to_le_bytes(), &[0; 5], &body].concat()
    }
}
