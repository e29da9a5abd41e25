//! A key, with its type and the command that reads its value.

#[derive(Clone)]
pub(super) enum Type {
    String,
    Hash,
    List,
    Set,
    SortedSet,
    Stream,
    /// The key does not exist.
    Gone,
    /// The type of a module.
    Other(String),
}

#[derive(Clone)]
pub(super) struct Key {
    pub(super) database: u32,
    pub(super) name: Vec<u8>,
    pub(super) of_type: Type,
    pub(super) expires: bool,
}

impl Key {
    /// The command that returns the value.
    pub(super) fn command(&self) -> Option<Vec<&[u8]>> {
        Some(match self.of_type {
            Type::String => vec![b"GET", &self.name],
            Type::Hash => vec![b"HGETALL", &self.name],
            Type::List => vec![b"LRANGE", &self.name, b"0", b"-1"],
            Type::Set => vec![b"SMEMBERS", &self.name],
            Type::SortedSet => vec![b"ZRANGE", &self.name, b"0", b"-1", b"WITHSCORES"],
            Type::Stream => vec![b"XRANGE", &self.name, b"-", b"+"],
            Type::Gone | Type::Other(_) => return None,
        })
    }
}
